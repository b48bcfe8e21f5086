// SPDX-License-Identifier: Apache-2.0
#include "server/connection.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/base/manual_runtime.h"
#include "tests/unit/server/fake_stream.h"

namespace ottla::server {
namespace {

using namespace std::chrono_literals;

class LinesLogger final : public Logger {
public:
    void write(LogLevel, std::string_view line) override { lines.emplace_back(line); }
    std::vector<std::string> lines;
};

/// A frame is one letter for its flow (p, o, a; P is in another pipeline, x is refused) and a name.
/// Names that begin with '.' are answered at once, '~' with a pause of 5 seconds, '!' closes, '0'
/// has no answer; everything else waits until the test lets it go.
class LetterDispatcher final : public Dispatcher {
public:
    explicit LetterDispatcher(Runtime& runtime) : changed_(runtime) {}

    Result<Request> admit(const Session&, Buffer frame) override {
        const std::string_view text = frame.text();
        if (text.starts_with('x')) return fail(ErrorCode::unsupported_version, "no such request");
        Request request;
        request.flow = text[0] == 'a'   ? Flow::alone
                       : text[0] == 'o' ? Flow::one_at_a_time
                                        : Flow::pipelined;
        if (text[0] == 'P') request.pipeline = Pipeline::produce;
        request.body = frame.slice(1, frame.size() - 1);
        return request;
    }
    broker::RequestClass classify(const Session&, std::span<const std::byte>) override {
        return broker::RequestClass::general;
    }
    Task<Answer> serve(Session& session, Request request) override {
        const std::string name(request.body.text());
        started.push_back(name);
        if (name[0] == '!') co_return Answer::closing("asked to");
        if (name[0] == '0') co_return Answer{};
        if (name[0] == '~')
            co_return Answer{.frame = Chain(Buffer::copy_of("<" + name + ">")), .pause = 5s};
        while (name[0] != '.' && !released_.contains(name) && !session.is_gone) {
            auto released = changed_.wait();
            auto gone = session.gone.wait();
            auto any = when_any(released, gone);
            (void)co_await any;
        }
        if (slices.contains(name)) co_return Answer{.frame = Chain(slices[name])};
        const auto size = released_.contains(name) ? released_[name] : 0;
        co_return Answer{.frame =
                             Chain(Buffer::copy_of("<" + name + std::string(size, '+') + ">"))};
    }
    void release(const std::string& name, size_t extra = 0) {
        released_[name] = extra;
        changed_.notify_all();
    }
    std::vector<std::string> started;
    std::map<std::string, Buffer> slices;  ///< answers of the test's own

private:
    std::map<std::string, size_t> released_;
    Event changed_;
};

std::string frame(std::string_view payload) {
    const auto size = static_cast<uint32_t>(payload.size());
    std::string bytes;
    for (const int shift : {24, 16, 8, 0}) bytes.push_back(static_cast<char>(size >> shift));
    return bytes.append(payload);
}

class Nobody final : public broker::ClientBytes::Owner {
public:
    void evict(const std::string&) override {}
};

class ConnectionTest : public testing::Test {
protected:
    static Task<> reserve(broker::ResponseMemory& all, const bool* gives_up) {
        Event never(all.runtime());
        auto reserving = all.reserve(100, kNever, gives_up, &never);
        const auto reservation = co_await std::move(reserving);
        (void)co_await all.runtime().sleep_for(1s);
    }
    /// Roots use the connection: they go first (in production the Server outlives them).
    ~ConnectionTest() override { runtime_.destroy_roots(); }
    void open(ConnectionLimits limits = {}, size_t budget = 1 << 20) {
        const broker::ConnectionMemory::Sizes sizes{
            budget, budget, client_limit_, client_limit_, client_limit_, client_limit_, 30s};
        memory_ = std::make_unique<broker::ConnectionMemory>(runtime_, sizes, limit_log_);
        services_ = std::make_unique<ConnectionServices>(
            ConnectionServices{runtime_, dispatcher_, *memory_, limit_log_, log_, limits});
        auto stream = std::make_unique<test::FakeStream>(runtime_);
        stream_ = stream.get();
        connection_ = std::make_unique<Connection>(*services_, std::move(stream), "PLAINTEXT");
        runtime_.spawn(run());
        runtime_.run();
    }
    Task<> run() {
        auto running = connection_->run();
        co_await std::move(running);
        ended_ = true;
    }
    void arrive(std::string_view bytes) {
        stream_->arrive(bytes);
        runtime_.run();
    }
    void release(const std::string& name, size_t extra = 0) {
        dispatcher_.release(name, extra);
        runtime_.run();
    }
    broker::RequestPool& pool() { return memory_->requests(broker::RequestClass::general); }
    broker::ReceiveMemory& arriving() { return memory_->arriving(broker::RequestClass::general); }
    broker::ResponseMemory& unsent() { return memory_->responses(broker::RequestClass::general); }
    /// Another connection's frame takes all the memory for arriving requests.
    void fill_memory(broker::ReceiveMemory::Receiver& other) {
        other.hold(client_limit_);
        runtime_.spawn(other.wait_for_grant(100'000));
        runtime_.run();
    }

    test::ManualRuntime runtime_;
    LetterDispatcher dispatcher_{runtime_};
    LinesLogger log_;
    Metrics metrics_;
    LinesLogger limit_lines_;
    broker::LimitLog limit_log_{runtime_, metrics_, limit_lines_};
    Nobody nobody_;
    size_t client_limit_ = 1 << 20;
    std::unique_ptr<broker::ConnectionMemory> memory_;
    std::unique_ptr<ConnectionServices> services_;
    std::unique_ptr<Connection> connection_;
    test::FakeStream* stream_ = nullptr;
    bool ended_ = false;
};

TEST_F(ConnectionTest, AnswersLeaveInRequestOrderHoweverTheyFinish) {
    open();
    arrive(frame("pa") + frame("pb") + frame("pc"));
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a", "b", "c"}));
    release("c");
    release("b");
    EXPECT_EQ(stream_->written, "");
    release("a");
    EXPECT_EQ(stream_->written, "<a><b><c>");
    EXPECT_EQ(stream_->writes, 1U);
}

TEST_F(ConnectionTest, AClientThatHasToPauseIsAnsweredAtOnceAndHeardLater) {
    open();
    arrive(frame("p~a"));
    EXPECT_EQ(stream_->written, "<~a>");
    arrive(frame("p.b"));
    EXPECT_EQ(stream_->written, "<~a>");
    runtime_.advance(4900ms);
    EXPECT_EQ(stream_->written, "<~a>");
    runtime_.advance(200ms);
    EXPECT_EQ(stream_->written, "<~a><.b>");
    arrive(frame("p.c"));
    EXPECT_EQ(stream_->written, "<~a><.b><.c>");
    // Nor does a pause hold up the end.
    arrive(frame("p~d") + frame("p.e"));
    connection_->close();
    runtime_.run();
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, ManyFramesOfOneReadAreAnsweredInOneWrite) {
    open();
    std::string bytes;
    for (int i = 0; i < 10; ++i) bytes += frame("p.");
    arrive(bytes);
    EXPECT_EQ(stream_->written.size(), 30U);
    EXPECT_EQ(stream_->writes, 1U);
}

TEST_F(ConnectionTest, TornFramesAreServedOnceTheyAreWhole) {
    open();
    for (const char byte : frame("p.abc") + frame("p.d")) arrive({&byte, 1});
    EXPECT_EQ(stream_->written, "<.abc><.d>");
}

TEST_F(ConnectionTest, AnOversizedFrameClosesWithOneLineAndNoAnswer) {
    open({.max_frame_bytes = 8});
    arrive(frame("p.") + frame("p.123456789"));
    EXPECT_EQ(stream_->written, "<.>");
    EXPECT_TRUE(stream_->closed);
    EXPECT_TRUE(ended_);
    EXPECT_EQ(log_.lines.size(), 1U);
}

TEST_F(ConnectionTest, WhatWasAskedBeforeGarbageIsStillAnswered) {
    open();
    arrive(frame("p.a") + frame("x") + frame("p.b"));
    EXPECT_EQ(stream_->written, "<.a>");
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{".a"}));
    EXPECT_TRUE(ended_);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_NE(log_.lines[0].find("no such request"), std::string::npos);
    EXPECT_NE(log_.lines[0].find("client.test"), std::string::npos);
}

TEST_F(ConnectionTest, AnAnswerThatClosesIsTheLast) {
    open();
    arrive(frame("p.a") + frame("p!") + frame("p.b"));
    EXPECT_EQ(stream_->written, "<.a>");
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{".a", "!"}));
    EXPECT_TRUE(stream_->closed);
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, ABadRequestDoesNotCutShortTheRequestsBeforeIt) {
    open();
    arrive(frame("aa") + frame("x"));
    EXPECT_EQ(stream_->written, "");
    release("a", 1);
    EXPECT_EQ(stream_->written, "<a+>");
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, RequestsOfDifferentPipelinesDoNotOverlap) {
    open();
    arrive(frame("Pa") + frame("Pb") + frame("pc") + frame("Pd"));
    release("b");
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a", "b"}));
    release("a");
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ConnectionTest, APauseHoldsBackARequestThatWaitedForTheThrottledOne) {
    open();
    arrive(frame("a~a") + frame("a.b"));
    EXPECT_EQ(stream_->written, "<~a>");
    runtime_.advance(5100ms);
    EXPECT_EQ(stream_->written, "<~a><.b>");
}

TEST_F(ConnectionTest, AClientThatShutsDownItsOutputGetsAllItsResponses) {
    open();
    arrive(frame("aa") + frame("ab"));
    stream_->end();
    release("a", 1);
    stream_->stalled = true;
    release("b", 1);
    EXPECT_FALSE(stream_->closed);
    stream_->resume_writes();
    runtime_.run();
    EXPECT_EQ(stream_->written, "<a+><b+>");
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, ARequestWithoutAnswerTakesNoPlaceInTheStream) {
    open();
    arrive(frame("p.a") + frame("p0") + frame("p.b"));
    EXPECT_EQ(stream_->written, "<.a><.b>");
    EXPECT_FALSE(stream_->closed);
}

TEST_F(ConnectionTest, ARequestThatRunsAloneWaitsForThoseBeforeAndHoldsBackThoseBehind) {
    open();
    arrive(frame("pa") + frame("ab") + frame("p.c"));
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a"}));
    release("a");
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a", "b"}));
    release("b");
    EXPECT_EQ(stream_->written, "<a><b><.c>");
}

TEST_F(ConnectionTest, OnlyOneLongPollRunsAtATimeWhileOthersPassIt) {
    open();
    arrive(frame("oa") + frame("p.b"));
    EXPECT_EQ(dispatcher_.started, (std::vector<std::string>{"a", ".b"}));
    arrive(frame("oc"));
    EXPECT_EQ(dispatcher_.started.size(), 2U);
    release("a");
    EXPECT_EQ(dispatcher_.started.back(), "c");
}

TEST_F(ConnectionTest, AClientThatNeverReadsIsNotReadEither) {
    open({.queued_answer_bytes = 100});
    stream_->stalled = true;
    arrive(frame("pa"));
    release("a", 200);
    for (int i = 0; i < 50; ++i) arrive(frame("p.more"));
    EXPECT_FALSE(stream_->is_reading());
    EXPECT_EQ(dispatcher_.started.size(), 1U);
    EXPECT_LT(connection_->queued_answer_bytes(), 300U);
    stream_->resume_writes();
    runtime_.run();
    EXPECT_EQ(dispatcher_.started.size(), 51U);
    EXPECT_TRUE(stream_->is_reading());
}

TEST_F(ConnectionTest, RequestsInFlightAreBoundedInNumber) {
    open({.in_flight = 2});
    arrive(frame("pa") + frame("pb") + frame("pc"));
    EXPECT_EQ(dispatcher_.started.size(), 2U);
    EXPECT_FALSE(stream_->is_reading());
    release("a");
    EXPECT_EQ(dispatcher_.started.size(), 3U);
}

TEST_F(ConnectionTest, RequestsInFlightAreBoundedInBytesOverTheShard) {
    open({}, 6);
    arrive(frame("pfree") + frame("paaaa") + frame("pbbbb"));
    EXPECT_EQ(dispatcher_.started.size(), 2U);
    release("aaaa");
    EXPECT_EQ(dispatcher_.started.size(), 3U);
    release("bbbb");
    EXPECT_EQ(pool().used(), 0U);
}

TEST_F(ConnectionTest, OnlyASmallRequestOfAnIdleConnectionPassesAFullPool) {
    open({}, 6);
    ASSERT_TRUE(pool().try_take(6));
    arrive(frame("p.small"));
    arrive(frame("p." + std::string(5000, 'x')));
    EXPECT_EQ(stream_->written, "<.small>");
    EXPECT_EQ(limit_log_.count(broker::Limit::general_request_memory), 1U);
}

TEST_F(ConnectionTest, AConnectionThatWaitsHoldsNoCreditForItsNextRequests) {
    open();
    arrive(frame("pfree") + frame("pa") + frame("ab") + frame("pc"));
    release("a");
    EXPECT_EQ(pool().used(), 0U);
}

TEST_F(ConnectionTest, ALargeAnswerLeavesInPiecesAndEachIsLetGoOnceItIsSent) {
    open();
    stream_->stalled = true;
    arrive(frame("pa"));
    release("a", 3'000'000);
    EXPECT_GT(connection_->queued_answer_bytes(), 3'000'000U);
    stream_->take_one_write();
    runtime_.run();
    EXPECT_LT(connection_->queued_answer_bytes(), 2'000'000U);
    stream_->resume_writes();
    runtime_.run();
    EXPECT_EQ(connection_->queued_answer_bytes(), 0U);
    EXPECT_EQ(stream_->written, "<a" + std::string(3'000'000, '+') + ">");
    EXPECT_EQ(unsent().held(), 0U);
}

TEST_F(ConnectionTest, WhatWaitsDoesNotPinALargeBlock) {
    open();
    stream_->stalled = true;
    arrive(frame("p.first") + frame("pbig") + frame("psmall"));
    const BlockRef chunk = make_block(1 << 20);
    dispatcher_.slices["small"] = Buffer(chunk, 0, 100);
    dispatcher_.slices["big"] = Buffer(chunk, 0, 1 << 19);
    release("small");
    dispatcher_.slices.erase("small");
    dispatcher_.slices.erase("big");
    EXPECT_FALSE(chunk->is_shared());
}

TEST_F(ConnectionTest, UnderPressureAClientThatDoesNotReadLosesItsPlaceWithOneLine) {
    client_limit_ = 1000;
    open();
    stream_->stalled = true;
    arrive(frame("pa"));
    release("a", 2000);
    runtime_.advance(40s);
    EXPECT_FALSE(ended_);
    const bool never = false;
    runtime_.spawn(reserve(unsent(), &never));
    runtime_.run();
    EXPECT_TRUE(ended_);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_NE(log_.lines[0].find("client.test:50000: memory is low"), std::string::npos);
    connection_.reset();
    runtime_.advance(10s);
    EXPECT_EQ(unsent().held(), 0U);
}

TEST_F(ConnectionTest, APartOfAFrameCountsAndItsClaimDoesNot) {
    open();
    std::string large = frame("p." + std::string(500'000, 'x'));
    arrive(std::string_view(large).substr(0, 10));
    EXPECT_LT(arriving().held(), 10U);
    arrive(std::string_view(large).substr(10, 300'000));
    EXPECT_EQ(arriving().held(), 300'006U);
    arrive(std::string_view(large).substr(300'010));
    EXPECT_EQ(arriving().held(), 0U);
    EXPECT_EQ(dispatcher_.started.size(), 1U);
}

TEST_F(ConnectionTest, AFrameIsNotReadOnWhileTheShardHasNoMemoryAndAnotherGoesFirst) {
    client_limit_ = 1000;
    open();
    broker::ReceiveMemory::Receiver first(arriving(), nobody_);
    fill_memory(first);
    const std::string large = frame("p." + std::string(50'000, 'x'));
    arrive(std::string_view(large).substr(0, 1500));
    EXPECT_FALSE(stream_->is_reading());
    first.end_frame();
    arrive(std::string_view(large).substr(1500));
    EXPECT_EQ(dispatcher_.started.size(), 1U);
    EXPECT_TRUE(stream_->is_reading());
}

TEST_F(ConnectionTest, ClosingWhileAFrameWaitsForMemoryReturns) {
    client_limit_ = 1000;
    open();
    broker::ReceiveMemory::Receiver first(arriving(), nobody_);
    fill_memory(first);
    arrive(std::string_view(frame("p." + std::string(50'000, 'x'))).substr(0, 1500));
    connection_->close();
    runtime_.run();
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, TheEndOfTheClientEndsItsLongPollAfterTheDrainTimeout) {
    open();
    arrive(frame("aa"));
    stream_->end();
    runtime_.run();
    runtime_.advance(9s);
    EXPECT_FALSE(ended_);
    runtime_.advance(2s);
    EXPECT_EQ(stream_->written, "<a>");
    EXPECT_TRUE(ended_);
    EXPECT_EQ(pool().used(), 0U);
}

TEST_F(ConnectionTest, ClosingWhileTheShardHasNoBytesLeftReturns) {
    open({}, 4);
    arrive(frame("pfree") + frame("paaa") + frame("pbbb"));
    connection_->close();
    runtime_.run();
    EXPECT_TRUE(ended_);
    EXPECT_EQ(pool().used(), 0U);
}

TEST_F(ConnectionTest, SilenceClosesButALongPollIsNotSilence) {
    open({.max_idle = 1s});
    arrive(frame("oa"));
    runtime_.advance(1500ms);
    EXPECT_FALSE(ended_);
    release("a");
    EXPECT_EQ(stream_->written, "<a>");
    runtime_.advance(2500ms);
    EXPECT_TRUE(ended_);
}

TEST_F(ConnectionTest, AWriteThatMakesNoProgressEndsTheConnection) {
    open({.max_idle = 1s});
    stream_->stalled = true;
    arrive(frame("p.a"));
    runtime_.advance(3s);
    EXPECT_TRUE(ended_);
}

}  // namespace
}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// covers server/client_bytes base/fair_queue shard/limit_log server/receive_memory server/request_pool
#include "server/connection_memory.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/base/manual_runtime.h"

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;

class Lines final : public Logger {
public:
    void write(LogLevel /*level*/, std::string_view line) override { lines.emplace_back(line); }
    std::vector<std::string> lines;
};

class MemoryTest : public testing::Test {
protected:
    test::ManualRuntime runtime_;
    Metrics metrics_;
    Lines log_;
    LimitLog limits_{runtime_, metrics_, log_};
};

TEST_F(MemoryTest, ALimitIsAlwaysCountedAndLoggedOnceAMinute) {
    for (int i = 0; i < 1000; ++i) limits_.reached(Limit::max_connections, 7);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_EQ(log_.lines[0],
              "limit max_connections reached on shard 0: there are 7 connections, so new clients "
              "wait until one is closed (max.connections of the broker or of their listener)");
    runtime_.advance(61s);
    limits_.reached(Limit::max_connections, 7);
    ASSERT_EQ(log_.lines.size(), 2U);
    EXPECT_TRUE(log_.lines[1].ends_with("; 1000 times since it was last logged"));
    EXPECT_EQ(limits_.count(Limit::max_connections), 1001U);
    for (size_t i = 0; i < kLimits; ++i) limits_.reached(static_cast<Limit>(i), 1);
    EXPECT_EQ(log_.lines.size(), kLimits) << "request_size is only counted";
}

class RequestPoolTest : public MemoryTest {
protected:
    struct Taker {
        explicit Taker(Runtime& runtime) : waiter(runtime) {}
        RequestPool::Waiter waiter;
        std::optional<bool> taken;
    };
    ~RequestPoolTest() override { runtime_.destroy_roots(); }

    static Task<> take_into(RequestPool& pool, Taker& taker, size_t bytes) {
        taker.taken = co_await pool.take(taker.waiter, bytes);
    }
    Taker& take(size_t bytes) {
        Taker& taker = takers_.emplace_back(runtime_);
        runtime_.spawn(take_into(pool_, taker, bytes));
        runtime_.run();
        return taker;
    }
    static Task<> take_forever(RequestPool& pool, Taker& taker, size_t& admitted) {
        while (true) {
            const bool is_admitted = co_await pool.take(taker.waiter, 10);
            if (!is_admitted) co_return;
            admitted += 10;
        }
    }
    /// A connection that always has a next request.
    void keep_taking(uint64_t client_id, size_t& admitted) {
        Taker& taker = takers_.emplace_back(runtime_);
        taker.waiter.set_client({.client_id = client_id});
        runtime_.spawn(take_forever(pool_, taker, admitted));
        runtime_.run();
    }
    void give_back(size_t bytes) {
        pool_.give_back(bytes);
        runtime_.run();
    }

    RequestPool pool_{runtime_, 1000, limits_, Limit::produce_request_memory};
    std::deque<Taker> takers_;
};

TEST_F(RequestPoolTest, ARequestLargerThanThePoolDoesNotWaitForItToDrain) {
    EXPECT_EQ(take(10).taken, true);
    EXPECT_EQ(take(5000).taken, true);
    EXPECT_EQ(limits_.count(Limit::produce_request_memory), 0U);
    const Taker& next = take(10);
    EXPECT_FALSE(next.taken);
    EXPECT_EQ(limits_.count(Limit::produce_request_memory), 1U);
    give_back(5000);
    EXPECT_EQ(next.taken, true);
}

TEST_F(RequestPoolTest, SmallRequestsOvertakeALargeOneByAtMostItsSize) {
    take(999);
    take(1);
    const Taker& large = take(100);
    size_t held = 1;
    int overtaken = 0;
    while (!large.taken && overtaken < 100) {
        const Taker& small = take(10);
        give_back(std::exchange(held, 10));
        overtaken += small.taken ? 1 : 0;
    }
    EXPECT_EQ(overtaken, 9);
}

TEST_F(RequestPoolTest, OneConnectionGetsTheShareOfAClientWithMany) {
    std::array<size_t, 2> admitted{};
    for (int i = 0; i < 100; ++i) keep_taking(1, admitted[1]);
    keep_taking(0, admitted[0]);
    admitted = {};
    for (int commit = 0; commit < 100; ++commit) {
        give_back(200);
        ASSERT_LT(pool_.used(), 1000U + 125 + 10);
    }
    EXPECT_GT(admitted[0], admitted[1] * 9 / 10);
    EXPECT_GT(admitted[1], admitted[0] * 9 / 10);
}

TEST_F(RequestPoolTest, ACancelledWaiterTakesNothingEvenIfItWasAdmitted) {
    take(1000);
    Taker& first = take(1000);
    Taker& second = take(1000);
    const Taker& third = take(1000);
    first.waiter.cancel();
    runtime_.run();
    pool_.give_back(1000);
    second.waiter.cancel();
    runtime_.run();
    EXPECT_EQ(first.taken, false);
    EXPECT_EQ(second.taken, false);
    EXPECT_EQ(third.taken, true);
    EXPECT_EQ(pool_.used(), 1000U);
}

TEST_F(RequestPoolTest, AfterABurstTheEventLoopRunsBeforeMoreIsAdmitted) {
    size_t admitted = 0;
    for (; pool_.try_take(512); admitted += 512) pool_.give_back(512);
    EXPECT_EQ(admitted, RequestPool::kMaxBurst);
    EXPECT_EQ(take(512).taken, true);
    EXPECT_TRUE(pool_.try_take(1));
    EXPECT_EQ(limits_.count(Limit::produce_request_memory), 0U);
}

class Sender final : public ClientBytes::Owner {
public:
    explicit Sender(ReceiveMemory& memory) : receiver(memory, *this) {}
    void evict(const std::string& why) override {
        evicted = why;
        receiver.cancel();
    }
    ReceiveMemory::Receiver receiver;
    std::string evicted;
    bool may_read = false;
};

class ReceiveMemoryTest : public MemoryTest {
protected:
    ~ReceiveMemoryTest() override { runtime_.destroy_roots(); }

    static Task<> grow(ReceiveMemory& memory, Sender& sender, size_t frame_size) {
        if (!sender.receiver.may_grow(memory, frame_size)) {
            co_await sender.receiver.wait_for_grant(frame_size);
        }
        sender.may_read = sender.evicted.empty();
        sender.receiver.wait_for_client(sender.may_read);
    }
    /// A connection whose first read brought `arrived` bytes of a frame.
    Sender& begin(size_t frame_size, size_t arrived = 8 * kKiB) {
        Sender& sender = senders_.emplace_back(memory_);
        sender.receiver.hold(arrived);
        runtime_.spawn(grow(memory_, sender, frame_size));
        runtime_.run();
        return sender;
    }
    void finish(Sender& sender) {
        sender.receiver.wait_for_client(false);
        sender.receiver.end_frame();
        sender.receiver.hold(0);
        sender.may_read = false;
        runtime_.run();
    }
    /// One step of a connection's read loop. With no bytes, its read has timed out.
    void receive(Sender& sender, size_t frame_size, size_t bytes) {
        if (!sender.may_read || !sender.evicted.empty()) return;
        if (bytes == 0) return sender.receiver.review();
        sender.receiver.hold(sender.receiver.bytes() + bytes);
        sender.may_read = false;
        runtime_.spawn(grow(memory_, sender, frame_size));
        runtime_.run();
    }
    void send_for(Duration time, Sender& sender, size_t frame_size, size_t bytes_per_second) {
        for (; time > 0s; time -= 250ms) {
            runtime_.advance(250ms);
            receive(sender, frame_size, bytes_per_second / 4);
            runtime_.run();
        }
    }
    /// Complete requests that wait for their pool.
    void fill(size_t bytes) { senders_.emplace_back(memory_).receiver.hold(bytes); }
    [[nodiscard]] int64_t reading() const {
        return std::ranges::count(senders_, true, &Sender::may_read);
    }

    ReceiveMemory memory_{runtime_, 8 * kMiB, 30s, limits_};
    std::deque<Sender> senders_;
};

TEST_F(ReceiveMemoryTest, WithoutPressureAClaimedLengthCostsNothing) {
    for (int i = 0; i < 100; ++i) EXPECT_TRUE(begin(100 * kMiB, 10).may_read);
    EXPECT_EQ(memory_.held(), 1000U);
}

TEST_F(ReceiveMemoryTest, CompleteFramesThatAreNotServedYetKeepFurtherOnesOut) {
    Sender& filler = begin(kMiB, 0);
    filler.receiver.hold(8 * kMiB);
    for (int i = 0; i < 100; ++i) begin(kMiB);
    finish(filler);
    EXPECT_EQ(reading(), 8);
    for (Sender& sender : senders_) {
        if (sender.may_read) sender.receiver.hold(kMiB);
        sender.receiver.wait_for_client(false);
    }
    runtime_.advance(1h);
    EXPECT_EQ(reading(), 8);
    EXPECT_LT(memory_.held(), 9 * kMiB);
    for (size_t i = 1; i <= 100; ++i) {
        ASSERT_TRUE(senders_[i].may_read) << i;
        finish(senders_[i]);
    }
    EXPECT_EQ(memory_.held(), 0U);
}

TEST_F(ReceiveMemoryTest, AClientThatIsBehindItsShareDoesNotWaitForTheNextRelease) {
    Sender& filler = begin(kMiB, 0);
    filler.receiver.hold(8 * kMiB);
    for (int i = 0; i < 100; ++i) begin(128 * kKiB, 0);
    Sender& single = senders_.emplace_back(memory_);
    single.receiver.set_client({.client_id = 1});
    runtime_.spawn(grow(memory_, single, 64 * kKiB));
    finish(filler);
    int frames = 0;
    for (; single.may_read && frames < 100; ++frames) {
        finish(single);
        runtime_.spawn(grow(memory_, single, 64 * kKiB));
        runtime_.run();
    }
    EXPECT_EQ(frames, 16) << "it makes up for a mebibyte";
}

TEST_F(ReceiveMemoryTest, StalledAndOversizedFramesDoNotKeepOthersOut) {
    begin(100 * kMiB, 0).receiver.hold(20 * kMiB);
    Sender& oversized = begin(100 * kMiB);
    const Sender& next_oversized = begin(100 * kMiB);
    EXPECT_TRUE(oversized.may_read);
    EXPECT_FALSE(next_oversized.may_read);
    EXPECT_TRUE(begin(kMiB).may_read);
    EXPECT_TRUE(begin(kMiB).may_read);
    EXPECT_FALSE(begin(kMiB).may_read);
    EXPECT_TRUE(begin(10 * kKiB, 10).may_read);
    finish(oversized);
    EXPECT_TRUE(next_oversized.may_read);
}

TEST_F(ReceiveMemoryTest, AStalledSenderIsLeftInPeaceUntilAnotherWaits) {
    Sender& stalled = begin(100 * kMiB, 0);
    stalled.receiver.hold(9 * kMiB);
    runtime_.advance(1h);
    const Sender& slow = begin(100 * kMiB);
    EXPECT_EQ(stalled.evicted, "");
    begin(100 * kMiB);
    EXPECT_EQ(stalled.evicted,
              "memory is low and 9437184 bytes of its requests have been stalled or throttled by a "
              "quota for 3600 s");
    runtime_.advance(29s);
    EXPECT_EQ(slow.evicted, "");
    runtime_.advance(2s);
    EXPECT_NE(slow.evicted, "");
}

TEST_F(ReceiveMemoryTest, ASlowSenderIsPausedForAFastOneAndGoesOnAfterIt) {
    fill(8 * kMiB);
    Sender& slow = begin(10 * kMiB);
    send_for(1min, slow, 10 * kMiB, 45'000);
    Sender& fast = begin(10 * kMiB);
    EXPECT_FALSE(fast.may_read);
    send_for(250ms, slow, 10 * kMiB, 45'000);
    EXPECT_TRUE(fast.may_read);
    EXPECT_FALSE(slow.may_read);
    finish(fast);
    EXPECT_TRUE(slow.may_read);
    EXPECT_EQ(slow.evicted, "");
}

TEST_F(ReceiveMemoryTest, SendersOfOneSpeedDoNotPauseEachOtherButOneThatTricklesIsPaused) {
    fill(8 * kMiB);
    Sender& trickling = begin(10 * kMiB);
    Sender& first = begin(10 * kMiB);
    Sender& second = begin(10 * kMiB);
    for (int step = 0; step < 400; ++step) {
        runtime_.advance(250ms);
        receive(trickling, 10 * kMiB, 1);
        receive(first, 10 * kMiB, 10'000);
        receive(second, 10 * kMiB, 10'000);
    }
    EXPECT_GT(std::max(first.receiver.bytes(), second.receiver.bytes()), 3'800'000U);
    EXPECT_EQ(trickling.evicted + first.evicted + second.evicted, "");
}

TEST_F(ReceiveMemoryTest, ASenderThatCannotBePausedGoesOnlyIfItWouldTakeTooLong) {
    fill(20 * kMiB);
    Sender& slow = begin(10 * kMiB, kMiB);
    const Sender& fast = begin(10 * kMiB);
    send_for(1min, slow, 10 * kMiB, 45'000);
    EXPECT_EQ(slow.evicted, "");
    EXPECT_FALSE(fast.may_read);
    send_for(5s, slow, 10 * kMiB, 1000);
    EXPECT_TRUE(slow.evicted.contains("would keep faster clients waiting")) << slow.evicted;
}

TEST_F(ReceiveMemoryTest, ASenderThatCannotBePausedGoesAfterTwoSecondsOfSilence) {
    fill(20 * kMiB);
    Sender& silent = begin(10 * kMiB, kMiB);
    begin(10 * kMiB);
    send_for(1750ms, silent, 10 * kMiB, 0);
    EXPECT_EQ(silent.evicted, "");
    send_for(250ms, silent, 10 * kMiB, 0);
    EXPECT_TRUE(silent.evicted.contains("stalled after 1048576 bytes for 2 s")) << silent.evicted;
}

TEST_F(ReceiveMemoryTest, ACrowdThatTricklesMakesWayForANewSender) {
    std::vector<Sender*> crowd(40);
    for (Sender*& sender : crowd) sender = &begin(100 * kMiB, 0);
    for (Sender* const sender : crowd) sender->receiver.hold(kMiB);
    for (const Duration pause : {3s, 3s}) {
        runtime_.advance(pause);
        for (Sender* const sender : crowd) sender->receiver.review();
    }
    for (Sender* const sender : crowd) receive(*sender, 100 * kMiB, 1);
    EXPECT_NE(crowd.back()->evicted, "");
    const Sender& fast = begin(kMiB, 900 * kKiB);
    EXPECT_EQ(fast.evicted, "");
    EXPECT_TRUE(fast.may_read);
}

TEST_F(ReceiveMemoryTest, OfACrowdThatBroughtTooMuchAlongTheLastOnesGo) {
    begin(100 * kMiB, 8 * kMiB);
    for (int i = 0; i < 40; ++i) EXPECT_EQ(begin(100 * kMiB, kMiB).evicted.empty(), i < 32) << i;
    EXPECT_EQ(begin(kMiB).evicted, "") << "it brought little";
}

class Reader final : public ClientBytes::Owner {
public:
    explicit Reader(ResponseMemory& memory) : holder(memory, *this), left(memory.runtime()) {}
    void evict(const std::string& why) override { evicted = why; }
    ClientBytes::Holder holder;
    Event left;
    std::string evicted;
    bool is_gone = false;
    std::optional<size_t> reserved;
};

class ResponseMemoryTest : public MemoryTest {
protected:
    ~ResponseMemoryTest() override { runtime_.destroy_roots(); }

    static Task<> read_into(ResponseMemory& memory, Reader& reader, size_t wanted, Event& done) {
        auto reserving = memory.reserve(wanted, kNever, &reader.is_gone, &reader.left);
        const auto reservation = co_await std::move(reserving);
        reader.reserved = reservation ? reservation->bytes() : 0;
        (void)co_await done.wait();
    }
    Reader& read(size_t wanted) {
        Reader& reader = readers_.emplace_back(memory_);
        runtime_.spawn(read_into(memory_, reader, wanted, done_));
        runtime_.run();
        return reader;
    }
    Reader& stall(size_t bytes) {
        Reader& reader = readers_.emplace_back(memory_);
        reader.holder.hold(bytes);
        reader.holder.wait_for_client(true);
        return reader;
    }
    void end_reads() {
        done_.notify_all();
        runtime_.run();
    }

    ResponseMemory memory_{runtime_, 8 * kMiB, 30s, limits_};
    Event done_{runtime_};
    std::deque<Reader> readers_;
};

TEST_F(ResponseMemoryTest, ReservationsShrinkWithWhatIsFreeAndOneIsGrantedWhenNobodyWillGiveBack) {
    for (const size_t share : {2 * kMiB, 3 * kMiB / 2, 9 * kMiB / 8, kMiB}) {
        EXPECT_EQ(read(50 * kMiB).reserved, share);
    }
    end_reads();
    EXPECT_EQ(memory_.held(), 0U);
    stall(8 * kMiB).holder.wait_for_client(false);
    EXPECT_EQ(read(100).reserved, 100U);
    const Reader& late = read(100);
    EXPECT_FALSE(late.reserved);
    end_reads();
    EXPECT_EQ(late.reserved, 100U);
}

TEST_F(ResponseMemoryTest, AReaderThatStallsIsEvictedAndOneThatProgressesIsNot) {
    Reader& moving = stall(kMiB);
    Reader& stalled = stall(7 * kMiB);
    const Reader& waiting = read(kMiB);
    runtime_.advance(29s);
    moving.holder.progressed();
    EXPECT_EQ(stalled.evicted, "");
    EXPECT_TRUE(memory_.try_reserve_small());
    runtime_.advance(2s);
    EXPECT_EQ(stalled.evicted,
              "memory is low and 7340032 bytes of its responses have not been read for 30 s");
    EXPECT_EQ(moving.evicted, "");
    EXPECT_FALSE(waiting.reserved);
    stalled.holder.hold(0);
    runtime_.run();
    EXPECT_EQ(waiting.reserved, kMiB);
}

TEST_F(ResponseMemoryTest, TheOverdraftGivesOnlyTheSmallestReservation) {
    ResponseMemory memory(runtime_, 8 * kMiB, 30s, limits_, 2 * kMiB);
    Reader slow(memory);
    slow.holder.hold(8 * kMiB);
    slow.holder.wait_for_client(true);
    runtime_.spawn(read_into(memory, slow, 50 * kMiB, done_));
    runtime_.run();
    EXPECT_EQ(slow.reserved, kMiB);
    EXPECT_TRUE(memory.can_reserve(50 * kMiB));
    EXPECT_FALSE(memory.can_reserve(50 * kMiB, 2 * kMiB));
    end_reads();
}

TEST_F(ResponseMemoryTest, AWaiterThatLeavesPassesItsPlaceOn) {
    Reader& stalled = stall(8 * kMiB);
    Reader& leaving = read(kMiB);
    const Reader& next = read(kMiB);
    leaving.is_gone = true;
    leaving.left.notify_all();
    stalled.holder.hold(7 * kMiB);
    runtime_.run();
    EXPECT_EQ(leaving.reserved, 0U);
    EXPECT_EQ(next.reserved, kMiB);
}

}  // namespace
}  // namespace ottla::broker

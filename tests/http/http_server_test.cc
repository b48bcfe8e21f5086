// SPDX-License-Identifier: Apache-2.0
// What strangers can do to the admin port: nothing that grows, lasts or keeps others out for long.
#include "http/http_server.h"

#include <gtest/gtest.h>

#include "tests/http/http_client.h"
#include "tests/sim/machine.h"

namespace ottla::admin {
namespace {

using namespace std::chrono_literals;
using test::Conversation;

const Endpoint kAddress{"machine", 80};

class Echo final : public HttpPages {
public:
    Task<HttpResponse> page(HttpRequest request) override {
        co_return HttpResponse{.body = request.path};
    }
};

class HttpServerTest : public testing::Test {
protected:
    HttpServerTest() { CHECK(server_.listen(kAddress).has_value(), "the port is free"); }
    ~HttpServerTest() override { bench_.run(server_.close()); }

    Ports ports() { return bench_.process.ports(0); }
    Conversation say(std::string bytes, Duration patience = 1s) {
        return bench_.run(test::converse(ports(), kAddress, std::move(bytes), patience));
    }
    Duration now() { return bench_.world.now(); }

    sim::Bench bench_{1};
    Echo pages_;
    HttpServer server_{ports(), pages_, {.connections = 4, .idle = 60s, .patience = 5s}};
};

TEST_F(HttpServerTest, AConnectionIsUsedAgain) {
    const Conversation both = say("GET /one HTTP/1.1\r\n\r\nGET /two HTTP/1.1\r\n\r\n");
    EXPECT_TRUE(both.answer.ends_with("/two"));
    EXPECT_NE(both.answer.find("\r\n\r\n/oneHTTP/1.1 200 OK"), std::string::npos) << both.answer;
    EXPECT_TRUE(both.still_open);
}

TEST_F(HttpServerTest, AfterGarbageItIsToldSoAndClosed) {
    const Conversation garbage = say("\x01\x02\x03\r\n\r\nGET /one HTTP/1.1\r\n\r\n");
    EXPECT_TRUE(garbage.answer.starts_with("HTTP/1.1 400 Bad Request"));
    EXPECT_EQ(garbage.answer.find("/one"), std::string::npos);
    EXPECT_FALSE(garbage.still_open);
}

TEST_F(HttpServerTest, WhoBeginsARequestAndGoesSilentIsClosed) {
    const Duration began = now();
    EXPECT_FALSE(say("GET /one HT", 1min).still_open);
    EXPECT_LT(now() - began, 10s);
    EXPECT_FALSE(say("", 2min).still_open);
}

TEST_F(HttpServerTest, WhoStaysSilentBetweenRequestsMayDoSoForAWhile) {
    const Duration began = now();
    const Conversation one = say("GET /one HTTP/1.1\r\n\r\n", 5min);
    EXPECT_FALSE(one.still_open);
    EXPECT_GE(now() - began, 60s);
}

/// Each says `bytes`, and nothing more.
Task<> hold(Ports ports,
            std::vector<std::unique_ptr<Stream>>& held,
            size_t count,
            std::string bytes) {
    while (held.size() < count) {
        auto connecting = ports.transport.connect(kAddress, ports.runtime.now() + 1s, {});
        auto stream = co_await std::move(connecting);
        CHECK(stream.has_value(), "connections are accepted before they are judged");
        held.push_back(*std::move(stream));
        const Buffer said = Buffer::copy_of(std::string_view(bytes));
        const Status sent = co_await held.back()->write(Chain(said));
        CHECK(sent.has_value(), "the server listens");
    }
}

TEST_F(HttpServerTest, WhoStaysSilentMakesRoomForWhoComes) {
    std::vector<std::unique_ptr<Stream>> held;
    bench_.run(hold(ports(), held, 4, "GET /held HTTP/1.1\r\n\r\n"));
    for (int i = 0; i < 10; ++i)
        EXPECT_TRUE(say("GET /one HTTP/1.1\r\n\r\n").answer.ends_with("/one"));
}

TEST_F(HttpServerTest, UnfinishedRequestsKeepOthersOutOnlyForMoments) {
    std::vector<std::unique_ptr<Stream>> held;
    bench_.run(hold(ports(), held, 4, "GET /held HT"));
    bench_.world.run_for(100ms);
    EXPECT_EQ(say("GET /one HTTP/1.1\r\n\r\n").answer, "");
    bench_.world.run_for(6s);
    EXPECT_TRUE(say("GET /one HTTP/1.1\r\n\r\n").answer.ends_with("/one"));
}

}  // namespace
}  // namespace ottla::admin

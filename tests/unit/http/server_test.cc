// SPDX-License-Identifier: Apache-2.0
// Routing, and what slow or hostile clients can do to the server.
#include "http/server.h"

#include <gtest/gtest.h>

#include "tests/sim/machine.h"
#include "tests/unit/http/http_client.h"

namespace ottla::http {
namespace {

using namespace std::chrono_literals;
using test::Conversation;

const Endpoint kAddress{"machine", 80};

class HttpServerTest : public testing::Test {
public:
    Task<Response> echo(Request request) {
        co_return make_response(200, request.captures.at(0) + request.body);
    }

protected:
    HttpServerTest() {
        router_.add<&HttpServerTest::echo>(*this, "GET", "/echo/{}");
        router_.add<&HttpServerTest::echo>(*this, "PUT", "/echo/{}", 4);
        router_.add<&HttpServerTest::echo>(*this, "PUT", "/large/{}", 1'000'000);
        CHECK(server_.listen(kAddress).has_value(), "the port is free");
    }
    ~HttpServerTest() override { bench_.run(server_.close()); }

    Ports ports() { return bench_.process.ports(0); }
    Conversation say(std::string bytes, Duration timeout = 1s) {
        return bench_.run(test::converse(ports(), kAddress, std::move(bytes), timeout));
    }
    std::string send(std::string_view line, const std::string& body = "") {
        return say(fmt::format("{} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", line, body.size(),
                               body))
            .answer;
    }

    sim::Bench bench_{1};
    Router router_;
    Server server_{
        ports(), router_, {.connections = 4, .idle_timeout = 60s, .transfer_timeout = 5s}};
};

TEST_F(HttpServerTest, RoutesByMethodAndPath) {
    EXPECT_TRUE(send("GET /echo/a%2Fb?x").ends_with("\r\n\r\na/b"));
    EXPECT_TRUE(send("PUT /echo/a", "body").ends_with("\r\n\r\nabody"));
    EXPECT_TRUE(send("HEAD /echo/abc").ends_with("Length: 3\r\nConnection: keep-alive\r\n\r\n"));
    EXPECT_TRUE(send("DELETE /echo/a").contains("\r\nAllow: GET, HEAD, PUT\r\n"));
    EXPECT_TRUE(send("GET /echo/a/b").starts_with("HTTP/1.1 404"));
    EXPECT_TRUE(send("GET /echo/").starts_with("HTTP/1.1 404"));
}

TEST_F(HttpServerTest, EachRouteHasItsBodyLimit) {
    EXPECT_TRUE(send("GET /echo/a", "b").starts_with("HTTP/1.1 400"));
    EXPECT_TRUE(send("PUT /echo/a", "12345").starts_with("HTTP/1.1 413"));
    const std::string large = std::string(700'000, 'x') + "end";
    EXPECT_TRUE(send("PUT /large/a", large).ends_with("\r\n\r\na" + large));
    EXPECT_EQ(
        say("PUT /echo/a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n").answer,
        "HTTP/1.1 100 Continue\r\n\r\n");
}

TEST_F(HttpServerTest, ALargeBodyWaitsForMemoryAndASmallOneDoesNot) {
    const Endpoint address{"machine", 81};
    Server server(ports(), router_, {.transfer_timeout = 5s, .body_memory = 100'000});
    ASSERT_TRUE(server.listen(address));
    const auto head = [](size_t size) {
        return fmt::format("PUT /large/a HTTP/1.1\r\nContent-Length: {}\r\n\r\n", size);
    };
    const auto put = [&](size_t size, Duration timeout) {
        return bench_
            .run(test::converse(ports(), address, head(size) + std::string(size, 'x'), timeout))
            .answer.substr(0, 12);
    };
    const auto stall = [](Ports ports, Endpoint to, std::string bytes) -> Task<> {
        (void)co_await test::converse(ports, std::move(to), std::move(bytes), 10s);
    };
    ports().runtime.spawn(stall(ports(), address, head(90'000)));
    EXPECT_EQ(put(10'000, 500ms), "HTTP/1.1 200");
    EXPECT_EQ(put(20'000, 500ms), "");
    EXPECT_EQ(put(20'000, 500ms), "");
    EXPECT_EQ(put(20'000, 500ms), "HTTP/1.1 503") << "too many wait";
    EXPECT_EQ(put(10'000, 5s), "HTTP/1.1 200");
    EXPECT_EQ(put(500'000, 1s), "HTTP/1.1 200") << "all memory was given back";
    bench_.run(server.close());
}

TEST_F(HttpServerTest, AConnectionIsReusedUntilARequestIsMalformed) {
    const std::string one = "GET /echo/one HTTP/1.1\r\n\r\n";
    const Conversation both = say(one + "GET /echo/two HTTP/1.1\r\n\r\n");
    EXPECT_TRUE(both.answer.contains("oneHTTP/1.1 200 OK") && both.answer.ends_with("two"));
    EXPECT_TRUE(both.still_open);
    const Conversation garbage = say("\x01\x02\x03\r\n\r\n" + one);
    EXPECT_TRUE(garbage.answer.starts_with("HTTP/1.1 400 Bad Request"));
    EXPECT_FALSE(garbage.answer.contains("200 OK") || garbage.still_open);
}

TEST_F(HttpServerTest, AnIncompleteRequestTimesOutSoonerThanAnIdleConnection) {
    const Duration began = bench_.world.now();
    EXPECT_FALSE(say("GET /echo/one HT", 1min).still_open);
    EXPECT_FALSE(say("", 1min).still_open);
    EXPECT_LT(bench_.world.now() - began, 20s);
    EXPECT_FALSE(say("GET /echo/one HTTP/1.1\r\n\r\n", 5min).still_open);
    EXPECT_GE(bench_.world.now() - began, 60s);
}

Task<> hold(Ports ports, std::vector<std::unique_ptr<Stream>>& held, std::string bytes) {
    for (int i = 0; i < 4; ++i) {
        auto connecting = ports.transport.connect(kAddress, ports.runtime.now() + 1s, {});
        auto stream = co_await std::move(connecting);
        CHECK(stream.has_value(), "the connection is accepted");
        held.push_back(*std::move(stream));
        const Buffer sent = Buffer::copy_of(std::string_view(bytes));
        (void)co_await held.back()->write(Chain(sent));
    }
}

TEST_F(HttpServerTest, IdleAndSlowClientsDoNotKeepOthersOut) {
    std::vector<std::unique_ptr<Stream>> held;
    for (const char* bytes : {"GET /echo/held HTTP/1.1\r\n\r\n", "GET /echo/held HT"}) {
        bench_.run(hold(ports(), held, bytes));
        bench_.world.run_for(100ms);
        EXPECT_TRUE(send("GET /echo/one").ends_with("one")) << bytes;
    }
}

}  // namespace
}  // namespace ottla::http

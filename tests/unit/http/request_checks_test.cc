// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "http/authentication.h"
#include "http/origin.h"

namespace ottla::http {
namespace {

using namespace std::chrono_literals;

Request with_headers(Fields headers, std::string address = "127.0.0.1") {
    return {.headers = std::move(headers), .peer = {.address = std::move(address)}};
}

TEST(HttpOrigin, OnlyKnownHostsAreServed) {
    const std::vector<std::string> names{"Kafka-1", "*.example.com"};
    for (const char* host : {"localhost:1", "10.0.0.1", "[::1]:9", "kafka-1:2", "a.EXAMPLE.com"}) {
        EXPECT_TRUE(is_known_host(with_headers({{"host", host}}), names)) << host;
    }
    for (const char* host : {"", "rebind.test", "localhost.rebind.test", "127.0.0.1.rebind.test",
                             "badexample.com", "kafka-1.rebind.test:2"}) {
        EXPECT_FALSE(is_known_host(with_headers({{"host", host}}), names)) << host;
    }
}

TEST(HttpOrigin, OtherOriginsAreRecognized) {
    const std::vector<std::string> names{"console.example.com", "node"};
    const auto allows = [&](const char* name, const char* value) {
        return is_same_origin(with_headers({{"host", "node:9644"}, {name, value}}), names);
    };
    EXPECT_TRUE(allows("origin", "http://node:9644"));
    EXPECT_TRUE(allows("origin", "https://console.example.com"));
    EXPECT_TRUE(allows("sec-fetch-site", "same-origin"));
    EXPECT_FALSE(allows("origin", "http://node:8080"));
    EXPECT_FALSE(allows("origin", "null"));
    EXPECT_FALSE(allows("sec-fetch-site", "same-site"));
}

TEST(HttpOrigin, AProxyOnThisMachineIsNotALocalClient) {
    EXPECT_TRUE(is_from_loopback(with_headers({{"host", "localhost:9644"}}, "::ffff:127.0.0.1")));
    EXPECT_TRUE(is_from_loopback(with_headers({{"host", "[::1]"}}, "::1")));
    EXPECT_FALSE(is_from_loopback(with_headers({{"host", "localhost"}}, "10.0.0.2")));
    EXPECT_FALSE(is_from_loopback(with_headers({{"host", "kafka-1"}})));
    EXPECT_FALSE(is_from_loopback(with_headers({{"host", "localhost"}, {"x-forwarded-for", "a"}})));
}

TEST(HttpAuthentication, CredentialsAreRead) {
    const auto basic = basic_credentials(with_headers({{"authorization", "bASIC YTpiOmM="}}));
    ASSERT_TRUE(basic);
    EXPECT_EQ(basic->user + " " + basic->password, "a b:c");
    EXPECT_FALSE(basic_credentials(with_headers({{"authorization", "Basic YQ=="}})));
    EXPECT_EQ(bearer_token(with_headers({{"authorization", "Bearer t"}})), "t");
    EXPECT_FALSE(bearer_token(with_headers({{"authorization", "Basic t"}})));
}

TEST(HttpAuthentication, SessionsExpireAndOneUserCannotEvictOthers) {
    Sessions sessions;
    sessions.open("first", {"alice", "", Instant{10s}});
    for (size_t i = 0; i < 2 * Sessions::kMaxSessions; ++i) {
        sessions.open(std::to_string(i), {"bob", "", Instant{20s + i * 1ms}});
    }
    ASSERT_NE(sessions.find("first", Instant{9s}), nullptr);
    EXPECT_EQ(sessions.find("first", Instant{10s}), nullptr);
    EXPECT_EQ(sessions.find("0", Instant{}), nullptr);
    const std::string last = std::to_string(2 * Sessions::kMaxSessions - 1);
    EXPECT_NE(sessions.find(last, Instant{}), nullptr);
    sessions.close(last);
    EXPECT_EQ(sessions.find(last, Instant{}), nullptr);
}

}  // namespace
}  // namespace ottla::http

// SPDX-License-Identifier: Apache-2.0
// covers security/web_keys
#include "security/bearer.h"

#include <gtest/gtest.h>

#include "base/base64.h"
#include "base/json.h"
#include "security/crypto.h"
#include "tests/unit/security/tokens.h"

namespace ottla::security {
namespace {

using namespace std::string_literals;

constexpr WallTime kMeanwhile{1'800'001'000'000};
const TokenRules kRules{.audiences = {"kafka"},
                        .issuer = "https://issuer.test",
                        .user_claim = "sub",
                        .clock_skew = std::chrono::seconds(30)};

std::shared_ptr<const WebKeys> keys() {
    return std::make_shared<const WebKeys>(WebKeys::parse(test::kKeys).value());
}

/// "alice", or why the token was rejected.
std::string judged(std::string_view token,
                   const TokenRules& rules = kRules,
                   WallTime now = kMeanwhile) {
    const auto user = check_token(token, *keys(), rules, now);
    return user ? user->name : user.error().detail.substr("the token was rejected: "s.size());
}

TEST(Bearer, EverySignatureOfTheIssuerCounts) {
    for (const std::string_view token : {test::kRs256, test::kPs384, test::kEs256, test::kEs512}) {
        EXPECT_EQ(judged(token), "alice");
        std::string changed(token);
        char& letter = changed[token.size() - 20];
        letter = letter == 'A' ? 'B' : 'A';
        EXPECT_EQ(judged(changed), "its signature does not match any key of the issuer");
    }
}

TEST(Bearer, ATokenIsForSomebodySomewhereAndForATime) {
    EXPECT_EQ(judged(test::kSingleAudience), "alice");
    EXPECT_EQ(judged(test::kForOthers),
              "its `aud` claim does not match sasl.oauthbearer.expected.audience");
    EXPECT_EQ(judged(test::kWithoutEnd), "its `iat` or `exp` claim is missing or invalid");
    TokenRules rules = kRules;
    rules.issuer = "https://other.test";
    EXPECT_EQ(judged(test::kEs256, rules),
              "its `iss` claim does not match sasl.oauthbearer.expected.issuer");
    rules = kRules;
    rules.user_claim = "email";
    EXPECT_EQ(judged(test::kEs256, rules),
              "its subject claim (sasl.oauthbearer.sub.claim.name) is missing or empty");
    EXPECT_EQ(judged(test::kEs256, kRules, WallTime{1'800'003'629'000}), "alice")
        << "clocks differ";
    EXPECT_EQ(judged(test::kEs256, kRules, WallTime{1'800'003'631'000}), "it has expired");
    EXPECT_EQ(judged(test::kEs256, kRules, WallTime{1'799'999'969'000}), "alice")
        << "only nbf says from when a signed token counts";
    const std::string early = to_url_base64(R"({"alg":"none"})") + "." +
                              to_url_base64(R"({"sub":"a","nbf":1900000000,"exp":1900000001})") + ".";
    EXPECT_EQ(judged(early, {.is_unsecured = true}), "it is not valid yet");
}

/// The same claims with a header that asks for less.
TEST(Bearer, WhatTheHeaderAsksForNeverWeakensAKey) {
    const std::string_view claims = test::kRs256.substr(test::kRs256.find('.'));
    const std::string_view body = claims.substr(0, claims.rfind('.'));
    for (const char* const header : {R"({"alg":"none"})", R"({"alg":"HS256","kid":"rsa"})",
                                     R"({"alg":"ES256","kid":"rsa"})", "{}"}) {
        std::string encoded = to_base64(header);
        while (encoded.ends_with('=')) encoded.pop_back();
        EXPECT_EQ(judged(encoded + std::string(body) + "."),
                  "its signature does not match any key of the issuer")
            << header;
    }
    for (const char* const garbage : {"", ".", "..", "a.b.c", "e30.e30.e30", "e30.e30", "=.=.="}) {
        EXPECT_NE(judged(garbage), "alice") << garbage;
    }
}

std::string greeting(std::string_view token, std::string_view acts_for = "") {
    return "n," + std::string(acts_for) + ",\x01" + "auth=Bearer " + std::string(token) +
           "\x01\x01";
}

TEST(Bearer, AClientIsInOrHearsItTwice) {
    BearerServer good(keys(), kRules, kMeanwhile);
    EXPECT_EQ(good.step(greeting(test::kEs256, "a=alice")), "");
    EXPECT_TRUE(good.is_done());
    EXPECT_EQ(good.user(), "alice");
    EXPECT_EQ(good.valid_until(), WallTime{1'800'003'600'000});

    BearerServer other(keys(), kRules, kMeanwhile);
    EXPECT_EQ(other.step(greeting(test::kEs256, "a=bob")), R"({"status":"invalid_token"})");
    EXPECT_FALSE(other.is_done());
    EXPECT_FALSE(other.step("\x01"));
    BearerServer early(nullptr, kRules, kMeanwhile);
    EXPECT_TRUE(early.step(greeting(test::kEs256)));
    EXPECT_FALSE(early.step("\x01"));

    for (const std::string& garbage : {""s, "n,,"s, "n,,\x01"s, "n,,\x01\x01"s,
                                       "n,x,\x01"
                                       "auth=Bearer a\x01\x01"s,
                                       "n,,\x01"
                                       "auth=Bearer a\x01"s,
                                       "n,,\x01"
                                       "auth=Basic a\x01\x01"s}) {
        BearerServer server(keys(), kRules, kMeanwhile);
        EXPECT_FALSE(server.step(garbage)) << garbage;
    }
}

// covers base/json
TEST(Json, TakesWhatKafkasParserTakes) {
    const auto json =
        Json::parse("{\"cut\":\"Al\\ud83d\",\t\"tab\":\"a\tb\",\"not\":\"\\\\ud83d\"}");
    ASSERT_TRUE(json) << json.error().detail;
    EXPECT_EQ(json->text("cut"), "Al\uFFFD");
    EXPECT_EQ(json->text("tab"), "a\tb");
    EXPECT_EQ(json->text("not"), "\\ud83d");
    EXPECT_TRUE(Json::parse(std::string(40, '[') + std::string(40, ']')));
}

TEST(Bearer, AnExpiryInMillisecondsIsFarInTheFuture) {
    const std::string token = to_url_base64(R"({"alg":"none"})") + "." +
                              to_url_base64(R"({"sub":"a","exp":1800000000000})") + ".";
    EXPECT_EQ(judged(token, {.is_unsecured = true}), "a");
}

TEST(Json, IsReadOrRefused) {
    const auto json = Json::parse(
        R"( {"a": [1, -2.5e3, true, null], "b": {"c": "x\u00e9\ud83d\ude00\n"}, "d": ""} )");
    ASSERT_TRUE(json);
    EXPECT_EQ(json->find("a")->items().size(), 4U);
    EXPECT_EQ(json->find("b")->text("c"), "xé😀\n");
    EXPECT_EQ(json->number("a"), std::nullopt);
    EXPECT_EQ(json->text("d"), "");
    EXPECT_EQ(Json::parse(R"({"a\":":":","b":9007199254740993})")->integer("b"), 9007199254740993);
    for (const std::string& bad :
         {""s, "{"s, "[1,]"s, "{\"a\":1,\"a\":2}"s, "1 2"s, "nan"s, "+1"s, "inf"s, "{\"a\"}"s,
          "[\"a"s, std::string(200, '[') + std::string(200, ']')}) {
        EXPECT_FALSE(Json::parse(bad)) << bad;
    }
}

}  // namespace
}  // namespace ottla::security

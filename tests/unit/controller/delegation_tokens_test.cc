// SPDX-License-Identifier: Apache-2.0
#include "controller/delegation_tokens.h"

#include <gtest/gtest.h>

#include "base/base64.h"
#include "base/uuid.h"
#include "protocol/create_delegation_token.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/renew_delegation_token.h"
#include "security/crypto.h"
#include "tests/unit/broker/configured.h"

namespace ottla::controller {
namespace {

/// Tokens are good for a second, and for two and a half at most.
class DelegationTokensTest : public testing::Test {
protected:
    void SetUp() override { apply(controller_.activate({})); }
    void apply(const std::vector<protocol::MetadataRecord>& records) {
        end_ = end_ + static_cast<int64_t>(records.size());
        ASSERT_TRUE(controller_.replay(records, end_, LeaderEpoch{1}, WallTime{1}));
    }
    template <class Request>
    typename Request::Response ask(const Request& request, const std::string& who, int64_t now) {
        Asker asker;
        asker.principal = who;
        const auto decision = decide_token(controller_, make_ask(request, asker),
                                           make_uuid(1, ++drawn_), WallTime{now});
        apply(decision->records);
        return read_answer<Request>(decision->answer).value();
    }
    /// The token's secret.
    Buffer create(const std::string& who, int64_t now, std::vector<std::string> renewers = {}) {
        protocol::CreateDelegationTokenRequest request;
        for (const std::string& one : renewers) request.renewers.push_back({"User", one});
        request.max_lifetime_ms = -1;
        const auto answer = ask(request, who, now);
        EXPECT_EQ(answer.error_code, 0);
        EXPECT_EQ(answer.expiry_timestamp_ms, now + 1000);
        EXPECT_EQ(answer.max_timestamp_ms, now + 2500);
        return answer.hmac;
    }
    ErrorCode renew(const Buffer& hmac, const std::string& who, int64_t now) {
        protocol::RenewDelegationTokenRequest request;
        request.hmac = hmac;
        request.renew_period_ms = -1;
        const auto answer = ask(request, who, now);
        until_ = answer.expiry_timestamp_ms;
        return ErrorCode{answer.error_code};
    }
    ErrorCode expire(const Buffer& hmac, const std::string& who, int64_t now, int64_t span = -1) {
        protocol::ExpireDelegationTokenRequest request;
        request.hmac = hmac;
        request.expiry_time_period_ms = span;
        return ErrorCode{ask(request, who, now).error_code};
    }
    [[nodiscard]] size_t count() const { return controller_.image().delegation_tokens.size(); }

    Controller controller_{"cluster",
                           ottla::test::configured({{"delegation.token.secret.key", "master"},
                                                    {"delegation.token.expiry.time.ms", "1000"},
                                                    {"delegation.token.max.lifetime.ms", "2500"}})};
    Offset end_{0};
    uint64_t drawn_ = 0;
    int64_t until_ = 0;
};

TEST_F(DelegationTokensTest, ATokenIsRenewedByWhomItConcernsUpToItsMaximum) {
    const Buffer hmac = create("alice", 0, {"bob"});
    EXPECT_EQ(renew(hmac, "bob", 900), ErrorCode::none);
    EXPECT_EQ(until_, 1900);
    EXPECT_EQ(renew(hmac, "alice", 1800), ErrorCode::none);
    EXPECT_EQ(until_, 2500) << "not beyond its maximum";
    EXPECT_EQ(renew(hmac, "mallory", 1800), ErrorCode::delegation_token_owner_mismatch);
    EXPECT_EQ(renew(hmac, "alice", 2501), ErrorCode::delegation_token_expired);
    EXPECT_EQ(renew(Buffer::copy_of("guess"), "alice", 1), ErrorCode::delegation_token_not_found);
}

TEST_F(DelegationTokensTest, ATokenEndsWhenItIsToldToAndLeavesWithTheNextOne) {
    const Buffer first = create("alice", 0);
    EXPECT_EQ(expire(first, "mallory", 10), ErrorCode::delegation_token_owner_mismatch);
    EXPECT_EQ(expire(first, "alice", 10), ErrorCode::none);
    EXPECT_EQ(count(), 0U);
    const Buffer second = create("alice", 20);
    EXPECT_EQ(expire(second, "alice", 20, 5), ErrorCode::none);
    EXPECT_EQ(count(), 1U);
    (void)create("alice", 30);
    EXPECT_EQ(count(), 1U) << "the second one has run out";
}

TEST_F(DelegationTokensTest, OnlyUsersRenewAndWithoutAMasterKeyThereAreNone) {
    protocol::CreateDelegationTokenRequest request;
    request.renewers = {{"Group", "x"}};
    EXPECT_EQ(ask(request, "alice", 0).error_code, wire_code(ErrorCode::invalid_principal_type));
    const Controller bare("cluster", Settings{});
    const auto refused = decide_token(bare, make_ask(request, Asker{}), Uuid{}, WallTime{0});
    EXPECT_EQ(read_answer<protocol::CreateDelegationTokenRequest>(refused->answer)->error_code,
              wire_code(ErrorCode::delegation_token_auth_disabled));
}

/// What Kafka 4.3's DelegationTokenControlManager makes of the same.
TEST(DelegationToken, ItsSecretIsKafkas) {
    EXPECT_EQ(
        to_base64(token_hmac("master", "token-1")),
        "bjUN7Sd6uhM+NHzDITVv+DU2F5fipDGCqoZtZPIiD47Q20oe+F8RQQvtLH4SOdYReuKItD7kGzlpFWMbNMRhzw==");
}

}  // namespace
}  // namespace ottla::controller

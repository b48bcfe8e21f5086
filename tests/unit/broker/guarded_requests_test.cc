// SPDX-License-Identifier: Apache-2.0
// Requests about who somebody is, and about who may lead the cluster, in every version, at a broker that asks nobody
// for a name: what such a broker cannot do is refused with the error that Kafka's clients know. With SASL they are told
// by tests/suites/security.
#include <map>

#include "protocol/add_raft_voter.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/create_delegation_token.h"
#include "protocol/describe_delegation_token.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/renew_delegation_token.h"
#include "protocol/sasl_authenticate.h"
#include "protocol/sasl_handshake.h"
#include "tests/unit/broker/admin_apis.h"
#include "tests/unit/broker/broker_world.h"
#include "tests/unit/server/served_apis.h"

namespace ottla {
namespace {

using protocol::ApiKey;

class GuardedRequestsTest : public test::BrokerWorld {
public:
    void SetUp() override {
        ASSERT_TRUE(start());
        raw_ = client();
    }
    void TearDown() override { stop(); }

    template <class Request>
    void is_refused(int16_t version, const Request& request, ErrorCode expected) {
        EXPECT_EQ(ask(*raw_, version, request).error_code, wire_code(expected));
    }
    void sasl_handshake(int16_t version) {
        is_refused(version, protocol::SaslHandshakeRequest{.mechanism = "PLAIN"},
                   ErrorCode::illegal_sasl_state);
    }
    void sasl_authenticate(int16_t version) {
        is_refused(version, protocol::SaslAuthenticateRequest{}, ErrorCode::illegal_sasl_state);
    }
    /// Nobody without a name can own a token.
    template <class Request>
    void delegation_token(int16_t version) {
        is_refused(version, Request{}, ErrorCode::delegation_token_request_not_allowed);
    }
    void alter_user_scram_credentials(int16_t version) {
        protocol::AlterUserScramCredentialsRequest request;
        request.deletions.push_back({"nobody", 1});
        const auto response = ask(*raw_, version, request);
        ASSERT_EQ(response.results.size(), 1U);
        EXPECT_EQ(response.results[0].error_code, wire_code(ErrorCode::resource_not_found));
    }
    void add_raft_voter(int16_t version) {
        protocol::AddRaftVoterRequest request;
        request.timeout_ms = 1000;
        request.voter_id = 1;
        request.voter_directory_id = Uuid{{1}};
        request.listeners.push_back({"CONTROLLER", "server", 9093});
        is_refused(version, request, ErrorCode::duplicate_voter);
    }
    void remove_raft_voter(int16_t version) {
        is_refused(version,
                   protocol::RemoveRaftVoterRequest{.voter_id = 7, .voter_directory_id = Uuid{{7}}},
                   ErrorCode::voter_not_found);
    }

protected:
    std::unique_ptr<test::RawClient> raw_;
};

TEST_F(GuardedRequestsTest, AreAnsweredInEveryVersion) {
    using Check = void (GuardedRequestsTest::*)(int16_t);
    const std::map<ApiKey, Check> checks = {
        {ApiKey::sasl_handshake, &GuardedRequestsTest::sasl_handshake},
        {ApiKey::sasl_authenticate, &GuardedRequestsTest::sasl_authenticate},
        {ApiKey::create_delegation_token,
         &GuardedRequestsTest::delegation_token<protocol::CreateDelegationTokenRequest>},
        {ApiKey::renew_delegation_token,
         &GuardedRequestsTest::delegation_token<protocol::RenewDelegationTokenRequest>},
        {ApiKey::expire_delegation_token,
         &GuardedRequestsTest::delegation_token<protocol::ExpireDelegationTokenRequest>},
        {ApiKey::describe_delegation_token,
         &GuardedRequestsTest::delegation_token<protocol::DescribeDelegationTokenRequest>},
        {ApiKey::alter_user_scram_credentials, &GuardedRequestsTest::alter_user_scram_credentials},
        {ApiKey::add_raft_voter, &GuardedRequestsTest::add_raft_voter},
        {ApiKey::remove_raft_voter, &GuardedRequestsTest::remove_raft_voter},
    };
    ASSERT_EQ(checks.size(), test::kGuardedApis.size());
    for (const ApiKey key : test::kGuardedApis) {
        const server::ApiHandler row = test::broker_api(key);
        for (int16_t version = row.min_version; version <= row.max_version; ++version) {
            SCOPED_TRACE(fmt::format("api {} version {}", static_cast<int>(key), version));
            raw_ = client();  // Some of them end the connection.
            (this->*checks.at(key))(version);
        }
    }
}

}  // namespace
}  // namespace ottla

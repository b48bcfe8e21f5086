// SPDX-License-Identifier: Apache-2.0
// From a stranger to a user at a whole broker, by every mechanism and both versions of the handshake; and what
// strangers may not do. covers server/authentication, server/sasl, controller/scram_credentials,
// covers client/sasl_login
#include "base/base64.h"
#include "client/connection.h"
#include "controller/access_rules.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/api_versions.h"
#include "protocol/create_delegation_token.h"
#include "protocol/metadata.h"
#include "protocol/sasl_authenticate.h"
#include "protocol/sasl_handshake.h"
#include "security/scram.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

class SaslRequestsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        configure("listeners", "SASL_PLAINTEXT://:9092,CONTROLLER://:9093");
        configure("listener.security.protocol.map",
                  "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
        configure("controller.listener.names", "CONTROLLER");
        configure("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        configure("listener.name.sasl_plaintext.plain.sasl.jaas.config",
                  "org.apache.kafka.common.security.plain.PlainLoginModule required "
                  "user_alice=\"alice-secret\";");
        configure("ottla.first.users", "bob:bob-secret");
    }
    void TearDown() override { stop(); }
    void configure(const std::string& name, const std::string& value) {
        const Status set = settings_.set(name, value, Settings::Source::file);
        ASSERT_TRUE(set) << set.error().detail;
    }

    /// What a client of ours hears when it proves who it is.
    Status enter(const std::string& mechanism, const std::string& user, const std::string& password) {
        client::ConnectionOptions options;
        options.sasl = {mechanism, user, password};
        return run(open_and_ask(laptop_.ports(0), options));
    }
    static Task<Status> open_and_ask(Ports ports, client::ConnectionOptions options) {
        const Instant deadline = ports.runtime.now() + 5s;
        auto opening = client::Connection::open(ports, {"server", 9092}, options, deadline);
        CO_TRY(const auto connection, co_await std::move(opening));
        auto asking = connection->call(protocol::MetadataRequest{}, deadline);
        const auto answer = co_await std::move(asking);
        co_await connection->close();
        co_return answer ? Status() : std::unexpected(answer.error());
    }
    static Task<int16_t> alter(Ports ports,
                               client::ConnectionOptions options,
                               protocol::AlterUserScramCredentialsRequest request) {
        const Instant deadline = ports.runtime.now() + 5s;
        auto opening = client::Connection::open(ports, {"server", 9092}, options, deadline);
        const auto connection = co_await std::move(opening);
        CHECK(connection.has_value(), "the user is known");
        auto asking = (*connection)->call(std::move(request), deadline);
        const auto answer = co_await std::move(asking);
        co_await (*connection)->close();
        co_return answer->results.at(0).error_code;
    }
    /// Bursts of requests for ten seconds, some of which meet a re-authentication.
    static Task<Status> keep_asking(Ports ports, client::ConnectionOptions options) {
        const Instant end = ports.runtime.now() + 10s;
        auto opening = client::Connection::open(ports, {"server", 9092}, options, end);
        CO_TRY(const auto connection, co_await std::move(opening));
        Status all;
        while (all && ports.runtime.now() < end) {
            std::vector<Task<Result<protocol::MetadataResponse>>> calls;
            for (int i = 0; i < 2; ++i)
                calls.push_back(connection->call(protocol::MetadataRequest{}, end + 5s));
            const auto answers = co_await when_all(ports.runtime, std::move(calls));
            if (!answers.back()) all = std::unexpected(answers.back().error());
        }
        co_await connection->close();
        co_return all;
    }
    Task<int> rest(Duration span) {
        (void)co_await laptop_.runtime(0).sleep_for(span);
        co_return 0;
    }
    protocol::SaslHandshakeResponse handshake(test::RawClient& raw, int16_t version, const std::string& name) {
        protocol::SaslHandshakeRequest request;
        request.mechanism = name;
        return ask(raw, version, request);
    }
    protocol::SaslAuthenticateResponse token(test::RawClient& raw, const std::string& bytes) {
        protocol::SaslAuthenticateRequest request;
        request.auth_bytes = Buffer::copy_of(bytes);
        return ask(raw, 2, request);
    }
};

TEST_F(SaslRequestsTest, EveryMechanismLetsTheRightPasswordIn) {
    ASSERT_TRUE(start());
    EXPECT_TRUE(enter("PLAIN", "alice", "alice-secret"));
    EXPECT_TRUE(enter("SCRAM-SHA-256", "bob", "bob-secret"));
    EXPECT_TRUE(enter("SCRAM-SHA-512", "bob", "bob-secret"));
    for (const char* const mechanism : {"PLAIN", "SCRAM-SHA-256"}) {
        const Status wrong = enter(mechanism, "bob", "guess");
        ASSERT_FALSE(wrong) << mechanism;
        EXPECT_EQ(wrong.error().code, ErrorCode::sasl_authentication_failed);
    }
    EXPECT_FALSE(enter("", "", "")) << "without SASL";
}

TEST_F(SaslRequestsTest, AStrangerMayAskForVersionsAndNothingElse) {
    ASSERT_TRUE(start());
    auto raw = client();
    EXPECT_EQ(ask(*raw, 0, protocol::ApiVersionsRequest{}).error_code, 0);
    EXPECT_FALSE(run(raw->ask(9, protocol::MetadataRequest{}))) << "the connection is closed";
    const auto refused = handshake(*client(), 1, "GSSAPI");
    EXPECT_EQ(refused.error_code, 33);
    EXPECT_EQ(refused.mechanisms.size(), 3U);
    EXPECT_FALSE(run(client()->ask(2, protocol::SaslAuthenticateRequest{}))) << "no handshake before it";
}

TEST_F(SaslRequestsTest, AWrongPasswordIsAnsweredLateAndEndsTheConnection) {
    ASSERT_TRUE(start());
    auto raw = client();
    ASSERT_EQ(handshake(*raw, 1, "PLAIN").error_code, 0);
    const Duration before = world_.now();
    const auto answer = token(*raw, "\0alice\0guess"s);
    EXPECT_EQ(answer.error_code, 58);
    EXPECT_GE(world_.now() - before, 100ms);
    EXPECT_FALSE(run(raw->receive()));
}

TEST_F(SaslRequestsTest, TheFirstHandshakeIsFollowedByTokensWithoutHeaders) {
    ASSERT_TRUE(start());
    auto raw = client();
    ASSERT_EQ(handshake(*raw, 0, "PLAIN").error_code, 0);
    const std::string secret = "\0alice\0alice-secret"s;
    protocol::Writer out;
    out.int32(static_cast<int32_t>(secret.size()));
    out.raw(as_bytes(secret));
    ASSERT_TRUE(run(raw->send(out.finish())));
    EXPECT_EQ(run(raw->receive())->size(), 0U);
    EXPECT_EQ(ask(*raw, 9, protocol::MetadataRequest{}).brokers.size(), 1U);
}

TEST_F(SaslRequestsTest, AStrangerWhoSaysNothingIsShownTheDoor) {
    ASSERT_TRUE(start());
    auto raw = client();
    const Duration before = world_.now();
    EXPECT_FALSE(run(raw->receive()));
    EXPECT_LE(world_.now() - before, 31s);
}

TEST_F(SaslRequestsTest, ASessionEndsUnlessItIsRenewedByTheSameUser) {
    configure("listener.name.sasl_plaintext.plain.connections.max.reauth.ms", "60000");
    ASSERT_TRUE(start());
    auto raw = client();
    ASSERT_EQ(handshake(*raw, 1, "PLAIN").error_code, 0);
    EXPECT_EQ(token(*raw, "\0alice\0alice-secret"s).session_lifetime_ms, 60000);
    run(rest(50s));
    ASSERT_EQ(handshake(*raw, 1, "PLAIN").error_code, 0);
    EXPECT_EQ(token(*raw, "\0alice\0alice-secret"s).error_code, 0);
    run(rest(50s));
    EXPECT_EQ(ask(*raw, 9, protocol::MetadataRequest{}).brokers.size(), 1U);
    run(rest(20s));
    EXPECT_FALSE(run(raw->ask(9, protocol::MetadataRequest{})));
}

TEST_F(SaslRequestsTest, ASessionEndsForThoseWhoCannotRenewItToo) {
    configure("listener.name.sasl_plaintext.plain.connections.max.reauth.ms", "60000");
    ASSERT_TRUE(start());
    auto raw = client();
    ASSERT_EQ(handshake(*raw, 1, "PLAIN").error_code, 0);
    protocol::SaslAuthenticateRequest request;
    request.auth_bytes = Buffer::copy_of("\0alice\0alice-secret"s);
    ASSERT_EQ(ask(*raw, 0, request).error_code, 0);
    run(rest(50s));
    EXPECT_EQ(ask(*raw, 9, protocol::MetadataRequest{}).brokers.size(), 1U);
    run(rest(20s));
    EXPECT_FALSE(run(raw->ask(9, protocol::MetadataRequest{})));
}

TEST_F(SaslRequestsTest, ASessionEndsWithTheTokenThatItWasOpenedWith) {
    configure("delegation.token.secret.key", "master");
    ASSERT_TRUE(start());
    auto owner = client();
    ASSERT_EQ(handshake(*owner, 1, "PLAIN").error_code, 0);
    ASSERT_EQ(token(*owner, "\0alice\0alice-secret"s).session_lifetime_ms, 0) << "a password has no end";
    protocol::CreateDelegationTokenRequest request;
    request.max_lifetime_ms = 60'000;
    const auto made = ask(*owner, 3, request);
    ASSERT_EQ(made.error_code, 0);

    auto raw = client();
    ASSERT_EQ(handshake(*raw, 1, "SCRAM-SHA-256").error_code, 0);
    const auto proof = security::make_sasl_client(
        {"SCRAM-SHA-256", made.token_id, to_base64(made.hmac.text()), true}, "nonce");
    const auto challenge = token(*raw, *proof->step(""));
    const auto entered = token(*raw, *proof->step(challenge.auth_bytes.text()));
    ASSERT_EQ(entered.error_code, 0);
    EXPECT_GT(entered.session_lifetime_ms, 50'000);
    EXPECT_LE(entered.session_lifetime_ms, 60'000);
    EXPECT_EQ(ask(*raw, 9, protocol::MetadataRequest{}).brokers.size(), 1U);
    run(rest(61s));
    EXPECT_FALSE(run(raw->ask(9, protocol::MetadataRequest{})));
}

TEST_F(SaslRequestsTest, UsersAreMadeByThoseWhoMay) {
    configure("authorizer.class.name", std::string(controller::kStandardAuthorizer));
    configure("super.users", "User:alice");
    ASSERT_TRUE(start());
    protocol::AlterUserScramCredentialsRequest request;
    auto& carol = request.upsertions.emplace_back();
    carol.name = "carol";
    carol.mechanism = 1;
    carol.iterations = 4096;
    carol.salt = Buffer::copy_of("salt");
    carol.salted_password =
        Buffer::copy_of(std::string_view(security::stretch(security::Hash::sha256, "new", "salt", 4096)));
    for (const bool may : {false, true}) {
        client::ConnectionOptions options;
        options.sasl = may ? security::SaslIdentity{"PLAIN", "alice", "alice-secret"}
                           : security::SaslIdentity{"SCRAM-SHA-256", "bob", "bob-secret"};
        EXPECT_EQ(run(alter(laptop_.ports(0), options, request)), may ? 0 : 31);
        EXPECT_EQ(enter("SCRAM-SHA-256", "carol", "new").has_value(), may);
    }
}

TEST_F(SaslRequestsTest, OurClientRenewsItsSessionWithRequestsInFlight) {
    configure("connections.max.reauth.ms", "2000");
    ASSERT_TRUE(start());
    const Status asked =
        run(keep_asking(laptop_.ports(0), {.sasl = {"SCRAM-SHA-256", "bob", "bob-secret"}}));
    EXPECT_TRUE(asked) << asked.error().detail;
}

TEST_F(SaslRequestsTest, AStrangerWhoSendsAByteNowAndThenGetsNoMoreTime) {
    ASSERT_TRUE(start());
    auto raw = client();
    const Duration before = world_.now();
    for (const char byte : "\0\0\1\0abc"s) {
        run(rest(4s));
        ASSERT_TRUE(run(raw->send(Chain(Buffer::copy_of(std::string(1, byte))))));
    }
    EXPECT_FALSE(run(raw->receive()));
    EXPECT_LE(world_.now() - before, 31s);
}

}  // namespace
}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
#include "server/connection_quota.h"

#include <gtest/gtest.h>

#include "protocol/api_versions.h"
#include "protocol/describe_quorum.h"
#include "protocol/frame.h"
#include "server/controller_server.h"
#include "tests/unit/base/manual_runtime.h"
#include "tests/unit/server/served_shard.h"

namespace ottla::server {
namespace {

using namespace std::chrono_literals;

class ConnectionQuotaTest : public testing::Test {
protected:
    ~ConnectionQuotaTest() override { runtime_.destroy_roots(); }
    void set(const std::string& name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    void open() { quota_ = std::make_unique<ConnectionQuota>(runtime_, settings_, limits_); }
    /// The answer, or nothing while it waits.
    std::shared_ptr<std::optional<Status>> admit(
        const std::string& address,
        ConnectionQuota::Guests guests = ConnectionQuota::Guests::clients) {
        auto answer = std::make_shared<std::optional<Status>>();
        runtime_.spawn(keep(quota_->admit(address, guests), answer));
        runtime_.run();
        return answer;
    }
    void release(const std::string& address) {
        runtime_.spawn(keep(quota_->release(address), std::make_shared<std::optional<Status>>()));
        runtime_.run();
    }
    static Task<> keep(Task<Status> task, std::shared_ptr<std::optional<Status>> into) {
        Status status = co_await std::move(task);
        into->emplace(std::move(status));
    }

    test::ManualRuntime runtime_;
    Settings settings_;
    Metrics metrics_;
    test::QuietLogger log_;
    broker::LimitLog limits_{runtime_, metrics_, log_};
    std::unique_ptr<ConnectionQuota> quota_;
};

TEST_F(ConnectionQuotaTest, TheSurplusWaitsForAPlace) {
    set("max.connections", "2");
    open();
    EXPECT_TRUE(admit("a")->value());
    EXPECT_TRUE(admit("b")->value());
    const auto third = admit("c");
    const auto fourth = admit("d");
    EXPECT_FALSE(third->has_value());
    release("a");
    EXPECT_TRUE(third->has_value() && third->value());
    EXPECT_FALSE(fourth->has_value());
    quota_->close();
    runtime_.run();
    ASSERT_TRUE(fourth->has_value());
    EXPECT_EQ(fourth->value().error().code, ErrorCode::cancelled);
}

TEST_F(ConnectionQuotaTest, AnAddressBeyondItsOwnRateIsNamedAndPaysForNoneThatWasTurnedAway) {
    open();
    for (int i = 0; i < 20; ++i) EXPECT_EQ(quota_->excess("a", 2), Duration()) << i;
    const Duration excess = quota_->excess("a", 2);
    EXPECT_EQ(excess, 500ms);
    EXPECT_EQ(quota_->excess("a", 2), excess);
    EXPECT_EQ(quota_->excess("b", 2), Duration());
    runtime_.advance(11s);
    EXPECT_EQ(quota_->excess("a", 2), Duration());
}

TEST_F(ConnectionQuotaTest, EachAddressHasALimitOfItsOwn) {
    set("max.connections.per.ip", "1");
    set("max.connections.per.ip.overrides", "10.0.0.1:2,fe80::1:0");
    open();
    EXPECT_TRUE(admit("a")->value());
    EXPECT_TRUE(admit("b")->value());
    const auto second = admit("a");
    ASSERT_TRUE(second->has_value() && !second->value());
    EXPECT_EQ(second->value().error().detail,
              "the address has reached max.connections.per.ip (1 for a)");
    EXPECT_TRUE(admit("10.0.0.1")->value());
    EXPECT_TRUE(admit("10.0.0.1")->value());
    EXPECT_FALSE(admit("10.0.0.1")->value());
    EXPECT_FALSE(admit("fe80::1")->value());
    release("a");
    EXPECT_TRUE(admit("a")->value());
}

TEST_F(ConnectionQuotaTest, NewConnectionsKeepToARateButThoseOfAQuietSecondComeAtOnce) {
    set("max.connection.creation.rate", "4");
    open();
    runtime_.advance(std::chrono::seconds(100));
    for (int i = 0; i < 4; ++i) EXPECT_TRUE(admit("a")->has_value()) << i;
    const auto fifth = admit("b");
    const auto sixth = admit("c");
    EXPECT_FALSE(fifth->has_value());
    runtime_.advance(std::chrono::milliseconds(250));
    EXPECT_TRUE(fifth->has_value() && fifth->value());
    EXPECT_FALSE(sixth->has_value());
    quota_->close();
    runtime_.run();
    ASSERT_TRUE(sixth->has_value());
    EXPECT_EQ(sixth->value().error().code, ErrorCode::cancelled);
}

TEST_F(ConnectionQuotaTest, WhoWaitsComesInWhenALimitIsRaised) {
    set("max.connections", "1");
    open();
    EXPECT_TRUE(admit("a")->value());
    const auto second = admit("b");
    EXPECT_FALSE(second->has_value());
    set("max.connections", "2");
    quota_->configure(settings_);
    runtime_.run();
    EXPECT_TRUE(second->has_value() && second->value());
}

TEST_F(ConnectionQuotaTest, ConnectionsFromBeforeALimitCountAndEndAsAnyOther) {
    open();
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(admit("a")->value());
    set("max.connections.per.ip", "2");
    quota_->configure(settings_);
    EXPECT_FALSE(admit("a")->value());
    release("a");
    EXPECT_FALSE(admit("a")->value());
    release("a");
    EXPECT_TRUE(admit("a")->value());
}

TEST_F(ConnectionQuotaTest, AQuickerPaceHoldsForWhoWaitsAlready) {
    set("max.connection.creation.rate", "0");
    open();
    runtime_.advance(std::chrono::seconds(100));
    const auto first = admit("a");
    EXPECT_FALSE(first->has_value()) << "an hour";
    set("max.connection.creation.rate", "10");
    quota_->configure(settings_);
    runtime_.run();
    EXPECT_TRUE(first->has_value() && first->value());
}

TEST_F(ConnectionQuotaTest, OtherNodesComeInWhereClientsWaitButNotBeyondTheLimitOfTheirAddress) {
    set("max.connections", "1");
    set("max.connection.creation.rate", "1");
    set("max.connections.per.ip", "2");
    open();
    runtime_.advance(std::chrono::seconds(100));
    EXPECT_TRUE(admit("client")->value());
    const auto second = admit("client");
    for (int i = 0; i < 2; ++i) {
        const auto node = admit("node", ConnectionQuota::Guests::peers);
        EXPECT_TRUE(node->has_value() && node->value()) << i;
    }
    const auto third = admit("node", ConnectionQuota::Guests::peers);
    EXPECT_TRUE(third->has_value() && !third->value());
    runtime_.advance(std::chrono::seconds(100));
    EXPECT_FALSE(second->has_value());
}

TEST_F(ConnectionQuotaTest, ClientsLeaveOtherNodesSomeOfTheDescriptors) {
    quota_ = std::make_unique<ConnectionQuota>(runtime_, settings_, limits_, 10);
    for (int i = 0; i < 9; ++i) EXPECT_TRUE(admit("client")->has_value()) << i;
    EXPECT_FALSE(admit("client")->has_value());
    EXPECT_TRUE(admit("node", ConnectionQuota::Guests::peers)->has_value());
    EXPECT_FALSE(admit("node", ConnectionQuota::Guests::peers)->has_value());
}

TEST_F(ConnectionQuotaTest, ClientsDoNotUseUpTheLimitOfABrokersAddress) {
    set("max.connections.per.ip", "1");
    open();
    EXPECT_TRUE(admit("host")->value());
    EXPECT_FALSE(admit("host", ConnectionQuota::Guests::unverified_peers)->value());
    EXPECT_TRUE(admit("host", ConnectionQuota::Guests::peers)->value());
    EXPECT_EQ(limits_.count(broker::Limit::connections_per_ip), 1U);
}

TEST_F(ConnectionQuotaTest, TheLimitThatKeepsAConnectionWaitingIsReported) {
    quota_ = std::make_unique<ConnectionQuota>(runtime_, settings_, limits_, 10);
    for (int i = 0; i < 10; ++i) admit("client", ConnectionQuota::Guests::unverified_peers);
    EXPECT_EQ(limits_.count(broker::Limit::open_files), 1U);
    set("max.connections", "2");
    quota_->configure(settings_);
    admit("client");
    EXPECT_EQ(limits_.count(broker::Limit::max_connections), 1U);
}

TEST(Descriptors, ALimitOf4096ServesThreeThousandClientsAndIsNeverExceeded) {
    Settings settings;
    ASSERT_TRUE(settings.set("ottla.open.files", "4096", Settings::Source::file));
    for (const uint32_t shards : {1U, 2U, 4U}) {
        const broker::Descriptors shares = broker::share_descriptors(settings, shards);
        EXPECT_GT(shares.connections, 3100) << "100 of them are kept for peers";
        const auto files =
            static_cast<int64_t>(shares.files + shares.mapped_files + shares.provisional * shards);
        EXPECT_LT(shares.connections + shares.controller_connections + files, 4096 - 50 * shards);
    }
}

/// Knows no quorum: it only has to be there.
class EmptyOffice final : public ControllerOffice {
public:
    [[nodiscard]] BrokerId active_controller() const override { return kNoBroker; }
    Task<Result<Buffer>> answer_here(controller::ControllerAsk) override {
        co_return fail(ErrorCode::not_controller, "there is none");
    }
    Task<Result<Buffer>> answer_quorum(protocol::ApiKey, int16_t, Buffer, std::string) override {
        co_return fail(ErrorCode::not_controller, "there is none");
    }
    void heartbeats_lost(BrokerId, BrokerEpoch, Instant) override {}
};

class CrowdedControllerListenerTest : public ServedShardTest {
protected:
    using Streams = std::vector<std::unique_ptr<Stream>>;

    void TearDown() override {
        bench_.process.kill();
        controllers_.reset();
        ServedShardTest::TearDown();
    }
    void serve() {
        controllers_.emplace(*frontend_, office_);
        const auto bound = bench_.run(controllers_->serve({{"CONTROLLER", "", 0}}));
        ASSERT_TRUE(bound) << bound.error().detail;
        at_ = {"machine", bound->front().endpoint.port};
    }
    std::unique_ptr<Stream> connect() {
        auto stream = bench_.run(ports().transport.connect(at_, in(5s), {}));
        EXPECT_TRUE(stream);
        return stream ? *std::move(stream) : nullptr;
    }
    Instant in(Duration span) { return ports().runtime.now() + span; }
    /// Is there an answer soon?
    template <class Request>
    bool ask(Stream& stream) {
        return bench_.run(answer(stream, protocol::request_frame(1, "node", 0, Request())));
    }
    Task<bool> answer(Stream& stream, Chain question) {
        const Status sent = co_await stream.write(std::move(question));
        auto read = stream.read();
        auto timed = with_deadline(ports().runtime, read, in(5s));
        const Result<Buffer> bytes = co_await timed;
        co_return sent&& bytes;
    }

    EmptyOffice office_;
    std::optional<ControllerServer> controllers_;
    Endpoint at_;
};

TEST_F(CrowdedControllerListenerTest, StrangersThatFillItMakeRoomForOtherNodes) {
    serve();
    const auto friendly = connect();
    ASSERT_TRUE(ask<protocol::DescribeQuorumRequest>(*friendly));
    Streams silent;
    while (silent.size() < 999) silent.push_back(connect());
    const auto node = connect();
    EXPECT_TRUE(ask<protocol::ApiVersionsRequest>(*node));
    EXPECT_TRUE(ask<protocol::DescribeQuorumRequest>(*friendly)) << "who is known stays";
    EXPECT_FALSE(ask<protocol::ApiVersionsRequest>(*silent.front())) << "the first made room";
    EXPECT_TRUE(ask<protocol::ApiVersionsRequest>(*silent.back()));
}

TEST_F(CrowdedControllerListenerTest, AdministratorsThatFillItMakeRoomForOtherNodes) {
    serve();
    Streams administrators;
    while (administrators.size() < 1000) {
        administrators.push_back(connect());
        ASSERT_TRUE(ask<protocol::DescribeQuorumRequest>(*administrators.back()));
    }
    EXPECT_TRUE(ask<protocol::ApiVersionsRequest>(*connect()));
}

TEST_F(CrowdedControllerListenerTest, AnAddressHasItsLimitThereToo) {
    Settings settings;
    ASSERT_TRUE(settings.set("max.connections.per.ip", "1", Settings::Source::file));
    serve();
    shard_->publish(shard_->services().metadata.image_pointer(),
                    std::make_shared<const metadata::EffectiveSettings>(settings, facts_.id));
    const auto first = connect();
    EXPECT_TRUE(ask<protocol::ApiVersionsRequest>(*first));
    const auto second = connect();
    EXPECT_FALSE(ask<protocol::ApiVersionsRequest>(*second));
    EXPECT_TRUE(ask<protocol::ApiVersionsRequest>(*first));
}

}  // namespace
}  // namespace ottla::server

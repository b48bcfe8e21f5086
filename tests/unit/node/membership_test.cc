// SPDX-License-Identifier: Apache-2.0
// A broker among controllers that are scripts: two of them, on one simulated machine. It also covers node/patience.
#include "node/membership/membership.h"

#include <gtest/gtest.h>

#include "metadata/image.h"
#include "node/membership/registrations.h"
#include "protocol/api_versions.h"
#include "tests/sim/machine.h"

namespace ottla::node {
namespace {

using namespace std::chrono_literals;
using protocol::ApiKey;
using protocol::BrokerHeartbeatRequest;
using protocol::BrokerRegistrationRequest;

constexpr BrokerId kSelf{1};
constexpr BrokerId kFirst{11};
constexpr BrokerId kSecond{12};

class Lines final : public Logger {
public:
    void write(LogLevel, std::string_view line) override { lines.emplace_back(line); }
    [[nodiscard]] bool has(std::string_view part) const {
        return std::ranges::any_of(lines,
                                   [part](const std::string& line) { return line.contains(part); });
    }
    std::vector<std::string> lines;
};

/// What the controllers have in common: the metadata, so to say.
struct Cluster {
    BrokerId active = kNoBroker;
    int64_t epoch = -1;
    ErrorCode registration = ErrorCode::none;
    int registrations = 0;
    bool may_stop = false;
    /// No response is sent before.
    Instant busy_until;
};

/// The controller listener of another node.
class ScriptedController {
public:
    ScriptedController(Ports ports, BrokerId id, Cluster& cluster)
        : ports_(ports), id_(id), cluster_(cluster) {}

    [[nodiscard]] Endpoint endpoint() const {
        return {"machine", static_cast<uint16_t>(id_.value())};
    }
    Task<> serve() {
        const auto listener = ports_.transport.listen(endpoint(), 5).value();
        while (true) {
            auto accepted = co_await listener->accept();
            if (!accepted) co_return;
            lines_.push_back(std::make_unique<Line>(*std::move(accepted)));
            ports_.runtime.spawn(talk(*lines_.back()));
        }
    }
    void hang_up() {
        for (const auto& line : lines_) line->stream->close();
    }

    /// On which heartbeats came.
    int connections = 0;
    int greetings = 0;
    std::vector<BrokerHeartbeatRequest> heartbeats;

private:
    struct Line {
        explicit Line(std::unique_ptr<Stream> accepted) : stream(std::move(accepted)) {}
        std::unique_ptr<Stream> stream;
        bool beats = false;
    };
    Task<> talk(Line& line) {
        protocol::FrameReader reader(1 << 20);
        while (true) {
            const auto bytes = co_await line.stream->read();
            std::vector<Buffer> frames;
            if (!bytes || !reader.feed(*bytes, frames)) co_return;
            for (const Buffer& frame : frames) {
                if (ports_.runtime.now() < cluster_.busy_until)
                    (void)co_await ports_.runtime.sleep_until(cluster_.busy_until);
                const Status written = co_await line.stream->write(answer(frame, line));
                if (!written) co_return;
            }
        }
    }
    Chain answer(const Buffer& frame, Line& line) {
        protocol::Reader in(frame);
        const auto header = protocol::decode_request_header(in).value();
        const Buffer body = frame.slice(in.position(), in.remaining());
        const auto key = static_cast<ApiKey>(header.request_api_key);
        const int32_t id = header.correlation_id;
        const int16_t version = header.request_api_version;
        if (key == ApiKey::api_versions) {
            ++greetings;
            return versions(id);
        }
        if (key == ApiKey::broker_registration)
            return protocol::response_frame(id, version, enter());
        if (!std::exchange(line.beats, true)) ++connections;
        heartbeats.push_back(protocol::decode<BrokerHeartbeatRequest>(body, version).value());
        return protocol::response_frame(id, version, hear(heartbeats.back()));
    }
    static Chain versions(int32_t id) {
        protocol::ApiVersionsResponse response;
        response.api_keys.push_back({.api_key = 62, .min_version = 0, .max_version = 4});
        response.api_keys.push_back({.api_key = 63, .min_version = 0, .max_version = 1});
        return protocol::response_frame(id, 3, response);
    }
    protocol::BrokerRegistrationResponse enter() {
        protocol::BrokerRegistrationResponse response;
        response.error_code = wire_code(cluster_.registration);
        if (cluster_.registration != ErrorCode::none) return response;
        response.broker_epoch = cluster_.epoch = 100 * ++cluster_.registrations;
        return response;
    }
    protocol::BrokerHeartbeatResponse hear(const BrokerHeartbeatRequest& beat) const {
        protocol::BrokerHeartbeatResponse response;
        const bool stale = beat.broker_epoch != cluster_.epoch;
        if (stale) response.error_code = wire_code(ErrorCode::stale_broker_epoch);
        if (cluster_.active != id_) response.error_code = wire_code(ErrorCode::not_controller);
        response.should_shut_down = beat.want_shut_down && cluster_.may_stop;
        return response;
    }

    Ports ports_;
    const BrokerId id_;
    Cluster& cluster_;
    std::vector<std::unique_ptr<Line>> lines_;
};

class MembershipTest : public testing::Test, protected peers::QuorumView {
protected:
    MembershipTest() {
        bench_.runtime().spawn(first_.serve());
        bench_.runtime().spawn(second_.serve());
        peers_.learn({peers::PeerRole::controller, kFirst}, first_.endpoint());
        peers_.learn({peers::PeerRole::controller, kSecond}, second_.endpoint());
        cluster_.active = kFirst;
    }
    ~MembershipTest() override { bench_.process.kill(); }

    [[nodiscard]] BrokerId active_controller() const override { return cluster_.active; }
    Task<Result<Buffer>> answer_here(controller::ControllerAsk) override {
        co_return fail(ErrorCode::not_controller, "there is none in this process");
    }

    Status enter() { return bench_.run(membership_.enter(BrokerRegistrationRequest{}, patience_)); }
    void begin_beating() {
        membership_.beat_to({{kFirst, first_.endpoint()}, {kSecond, second_.endpoint()}});
    }
    /// The metadata says that this broker is live, and one more.
    void show_live() {
        metadata::MetadataImage image;
        for (const BrokerId id : {kSelf, BrokerId{2}}) {
            metadata::Broker broker;
            broker.id = id;
            broker.epoch = membership_.epoch();
            broker.fenced = false;
            image.brokers =
                image.brokers.with(id, std::make_shared<const metadata::Broker>(broker));
        }
        image.end = Offset{1000};
        membership_.applied(image);
    }
    Task<bool> sleep(Duration span) {
        (void)co_await bench_.runtime().sleep_for(span);
        co_return true;
    }
    void pass(Duration span) { bench_.run(sleep(span)); }

    sim::Bench bench_{1};
    Lines log_;
    Cluster cluster_;
    ScriptedController first_{bench_.process.ports(0), kFirst, cluster_};
    ScriptedController second_{bench_.process.ports(0), kSecond, cluster_};
    peers::Peers peers_{bench_.process.ports(0), {}};
    peers::ControllerChannel channel_{bench_.runtime(), kSelf, *this, peers_};
    Patience patience_{bench_.runtime(), log_};
    Membership membership_{
        bench_.process.ports(0), {.self = kSelf, .heartbeat = 2s}, channel_, *this, log_};
};

Task<> appoint_later(Runtime& runtime, Cluster& cluster, BrokerId controller) {
    (void)co_await runtime.sleep_for(20s);
    cluster.active = controller;
}

TEST_F(MembershipTest, ABrokerRegistersHoweverLongThereIsNoController) {
    cluster_.active = kNoBroker;
    bench_.runtime().spawn(appoint_later(bench_.runtime(), cluster_, kSecond));
    ASSERT_TRUE(enter());
    EXPECT_EQ(membership_.epoch(), BrokerEpoch{100});
    EXPECT_TRUE(log_.has("waiting for an active controller"));
}

Task<> forget_later(Runtime& runtime, Cluster& cluster) {
    (void)co_await runtime.sleep_for(9s);
    cluster.registration = ErrorCode::none;
}

TEST_F(MembershipTest, AnOlderProcessOfThisNodeIsWaitedForAndNamed) {
    cluster_.registration = ErrorCode::duplicate_broker_registration;
    bench_.runtime().spawn(forget_later(bench_.runtime(), cluster_));
    ASSERT_TRUE(enter());
    EXPECT_TRUE(log_.has("another process that is registered as broker 1"));
}

TEST_F(MembershipTest, TheRejectionOfAStoppingControllerDoesNotEndTheStart) {
    for (const ErrorCode code : {ErrorCode::request_timed_out, ErrorCode::unknown_server_error}) {
        cluster_.registration = code;
        bench_.runtime().spawn(forget_later(bench_.runtime(), cluster_));
        EXPECT_TRUE(enter());
    }
}

TEST_F(MembershipTest, WhatTheControllerRefusesForGoodEndsTheStart) {
    cluster_.registration = ErrorCode::inconsistent_cluster_id;
    const Status entered = enter();
    ASSERT_FALSE(entered);
    EXPECT_EQ(entered.error().code, ErrorCode::inconsistent_cluster_id);
}

TEST_F(MembershipTest, TheActiveControllerHearsHeartbeatsAndTheOthersThatWeAreThere) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    pass(20s);
    EXPECT_GE(first_.heartbeats.size(), 190U) << "it would soon miss them";
    EXPECT_LE(first_.heartbeats.size(), 205U);
    EXPECT_EQ(first_.heartbeats.back().current_metadata_offset, 999) << "the last one, not the end";
    EXPECT_LE(second_.heartbeats.size(), 3U) << "it only has to know whose connection that is";
    EXPECT_GE(second_.greetings, 9);
    EXPECT_EQ(first_.connections, 1);
    EXPECT_EQ(second_.connections, 1);
}

/// The controller waits only a moment before it fences.
TEST_F(MembershipTest, AfterALostConnectionAHeartbeatComesAtOnceOnANewOne) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    pass(5s);
    const size_t before = first_.heartbeats.size();
    first_.hang_up();
    pass(50ms);
    EXPECT_EQ(first_.connections, 2);
    EXPECT_EQ(first_.heartbeats.size(), before + 1);
}

TEST_F(MembershipTest, AnEpochThatTheControllerForgotIsRegisteredAgain) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    pass(3s);
    cluster_.epoch = -1;
    pass(3s);
    EXPECT_EQ(membership_.epoch(), BrokerEpoch{200});
    EXPECT_TRUE(log_.has("registering again"));
    EXPECT_EQ(first_.heartbeats.back().broker_epoch, 200);
}

TEST_F(MembershipTest, HandingOverEndsWhenTheControllerLetsTheBrokerStop) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    pass(1s);
    const Instant began = bench_.runtime().now();
    EXPECT_TRUE(bench_.run(membership_.hand_over(5s)));
    EXPECT_EQ(bench_.runtime().now() - began, 5s) << "others are slow";
    cluster_.may_stop = true;
    pass(100ms);
    EXPECT_FALSE(bench_.run(membership_.hand_over(5s)));
    EXPECT_LT(bench_.runtime().now() - began, 6s);
    EXPECT_TRUE(first_.heartbeats.back().want_shut_down);
    bench_.run(membership_.close());
}

TEST_F(MembershipTest, HandingOverWaitsForAControllerThatMovesManyPartitions) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    pass(1s);
    cluster_.may_stop = true;
    cluster_.busy_until = bench_.runtime().now() + 1800ms;
    EXPECT_FALSE(bench_.run(membership_.hand_over(5s)));
    EXPECT_GE(bench_.runtime().now(), cluster_.busy_until);
}

TEST_F(MembershipTest, WithoutAControllerNothingIsHandedOver) {
    ASSERT_TRUE(enter());
    begin_beating();
    show_live();
    cluster_.active = kNoBroker;
    const Instant began = bench_.runtime().now();
    EXPECT_FALSE(bench_.run(membership_.hand_over(5s)));
    EXPECT_LT(bench_.runtime().now() - began, 2s);
}

TEST(Registration, AnImageBeyondTheEpochMayStillLackIt) {
    metadata::MetadataImage image;
    image.end = Offset{129};
    const auto register_with = [&image](int64_t epoch) {
        const metadata::Broker broker{.id = kSelf, .epoch = BrokerEpoch{epoch}};
        image.brokers = image.brokers.with(kSelf, std::make_shared<const metadata::Broker>(broker));
    };
    EXPECT_FALSE(has_registration(image, kSelf, BrokerEpoch{128}));
    register_with(20);
    EXPECT_FALSE(has_registration(image, kSelf, BrokerEpoch{128}));
    image.end = Offset{130};
    register_with(128);
    EXPECT_TRUE(has_registration(image, kSelf, BrokerEpoch{128}));
    // The caller has to see that it was replaced.
    EXPECT_TRUE(has_registration(image, kSelf, BrokerEpoch{20}));
}

}  // namespace
}  // namespace ottla::node

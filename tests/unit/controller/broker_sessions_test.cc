// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_sessions.h"

#include <gtest/gtest.h>

namespace ottla::controller {
namespace {

using namespace std::chrono_literals;

constexpr BrokerEpoch kEpoch{5};
constexpr HeartbeatTiming kNear{.interval = 100ms};

metadata::Broker live_broker(int32_t id) {
    metadata::Broker broker;
    broker.id = BrokerId{id};
    broker.epoch = kEpoch;
    broker.fenced = false;
    return broker;
}

/// Brokers 1 and 2; time passes as the controller's upkeep sees it.
class BrokerSessionsTest : public testing::Test {
protected:
    void pass(Duration time, const std::vector<int32_t>& beating, Duration interval = 100ms) {
        for (const Instant until = now_ + time; now_ < until;) {
            now_ = now_ + 100ms;
            sessions_.advance(now_);
            if (now_.since_start % interval != Duration::zero()) continue;
            for (const int32_t id : beating) hear(id, interval < 1s);
        }
    }
    void hear(int32_t id, bool declares = true) {
        sessions_.heard(BrokerId{id}, kEpoch, {.timing = declares ? timing_ : std::nullopt});
    }
    void begin_term() {
        metadata::MetadataImage image;
        for (const int32_t id : {1, 2}) {
            image.brokers = image.brokers.with(
                BrokerId{id}, std::make_shared<const metadata::Broker>(live_broker(id)));
        }
        sessions_.begin_term(image);
    }
    bool is_silent(int32_t id) const { return sessions_.is_silent(live_broker(id)); }

    BrokerSessions sessions_{9s};
    Instant now_{};
    std::optional<HeartbeatTiming> timing_ = kNear;
};

TEST_F(BrokerSessionsTest, WhoBeatsOftenIsSoonMissed) {
    pass(2s, {1, 2});
    pass(400ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(400ms, {2});
    EXPECT_TRUE(is_silent(1));
    EXPECT_FALSE(sessions_.is_heard(live_broker(1)));
}

TEST_F(BrokerSessionsTest, WhoBeatsSeldomHasAWholeSession) {
    pass(30s, {1, 2}, 2s);
    pass(8s, {2}, 2s);
    EXPECT_FALSE(is_silent(1));
    pass(1s, {2}, 2s);
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, ABusyMachineIsForgivenItsPauses) {
    pass(30s, {1, 2});
    pass(300ms, {2});
    hear(1);
    pass(1s, {2});
    EXPECT_FALSE(is_silent(1)) << "it was slower than that a moment ago";
    pass(1s, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, WhoWasAwayForLongIsNotSlowForThat) {
    pass(30s, {1, 2});
    pass(12s, {2});
    pass(1s, {1, 2});
    pass(400ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(600ms, {2});
    EXPECT_TRUE(is_silent(1));
}

/// All nodes crashed: whoever comes back first leads, and the others need not wait for their own sessions.
TEST_F(BrokerSessionsTest, WhoNeverCallsANewControllerIsGoneAfterAMoment) {
    pass(10s, {1, 2});
    sessions_.begin_term({});
    pass(2s, {2});
    EXPECT_FALSE(sessions_.never_called(live_broker(1)))
        << "Kafka's brokers may not have called yet";
    pass(1s, {2});
    EXPECT_TRUE(sessions_.never_called(live_broker(1)));
    EXPECT_FALSE(sessions_.never_called(live_broker(2)));
}

TEST_F(BrokerSessionsTest, WhoHearsNobodyIsPerhapsAloneItself) {
    pass(30s, {1, 2});
    pass(5s, {});
    EXPECT_FALSE(is_silent(1));
    EXPECT_FALSE(is_silent(2));
    pass(4s, {});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, TimeInWhichThisProcessDidNotRunHardlyCounts) {
    pass(30s, {1, 2});
    now_ = now_ + 20s;
    sessions_.advance(now_);
    hear(2);
    EXPECT_FALSE(is_silent(1)) << "its heartbeat is still to be read";
}

TEST_F(BrokerSessionsTest, AConnectionThatEndsBehindTheNextOneSaysNothing) {
    pass(1s, {});
    sessions_.heard(BrokerId{1}, kEpoch, {.connected = Instant{1s}});
    sessions_.heard(BrokerId{1}, kEpoch, {.connected = Instant{9s}, .timing = kNear});
    // An answer on the first one had to wait for the quorum, and its end was seen late.
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{1s});
    EXPECT_TRUE(sessions_.is_heard(live_broker(1)));
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{9s});
    EXPECT_FALSE(sessions_.is_heard(live_broker(1)));
    pass(200ms, {});
    EXPECT_TRUE(is_silent(1));
}

/// A firewall reset it; Apache Kafka's brokers connect again when they have something to say.
TEST_F(BrokerSessionsTest, WhoBeatsSeldomIsNotGoneWhenItsConnectionIsReset) {
    pass(20s, {1, 2}, 2s);
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{});
    pass(1900ms, {2});
    EXPECT_FALSE(is_silent(1)) << "its next heartbeat is not due yet";
    hear(1);
    EXPECT_TRUE(sessions_.is_heard(live_broker(1)));
}

TEST_F(BrokerSessionsTest, AControllerThatWaitsForItsTurnKnowsWhoIsGone) {
    for (const int32_t id : {1, 2}) sessions_.reconnected(BrokerId{id}, kEpoch, Instant{1s}, kNear);
    pass(1s, {});
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{1s});
    begin_term();
    EXPECT_FALSE(sessions_.was_heard(live_broker(2)));
    pass(200ms, {});
    EXPECT_TRUE(is_silent(1)) << "it died with the controller before";
    EXPECT_FALSE(is_silent(2)) << "it is to call first";
    // One that sends and receives nothing calls once.
    hear(2);
    pass(1500ms, {1});
    EXPECT_TRUE(is_silent(2));
}

TEST_F(BrokerSessionsTest, AStrayHeartbeatToAStandbyDoesNotShortenTheSession) {
    sessions_.reconnected(BrokerId{1}, kEpoch, Instant{});
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{});
    begin_term();
    pass(8900ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(100ms, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, FrequentHeartbeatsWithoutADeclarationDoNotShortenIt) {
    timing_.reset();
    pass(5s, {1, 2});
    pass(8s, {2});
    EXPECT_FALSE(is_silent(1));
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{});
    sessions_.ended(BrokerId{1}, kEpoch, Instant{});
    EXPECT_TRUE(is_silent(1)) << "a refused connection counts for every broker";
}

TEST_F(BrokerSessionsTest, TheGraceGrowsWithTheDeclaredReconnectTime) {
    timing_ = {.interval = 100ms, .round_trip = 150ms, .reconnect = 1400ms};
    pass(5s, {1, 2});
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{});
    pass(2900ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(100ms, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, NoDeclaredReconnectTimeOutlastsTheSession) {
    protocol::BrokerHeartbeatRequest request;
    request.ottla_interval_ms = request.ottla_reconnect_ms = INT32_MAX;
    request.ottla_round_trip_ms = request.ottla_session_timeout_ms = -1;
    timing_ = declared_timing(request);
    pass(5s, {1, 2});
    pass(9s, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, AHeldResponseIsNotTheBrokersSilence) {
    pass(5s, {1, 2});
    sessions_.hold_response(BrokerId{1}, kEpoch);
    pass(20s, {2});
    EXPECT_FALSE(is_silent(1));
    sessions_.release_response(BrokerId{1}, kEpoch);
    pass(400ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(400ms, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, TheFirstBrokerHeardAfterAnOutageDoesNotCondemnTheOthers) {
    pass(5s, {1, 2});
    pass(1500ms, {});
    pass(1500ms, {2});
    EXPECT_FALSE(is_silent(1));
    pass(1s, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, AControllerThatLosesAllItsConnectionsSuspectsItself) {
    pass(5s, {1, 2});
    for (const int32_t id : {1, 2}) sessions_.disconnected(BrokerId{id}, kEpoch, Instant{});
    pass(3s, {});
    EXPECT_FALSE(is_silent(1));
    EXPECT_FALSE(is_silent(2));
}

TEST_F(BrokerSessionsTest, ALeaderThatHearsNoMajoritySuspectsItself) {
    pass(5s, {1, 2});
    sessions_.quorum_heard(now_);
    pass(900ms, {2});
    EXPECT_FALSE(is_silent(1));
    sessions_.quorum_heard(now_);
    EXPECT_FALSE(is_silent(1)) << "its heartbeat may be right behind the voter's fetch";
    pass(200ms, {2});
    EXPECT_TRUE(is_silent(1));
}

TEST_F(BrokerSessionsTest, AStarvedControllerGivesABrokerTheSlicesThatAHandshakeNeeds) {
    pass(5s, {1, 2});
    sessions_.disconnected(BrokerId{1}, kEpoch, Instant{});
    for (int slice = 1; slice <= 10; ++slice) {
        now_ = now_ + 300ms;
        sessions_.advance(now_);
        hear(2);
        EXPECT_EQ(is_silent(1), slice == 10) << slice;
    }
}

}  // namespace
}  // namespace ottla::controller

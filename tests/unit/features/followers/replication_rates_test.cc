// SPDX-License-Identifier: Apache-2.0
#include "config/topic_config.h"
#include "features/followers/replication_rates.h"

#include <gtest/gtest.h>

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;

TEST(ReplicationRates, AReplicaIsThrottledWhenItsTopicNamesIt) {
    EXPECT_FALSE(is_throttled("", PartitionIndex{0}, BrokerId{1}));
    EXPECT_TRUE(is_throttled("*", PartitionIndex{0}, BrokerId{1}));
    EXPECT_TRUE(is_throttled("0:2, 0:1", PartitionIndex{0}, BrokerId{1}));
    EXPECT_FALSE(is_throttled("10:1", PartitionIndex{0}, BrokerId{1}));
    EXPECT_TRUE(is_throttled("10:1,0:12,0:1", PartitionIndex{0}, BrokerId{1}));
    EXPECT_FALSE(is_throttled("0:2,1:1,0:11", PartitionIndex{0}, BrokerId{1}));
}

TEST(ReplicationRates, EachShardKeepsToItsShareAndEachSideToItsOwnRate) {
    Settings settings;
    ASSERT_TRUE(settings.set("leader.replication.throttled.rate", "2000", Settings::Source::file));
    ReplicationRates rates;
    rates.follow(settings, 2);
    Instant now{1h};
    rates.record(ReplicationSide::leader, 10'000, now);
    EXPECT_EQ(rates.pause(ReplicationSide::leader, now), Duration{}) << "1000 a second, over 10 s";
    rates.record(ReplicationSide::leader, 1'000, now);
    EXPECT_EQ(rates.pause(ReplicationSide::leader, now), 1s);
    EXPECT_EQ(rates.pause(ReplicationSide::follower, now), Duration{}) << "nobody limits it";
    now = now + 20s;
    EXPECT_EQ(rates.pause(ReplicationSide::leader, now), Duration{});
}

}  // namespace
}  // namespace ottla::broker

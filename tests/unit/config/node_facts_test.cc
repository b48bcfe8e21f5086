// SPDX-License-Identifier: Apache-2.0
#include "config/node_facts.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "config/topic_config.h"
#include "shard/placement.h"
#include "tests/unit/broker/configured.h"

namespace ottla::broker {
namespace {

using test::configured;

TEST(Listeners, NamesHostsAndPortsAreRead) {
    const auto listeners = parse_listeners("PLAINTEXT://:9092, INSIDE://[::1]:19092");
    ASSERT_TRUE(listeners);
    EXPECT_EQ(*listeners,
              (std::vector<ListenerConfig>{{"PLAINTEXT", "", 9092}, {"INSIDE", "::1", 19092}}));
}

TEST(Listeners, WhatIsNoListenerIsRefusedByName) {
    for (const char* text : {"9092", "PLAINTEXT://host", "PLAINTEXT://host:port", "://h:1",
                             "A://:70000", "A://:1,A://:2"}) {
        const auto listeners = parse_listeners(text);
        ASSERT_FALSE(listeners) << text;
        EXPECT_EQ(listeners.error().code, ErrorCode::invalid_config);
        EXPECT_NE(listeners.error().detail.find("listener"), std::string::npos);
    }
}

TEST(Listeners, ControllersListenersAreNotForClients) {
    const auto clients =
        client_listeners(configured({{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                     {"controller.listener.names", "CONTROLLER"}}));
    ASSERT_TRUE(clients);
    ASSERT_EQ(clients->size(), 1U);
    EXPECT_EQ(clients->at(0).name, "PLAINTEXT");
}

/// As Kafka's own server.properties does.
TEST(Listeners, AControllerMayAdvertiseItselfAndClientsAreNotTold) {
    Settings settings = configured({{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                    {"controller.listener.names", "CONTROLLER"}});
    for (const char* text : {"PLAINTEXT://h:9092,CONTROLLER://:9093",
                             "PLAINTEXT://h:9092,CONTROLLER://h:9093", "PLAINTEXT://h:9092"}) {
        ASSERT_TRUE(settings.set("advertised.listeners", text, Settings::Source::file));
        const auto advertised = advertised_listeners(settings);
        ASSERT_TRUE(advertised) << advertised.error().detail;
        EXPECT_EQ(*advertised, (std::vector<ListenerConfig>{{"PLAINTEXT", "h", 9092}}));
    }
}

TEST(Listeners, AnAddressThatNobodyCanConnectToIsNotAdvertised) {
    for (const char* text : {"PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://[::]:9092", "OTHER://h:9092"}) {
        const auto advertised = advertised_listeners(configured({{"advertised.listeners", text}}));
        ASSERT_FALSE(advertised) << text;
        EXPECT_TRUE(advertised.error().detail.starts_with("advertised.listeners: "));
    }
}

TEST(Placement, ATopicSpreadsEvenlyAndOwnersAreStable) {
    const Uuid topic{{1, 2, 3, 4}};
    std::set<ShardIndex> owners;
    for (int32_t index = 0; index < 4; ++index) {
        owners.insert(owner_of({topic, PartitionIndex{index}}, 4));
    }
    EXPECT_EQ(owners.size(), 4U);
    EXPECT_EQ(owner_of({topic, PartitionIndex{3}}, 1), ShardIndex{0});
    // The journal of yesterday is routed by this: a change of the mix is a change of the format.
    EXPECT_EQ(owner_of({topic, PartitionIndex{0}}, 1024),
              owner_of({topic, PartitionIndex{1024}}, 1024));
}

TEST(TopicConfig, OverridesWinOverTheBrokersDefaults) {
    Settings settings;
    ASSERT_TRUE(settings.set("message.max.bytes", "5000", Settings::Source::file));
    EXPECT_EQ(partition_config(settings, {}).rules.max_message_bytes, 5000U);
    const TopicOverrides overrides{{"max.message.bytes", "700"},
                                   {"cleanup.policy", "compact,delete"},
                                   {"message.timestamp.type", "LogAppendTime"},
                                   {"compression.type", "zstd"},
                                   {"min.insync.replicas", "2"}};
    const auto config = partition_config(settings, overrides);
    EXPECT_EQ(config.rules.max_message_bytes, 700U);
    EXPECT_TRUE(config.rules.compacted);
    EXPECT_EQ(config.rules.timestamp_type, TimestampType::log_append_time);
    ASSERT_TRUE(config.rules.compression);
    EXPECT_EQ(config.rules.compression->codec, Codec::zstd);
    EXPECT_EQ(config.min_in_sync, 2);
}

TEST(TopicConfig, OnlyAnExplicitNeverFlushRelaxesDurability) {
    Settings settings;
    EXPECT_EQ(partition_config(settings, {}).log.durability, storage::Durability::strict);
    const TopicOverrides never{{"flush.messages", "9223372036854775807"}};
    EXPECT_EQ(partition_config(settings, never).log.durability, storage::Durability::relaxed);
    const TopicOverrides copied{{"flush.messages", "9223372036854775807"},
                                {"flush.ms", "9223372036854775807"}};
    EXPECT_EQ(partition_config(settings, copied).log.durability, storage::Durability::strict)
        << "kafka-ui's copy of a topic spells out every default";
    const TopicOverrides often{{"flush.messages", "1"}};
    EXPECT_EQ(partition_config(settings, often).log.durability, storage::Durability::strict);
    const std::string never_by_count = "9223372036854775807";
    ASSERT_TRUE(
        settings.set("log.flush.interval.messages", never_by_count, Settings::Source::file));
    EXPECT_EQ(partition_config(settings, {}).log.durability, storage::Durability::strict)
        << "Kafka's default, spelled out";
    ASSERT_TRUE(settings.set("ottla.durability", "relaxed", Settings::Source::file));
    EXPECT_EQ(partition_config(settings, {}).log.durability, storage::Durability::relaxed);
}

}  // namespace
}  // namespace ottla::broker

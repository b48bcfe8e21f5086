// SPDX-License-Identifier: Apache-2.0
// Every setting that Kafka lets change while brokers run: a value in the metadata, what
// DescribeConfigs says about it, and whether the thing that has to obey it does. A new dynamic setting
// needs a line here, or no prose in the table of settings. covers metadata/effective_settings,
// broker/partition_manager, broker/storage_settings
#include <fmt/format.h>

#include "config/storage_settings.h"
#include "features/administration/apis.h"
#include "features/groups/group_coordinators.h"
#include "features/groups/group_settings.h"
#include "features/transactions/transaction_coordinators.h"
#include "tests/unit/server/served_shard.h"

namespace ottla::server {
namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using ConfigAnswer = DescribeConfigsResponse::DescribeConfigsResourceResult;

using namespace std::chrono_literals;

constexpr std::string_view kNever = "9223372036854775807";

/// What the settings of the image do to the shard and to the partition t-0.
class DynamicSettingsTest : public ServedShardTest {
protected:
    /// The next image: these are all dynamic settings of that resource.
    void change(metadata::ResourceType type,
                const std::string& name,
                metadata::ConfigValues values) {
        const metadata::ConfigResource resource{type, name};
        image_.configs = image_.configs.with(
            resource, std::make_shared<const metadata::ConfigValues>(std::move(values)));
        metadata::MetadataChanges changes;
        changes.configs.insert(resource);
        publish(std::move(changes));
    }
    void change(const std::string& broker, metadata::ConfigValues values) {
        change(metadata::ResourceType::broker, broker, std::move(values));
    }
    ConfigAnswer describe(int8_t type, std::string resource, std::string_view name) {
        DescribeConfigsRequest request;
        request.resources.push_back({type, std::move(resource), {{std::string(name)}}});
        request.include_synonyms = true;
        const auto response = bench_.run(
            handle_describe_configs(context_of(protocol::ApiKey::describe_configs), request));
        const auto& configs = response.results.at(0).configs;
        EXPECT_EQ(configs.size(), 1U) << name;
        return configs.empty() ? ConfigAnswer{} : configs[0];
    }
    const replication::PartitionConfig& partition() {
        return shard_->partitions().find({Uuid{{1}}, PartitionIndex{0}})->config();
    }
    const storage::LogConfig& log() {
        return shard_->partitions().find({Uuid{{1}}, PartitionIndex{0}})->log().config();
    }
    const storage::StorageSettings& store() { return shard_->store().settings(); }

public:
    /// What acts now on whoever has to obey a setting, as a text.
    std::string obeyed(std::string_view name);
};

struct Change {
    std::string_view name;
    std::string_view for_all;
    std::string_view for_one;
    /// A topic's setting that takes its default from it.
    std::string_view topic_setting{};
};

/// Of every setting of the table that is dynamic and honoured.
constexpr Change kChanges[] = {
    {"compression.gzip.level", "2", "3", "compression.gzip.level"},
    {"compression.lz4.level", "2", "3", "compression.lz4.level"},
    {"compression.type", "snappy", "zstd", "compression.type"},
    {"compression.zstd.level", "2", "4", "compression.zstd.level"},
    {"group.consumer.assignment.interval.ms", "100", "200"},
    {"group.share.assignment.interval.ms", "100", "200"},
    {"group.streams.assignment.interval.ms", "100", "200"},
    {"log.cleaner.backoff.ms", "100", "200"},
    {"log.cleaner.dedupe.buffer.size", "2097152", "3145728"},
    {"log.cleaner.delete.retention.ms", "100", "200", "delete.retention.ms"},
    {"log.cleaner.io.buffer.size", "70000", "80000"},
    {"log.cleaner.io.max.bytes.per.second", "1000", "2000"},
    {"log.cleaner.max.compaction.lag.ms", "100", "200", "max.compaction.lag.ms"},
    {"log.cleaner.min.cleanable.ratio", "0.25", "0.75", "min.cleanable.dirty.ratio"},
    {"log.cleaner.min.compaction.lag.ms", "100", "200", "min.compaction.lag.ms"},
    {"log.cleanup.policy", "compact", "compact,delete", "cleanup.policy"},
    {"log.index.interval.bytes", "100", "200", "index.interval.bytes"},
    {"log.index.size.max.bytes", "100", "200", "segment.index.bytes"},
    {"log.message.timestamp.after.max.ms", "100", "200", "message.timestamp.after.max.ms"},
    {"log.message.timestamp.before.max.ms", "100", "200", "message.timestamp.before.max.ms"},
    {"log.message.timestamp.type", "LogAppendTime", "CreateTime", "message.timestamp.type"},
    {"log.preallocate", "true", "false", "preallocate"},
    {"log.retention.bytes", "100", "200", "retention.bytes"},
    {"log.retention.ms", "-1", "200", "retention.ms"},
    {"log.roll.jitter.ms", "100", "200", "segment.jitter.ms"},
    {"log.roll.ms", "100", "200", "segment.ms"},
    {"log.segment.bytes", "1048576", "2097152", "segment.bytes"},
    {"max.connection.creation.rate", "100", "200"},
    {"max.connections", "100", "200"},
    {"max.connections.per.ip", "100", "200"},
    {"max.connections.per.ip.overrides", "1.2.3.4:100", "1.2.3.4:200"},
    {"message.max.bytes", "100", "200", "max.message.bytes"},
    {"min.insync.replicas", "2", "3", "min.insync.replicas"},
    {"producer.id.expiration.ms", "100", "200"},
    {"transaction.partition.verification.enable", "false", "true"},
};

/// Obeyed by what a single shard does not have: the rates of replicas (ReplicationRates tests), the controller's
/// elections (tests/unit/controller).
constexpr std::string_view kObeyedElsewhere[] = {
    "log.segment.delete.delay.ms",
    "ottla.trash.retention.ms",
    // tests/integration/slow_disk_test.py
    "ottla.slow.disk.handover.enable",
    // tests/integration/coordinator_failure_test.py
    "ottla.coordinator.skip.records",
    // tests/integration/listeners_test.py and placement_test.py
    "cordoned.log.dirs",
    "listener.security.protocol.map",
    "listeners",
    "replica.alter.log.dirs.io.max.bytes.per.second",
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "max.decompressed.message.bytes",
    "unclean.leader.election.enable",
    // Read for every dead letter: tests/integration/share_delivery_test.py, tests/suites/differential
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    // Read at each use, on a node with a remote store
    "follower.fetch.last.tiered.offset.enable",
    "log.local.retention.bytes",
    "log.local.retention.ms",
    "log.remote.copy.lag.bytes",
    "log.remote.copy.lag.ms",
    "ottla.backup.compacted.enable",
    "ottla.backup.continuous",
    "ottla.backup.interval.ms",
    "ottla.backup.retention.ms",
    "ottla.remote.retention.paused",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.fetch.max.bytes.per.second",
    // Read by the active controller for each plan
    "ottla.balancer.bytes.per.second",
    "ottla.balancer.decommission",
    "ottla.balancer.disk.max.percent",
    "ottla.balancer.excluded.topics",
    "ottla.balancer.interval.ms",
    "ottla.balancer.max.moves.per.broker",
    "ottla.balancer.mode",
    "ottla.balancer.repair.delay.ms",
};

std::string DynamicSettingsTest::obeyed(std::string_view name) {
    const storage::LogConfig& log = this->log();
    const ProduceRules& rules = partition().rules;
    const ConnectionQuota& quota = server_->quota();
    const auto level = [&rules] {
        return rules.compression && rules.compression->level
                   ? fmt::to_string(*rules.compression->level)
                   : "";
    };
    const std::map<std::string_view, std::string> all = {
        {"compression.gzip.level", level()},
        {"compression.lz4.level", level()},
        {"compression.zstd.level", level()},
        {"compression.type", !rules.compression                          ? "producer"
                             : rules.compression->codec == Codec::snappy ? "snappy"
                                                                         : "zstd"},
        {"group.consumer.assignment.interval.ms",
         fmt::to_string(feature_of<broker::GroupCoordinators>(protocol::ApiKey::join_group)
                            .settings()
                            .consumer.assignment_interval.ms)},
        {"group.share.assignment.interval.ms",
         fmt::to_string(feature_of<broker::GroupCoordinators>(protocol::ApiKey::join_group)
                            .settings()
                            .share.assignment_interval.ms)},
        {"group.streams.assignment.interval.ms",
         fmt::to_string(feature_of<broker::GroupCoordinators>(protocol::ApiKey::join_group)
                            .settings()
                            .streams.assignment_interval.ms)},
        {"log.cleaner.backoff.ms", fmt::to_string(store().cleaner_backoff / 1ms)},
        {"transaction.partition.verification.enable",
         shard_->services().metadata.verifies_transactions() ? "true" : "false"},
        {"log.cleaner.dedupe.buffer.size", fmt::to_string(store().cleaner_map_bytes)},
        {"log.cleaner.io.buffer.size", fmt::to_string(store().cleaner_io_bytes)},
        {"log.cleaner.io.max.bytes.per.second", fmt::to_string(store().cleaner_bytes_per_second)},
        {"log.cleaner.delete.retention.ms", fmt::to_string(log.delete_retention_ms)},
        {"log.cleaner.max.compaction.lag.ms", fmt::to_string(log.max_compaction_lag_ms)},
        {"log.cleaner.min.compaction.lag.ms", fmt::to_string(log.min_compaction_lag_ms)},
        {"log.cleaner.min.cleanable.ratio",
         fmt::to_string(static_cast<double>(log.min_cleanable_dirty_millionths) / 1e6)},
        {"log.cleanup.policy", log.compacts && log.deletes ? "compact,delete"
                               : log.compacts              ? "compact"
                                                           : "delete"},
        {"log.index.interval.bytes", fmt::to_string(log.index_interval_bytes)},
        {"log.index.size.max.bytes", fmt::to_string(log.segment_index_bytes)},
        {"log.message.timestamp.after.max.ms", fmt::to_string(rules.timestamp_after_max_ms)},
        {"log.message.timestamp.before.max.ms", fmt::to_string(rules.timestamp_before_max_ms)},
        {"log.message.timestamp.type",
         rules.timestamp_type == TimestampType::log_append_time ? "LogAppendTime" : "CreateTime"},
        {"log.preallocate", log.preallocate ? "true" : "false"},
        {"log.retention.bytes", fmt::to_string(log.retention_bytes)},
        {"log.retention.ms", fmt::to_string(log.retention_ms)},
        {"log.roll.jitter.ms", fmt::to_string(log.segment_jitter_ms)},
        {"log.roll.ms", fmt::to_string(log.segment_ms)},
        {"log.segment.bytes", fmt::to_string(log.segment_bytes)},
        {"max.connection.creation.rate",
         fmt::to_string(quota.pace() == Duration() ? 0 : Duration(1s) / quota.pace())},
        {"max.connections", fmt::to_string(quota.limit())},
        {"max.connections.per.ip", fmt::to_string(quota.limit_of("4.3.2.1"))},
        {"max.connections.per.ip.overrides", fmt::format("1.2.3.4:{}", quota.limit_of("1.2.3.4"))},
        {"message.max.bytes", fmt::to_string(rules.max_message_bytes)},
        {"min.insync.replicas", fmt::to_string(partition().min_in_sync)},
        {"producer.id.expiration.ms", fmt::to_string(log.producer_id_expiration_ms)},
    };
    const auto found = all.find(name);
    EXPECT_NE(found, all.end()) << "nobody obeys " << name;
    return found == all.end() ? "" : found->second;
}

/// What else has to be set for a setting to matter.
metadata::ConfigValues company_of(std::string_view name) {
    for (const std::string codec : {"gzip", "lz4", "zstd"}) {
        if (name == "compression." + codec + ".level") return {{"compression.type", codec}};
    }
    return {};
}

TEST_F(DynamicSettingsTest, EachIsDescribedAndObeyedFromTheImageOn) {
    for (const Change& change_of : kChanges) {
        SCOPED_TRACE(change_of.name);
        const std::string name(change_of.name);
        const std::string before = obeyed(name);
        const auto expect = [&](std::string_view value, int8_t source, size_t synonyms) {
            EXPECT_EQ(obeyed(name), value);
            const ConfigAnswer own = describe(4, "1", name);
            EXPECT_EQ(own.value, value);
            EXPECT_EQ(own.config_source, source);
            EXPECT_FALSE(own.read_only);
            ASSERT_GE(own.synonyms.size(), synonyms);
            EXPECT_EQ(own.synonyms[0].value, value);
            if (change_of.topic_setting.empty()) return;
            const ConfigAnswer topic = describe(2, "t", change_of.topic_setting);
            EXPECT_EQ(topic.value, value);
            EXPECT_EQ(topic.config_source, source);
            EXPECT_EQ(topic.synonyms.size(), own.synonyms.size());
        };
        metadata::ConfigValues for_all = company_of(name);
        for_all[name] = change_of.for_all;
        change("", for_all);
        expect(change_of.for_all, 3, 1);
        change("1", {{name, std::string(change_of.for_one)}});
        expect(change_of.for_one, 2, 2);
        change("1", {});
        expect(change_of.for_all, 3, 1);
        change("", {});
        EXPECT_EQ(obeyed(name), before);
    }
    EXPECT_TRUE(log_.lines.empty()) << log_.lines.front();
}

TEST_F(DynamicSettingsTest, EveryRateOfTheCleanerIsAWholeNumberOrNoLimit) {
    const std::string name = "log.cleaner.io.max.bytes.per.second";
    const std::string no_limit = fmt::to_string(UINT64_MAX);
    // An earlier version may have stored NaN.
    for (const char* text : {"NaN", "Infinity", "1e300", "-1", "-Infinity"}) {
        change("", {{name, text}});
        EXPECT_EQ(obeyed(name), no_limit) << text;
    }
    for (const char* text : {"0", "1e-300", "1.5"}) {
        change("", {{name, text}});
        EXPECT_EQ(obeyed(name), "1") << text;
    }
}

TEST_F(DynamicSettingsTest, TheOthersAreNamedAsWithoutEffect) {
    for (const Setting& setting : broker_settings()) {
        if (setting.update == Update::read_only) continue;
        const auto tested = std::ranges::find(kChanges, setting.name, &Change::name);
        if (tested != std::end(kChanges)) continue;
        if (std::ranges::find(kObeyedElsewhere, setting.name) != std::end(kObeyedElsewhere))
            continue;
        SCOPED_TRACE(setting.name);
        log_.lines.clear();
        const std::string value(setting.default_value.value_or("1"));
        change("1", {{std::string(setting.name), value}});
        ASSERT_EQ(log_.lines.size(), 1U);
        EXPECT_NE(log_.lines[0].find(setting.name), std::string::npos);
        // TLS and SASL for all listeners are the file's, whatever the metadata says.
        const ConfigAnswer told = describe(4, "1", setting.name);
        EXPECT_EQ(told.config_source, setting.honoured() ? 5 : 2);
    }
}

TEST_F(DynamicSettingsTest, ATopicsOwnDurabilityHoldsFromTheImageOn) {
    using storage::Durability;
    EXPECT_EQ(log().durability, Durability::strict);
    change(metadata::ResourceType::topic, "t", {{"flush.messages", std::string(kNever)}});
    EXPECT_EQ(log().durability, Durability::relaxed);
    ASSERT_EQ(log_.lines.size(), 1U);
    EXPECT_NE(log_.lines[0].find("for 1 topic(s): t"), std::string::npos) << log_.lines[0];
    change(metadata::ResourceType::topic, "t", {{"flush.messages", "1"}});
    EXPECT_EQ(log().durability, Durability::strict);
    change("", {{"log.flush.interval.messages", std::string(kNever)}});
    EXPECT_EQ(log().durability, Durability::strict) << "Kafka's default, spelled out";
}

}  // namespace
}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
#include "config/topic_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/coordinator_topics.h"
#include "base/settings/backup.h"
#include "base/settings/logs.h"
#include "base/settings/object_store.h"
#include "base/settings/remote_storage.h"
#include "base/settings/topic.h"
#include "base/settings/transactions.h"
#include "metadata/mirrors.h"

namespace ottla::broker {

namespace {

storage::Durability durability(const Settings& settings, const TopicOverrides& overrides) {
    const bool relaxed =
        settings.text(setting::kOttlaDurability) == "relaxed" || is_relaxed(overrides);
    return relaxed ? storage::Durability::relaxed : storage::Durability::strict;
}

std::optional<Compression> compression(const Settings& settings, const TopicOverrides& overrides) {
    const std::string type = topic_text(settings, overrides, topic_setting::kCompressionType);
    if (type == "producer") return std::nullopt;
    const auto level = [&](TopicNumberKey key) {
        return static_cast<int>(topic_number(settings, overrides, key));
    };
    if (type == "gzip") {
        const int chosen = level(topic_setting::kCompressionGzipLevel);
        if (chosen == -1) return Compression{Codec::gzip, std::nullopt};
        return Compression{Codec::gzip, chosen};
    }
    if (type == "snappy") return Compression{Codec::snappy, std::nullopt};
    if (type == "lz4") return Compression{Codec::lz4, level(topic_setting::kCompressionLz4Level)};
    if (type == "zstd")
        return Compression{Codec::zstd, level(topic_setting::kCompressionZstdLevel)};
    return Compression{};
}

/// A ratio such as "0.5", in millionths: decisions count in whole numbers.
int64_t millionths(const std::string& text) {
    double value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value);
    return static_cast<int64_t>(value * 1e6 + 0.5);
}

void add_cleanup(storage::LogConfig& log,
                 const Settings& settings,
                 const TopicOverrides& overrides) {
    const auto policies =
        split_list(topic_text(settings, overrides, topic_setting::kCleanupPolicy));
    const auto number = [&](TopicNumberKey key) {
        return topic_number(settings, overrides, key);
    };
    log.deletes = std::ranges::find(policies, "delete") != policies.end();
    log.compacts = std::ranges::find(policies, "compact") != policies.end();
    log.retention_ms = number(topic_setting::kRetentionMs);
    log.retention_bytes = number(topic_setting::kRetentionBytes);
    log.delete_retention_ms = number(topic_setting::kDeleteRetentionMs);
    log.min_compaction_lag_ms = number(topic_setting::kMinCompactionLagMs);
    log.max_compaction_lag_ms = number(topic_setting::kMaxCompactionLagMs);
    log.min_cleanable_dirty_millionths =
        millionths(topic_text(settings, overrides, topic_setting::kMinCleanableDirtyRatio));
}

void add_tiering(storage::LogConfig& log,
                 const Settings& settings,
                 const TopicOverrides& overrides) {
    if (!settings.flag(setting::kRemoteLogStorageSystemEnable)) return;
    storage::TieringConfig& tiering = log.tiering;
    tiering.is_enabled = topic_flag(settings, overrides, topic_setting::kRemoteStorageEnable);
    tiering.deletes_on_disable =
        topic_flag(settings, overrides, topic_setting::kRemoteLogDeleteOnDisable);
    if (!tiering.is_enabled) return;
    log.compacts =
        false;  // The broker's default policy may have changed since the topic was checked.
    const auto number_or = [&](TopicNumberKey key, int64_t unset, int64_t otherwise) {
        const int64_t value = topic_number(settings, overrides, key);
        return value == unset ? otherwise : value;
    };
    tiering.is_copy_disabled =
        topic_flag(settings, overrides, topic_setting::kRemoteLogCopyDisable);
    tiering.local_retention_ms = number_or(topic_setting::kLocalRetentionMs, -2, log.retention_ms);
    tiering.local_retention_bytes =
        number_or(topic_setting::kLocalRetentionBytes, -2, log.retention_bytes);
    tiering.copy_lag_ms =
        number_or(topic_setting::kRemoteCopyLagMs, -1, tiering.local_retention_ms);
    tiering.copy_lag_bytes =
        number_or(topic_setting::kRemoteCopyLagBytes, -1, tiering.local_retention_bytes);
}

SubjectStrategy subject_strategy(const Settings& settings,
                                 const TopicOverrides& overrides,
                                 TopicFlagKey validation,
                                 TopicTextKey strategy) {
    if (!topic_flag(settings, overrides, validation)) return SubjectStrategy::none;
    const std::string name = topic_text(settings, overrides, strategy);
    if (name.contains("TopicRecordName")) return SubjectStrategy::topic_record_name;
    return name.contains("RecordName") ? SubjectStrategy::record_name : SubjectStrategy::topic_name;
}

}  // namespace

replication::PartitionConfig partition_config(const Settings& settings,
                                              const TopicOverrides& overrides) {
    const auto number = [&](TopicNumberKey key) {
        return topic_number(settings, overrides, key);
    };
    replication::PartitionConfig config;
    config.log.segment_bytes = number(topic_setting::kSegmentBytes);
    config.log.segment_ms = number(topic_setting::kSegmentMs);
    config.log.segment_jitter_ms = number(topic_setting::kSegmentJitterMs);
    config.log.segment_index_bytes = number(topic_setting::kSegmentIndexBytes);
    config.log.index_interval_bytes = number(topic_setting::kIndexIntervalBytes);
    config.log.producer_id_expiration_ms = settings.number(setting::kProducerIdExpirationMs);
    config.log.durability = durability(settings, overrides);
    config.log.preallocate = topic_flag(settings, overrides, topic_setting::kPreallocate);
    add_cleanup(config.log, settings, overrides);
    add_tiering(config.log, settings, overrides);
    if (settings.flag(setting::kOttlaRemoteRetentionPaused) &&
        (config.log.tiering.is_enabled || config.log.compacts ||
         settings.find(setting::kOttlaBackupContinuous) == "all"))
        config.log.retention_ms = config.log.retention_bytes = -1;
    config.rules.compacted = config.log.compacts;
    config.rules.max_message_bytes = static_cast<size_t>(number(topic_setting::kMaxMessageBytes));
    config.rules.max_record_bytes =
        static_cast<size_t>(number(topic_setting::kMaxDecompressedMessageBytes));
    config.rules.segment_bytes = static_cast<size_t>(config.log.segment_bytes);
    config.rules.timestamp_type =
        topic_text(settings, overrides, topic_setting::kMessageTimestampType) == "LogAppendTime"
            ? TimestampType::log_append_time
            : TimestampType::create_time;
    config.rules.timestamp_before_max_ms = number(topic_setting::kMessageTimestampBeforeMaxMs);
    config.rules.timestamp_after_max_ms = number(topic_setting::kMessageTimestampAfterMaxMs);
    if (topic_flag(settings, overrides, topic_setting::kOttlaDeliveryHeadersEnable)) {
        const int64_t retention = number(topic_setting::kRetentionMs);
        const bool deletes =
            retention >= 0 &&
            topic_text(settings, overrides, topic_setting::kCleanupPolicy).contains("delete");
        if (deletes) config.rules.retention_ms = retention;
        config.rules.max_delivery_delay_ms =
            std::min(number(topic_setting::kOttlaDeliveryMaxDelayMs), config.rules.retention_ms);
    }
    config.rules.key_subject =
        subject_strategy(settings, overrides, topic_setting::kKeySchemaValidation,
                         topic_setting::kKeySubjectNameStrategy);
    config.rules.value_subject =
        subject_strategy(settings, overrides, topic_setting::kValueSchemaValidation,
                         topic_setting::kValueSubjectNameStrategy);
    config.rules.compression = compression(settings, overrides);
    const metadata::MirroredTopic mirrored(overrides);
    config.has_copied_gaps = !mirrored.mirror.empty();
    if (mirrored.is_read_only()) config.mirror = mirrored.mirror;
    config.min_in_sync = static_cast<int32_t>(number(topic_setting::kMinInsyncReplicas));
    return config;
}

bool is_throttled(std::string_view replicas, PartitionIndex partition, BrokerId broker) {
    if (replicas.empty()) return false;
    if (replicas.contains('*')) return true;
    // Searched, not split: it is asked for each partition, and names thousands.
    const std::string own = fmt::format("{}:{}", partition.value(), broker.value());
    const auto is_digit = [replicas](size_t at) {
        return at < replicas.size() && replicas[at] >= '0' && replicas[at] <= '9';
    };
    for (size_t at = replicas.find(own); at != replicas.npos; at = replicas.find(own, at + 1)) {
        if ((at == 0 || !is_digit(at - 1)) && !is_digit(at + own.size())) return true;
    }
    return false;
}

void set_throttles(replication::PartitionConfig& config,
                   const TopicOverrides& overrides,
                   PartitionIndex partition,
                   BrokerId self) {
    const auto is_named = [&](TopicTextKey setting) {
        return is_throttled(topic_override(overrides, setting).value_or(""), partition, self);
    };
    config.is_throttled_leader = is_named(topic_setting::kLeaderReplicationThrottledReplicas);
    config.is_throttled_follower = is_named(topic_setting::kFollowerReplicationThrottledReplicas);
}

bool is_relaxed(const TopicOverrides& overrides) {
    constexpr std::string_view kNoLimit = "9223372036854775807";
    return topic_override(overrides, topic_setting::kFlushMessages) == kNoLimit &&
           topic_override(overrides, topic_setting::kFlushMs) != kNoLimit;
}

bool is_internal_topic(std::string_view name) {
    return find_coordinator_topic(name) != nullptr;
}

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// The internal topics in which coordinators keep their state. A row makes FindCoordinator route its
// key type, the broker create the topic on demand, and the controller add replicas as brokers join.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/settings/groups.h"
#include "base/settings/remote_storage.h"
#include "base/settings/share_delivery.h"
#include "base/settings/transactions.h"

namespace ottla {

struct CoordinatorTopic {
    std::string_view name;
    /// The key type of FindCoordinator requests.
    int8_t key_type;
    NumberKey partitions;
    NumberKey replication_factor;
    NumberKey segment_bytes;
    /// With it, unclean leader election is off too. Without it, the broker's defaults apply.
    std::optional<NumberKey> min_isr;
    std::string_view compression;
    /// Otherwise the coordinator deletes the records that it no longer needs.
    bool is_compacted = true;
};

inline constexpr CoordinatorTopic kCoordinatorTopics[] = {
    {"__consumer_offsets", 0, setting::kOffsetsTopicNumPartitions,
     setting::kOffsetsTopicReplicationFactor, setting::kOffsetsTopicSegmentBytes, std::nullopt,
     "producer"},
    {"__transaction_state", 1, setting::kTransactionStateLogNumPartitions,
     setting::kTransactionStateLogReplicationFactor, setting::kTransactionStateLogSegmentBytes,
     setting::kTransactionStateLogMinIsr, "uncompressed"},
    {"__share_group_state", 2, setting::kShareCoordinatorStateTopicNumPartitions,
     setting::kShareCoordinatorStateTopicReplicationFactor,
     setting::kShareCoordinatorStateTopicSegmentBytes, setting::kShareCoordinatorStateTopicMinIsr,
     "producer", false},
};

/// It is created and grown like those, but no coordinator owns it: Kafka's brokers write it as ordinary producers.
inline constexpr CoordinatorTopic kRemoteMetadataTopic{
    "__remote_log_metadata",
    -1,
    setting::kRemoteMetadataTopicNumPartitions,
    setting::kRemoteMetadataTopicReplicationFactor,
    NumberKey{"log.segment.bytes"},
    setting::kRemoteMetadataTopicMinIsr,
    "producer",
    false};

/// Null for every other topic.
constexpr const CoordinatorTopic* find_coordinator_topic(std::string_view name) {
    for (const CoordinatorTopic& topic : kCoordinatorTopics) {
        if (topic.name == name) return &topic;
    }
    return nullptr;
}

/// A coordinator's topic, or that of the remote log metadata.
constexpr const CoordinatorTopic* find_system_topic(std::string_view name) {
    return name == kRemoteMetadataTopic.name ? &kRemoteMetadataTopic : find_coordinator_topic(name);
}

}  // namespace ottla

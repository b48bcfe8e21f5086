// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in groups.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kGroupConsumerAssignmentIntervalMs{
    "group.consumer.assignment.interval.ms"};
inline constexpr ListKey kGroupConsumerAssignors{"group.consumer.assignors"};
inline constexpr NumberKey kGroupConsumerHeartbeatIntervalMs{
    "group.consumer.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupConsumerMaxAssignmentIntervalMs{
    "group.consumer.max.assignment.interval.ms"};
inline constexpr NumberKey kGroupConsumerMaxHeartbeatIntervalMs{
    "group.consumer.max.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupConsumerMaxSessionTimeoutMs{
    "group.consumer.max.session.timeout.ms"};
inline constexpr NumberKey kGroupConsumerMaxSize{"group.consumer.max.size"};
inline constexpr TextKey kGroupConsumerMigrationPolicy{"group.consumer.migration.policy"};
inline constexpr NumberKey kGroupConsumerMinAssignmentIntervalMs{
    "group.consumer.min.assignment.interval.ms"};
inline constexpr NumberKey kGroupConsumerMinHeartbeatIntervalMs{
    "group.consumer.min.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupConsumerMinSessionTimeoutMs{
    "group.consumer.min.session.timeout.ms"};
inline constexpr NumberKey kGroupConsumerSessionTimeoutMs{"group.consumer.session.timeout.ms"};
inline constexpr ListKey kGroupCoordinatorRebalanceProtocols{
    "group.coordinator.rebalance.protocols"};
inline constexpr NumberKey kGroupInitialRebalanceDelayMs{"group.initial.rebalance.delay.ms"};
inline constexpr NumberKey kGroupMaxSessionTimeoutMs{"group.max.session.timeout.ms"};
inline constexpr NumberKey kGroupMaxSize{"group.max.size"};
inline constexpr NumberKey kGroupMinSessionTimeoutMs{"group.min.session.timeout.ms"};
inline constexpr NumberKey kOffsetMetadataMaxBytes{"offset.metadata.max.bytes"};
inline constexpr NumberKey kOffsetsCommitTimeoutMs{"offsets.commit.timeout.ms"};
inline constexpr NumberKey kOffsetsRetentionCheckIntervalMs{"offsets.retention.check.interval.ms"};
inline constexpr NumberKey kOffsetsRetentionMinutes{"offsets.retention.minutes"};
inline constexpr NumberKey kOffsetsTopicCompressionCodec{"offsets.topic.compression.codec"};
inline constexpr NumberKey kOffsetsTopicNumPartitions{"offsets.topic.num.partitions"};
inline constexpr NumberKey kOffsetsTopicReplicationFactor{"offsets.topic.replication.factor"};
inline constexpr NumberKey kOffsetsTopicSegmentBytes{"offsets.topic.segment.bytes"};
inline constexpr ListKey kOttlaCoordinatorSkipRecords{"ottla.coordinator.skip.records"};

}  // namespace ottla::setting

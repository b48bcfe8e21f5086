// SPDX-License-Identifier: Apache-2.0
// Broker settings: groups and committed offsets.
#include "base/settings/groups.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kGroupsRows[] = {
    {kGroupConsumerAssignmentIntervalMs, int32, "1000", "0..", kDynamic,
     "Least time between two target assignments of a consumer group; members that come "
     "meanwhile "
     "share one."},
    {kGroupConsumerAssignors, list, "uniform,range", "uniform|range", kStatic,
     "Who computes assignments of consumer groups; the first one where no member prefers "
     "another."},
    {kGroupConsumerHeartbeatIntervalMs, int32, "5000", "1..", kStatic,
     "How often members of consumer groups are told to send heartbeats."},
    {kGroupConsumerMaxAssignmentIntervalMs, int32, "15000", "0..", kStatic,
     "Longest consumer.assignment.interval.ms of a group."},
    {kGroupConsumerMaxHeartbeatIntervalMs, int32, "15000", "1..", kStatic,
     "Longest consumer.heartbeat.interval.ms of a group."},
    {kGroupConsumerMaxSessionTimeoutMs, int32, "60000", "1..", kStatic,
     "Longest consumer.session.timeout.ms of a group."},
    {kGroupConsumerMaxSize, int32, "2147483647", "1..", kStatic,
     "Most members of a consumer group."},
    {kGroupConsumerMigrationPolicy, string, "bidirectional",
     "disabled|downgrade|upgrade|bidirectional", kStatic,
     "Which groups with members may change between the classic and the consumer protocol."},
    {kGroupConsumerMinAssignmentIntervalMs, int32, "0", "0..", kStatic,
     "Shortest consumer.assignment.interval.ms of a group."},
    {kGroupConsumerMinHeartbeatIntervalMs, int32, "5000", "1..", kStatic,
     "Shortest consumer.heartbeat.interval.ms of a group."},
    {kGroupConsumerMinSessionTimeoutMs, int32, "45000", "1..", kStatic,
     "Shortest consumer.session.timeout.ms of a group."},
    {kGroupConsumerSessionTimeoutMs, int32, "45000", "1..", kStatic,
     "How long a member of a consumer group may be silent before it is removed."},
    {"group.coordinator.append.linger.ms", int32, "-1", "-1..", kStatic, {}},
    {"group.coordinator.background.threads",
     int32,
     "2",
     "1..",
     kStatic,
     {},
     "Each shard works for the groups whose partitions it leads."},
    {"group.coordinator.cached.buffer.max.bytes", int32, "1048588", "524288..", kDynamic, {}},
    {kGroupCoordinatorRebalanceProtocols, list, "classic,consumer,streams",
     "consumer|classic|share|streams", kStatic,
     "Protocols of groups that are served; classic always is, share and streams are not yet."},
    {"group.coordinator.threads",
     int32,
     "4",
     "1..",
     kStatic,
     {},
     "Each shard works for the groups whose partitions it leads."},
    {kGroupInitialRebalanceDelayMs, int32, "3000", "", kStatic,
     "How long the first rebalance of an empty group waits for more members."},
    {kGroupMaxSessionTimeoutMs, int32, "1800000", "", kStatic,
     "Longest session that a member of a classic group may ask for."},
    {kGroupMaxSize, int32, "2147483647", "1..", kStatic, "Most members of a classic group."},
    {kGroupMinSessionTimeoutMs, int32, "6000", "", kStatic,
     "Shortest session that a member of a classic group may ask for."},
    {kOffsetMetadataMaxBytes, int32, "4096", "", kStatic,
     "Longest text that a commit may keep beside an offset."},
    {kOffsetsCommitTimeoutMs, int32, "5000", "1..", kStatic,
     "How long a coordinator waits until its records are on all in-sync replicas."},
    {"offsets.load.buffer.size",
     int32,
     "5242880",
     "1..",
     kStatic,
     {},
     "A coordinator reads its log in pieces of 1 MiB."},
    {kOffsetsRetentionCheckIntervalMs, int64, "600000", "1..", kStatic,
     "How often offsets and groups are looked through for what has expired."},
    {kOffsetsRetentionMinutes, int32, "10080", "1..", kStatic,
     "How long offsets are kept once their group is empty, or without one, once they are "
     "committed."},
    {"offsets.topic.compression.codec", int32, "0", "", kStatic, {}},
    {kOffsetsTopicNumPartitions, int32, "50", "1..", kStatic,
     "Partitions of __consumer_offsets when it is created."},
    {kOffsetsTopicReplicationFactor, int16, "3", "1..", kStatic,
     "Replicas of __consumer_offsets when it is created; fewer if fewer brokers are "
     "registered. "
     "While there are also fewer brokers than controllers, its creation waits up to 5 "
     "seconds."},
    {kOffsetsTopicSegmentBytes, int32, "104857600", "1..", kStatic,
     "segment.bytes of __consumer_offsets when it is created."},
};

}  // namespace

std::span<const Setting> groups_rows() { return kGroupsRows; }

}  // namespace ottla::setting

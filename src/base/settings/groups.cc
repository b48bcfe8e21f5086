// SPDX-License-Identifier: Apache-2.0
// Broker settings: groups and committed offsets.
#include "base/settings/groups.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kGroupsRows[] = {
    {kGroupConsumerAssignmentIntervalMs, int32, "1000", "0..", kDynamic,
     "The minimum interval between two target assignments of a consumer group. Members that join "
     "in between share the next one."},
    {kGroupConsumerAssignors, list, "uniform,range", "uniform|range", kStatic,
     "The server-side assignors for consumer groups. The first is used unless members request "
     "another."},
    {kGroupConsumerHeartbeatIntervalMs, int32, "5000", "1..", kStatic,
     "The heartbeat interval given to members of consumer groups."},
    {kGroupConsumerMaxAssignmentIntervalMs, int32, "15000", "0..", kStatic,
     "The maximum consumer.assignment.interval.ms of a group."},
    {kGroupConsumerMaxHeartbeatIntervalMs, int32, "15000", "1..", kStatic,
     "The maximum consumer.heartbeat.interval.ms of a group."},
    {kGroupConsumerMaxSessionTimeoutMs, int32, "60000", "1..", kStatic,
     "The maximum consumer.session.timeout.ms of a group."},
    {kGroupConsumerMaxSize, int32, "2147483647", "1..", kStatic,
     "The maximum number of members in a consumer group."},
    {kGroupConsumerMigrationPolicy, string, "bidirectional",
     "disabled|downgrade|upgrade|bidirectional", kStatic,
     "The directions in which a non-empty group may migrate between the classic and the consumer "
     "protocol."},
    {kGroupConsumerMinAssignmentIntervalMs, int32, "0", "0..", kStatic,
     "The minimum consumer.assignment.interval.ms of a group."},
    {kGroupConsumerMinHeartbeatIntervalMs, int32, "5000", "1..", kStatic,
     "The minimum consumer.heartbeat.interval.ms of a group."},
    {kGroupConsumerMinSessionTimeoutMs, int32, "45000", "1..", kStatic,
     "The minimum consumer.session.timeout.ms of a group."},
    {kGroupConsumerSessionTimeoutMs, int32, "45000", "1..", kStatic,
     "A member of a consumer group is removed if it sends no heartbeat for this long."},
    {"group.coordinator.append.linger.ms",
     int32,
     "-1",
     "-1..",
     kStatic,
     {},
     "Records are appended at once, and all that arrive during one sync share the next."},
    {"group.coordinator.background.threads",
     int32,
     "2",
     "1..",
     kStatic,
     {},
     "Each shard coordinates the groups whose __consumer_offsets partitions it leads."},
    {"group.coordinator.cached.buffer.max.bytes",
     int32,
     "1048588",
     "524288..",
     kDynamic,
     {},
     "A coordinator keeps no buffer between writes."},
    {kGroupCoordinatorRebalanceProtocols, list, "classic,consumer,streams",
     "consumer|classic|share|streams", kStatic,
     "The enabled rebalance protocols. classic is always enabled, and share depends only on "
     "share.version."},
    {"group.coordinator.threads",
     int32,
     "4",
     "1..",
     kStatic,
     {},
     "Each shard coordinates the groups whose __consumer_offsets partitions it leads."},
    {kGroupInitialRebalanceDelayMs, int32, "3000", "", kStatic,
     "How long the first rebalance of an empty group waits for more members."},
    {kGroupMaxSessionTimeoutMs, int32, "1800000", "", kStatic,
     "The maximum session timeout for members of classic groups."},
    {kGroupMaxSize, int32, "2147483647", "1..", kStatic,
     "The maximum number of members in a classic group."},
    {kGroupMinSessionTimeoutMs, int32, "6000", "", kStatic,
     "The minimum session timeout for members of classic groups."},
    {kOffsetMetadataMaxBytes, int32, "4096", "", kStatic,
     "The maximum size of the metadata stored with a committed offset."},
    {kOffsetsCommitTimeoutMs, int32, "5000", "1..", kStatic,
     "How long a coordinator waits for its records to reach all in-sync replicas."},
    {"offsets.load.buffer.size",
     int32,
     "5242880",
     "1..",
     kStatic,
     {},
     "A coordinator loads its log in reads of 1 MiB."},
    {kOffsetsRetentionCheckIntervalMs, int64, "600000", "1..", kStatic,
     "How often the coordinator checks for expired offsets and groups."},
    {kOffsetsRetentionMinutes, int32, "10080", "1..", kStatic,
     "How long committed offsets are kept after their group becomes empty, or after the commit for "
     "consumers that do not join a group."},
    {kOffsetsTopicCompressionCodec, int32, "0", "", kStatic,
     "The compression of __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."},
    {kOffsetsTopicNumPartitions, int32, "50", "1..", kStatic,
     "The number of partitions with which __consumer_offsets is created."},
    {kOffsetsTopicReplicationFactor, int16, "3", "1..", kStatic,
     "The replication factor with which __consumer_offsets is created, limited to the number of "
     "registered brokers. If it is limited and there are fewer brokers than controllers, creation "
     "waits up to 5 seconds for more."},
    {kOffsetsTopicSegmentBytes, int32, "104857600", "1..", kStatic,
     "The segment.bytes with which __consumer_offsets is created."},
    {kOttlaCoordinatorSkipRecords, list, "", "", kDynamic,
     "Malformed records that the coordinators of groups, transactions and share groups skip when "
     "they load, as TOPIC-PARTITION:OFFSET. A record that is valid is never skipped."},
};

}  // namespace

std::span<const Setting> groups_rows() { return kGroupsRows; }

}  // namespace ottla::setting

// SPDX-License-Identifier: Apache-2.0
// Broker settings: the delivery of records to share groups, and the share coordinator.
#include "base/settings/share_delivery.h"

#include "base/settings/tables.h"

namespace ottla::setting {
namespace {

constexpr Setting kShareDeliveryRows[] = {
    {kErrorsDeadletterqueueAutoCreateTopicsEnable, boolean, "false", "", kDynamic,
     "Whether the broker creates the dead-letter topic of a share group if it does not exist."},
    {kErrorsDeadletterqueueTopicNamePrefix, string, "dlq.", "", kDynamic,
     "The prefix that the name of a dead-letter topic must have."},
    {"group.share.delivery.count.limit", int32, "5", "2..10", kStatic,
     "How often a share group delivers a record before it archives it."},
    {"group.share.max.delivery.count.limit", int32, "10", "5..25", kStatic,
     "The maximum share.delivery.count.limit of a group."},
    {"group.share.max.partition.max.record.locks", int32, "4000", "2000..10000", kStatic,
     "The maximum share.partition.max.record.locks of a group."},
    {"group.share.max.record.lock.duration.ms", int32, "60000", "30000..3600000", kStatic,
     "The maximum share.record.lock.duration.ms of a group."},
    {kGroupShareMaxShareSessions, int32, "2000", "1..", kStatic,
     "The maximum number of share sessions on this node. A share consumer has one on each node "
     "that it fetches from."},
    {"group.share.min.delivery.count.limit", int32, "2", "2..5", kStatic,
     "The minimum share.delivery.count.limit of a group."},
    {"group.share.min.partition.max.record.locks", int32, "100", "100..2000", kStatic,
     "The minimum share.partition.max.record.locks of a group."},
    {"group.share.min.record.lock.duration.ms", int32, "15000", "1000..30000", kStatic,
     "The minimum share.record.lock.duration.ms of a group."},
    {"group.share.partition.max.record.locks", int32, "2000", "100..10000", kStatic,
     "How many records a share group may read ahead of its oldest unfinished record in a "
     "partition."},
    {"group.share.record.lock.duration.ms", int32, "30000", "1000..3600000", kStatic,
     "How long a share consumer may hold a record before it is delivered again."},
    {kOttlaShareDrainTimeoutMs, int32, "2000", "0..", kStatic,
     "How long a controlled shutdown waits for share consumers to acknowledge the records that "
     "they hold. The broker delivers no records to share groups meanwhile."},
    {kOttlaShareMaxPartitionsPerShard, int32, "100000", "1..", kStatic,
     "The maximum number of pairs of a share group and a partition that a shard has in memory."},
    {kOttlaShareStatePruneIntervalMs, int32, "300000", "100..", kStatic,
     "How often a share coordinator deletes the records of __share_group_state that newer "
     "snapshots have replaced."},
    {kOttlaShareWaitingBytes, int64, "67108864", "0..", kStatic,
     "The memory for the times and keys of unfinished records in queues. When it is full, groups "
     "get equal parts. Unless it is set, a node with less than 1 GiB uses less."},
    {"share.coordinator.append.linger.ms",
     int32,
     "-1",
     "-1..",
     kStatic,
     {},
     "Concurrent writes share a journal commit without a delay."},
    {"share.coordinator.cached.buffer.max.bytes",
     int32,
     "1048588",
     "524288..",
     kDynamic,
     {},
     "The coordinator keeps no write buffer."},
    {"share.coordinator.load.buffer.size",
     int32,
     "5242880",
     "1..",
     kStatic,
     {},
     "The coordinator loads its log in pieces of 1 MiB."},
    {kShareCoordinatorSnapshotUpdateRecordsPerSnapshot, int32, "500", "0..500", kStatic,
     "How many updates of a share partition are written between two snapshots."},
    {"share.coordinator.state.topic.compression.codec", int32, "0", "", kStatic,
     "The codec of the batches in __share_group_state: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."},
    {kShareCoordinatorStateTopicMinIsr, int16, "2", "1..", kStatic,
     "The min.insync.replicas with which __share_group_state is created. If the topic has fewer "
     "replicas, all of them are required."},
    {kShareCoordinatorStateTopicNumPartitions, int32, "50", "1..", kStatic,
     "The number of partitions with which __share_group_state is created."},
    {kShareCoordinatorStateTopicReplicationFactor, int16, "3", "1..", kStatic,
     "The replication factor with which __share_group_state is created, limited in the same way as "
     "offsets.topic.replication.factor."},
    {kShareCoordinatorStateTopicSegmentBytes, int32, "104857600", "1..", kStatic,
     "The segment.bytes with which __share_group_state is created."},
    {"share.coordinator.threads",
     int32,
     "1",
     "1..",
     kStatic,
     {},
     "Each coordinator runs on the shard that owns its partition."},
    {kShareCoordinatorWriteTimeoutMs, int32, "5000", "1..", kStatic,
     "How long a write of the share coordinator waits for its replicas."},
    {"share.fetch.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "There is no purgatory to purge: completed requests are removed immediately."},
};

}  // namespace

std::span<const Setting> share_delivery_rows() { return kShareDeliveryRows; }

}  // namespace ottla::setting

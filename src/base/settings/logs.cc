// SPDX-License-Identifier: Apache-2.0
// Broker settings: logs and their directories.
#include "base/settings/logs.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kLogsRows[] = {
    {"compression.gzip.level", int32, "-1", "-1|1..9", kDynamic,
     "The gzip level used when the broker compresses a batch."},
    {"compression.lz4.level", int32, "9", "1..17", kDynamic,
     "The lz4 level used when the broker compresses a batch."},
    {"compression.type", string, "producer", "uncompressed|zstd|lz4|snappy|gzip|producer", kDynamic,
     "The compression type of stored batches; `producer` keeps the producer's compression."},
    {"compression.zstd.level", int32, "3", "-131072..22", kDynamic,
     "The zstd level used when the broker compresses a batch."},
    {kCordonedLogDirs, list, "", "", kPerBroker,
     "The log directories that take no new replicas, or `*` for all. A broker whose directories "
     "are all cordoned gets new partitions only by explicit assignment."},
    {kLogCleanerBackoffMs, int64, "15000", "0..", kDynamic,
     "How long the log cleaner sleeps when no log needs compaction."},
    {kLogCleanerDedupeBufferSize, int64, "134217728", "", kDynamic,
     "The maximum memory for the log cleaner's offset maps, shared by all shards. A small "
     "ottla.memory.bytes lowers it."},
    {"log.cleaner.delete.retention.ms", int64, "86400000", "0..", kDynamic,
     "How long compaction keeps tombstones and transaction markers after they become eligible for "
     "removal."},
    {kLogCleanerEnable, boolean, "true", "", kStatic, "Whether the log cleaner compacts logs."},
    {"log.cleaner.io.buffer.load.factor",
     float64,
     "0.9",
     "",
     kDynamic,
     {},
     "The offset map grows automatically and is full at a load of 90 %."},
    {kLogCleanerIoBufferSize, int32, "524288", "0..", kDynamic,
     "The size of the log cleaner's reads and writes; at least 64 KiB is used."},
    {kLogCleanerIoMaxBytesPerSecond, float64, "1.7976931348623157E308", "", kDynamic,
     "The limit on the log cleaner's total read and write rate. A negative value means no limit."},
    {"log.cleaner.max.compaction.lag.ms", int64, "9223372036854775807", "1..", kDynamic,
     "A log is compacted when an uncompacted record reaches this age, regardless of its dirty "
     "ratio."},
    {"log.cleaner.min.cleanable.ratio", float64, "0.5", "0..1", kDynamic,
     "The ratio of uncompacted to total bytes above which a log is compacted."},
    {"log.cleaner.min.compaction.lag.ms", int64, "0", "0..", kDynamic,
     "The minimum age of a record before it can be compacted."},
    {"log.cleaner.threads", int32, "1", "0..", kDynamic, {}, "Each shard compacts its own logs."},
    {"log.cleanup.policy", list, "delete", "compact|delete", kDynamic,
     "delete removes the oldest segments by age and size; compact keeps the latest record for each "
     "key. Both can be listed; an empty list keeps everything."},
    {kLogDir, list, "/tmp/kafka-logs", "", kStatic,
     "The log directory, used if log.dirs is not set."},
    {"log.dir.failure.timeout.ms", int64, "30000", "1..", kStatic, {}},
    {kLogDirs, list, "./ottla-data", "", kStatic, "A comma-separated list of log directories."},
    {"log.flush.interval.messages",
     int64,
     "9223372036854775807",
     "1..",
     kDynamic,
     {},
     "Records are synced to disk before they are acknowledged. To relax that, use ottla.durability "
     "or a topic's flush.messages."},
    {"log.flush.interval.ms",
     int64,
     kUnset,
     "",
     kDynamic,
     {},
     "Records are synced to disk as soon as they are written."},
    {"log.flush.offset.checkpoint.interval.ms",
     int32,
     "60000",
     "0..",
     kStatic,
     {},
     "Logs are checkpointed every 5 seconds, and whenever the journal needs it."},
    {"log.flush.scheduler.interval.ms",
     int64,
     "9223372036854775807",
     "",
     kStatic,
     {},
     "Records are synced to disk as soon as they are written."},
    {"log.flush.start.offset.checkpoint.interval.ms",
     int32,
     "60000",
     "0..",
     kStatic,
     {},
     "A new log start offset is written to the journal immediately."},
    {"log.index.interval.bytes", int32, "4096", "0..", kDynamic,
     "The number of log bytes between two offset index entries."},
    {"log.index.size.max.bytes", int32, "10485760", "4..", kDynamic,
     "The maximum size of a segment's index. A full index rolls the segment."},
    {"log.message.timestamp.after.max.ms", int64, "3600000", "0..", kDynamic,
     "How far a record's timestamp may be ahead of the broker's clock."},
    {"log.message.timestamp.before.max.ms", int64, "9223372036854775807", "0..", kDynamic,
     "How far a record's timestamp may be behind the broker's clock."},
    {"log.message.timestamp.type", string, "CreateTime", "CreateTime|LogAppendTime", kDynamic,
     "Whether records keep the producer's timestamp (CreateTime) or get the broker's "
     "(LogAppendTime)."},
    {"log.preallocate", boolean, "false", "", kDynamic,
     "Whether a new segment allocates log.segment.bytes on disk with its first record, provided "
     "that is at most half of the free space. Unused space is released when the segment rolls."},
    {"log.retention.bytes", int64, "-1", "", kDynamic,
     "The partition size above which the oldest segments are deleted; -1 means no limit."},
    {kLogRetentionCheckIntervalMs, int64, "300000", "1..", kStatic,
     "How often retention checks for segments to delete."},
    {"log.retention.hours", int32, "168", "..-1|1..", kStatic,
     "The retention time in hours, used if neither log.retention.ms nor log.retention.minutes is "
     "set."},
    {"log.retention.minutes", int32, kUnset, "..-1|1..", kStatic,
     "The retention time in minutes, used if log.retention.ms is not set."},
    {"log.retention.ms", int64, kUnset, "..-1|1..", kDynamic,
     "Segments are deleted when their largest timestamp is older than this; -1 means no limit."},
    {"log.roll.hours", int32, "168", "1..", kStatic,
     "The age in hours at which a segment is rolled, used if log.roll.ms is not set."},
    {"log.roll.jitter.hours", int32, "0", "0..", kStatic,
     "The maximum random jitter subtracted from log.roll.hours."},
    {"log.roll.jitter.ms", int64, kUnset, "0..", kDynamic,
     "The maximum random jitter subtracted from log.roll.ms."},
    {"log.roll.ms", int64, kUnset, "1..", kDynamic, "The age at which a segment is rolled."},
    {"log.segment.bytes", int32, "1073741824", "1048576..", kDynamic,
     "The size at which a segment is rolled."},
    {"log.segment.delete.delay.ms", int64, "60000", "0..", kDynamic,
     "How long a deleted topic stays in the trash of an upgraded cluster, until "
     "ottla.trash.retention.ms is set. Single segments are unlinked immediately."},
    {"num.recovery.threads.per.data.dir",
     int32,
     "2",
     "1..",
     kDynamic,
     {},
     "Startup loads logs from a catalogue, without recovery threads."},
    {kOttlaCommitWindowBytes, int32, "0", "0..", kStatic,
     "How many bytes of producers and followers may wait for a journal's next commit. Further "
     "batches are queued fairly by principal and client id. A smaller value shortens the latency "
     "of quiet clients on a saturated disk, and costs throughput. 0 chooses what the disk commits "
     "in about 10 ms, from 256 KiB to 2 MiB."},
    {kOttlaDirectWriteMinBytes, int32, "49152", "0..", kStatic,
     "If this is set, and one journal commit has at least this many bytes of a partition, they are "
     "written to its segment instead of the journal. They then reach the disk once instead of "
     "twice, but take longer. 0 sends everything through the journal. If it is not set, the broker "
     "writes to segments only while the disk has a backlog, and chooses the size itself."},
    {kOttlaDiskReserveBytes, int64, "-1", "-1..", kStatic,
     "The free space on each disk that produced records may not use. When only this much is left, "
     "writes fail with KAFKA_STORAGE_ERROR while other requests continue; writes resume when space "
     "is freed. Allow 16 MiB per shard and log directory. -1 means an eighth of the disk, at most "
     "268435456."},
    {kOttlaDiskTimeoutMs, int32, "5000", "0..", kStatic,
     "If a disk write takes this long, the broker asks to be fenced and closes its client "
     "connections until the disk responds. A broker that shares no ISR with another does so only "
     "if its metadata log is stalled. 0 disables the check."},
    {kOttlaDurability, string, "power", "power|relaxed", kStatic,
     "power: records are acknowledged after they are synced to disk. relaxed: they are "
     "acknowledged before the sync and can be lost in a power failure."},
    {kOttlaIoUringEnable, boolean, "true", "", kStatic,
     "Whether journal commits use io_uring where the kernel allows it. Otherwise threads perform "
     "them, at a higher latency and CPU cost."},
    {kOttlaLostDirectories, list, "", "", kStatic,
     "The directory.id values of permanently lost log directories, as shown in the startup error. "
     "Their replicas are recreated empty."},
    {kOttlaReadThrottleEnable, boolean, "true", "", kStatic,
     "Whether reads of old records from disk slow down when they delay commits, to protect "
     "produce latency. Reads get at least half the write rate, and twice that rate after a "
     "minute."},
    {kOttlaRebuildLostDirectories, boolean, "false", "", kStatic,
     "Whether a broker that starts with an empty disk copies its replicas again without "
     "ottla.lost.directories. It waits until other brokers lead all its partitions, and does not "
     "start if one of them has no other replica."},
    {kOttlaScrubBytesPerSecond, int64, "8388608", "0..", kStatic,
     "The total rate at which closed segments are read in the background to verify their "
     "checksums; 0 disables scrubbing."},
    {kOttlaScrubIntervalMs, int64, "604800000", "1000..", kStatic,
     "The interval between the starts of two scrubs of all closed segments."},
    {kOttlaSlowDiskHandoverEnable, boolean, "true", "", kDynamic,
     "Whether the replicas on a disk that has turned slow hand over their leadership and leave the "
     "ISR, as far as min.insync.replicas allows, and an active controller on such a disk resigns. "
     "A slow disk is reported either way."},
    {kOttlaTrashRetentionMs, int64, kUnset, "0..", kDynamic,
     "How long a deleted topic can be undeleted; 0 turns the trash off and empties it. Unset, it "
     "is "
     "24 hours in a cluster that was created with the trash, and otherwise the topic's "
     "file.delete.delay.ms. The active controller's value counts."},
};

}  // namespace

std::span<const Setting> logs_rows() { return kLogsRows; }

}  // namespace ottla::setting

// SPDX-License-Identifier: Apache-2.0
// Broker settings: logs and their directories.
#include "base/settings/logs.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kLogsRows[] = {
    {"compression.gzip.level", int32, "-1", "-1|1..9", kDynamic,
     "Level for gzip when the broker compresses."},
    {"compression.lz4.level", int32, "9", "1..17", kDynamic,
     "Level for lz4 when the broker compresses."},
    {"compression.type", string, "producer", "uncompressed|zstd|lz4|snappy|gzip|producer", kDynamic,
     "Codec of stored batches; `producer` keeps the client's bytes."},
    {"compression.zstd.level", int32, "3", "-131072..22", kDynamic,
     "Level for zstd when the broker compresses."},
    {"cordoned.log.dirs", list, "", "", kPerBroker, {}},
    {kLogCleanerBackoffMs, int64, "15000", "0..", kDynamic,
     "How long the cleaner rests when no log is to be cleaned."},
    {kLogCleanerDedupeBufferSize, int64, "134217728", "", kDynamic,
     "Most memory for the keys of a cleaning, shared by the shards; a small memory budget "
     "allows less."},
    {"log.cleaner.delete.retention.ms", int64, "86400000", "0..", kDynamic,
     "How long a cleaning keeps tombstones and transaction markers from when they could first "
     "go."},
    {kLogCleanerEnable, boolean, "true", "", kStatic, "Whether logs are compacted."},
    {"log.cleaner.io.buffer.load.factor",
     float64,
     "0.9",
     "",
     kDynamic,
     {},
     "The table of keys grows by itself and is full at 90 %."},
    {kLogCleanerIoBufferSize, int32, "524288", "0..", kDynamic,
     "Bytes that a cleaning reads and writes at a time, at least 64 KiB."},
    {kLogCleanerIoMaxBytesPerSecond, float64, "1.7976931348623157E308", "", kDynamic,
     "How fast cleanings read and write, in all."},
    {"log.cleaner.max.compaction.lag.ms", int64, "9223372036854775807", "1..", kDynamic,
     "Age of a record by which its log is cleaned, however little of it is dirty."},
    {"log.cleaner.min.cleanable.ratio", float64, "0.5", "0..1", kDynamic,
     "Dirty part of a log above which it is cleaned."},
    {"log.cleaner.min.compaction.lag.ms", int64, "0", "0..", kDynamic,
     "Younger records are not compacted."},
    {"log.cleaner.threads", int32, "1", "0..", kDynamic, {}, "Each shard cleans its own logs."},
    {"log.cleanup.policy", list, "delete", "compact|delete", kDynamic,
     "delete: the oldest segments go by age and size; compact: records that newer ones of "
     "their key replace; both, or neither to keep everything."},
    {kLogDir, list, "/tmp/kafka-logs", "", kStatic, "The data directory when log.dirs is unset."},
    {"log.dir.failure.timeout.ms", int64, "30000", "1..", kStatic, {}},
    {kLogDirs, list, "./ottla-data", "", kStatic, "Data directories, comma separated."},
    {"log.flush.interval.messages",
     int64,
     "9223372036854775807",
     "1..",
     kDynamic,
     {},
     "Everything is synced before it is acknowledged; ottla.durability, and flush.messages of "
     "a "
     "topic, relax that."},
    {"log.flush.interval.ms",
     int64,
     kUnset,
     "",
     kDynamic,
     {},
     "Everything is synced as soon as it is written: sooner than any value asks for."},
    {"log.flush.offset.checkpoint.interval.ms",
     int32,
     "60000",
     "0..",
     kStatic,
     {},
     "Logs are checkpointed every 5 seconds, and when the journal asks for it."},
    {"log.flush.scheduler.interval.ms",
     int64,
     "9223372036854775807",
     "",
     kStatic,
     {},
     "Everything is synced as soon as it is written: sooner than any value asks for."},
    {"log.flush.start.offset.checkpoint.interval.ms",
     int32,
     "60000",
     "0..",
     kStatic,
     {},
     "Where a log starts is in the journal at once."},
    {"log.index.interval.bytes", int32, "4096", "0..", kDynamic,
     "Bytes of log between two index entries."},
    {"log.index.size.max.bytes", int32, "10485760", "4..", kDynamic,
     "Largest index of a segment; a full one rolls the segment."},
    {"log.message.timestamp.after.max.ms", int64, "3600000", "0..", kDynamic,
     "How far ahead of the clock a record may be dated."},
    {"log.message.timestamp.before.max.ms", int64, "9223372036854775807", "0..", kDynamic,
     "How far behind the clock a record may be dated."},
    {"log.message.timestamp.type", string, "CreateTime", "CreateTime|LogAppendTime", kDynamic,
     "Whose time records carry: the client's or the broker's."},
    {"log.preallocate", boolean, "false", "", kDynamic,
     "A new segment takes log.segment.bytes of the disk with its first record, where that is "
     "no more than half of what is free; the rest is given back when it closes."},
    {"log.retention.bytes", int64, "-1", "", kDynamic,
     "Size of a partition above which its oldest segments go; -1: none."},
    {kLogRetentionCheckIntervalMs, int64, "300000", "1..", kStatic,
     "How often retention looks for segments that may go."},
    {"log.retention.hours", int32, "168", "..-1|1..", kStatic,
     "The same in hours, where neither log.retention.ms nor log.retention.minutes is set."},
    {"log.retention.minutes", int32, kUnset, "..-1|1..", kStatic,
     "The same in minutes, where log.retention.ms is not set."},
    {"log.retention.ms", int64, kUnset, "..-1|1..", kDynamic,
     "Age, by their largest timestamp, at which segments go; -1: none."},
    {"log.roll.hours", int32, "168", "1..", kStatic, "Age at which a segment is closed, in hours."},
    {"log.roll.jitter.hours", int32, "0", "0..", kStatic, "Random part taken off log.roll.hours."},
    {"log.roll.jitter.ms", int64, kUnset, "0..", kDynamic, "Random part taken off log.roll.ms."},
    {"log.roll.ms", int64, kUnset, "1..", kDynamic, "Age at which a segment is closed."},
    {"log.segment.bytes", int32, "1073741824", "1048576..", kDynamic,
     "Size at which a segment is closed."},
    {"log.segment.delete.delay.ms",
     int64,
     "60000",
     "0..",
     kDynamic,
     {},
     "Files go at once; who is reading them keeps them (docs/adr/0040)."},
    {"num.recovery.threads.per.data.dir", int32, "2", "1..", kDynamic, {}, "A start opens no log."},
    {kOttlaDiskReserveBytes, int64, "-1", "-1..", kStatic,
     "Free bytes of each disk that records leave alone. When no more are free, writes are "
     "refused "
     "with KAFKA_STORAGE_ERROR, everything else goes on, and they resume by themselves when "
     "space "
     "is back. Allow 16 MiB for each shard and directory. -1: an eighth of the disk, at most "
     "268435456."},
    {kOttlaDiskTimeoutMs, int32, "5000", "0..", kStatic,
     "When a disk has not answered one write for so long, the broker asks to be fenced and "
     "closes "
     "its clients' connections, until the disk answers. Not if it shares no ISR with another "
     "broker, unless it is the metadata log that hangs. 0: never."},
    {kOttlaDurability, string, "power", "power|relaxed", kStatic,
     "power: acknowledged means synced. relaxed: acknowledged means written."},
    {kOttlaLostDirectories, list, "", "", kStatic,
     "Log directories that are gone for good, by the directory.id that a refused start names: "
     "what "
     "was "
     "only there begins empty."},
    {kOttlaScrubBytesPerSecond, int64, "8388608", "0..", kStatic,
     "How fast closed segments are read again in the background and held against their "
     "checksums, "
     "in "
     "all; 0: never."},
    {kOttlaScrubIntervalMs, int64, "604800000", "1000..", kStatic,
     "From the beginning of one such reading of everything to the beginning of the next."},
};

}  // namespace

std::span<const Setting> logs_rows() { return kLogsRows; }

}  // namespace ottla::setting

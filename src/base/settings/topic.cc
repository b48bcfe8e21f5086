// SPDX-License-Identifier: Apache-2.0
// Topic settings. Names, types, bounds and defaults are Kafka 4.4's;
// a row with prose is honoured here, one without is accepted and reported but changes nothing yet.
#include "base/settings/topic.h"

#include "base/settings/backup.h"
#include "base/settings/tables.h"
#include "base/settings/trash.h"

namespace ottla::setting {

namespace {
constexpr std::string_view kTopicNameStrategy =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy";
constexpr std::string_view kNameStrategies =
    "io.confluent.kafka.serializers.subject.TopicNameStrategy|"
    "io.confluent.kafka.serializers.subject.RecordNameStrategy|"
    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy|"
    "TopicNameStrategy|RecordNameStrategy|TopicRecordNameStrategy";

constexpr Setting kRows[] = {
    {topic_setting::kCleanupPolicy, list, "delete", "compact|delete", kDynamic,
     "delete removes the oldest segments by age and size; compact keeps the latest record for each "
     "key. Both can be listed; an empty list keeps everything."},
    {topic_setting::kCompressionGzipLevel, int32, "-1", "-1|1..9", kDynamic,
     "The gzip level used when the broker compresses a batch."},
    {topic_setting::kCompressionLz4Level, int32, "9", "1..17", kDynamic,
     "The lz4 level used when the broker compresses a batch."},
    {topic_setting::kCompressionType, string, "producer",
     "uncompressed|zstd|lz4|snappy|gzip|producer", kDynamic,
     "The compression type of stored batches; `producer` keeps the producer's compression."},
    {topic_setting::kCompressionZstdLevel, int32, "3", "-131072..22", kDynamic,
     "The zstd level used when the broker compresses a batch."},
    {topic_setting::kKeySchemaValidation, boolean, "false", "", kDynamic,
     "Whether a record's key must name a schema that is registered under its subject "
     "(SCHEMA_REGISTRY.md)."},
    {topic_setting::kKeySubjectNameStrategy, string, kTopicNameStrategy, kNameStrategies, kDynamic,
     "The subject of a key: TOPIC-key, the name of its record type, or TOPIC-name."},
    {topic_setting::kValueSchemaValidation, boolean, "false", "", kDynamic,
     "Whether a record's value must name a schema that is registered under its subject "
     "(SCHEMA_REGISTRY.md)."},
    {topic_setting::kValueSubjectNameStrategy, string, kTopicNameStrategy, kNameStrategies,
     kDynamic, "The subject of a value: TOPIC-value, the name of its record type, or TOPIC-name."},
    {topic_setting::kDeleteRetentionMs, int64, "86400000", "0..", kDynamic,
     "How long compaction keeps tombstones and transaction markers after they become eligible for "
     "removal."},
    {topic_setting::kErrorsDeadletterqueueGroupEnable, boolean, "false", "", kDynamic,
     "Whether share groups may use this topic as their dead-letter topic."},
    {topic_setting::kFileDeleteDelayMs, int64, "60000", "0..", kDynamic,
     "How long a deleted topic stays in the trash of an upgraded cluster, until "
     "ottla.trash.retention.ms is set. Single segments are unlinked immediately."},
    {topic_setting::kFlushMessages, int64, "9223372036854775807", "1..", kDynamic,
     "Explicitly setting 9223372036854775807 acknowledges records before they are synced to disk "
     "(relaxed durability), unless flush.ms has that value too, as when a tool copies all "
     "defaults."},
    {topic_setting::kFlushMs, int64, "9223372036854775807", "0..", kDynamic,
     "Records are synced to disk as soon as they are written, regardless of this value; see "
     "flush.messages."},
    {topic_setting::kFollowerReplicationThrottledReplicas, list, "", "", kDynamic,
     "The replicas whose fetching is limited by follower.replication.throttled.rate: a list of "
     "partition:broker, or * for all."},
    {topic_setting::kIndexIntervalBytes, int32, "4096", "0..", kDynamic,
     "The number of log bytes between two offset index entries."},
    {topic_setting::kLeaderReplicationThrottledReplicas, list, "", "", kDynamic,
     "The replicas whose serving to followers is limited by leader.replication.throttled.rate: a "
     "list of partition:broker, or * for all."},
    {topic_setting::kLocalRetentionBytes, int64, "-2", "-2..", kDynamic,
     "The local size of a tiered partition above which uploaded segments are deleted from the "
     "disk; -2 means retention.bytes."},
    {topic_setting::kLocalRetentionMs, int64, "-2", "-2..", kDynamic,
     "The age at which uploaded segments of a tiered topic are deleted from the disk; -2 means "
     "retention.ms."},
    {topic_setting::kMaxCompactionLagMs, int64, "9223372036854775807", "1..", kDynamic,
     "A log is compacted when an uncompacted record reaches this age, regardless of its dirty "
     "ratio."},
    {topic_setting::kMaxDecompressedMessageBytes, int32, "2147483639", "1..2147483639", kDynamic,
     "The maximum size of a record in a compressed batch, after decompression."},
    {topic_setting::kMaxMessageBytes, int32, "1048588", "0..", kDynamic,
     "The maximum size of a record batch, after compression."},
    {topic_setting::kMessageTimestampAfterMaxMs, int64, "3600000", "0..", kDynamic,
     "How far a record's timestamp may be ahead of the broker's clock."},
    {topic_setting::kMessageTimestampBeforeMaxMs, int64, "9223372036854775807", "0..", kDynamic,
     "How far a record's timestamp may be behind the broker's clock."},
    {topic_setting::kMessageTimestampType, string, "CreateTime", "CreateTime|LogAppendTime",
     kDynamic,
     "Whether records keep the producer's timestamp (CreateTime) or get the broker's "
     "(LogAppendTime)."},
    {topic_setting::kMinCleanableDirtyRatio, float64, "0.5", "0..1", kDynamic,
     "The ratio of uncompacted to total bytes above which a log is compacted."},
    {topic_setting::kMinCompactionLagMs, int64, "0", "0..", kDynamic,
     "The minimum age of a record before it can be compacted."},
    {topic_setting::kMinInsyncReplicas, int32, "1", "1..", kDynamic,
     "The minimum number of in-sync replicas for a write with acks=all to succeed."},
    {topic_setting::kOttlaBackupEnable, boolean, "true", "", kDynamic,
     "Whether the topic's records are copied to the backup in the remote store. The remote "
     "segments of a tiered topic are restored in any case."},
    {topic_setting::kOttlaDeletionProtection, boolean, "false", "", kDynamic,
     "Whether the cluster refuses to delete the topic or its records, to elect an unclean leader, "
     "and to change a topic or broker setting so that its records would go sooner."},
    {topic_setting::kOttlaDeliveryHeadersEnable, boolean, "false", "", kDynamic,
     "Whether share groups obey the record headers ottla-deliver-at and ottla-expires-at."},
    {topic_setting::kOttlaDeliveryMaxDelayMs, int64, "86400000", "0..", kDynamic,
     "How far in the future the header ottla-deliver-at may be."},
    {"ottla.mirror.name", string, "", "", kDynamic,
     "The mirror that copies this topic, which only `ottla mirror` sets."},
    {"ottla.mirror.source.topic.id", string, "", "", kDynamic,
     "The id of a mirrored topic at its source, which only `ottla mirror` sets."},
    {"ottla.mirror.state", string, "", "", kDynamic,
     "Whether a mirrored topic is mirroring, paused or promoted, which only `ottla mirror` sets."},
    {topic_setting::kPreallocate, boolean, "false", "", kDynamic,
     "Whether a new segment allocates segment.bytes on disk with its first record, provided that "
     "is at most half of the free space. Unused space is released when the segment rolls."},
    {topic_setting::kRemoteCopyLagBytes, int64, "-1", "-1..", kDynamic,
     "A segment is uploaded once this many bytes follow it, or by remote.copy.lag.ms; -1 means the "
     "local retention."},
    {topic_setting::kRemoteCopyLagMs, int64, "0", "-1..", kDynamic,
     "A segment is uploaded at this age, or by remote.copy.lag.bytes; -1 means the local "
     "retention."},
    {topic_setting::kRemoteLogCopyDisable, boolean, "false", "", kDynamic,
     "Stops uploads, also those of the backup. Remote segments stay readable until retention "
     "deletes them."},
    {topic_setting::kRemoteLogDeleteOnDisable, boolean, "false", "", kDynamic,
     "Allows remote.storage.enable to be switched off, which deletes the remote segments."},
    {topic_setting::kRemoteStorageEnable, boolean, "false", "", kDynamic,
     "Uploads closed segments to the remote store, from where they stay readable "
     "(TIERED_STORAGE.md)."},
    {topic_setting::kRetentionBytes, int64, "-1", "", kDynamic,
     "The partition size above which the oldest segments are deleted; -1 means no limit."},
    {topic_setting::kRetentionMs, int64, "604800000", "-1..", kDynamic,
     "Segments are deleted when their largest timestamp is older than this; -1 means no limit."},
    {topic_setting::kSegmentBytes, int32, "1073741824", "1048576..", kDynamic,
     "The size at which a segment is rolled."},
    {topic_setting::kSegmentIndexBytes, int32, "10485760", "4..", kDynamic,
     "The maximum size of a segment's index. A full index rolls the segment."},
    {topic_setting::kSegmentJitterMs, int64, "0", "0..", kDynamic,
     "The maximum random jitter subtracted from segment.ms."},
    {topic_setting::kSegmentMs, int64, "604800000", "1..", kDynamic,
     "The age at which a segment is rolled."},
    {topic_setting::kUncleanLeaderElectionEnable, boolean, "false", "", kDynamic,
     "Whether an out-of-sync replica may become leader when no in-sync or eligible replica is "
     "available. Acknowledged records may then be lost."},
};

// Which broker settings give a topic setting its default, strongest first.
const TopicSynonyms kSynonyms[] = {
    {"cleanup.policy", {"log.cleanup.policy"}},
    {"compression.gzip.level", {"compression.gzip.level"}},
    {"compression.lz4.level", {"compression.lz4.level"}},
    {"compression.type", {"compression.type"}},
    {"compression.zstd.level", {"compression.zstd.level"}},
    {"delete.retention.ms", {"log.cleaner.delete.retention.ms"}},
    {"file.delete.delay.ms", {"log.segment.delete.delay.ms"}},
    {"flush.messages", {"log.flush.interval.messages"}},
    {"flush.ms", {"log.flush.interval.ms", "log.flush.scheduler.interval.ms"}},
    {"index.interval.bytes", {"log.index.interval.bytes"}},
    {"local.retention.bytes", {"log.local.retention.bytes"}},
    {"local.retention.ms", {"log.local.retention.ms"}},
    {"max.compaction.lag.ms", {"log.cleaner.max.compaction.lag.ms"}},
    {"max.decompressed.message.bytes", {"max.decompressed.message.bytes"}},
    {"max.message.bytes", {"message.max.bytes"}},
    {"message.timestamp.after.max.ms", {"log.message.timestamp.after.max.ms"}},
    {"message.timestamp.before.max.ms", {"log.message.timestamp.before.max.ms"}},
    {"message.timestamp.type", {"log.message.timestamp.type"}},
    {"min.cleanable.dirty.ratio", {"log.cleaner.min.cleanable.ratio"}},
    {"min.compaction.lag.ms", {"log.cleaner.min.compaction.lag.ms"}},
    {"min.insync.replicas", {"min.insync.replicas"}},
    {"preallocate", {"log.preallocate"}},
    {"remote.copy.lag.bytes", {"log.remote.copy.lag.bytes"}},
    {"remote.copy.lag.ms", {"log.remote.copy.lag.ms"}},
    {"retention.bytes", {"log.retention.bytes"}},
    {"retention.ms", {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}},
    {"segment.bytes", {"log.segment.bytes"}},
    {"segment.index.bytes", {"log.index.size.max.bytes"}},
    {"segment.jitter.ms", {"log.roll.jitter.ms", "log.roll.jitter.hours"}},
    {"segment.ms", {"log.roll.ms", "log.roll.hours"}},
    {"unclean.leader.election.enable", {"unclean.leader.election.enable"}},
};
}  // namespace

std::span<const Setting> topic() { return kRows; }
std::span<const TopicSynonyms> synonyms() { return kSynonyms; }

}  // namespace ottla::setting

// SPDX-License-Identifier: Apache-2.0
// The keys of the topic settings in topic.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::topic_setting {

inline constexpr TopicTextKey kCleanupPolicy{"cleanup.policy"};
inline constexpr TopicNumberKey kCompressionGzipLevel{"compression.gzip.level"};
inline constexpr TopicNumberKey kCompressionLz4Level{"compression.lz4.level"};
inline constexpr TopicTextKey kCompressionType{"compression.type"};
inline constexpr TopicNumberKey kCompressionZstdLevel{"compression.zstd.level"};
inline constexpr TopicFlagKey kKeySchemaValidation{"confluent.key.schema.validation"};
inline constexpr TopicTextKey kKeySubjectNameStrategy{"confluent.key.subject.name.strategy"};
inline constexpr TopicFlagKey kValueSchemaValidation{"confluent.value.schema.validation"};
inline constexpr TopicTextKey kValueSubjectNameStrategy{"confluent.value.subject.name.strategy"};
inline constexpr TopicNumberKey kDeleteRetentionMs{"delete.retention.ms"};
inline constexpr TopicFlagKey kErrorsDeadletterqueueGroupEnable{
    "errors.deadletterqueue.group.enable"};
inline constexpr TopicNumberKey kFlushMessages{"flush.messages"};
inline constexpr TopicNumberKey kFlushMs{"flush.ms"};
inline constexpr TopicTextKey kFollowerReplicationThrottledReplicas{
    "follower.replication.throttled.replicas"};
inline constexpr TopicNumberKey kIndexIntervalBytes{"index.interval.bytes"};
inline constexpr TopicTextKey kLeaderReplicationThrottledReplicas{
    "leader.replication.throttled.replicas"};
inline constexpr TopicNumberKey kLocalRetentionBytes{"local.retention.bytes"};
inline constexpr TopicNumberKey kLocalRetentionMs{"local.retention.ms"};
inline constexpr TopicNumberKey kMaxCompactionLagMs{"max.compaction.lag.ms"};
inline constexpr TopicNumberKey kMaxDecompressedMessageBytes{"max.decompressed.message.bytes"};
inline constexpr TopicNumberKey kMaxMessageBytes{"max.message.bytes"};
inline constexpr TopicNumberKey kMessageTimestampAfterMaxMs{"message.timestamp.after.max.ms"};
inline constexpr TopicNumberKey kMessageTimestampBeforeMaxMs{"message.timestamp.before.max.ms"};
inline constexpr TopicTextKey kMessageTimestampType{"message.timestamp.type"};
inline constexpr TopicTextKey kMinCleanableDirtyRatio{"min.cleanable.dirty.ratio"};
inline constexpr TopicNumberKey kMinCompactionLagMs{"min.compaction.lag.ms"};
inline constexpr TopicNumberKey kMinInsyncReplicas{"min.insync.replicas"};
inline constexpr TopicFlagKey kOttlaDeletionProtection{"ottla.deletion.protection"};
inline constexpr TopicFlagKey kOttlaDeliveryHeadersEnable{"ottla.delivery.headers.enable"};
inline constexpr TopicNumberKey kOttlaDeliveryMaxDelayMs{"ottla.delivery.max.delay.ms"};
inline constexpr TopicFlagKey kPreallocate{"preallocate"};
inline constexpr TopicNumberKey kRemoteCopyLagBytes{"remote.copy.lag.bytes"};
inline constexpr TopicNumberKey kRemoteCopyLagMs{"remote.copy.lag.ms"};
inline constexpr TopicFlagKey kRemoteLogCopyDisable{"remote.log.copy.disable"};
inline constexpr TopicFlagKey kRemoteLogDeleteOnDisable{"remote.log.delete.on.disable"};
inline constexpr TopicFlagKey kRemoteStorageEnable{"remote.storage.enable"};
inline constexpr TopicNumberKey kRetentionBytes{"retention.bytes"};
inline constexpr TopicNumberKey kRetentionMs{"retention.ms"};
inline constexpr TopicNumberKey kSegmentBytes{"segment.bytes"};
inline constexpr TopicNumberKey kSegmentIndexBytes{"segment.index.bytes"};
inline constexpr TopicNumberKey kSegmentJitterMs{"segment.jitter.ms"};
inline constexpr TopicNumberKey kSegmentMs{"segment.ms"};
inline constexpr TopicFlagKey kUncleanLeaderElectionEnable{"unclean.leader.election.enable"};

}  // namespace ottla::topic_setting

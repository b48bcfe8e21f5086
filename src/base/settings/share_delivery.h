// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in share_delivery.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kErrorsDeadletterqueueAutoCreateTopicsEnable{
    "errors.deadletterqueue.auto.create.topics.enable"};
inline constexpr TextKey kErrorsDeadletterqueueTopicNamePrefix{
    "errors.deadletterqueue.topic.name.prefix"};
inline constexpr NumberKey kGroupShareMaxShareSessions{"group.share.max.share.sessions"};
inline constexpr NumberKey kOttlaShareDrainTimeoutMs{"ottla.share.drain.timeout.ms"};
inline constexpr NumberKey kOttlaShareMaxPartitionsPerShard{"ottla.share.max.partitions.per.shard"};
inline constexpr NumberKey kOttlaShareStatePruneIntervalMs{"ottla.share.state.prune.interval.ms"};
inline constexpr NumberKey kOttlaShareWaitingBytes{"ottla.share.waiting.bytes"};
inline constexpr NumberKey kShareCoordinatorSnapshotUpdateRecordsPerSnapshot{
    "share.coordinator.snapshot.update.records.per.snapshot"};
inline constexpr NumberKey kShareCoordinatorStateTopicMinIsr{
    "share.coordinator.state.topic.min.isr"};
inline constexpr NumberKey kShareCoordinatorStateTopicNumPartitions{
    "share.coordinator.state.topic.num.partitions"};
inline constexpr NumberKey kShareCoordinatorStateTopicReplicationFactor{
    "share.coordinator.state.topic.replication.factor"};
inline constexpr NumberKey kShareCoordinatorStateTopicSegmentBytes{
    "share.coordinator.state.topic.segment.bytes"};
inline constexpr NumberKey kShareCoordinatorWriteTimeoutMs{"share.coordinator.write.timeout.ms"};

}  // namespace ottla::setting

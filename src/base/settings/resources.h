// SPDX-License-Identifier: Apache-2.0
// The keys of the group settings in resources.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::group_setting {

inline constexpr GroupNumberKey kConsumerAssignmentIntervalMs{"consumer.assignment.interval.ms"};
inline constexpr GroupNumberKey kConsumerHeartbeatIntervalMs{"consumer.heartbeat.interval.ms"};
inline constexpr GroupNumberKey kConsumerSessionTimeoutMs{"consumer.session.timeout.ms"};
inline constexpr GroupFlagKey kErrorsDeadletterqueueCopyRecordEnable{
    "errors.deadletterqueue.copy.record.enable"};
inline constexpr GroupTextKey kErrorsDeadletterqueueTopicName{"errors.deadletterqueue.topic.name"};
inline constexpr GroupNumberKey kOttlaShareMaxUnfinishedRecords{
    "ottla.share.max.unfinished.records"};
inline constexpr GroupTextKey kOttlaShareOrdering{"ottla.share.ordering"};
inline constexpr GroupNumberKey kOttlaShareRetryBackoffMaxMs{"ottla.share.retry.backoff.max.ms"};
inline constexpr GroupNumberKey kOttlaShareRetryBackoffMs{"ottla.share.retry.backoff.ms"};
inline constexpr GroupNumberKey kShareAssignmentIntervalMs{"share.assignment.interval.ms"};
inline constexpr GroupTextKey kShareAutoOffsetReset{"share.auto.offset.reset"};
inline constexpr GroupNumberKey kShareDeliveryCountLimit{"share.delivery.count.limit"};
inline constexpr GroupNumberKey kShareHeartbeatIntervalMs{"share.heartbeat.interval.ms"};
inline constexpr GroupTextKey kShareIsolationLevel{"share.isolation.level"};
inline constexpr GroupNumberKey kSharePartitionMaxRecordLocks{"share.partition.max.record.locks"};
inline constexpr GroupNumberKey kShareRecordLockDurationMs{"share.record.lock.duration.ms"};
inline constexpr GroupFlagKey kShareRenewAcknowledgeEnable{"share.renew.acknowledge.enable"};
inline constexpr GroupNumberKey kShareSessionTimeoutMs{"share.session.timeout.ms"};
inline constexpr GroupNumberKey kStreamsAcceptableRecoveryLag{"streams.acceptable.recovery.lag"};
inline constexpr GroupNumberKey kStreamsAssignmentIntervalMs{"streams.assignment.interval.ms"};
inline constexpr GroupNumberKey kStreamsHeartbeatIntervalMs{"streams.heartbeat.interval.ms"};
inline constexpr GroupNumberKey kStreamsInitialRebalanceDelayMs{
    "streams.initial.rebalance.delay.ms"};
inline constexpr GroupNumberKey kStreamsNumStandbyReplicas{"streams.num.standby.replicas"};
inline constexpr GroupTextKey kStreamsRackAwareAssignmentTags{"streams.rack.aware.assignment.tags"};
inline constexpr GroupNumberKey kStreamsSessionTimeoutMs{"streams.session.timeout.ms"};
inline constexpr GroupNumberKey kStreamsTaskOffsetIntervalMs{"streams.task.offset.interval.ms"};

}  // namespace ottla::group_setting

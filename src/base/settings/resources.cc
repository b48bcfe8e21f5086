// SPDX-License-Identifier: Apache-2.0
// Settings of groups and of client metrics subscriptions. Names, types, bounds and defaults are Kafka 4.4's;
// a row with prose is honoured here, one without is accepted and reported but changes nothing yet.
#include "base/settings/resources.h"

#include "base/resource_settings.h"
#include "base/settings/tables.h"

namespace ottla {

using enum SettingType;
using setting::kDynamic;
using setting::kUnset;

namespace {
constexpr GroupSetting kGroups[] = {
    {{group_setting::kConsumerAssignmentIntervalMs, int32, "1000", "0..", kDynamic,
      "The minimum interval between two target assignments of this group."},
     "group.consumer.assignment.interval.ms",
     "group.consumer.min.assignment.interval.ms",
     "group.consumer.max.assignment.interval.ms"},
    {{group_setting::kConsumerHeartbeatIntervalMs, int32, "5000", "1..", kDynamic,
      "The heartbeat interval given to members of this group."},
     "group.consumer.heartbeat.interval.ms",
     "group.consumer.min.heartbeat.interval.ms",
     "group.consumer.max.heartbeat.interval.ms"},
    {{group_setting::kConsumerSessionTimeoutMs, int32, "45000", "1..", kDynamic,
      "A member of this group is removed if it sends no heartbeat for this long."},
     "group.consumer.session.timeout.ms",
     "group.consumer.min.session.timeout.ms",
     "group.consumer.max.session.timeout.ms"},
    {{group_setting::kErrorsDeadletterqueueCopyRecordEnable, boolean, "false", "", kDynamic,
      "Whether a dead letter has the key and value of the original record."},
     {}},
    {{group_setting::kErrorsDeadletterqueueTopicName, string, "", "", kDynamic,
      "The topic for records that this share group rejects or fails to process."},
     {}},
    {{group_setting::kShareAssignmentIntervalMs, int32, "1000", "0..", kDynamic,
      "The minimum interval between two target assignments of this group."},
     "group.share.assignment.interval.ms",
     "group.share.min.assignment.interval.ms",
     "group.share.max.assignment.interval.ms"},
    {{group_setting::kShareAutoOffsetReset, string, "latest", "", kDynamic,
      "Where this group starts in a new topic: earliest, latest or by_duration:PT1H."},
     {}},
    {{group_setting::kShareDeliveryCountLimit, int32, "5", "2..", kDynamic,
      "How often this group delivers a record before it archives it."},
     "group.share.delivery.count.limit",
     "group.share.min.delivery.count.limit",
     "group.share.max.delivery.count.limit"},
    {{group_setting::kShareHeartbeatIntervalMs, int32, "5000", "1..", kDynamic,
      "The heartbeat interval given to members of this group."},
     "group.share.heartbeat.interval.ms",
     "group.share.min.heartbeat.interval.ms",
     "group.share.max.heartbeat.interval.ms"},
    {{group_setting::kShareIsolationLevel, string, "read_uncommitted",
      "read_committed|read_uncommitted", kDynamic,
      "Whether this group gets the records of open and aborted transactions."},
     {}},
    {{group_setting::kSharePartitionMaxRecordLocks, int32, "2000", "100..", kDynamic,
      "How many records this group may read ahead of its oldest unfinished one in a partition."},
     "group.share.partition.max.record.locks",
     "group.share.min.partition.max.record.locks",
     "group.share.max.partition.max.record.locks"},
    {{group_setting::kShareRecordLockDurationMs, int32, "30000", "1000..", kDynamic,
      "How long a member of this group may hold a record before it is delivered again."},
     "group.share.record.lock.duration.ms",
     "group.share.min.record.lock.duration.ms",
     "group.share.max.record.lock.duration.ms"},
    {{group_setting::kShareRenewAcknowledgeEnable, boolean, "true", "", kDynamic,
      "Whether members of this group may renew their locks."},
     {}},
    {{group_setting::kShareSessionTimeoutMs, int32, "45000", "1..", kDynamic,
      "A member of this group is removed if it sends no heartbeat for this long."},
     "group.share.session.timeout.ms",
     "group.share.min.session.timeout.ms",
     "group.share.max.session.timeout.ms"},
    {{group_setting::kStreamsAcceptableRecoveryLag, int64, "10000", "0..", kDynamic,
      "Sent to the members: the changelog lag up to which a task counts as caught up."},
     "group.streams.acceptable.recovery.lag"},
    {{group_setting::kStreamsAssignmentIntervalMs, int32, "1000", "0..", kDynamic,
      "The minimum interval between two target assignments of this group."},
     "group.streams.assignment.interval.ms",
     "group.streams.min.assignment.interval.ms",
     "group.streams.max.assignment.interval.ms"},
    {{"streams.assignor.name",
      string,
      "sticky",
      "sticky",
      kDynamic,
      {},
      "Streams groups always use sticky, the only assignor that Kafka has built in."},
     "group.streams.assignors"},
    {{group_setting::kStreamsHeartbeatIntervalMs, int32, "5000", "1..", kDynamic,
      "The heartbeat interval given to members of this group."},
     "group.streams.heartbeat.interval.ms",
     "group.streams.min.heartbeat.interval.ms",
     "group.streams.max.heartbeat.interval.ms"},
    {{group_setting::kStreamsInitialRebalanceDelayMs, int32, "3000", "0..", kDynamic,
      "How long the first assignment of an empty streams group waits for more members."},
     "group.streams.initial.rebalance.delay.ms"},
    {{group_setting::kStreamsNumStandbyReplicas, int32, "0", "0..", kDynamic,
      "The number of standby tasks for each stateful task."},
     "group.streams.num.standby.replicas",
     {},
     "group.streams.max.standby.replicas"},
    {{group_setting::kStreamsRackAwareAssignmentTags, list, "", "", kDynamic,
      "The client tags, such as a zone, in which the copies of a stateful task should differ."},
     "group.streams.rack.aware.assignment.tags"},
    {{group_setting::kStreamsSessionTimeoutMs, int32, "45000", "1..", kDynamic,
      "A member of this group is removed if it sends no heartbeat for this long."},
     "group.streams.session.timeout.ms",
     "group.streams.min.session.timeout.ms",
     "group.streams.max.session.timeout.ms"},
    {{group_setting::kStreamsTaskOffsetIntervalMs, int32, "60000", "1..", kDynamic,
      "How often members of a streams group report the offsets of their local state."},
     "group.streams.task.offset.interval.ms",
     "group.streams.min.task.offset.interval.ms"},
};

constexpr Setting kClientMetrics[] = {
    {"interval.ms", int32, "300000", "100..3600000", kDynamic,
     "How often clients push their metrics; they do so at least every five minutes."},
    {"match", list, "", "", kDynamic,
     "PROPERTY=REGEX pairs that a client must all match; empty selects all clients."},
    {"metrics", list, "", "", kDynamic,
     "Prefixes of the names of the metrics that clients push; * selects all, and empty none."},
};
}  // namespace

std::span<const GroupSetting> group_settings() { return kGroups; }
std::span<const Setting> client_metrics_settings() { return kClientMetrics; }

}  // namespace ottla

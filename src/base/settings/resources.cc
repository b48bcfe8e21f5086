// SPDX-License-Identifier: Apache-2.0
// Settings of groups and of client metrics subscriptions. Names, types, bounds and defaults are Kafka 4.4's;
// a row with prose is honoured here, one without is accepted and reported but changes nothing yet.
#include "base/resource_settings.h"
#include "base/settings/tables.h"

namespace ottla {

using enum SettingType;
using setting::kDynamic;
using setting::kUnset;

namespace {
constexpr GroupSetting kGroups[] = {
    {{"consumer.assignment.interval.ms", int32, "1000", "0..", kDynamic,
      "The minimum interval between two target assignments of this group."},
     "group.consumer.assignment.interval.ms",
     "group.consumer.min.assignment.interval.ms",
     "group.consumer.max.assignment.interval.ms"},
    {{"consumer.heartbeat.interval.ms", int32, "5000", "1..", kDynamic,
      "The heartbeat interval given to members of this group."},
     "group.consumer.heartbeat.interval.ms",
     "group.consumer.min.heartbeat.interval.ms",
     "group.consumer.max.heartbeat.interval.ms"},
    {{"consumer.session.timeout.ms", int32, "45000", "1..", kDynamic,
      "A member of this group is removed if it sends no heartbeat for this long."},
     "group.consumer.session.timeout.ms",
     "group.consumer.min.session.timeout.ms",
     "group.consumer.max.session.timeout.ms"},
    {{"errors.deadletterqueue.copy.record.enable", boolean, "false", "", kDynamic,
      "Whether a dead letter has the key and value of the original record."},
     {}},
    {{"errors.deadletterqueue.topic.name", string, "", "", kDynamic,
      "The topic for records that this share group rejects or fails to process."},
     {}},
    {{"share.assignment.interval.ms", int32, "1000", "0..", kDynamic, {}},
     "group.share.assignment.interval.ms",
     "group.share.min.assignment.interval.ms",
     "group.share.max.assignment.interval.ms"},
    {{"share.auto.offset.reset", string, "latest", "", kDynamic,
      "Where this group starts in a new topic: earliest, latest or by_duration:PT1H."},
     {}},
    {{"share.delivery.count.limit", int32, "5", "2..", kDynamic,
      "How often this group delivers a record before it archives it."},
     "group.share.delivery.count.limit",
     "group.share.min.delivery.count.limit",
     "group.share.max.delivery.count.limit"},
    {{"share.heartbeat.interval.ms", int32, "5000", "1..", kDynamic, {}},
     "group.share.heartbeat.interval.ms",
     "group.share.min.heartbeat.interval.ms",
     "group.share.max.heartbeat.interval.ms"},
    {{"share.isolation.level", string, "read_uncommitted", "read_committed|read_uncommitted",
      kDynamic, "Whether this group gets the records of open and aborted transactions."},
     {}},
    {{"share.partition.max.record.locks", int32, "2000", "100..", kDynamic,
      "How many records this group may read ahead of its oldest unfinished one in a partition."},
     "group.share.partition.max.record.locks",
     "group.share.min.partition.max.record.locks",
     "group.share.max.partition.max.record.locks"},
    {{"share.record.lock.duration.ms", int32, "30000", "1000..", kDynamic,
      "How long a member of this group may hold a record before it is delivered again."},
     "group.share.record.lock.duration.ms",
     "group.share.min.record.lock.duration.ms",
     "group.share.max.record.lock.duration.ms"},
    {{"share.renew.acknowledge.enable", boolean, "true", "", kDynamic,
      "Whether members of this group may renew their locks."},
     {}},
    {{"share.session.timeout.ms", int32, "45000", "1..", kDynamic, {}},
     "group.share.session.timeout.ms",
     "group.share.min.session.timeout.ms",
     "group.share.max.session.timeout.ms"},
    {{"streams.assignment.interval.ms", int32, "1000", "0..", kDynamic, {}},
     "group.streams.assignment.interval.ms",
     "group.streams.min.assignment.interval.ms",
     "group.streams.max.assignment.interval.ms"},
    {{"streams.assignor.name", string, kUnset, "", kDynamic, {}}, {}},
    {{"streams.heartbeat.interval.ms", int32, "5000", "1..", kDynamic, {}},
     "group.streams.heartbeat.interval.ms",
     "group.streams.min.heartbeat.interval.ms",
     "group.streams.max.heartbeat.interval.ms"},
    {{"streams.initial.rebalance.delay.ms", int32, "3000", "0..", kDynamic, {}},
     "group.streams.initial.rebalance.delay.ms"},
    {{"streams.num.standby.replicas", int32, "0", "0..", kDynamic, {}},
     "group.streams.num.standby.replicas",
     {},
     "group.streams.max.standby.replicas"},
    {{"streams.rack.aware.assignment.tags", list, "", "", kDynamic, {}}, {}},
    {{"streams.session.timeout.ms", int32, "45000", "1..", kDynamic, {}},
     "group.streams.session.timeout.ms",
     "group.streams.min.session.timeout.ms",
     "group.streams.max.session.timeout.ms"},
};

constexpr Setting kClientMetrics[] = {
    {"interval.ms", int32, "300000", "100..3600000", kDynamic, {}},
    {"match", list, "", "", kDynamic, {}},
    {"metrics", list, "", "", kDynamic, {}},
};
}  // namespace

std::span<const GroupSetting> group_settings() { return kGroups; }
std::span<const Setting> client_metrics_settings() { return kClientMetrics; }

}  // namespace ottla

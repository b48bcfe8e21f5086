// SPDX-License-Identifier: Apache-2.0
// Broker settings: share and streams groups.
#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kShareGroupsRows[] = {
    {"group.share.assignment.interval.ms", int32, "1000", "0..", kDynamic, {}},
    {"group.share.assignors", list, "simple", "", kStatic, {}},
    {"group.share.delivery.count.limit", int32, "5", "2..10", kStatic, {}},
    {"group.share.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.share.max.assignment.interval.ms", int32, "15000", "0..", kStatic, {}},
    {"group.share.max.delivery.count.limit", int32, "10", "5..25", kStatic, {}},
    {"group.share.max.heartbeat.interval.ms", int32, "15000", "1..", kStatic, {}},
    {"group.share.max.partition.max.record.locks", int32, "4000", "2000..10000", kStatic, {}},
    {"group.share.max.record.lock.duration.ms", int32, "60000", "30000..3600000", kStatic, {}},
    {"group.share.max.session.timeout.ms", int32, "60000", "1..", kStatic, {}},
    {"group.share.max.share.sessions", int32, "2000", "1..", kStatic, {}},
    {"group.share.max.size", int32, "200", "1..1000", kStatic, {}},
    {"group.share.min.assignment.interval.ms", int32, "0", "0..", kStatic, {}},
    {"group.share.min.delivery.count.limit", int32, "2", "2..5", kStatic, {}},
    {"group.share.min.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.share.min.partition.max.record.locks", int32, "100", "100..2000", kStatic, {}},
    {"group.share.min.record.lock.duration.ms", int32, "15000", "1000..30000", kStatic, {}},
    {"group.share.min.session.timeout.ms", int32, "45000", "1..", kStatic, {}},
    {"group.share.partition.max.record.locks", int32, "2000", "100..10000", kStatic, {}},
    {"group.share.record.lock.duration.ms", int32, "30000", "1000..3600000", kStatic, {}},
    {"group.share.session.timeout.ms", int32, "45000", "1..", kStatic, {}},
    {"group.streams.assignment.interval.ms", int32, "1000", "0..", kDynamic, {}},
    {"group.streams.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.streams.initial.rebalance.delay.ms", int32, "3000", "0..", kStatic, {}},
    {"group.streams.max.assignment.interval.ms", int32, "15000", "0..", kStatic, {}},
    {"group.streams.max.heartbeat.interval.ms", int32, "15000", "1..", kStatic, {}},
    {"group.streams.max.session.timeout.ms", int32, "60000", "1..", kStatic, {}},
    {"group.streams.max.size", int32, "2147483647", "1..", kStatic, {}},
    {"group.streams.max.standby.replicas", int32, "2", "0..", kStatic, {}},
    {"group.streams.min.assignment.interval.ms", int32, "0", "0..", kStatic, {}},
    {"group.streams.min.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.streams.min.session.timeout.ms", int32, "45000", "1..", kStatic, {}},
    {"group.streams.num.standby.replicas", int32, "0", "0..", kStatic, {}},
    {"group.streams.session.timeout.ms", int32, "45000", "1..", kStatic, {}},
    {"share.coordinator.append.linger.ms", int32, "-1", "-1..", kStatic, {}},
    {"share.coordinator.cached.buffer.max.bytes", int32, "1048588", "524288..", kDynamic, {}},
    {"share.coordinator.load.buffer.size", int32, "5242880", "1..", kStatic, {}},
    {"share.coordinator.snapshot.update.records.per.snapshot", int32, "500", "0..500", kStatic, {}},
    {"share.coordinator.state.topic.compression.codec", int32, "0", "", kStatic, {}},
    {"share.coordinator.state.topic.min.isr", int16, "2", "1..", kStatic, {}},
    {"share.coordinator.state.topic.num.partitions", int32, "50", "1..", kStatic, {}},
    {"share.coordinator.state.topic.replication.factor", int16, "3", "1..", kStatic, {}},
    {"share.coordinator.state.topic.segment.bytes", int32, "104857600", "1..", kStatic, {}},
    {"share.coordinator.threads", int32, "1", "1..", kStatic, {}},
    {"share.coordinator.write.timeout.ms", int32, "5000", "1..", kStatic, {}},
    {"share.fetch.purgatory.purge.interval.requests",
     int32,
     "1000",
     "",
     kStatic,
     {},
     "There is no purgatory to purge: completed requests are removed immediately."},
};

}  // namespace

std::span<const Setting> share_groups_rows() { return kShareGroupsRows; }

}  // namespace ottla::setting

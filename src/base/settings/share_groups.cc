// SPDX-License-Identifier: Apache-2.0
// Broker settings: share and streams groups.
#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kShareGroupsRows[] = {
    {"group.share.assignment.interval.ms", int32, "1000", "0..", kDynamic, {}},
    {"group.share.assignors", list, "simple", "", kStatic, {}},
    {"group.share.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.share.max.assignment.interval.ms", int32, "15000", "0..", kStatic, {}},
    {"group.share.max.heartbeat.interval.ms", int32, "15000", "1..", kStatic, {}},
    {"group.share.max.session.timeout.ms", int32, "60000", "1..", kStatic, {}},
    {"group.share.max.size", int32, "200", "1..1000", kStatic, {}},
    {"group.share.min.assignment.interval.ms", int32, "0", "0..", kStatic, {}},
    {"group.share.min.heartbeat.interval.ms", int32, "5000", "1..", kStatic, {}},
    {"group.share.min.session.timeout.ms", int32, "45000", "1..", kStatic, {}},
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
};

}  // namespace

std::span<const Setting> share_groups_rows() { return kShareGroupsRows; }

}  // namespace ottla::setting

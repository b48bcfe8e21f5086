// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in share_groups.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kGroupShareAssignmentIntervalMs{"group.share.assignment.interval.ms"};
inline constexpr NumberKey kGroupShareHeartbeatIntervalMs{"group.share.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupShareMaxAssignmentIntervalMs{
    "group.share.max.assignment.interval.ms"};
inline constexpr NumberKey kGroupShareMaxHeartbeatIntervalMs{
    "group.share.max.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupShareMaxSessionTimeoutMs{"group.share.max.session.timeout.ms"};
inline constexpr NumberKey kGroupShareMaxSize{"group.share.max.size"};
inline constexpr NumberKey kGroupShareMinAssignmentIntervalMs{
    "group.share.min.assignment.interval.ms"};
inline constexpr NumberKey kGroupShareMinHeartbeatIntervalMs{
    "group.share.min.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupShareMinSessionTimeoutMs{"group.share.min.session.timeout.ms"};
inline constexpr NumberKey kGroupShareSessionTimeoutMs{"group.share.session.timeout.ms"};
inline constexpr NumberKey kGroupStreamsAcceptableRecoveryLag{
    "group.streams.acceptable.recovery.lag"};
inline constexpr NumberKey kGroupStreamsAssignmentIntervalMs{
    "group.streams.assignment.interval.ms"};
inline constexpr NumberKey kGroupStreamsHeartbeatIntervalMs{"group.streams.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupStreamsInitialRebalanceDelayMs{
    "group.streams.initial.rebalance.delay.ms"};
inline constexpr NumberKey kGroupStreamsMaxAssignmentIntervalMs{
    "group.streams.max.assignment.interval.ms"};
inline constexpr NumberKey kGroupStreamsMaxHeartbeatIntervalMs{
    "group.streams.max.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupStreamsMaxSessionTimeoutMs{"group.streams.max.session.timeout.ms"};
inline constexpr NumberKey kGroupStreamsMaxSize{"group.streams.max.size"};
inline constexpr NumberKey kGroupStreamsMaxStandbyReplicas{"group.streams.max.standby.replicas"};
inline constexpr NumberKey kGroupStreamsMinAssignmentIntervalMs{
    "group.streams.min.assignment.interval.ms"};
inline constexpr NumberKey kGroupStreamsMinHeartbeatIntervalMs{
    "group.streams.min.heartbeat.interval.ms"};
inline constexpr NumberKey kGroupStreamsMinSessionTimeoutMs{"group.streams.min.session.timeout.ms"};
inline constexpr NumberKey kGroupStreamsMinTaskOffsetIntervalMs{
    "group.streams.min.task.offset.interval.ms"};
inline constexpr NumberKey kGroupStreamsNumStandbyReplicas{"group.streams.num.standby.replicas"};
inline constexpr ListKey kGroupStreamsRackAwareAssignmentTags{
    "group.streams.rack.aware.assignment.tags"};
inline constexpr NumberKey kGroupStreamsSessionTimeoutMs{"group.streams.session.timeout.ms"};
inline constexpr NumberKey kGroupStreamsTaskOffsetIntervalMs{
    "group.streams.task.offset.interval.ms"};

}  // namespace ottla::setting

// SPDX-License-Identifier: Apache-2.0
// Cause: why a partition gets another leader. Every election states one. pure
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include "ottla/types.h"

namespace ottla::controller {

/// If a handover has several causes, the last one in this order counts.
enum class Cause : uint8_t {
    // Unplanned: the election does not wait.
    failure,   ///< a broker was fenced, restarted or unregistered, or its replica went offline
    recovery,  ///< a replica can lead a partition that has no leader, or a silent one

    // Planned and optional: the move is dropped if its handover times out.
    reassignment,  ///< the leader is no longer a replica
    preferred,     ///< the preferred replica gets its leadership back
    balancer,      ///< the balancer has changed the preferred replica
    requested,     ///< ElectLeaders
    cancellation,  ///< of a reassignment, while one of its new replicas leads

    // Planned and mandatory: the move goes on if its handover times out.
    slow_disk,
    full_disk,
    shutdown,
};

/// In logs and metric labels.
inline constexpr std::array<std::string_view, 10> kCauseNames = {
    "failure",   "recovery",     "reassignment", "preferred", "balancer",
    "requested", "cancellation", "slow_disk",    "full_disk", "shutdown"};
static_assert(kCauseNames.size() == std::to_underlying(Cause::shutdown) + 1);

constexpr std::string_view cause_name(Cause cause) {
    return kCauseNames.at(std::to_underlying(cause));
}
constexpr bool is_planned(Cause cause) { return cause >= Cause::reassignment; }
constexpr bool is_mandatory(Cause cause) { return cause >= Cause::slow_disk; }
/// acks=1 waits for the followers during a handover, so a move that can be dropped gets less time.
constexpr Duration handover_timeout(Cause cause) {
    return std::chrono::seconds(is_mandatory(cause) ? 5 : 2);
}

}  // namespace ottla::controller

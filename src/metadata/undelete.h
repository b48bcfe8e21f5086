// SPDX-License-Identifier: Apache-2.0
// Eligible leader replicas of an undeleted topic. A broker that had every committed record at the
// deletion is made eligible even if the undelete has not seen its copy, for example while it is
// down. Its trash may have lost that copy, so the topic's entry lists it as unverified.
//
// Invariant: an unverified broker creates no empty log while the controller can elect it. It first
// withdraws, by assigning the replica to kAbsentDirectory.
// pure
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/trash.h"

namespace ottla::metadata {

/// The level of ottla.version from which a node knows this.
inline constexpr int16_t kUnverifiedCopiesLevel = 4;
/// The key of a list of broker ids in the trash entry.
inline constexpr std::string_view kTrashUnverified = "unverified";
/// A reserved id that is never stored: the replica leaves the ISR and the ELR instead.
inline constexpr Uuid kAbsentDirectory{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 99}};

/// For a broker that has no log of the partition.
inline bool must_withdraw(const TrashEntry& entry, const Partition& partition, BrokerId broker) {
    const auto listed = entry.values().find(kTrashUnverified);
    const bool is_unclean_leader =
        partition.leader == broker && partition.leader_recovery_state != 0;
    return listed != entry.values().end() && !is_unclean_leader &&
           (partition.in_isr(broker) || std::ranges::count(partition.eligible, broker) != 0) &&
           std::ranges::count(split_list(listed->second), std::to_string(broker.value())) != 0;
}

}  // namespace ottla::metadata

// SPDX-License-Identifier: Apache-2.0
// What the heartbeat protocols (KIP-848, KIP-932, KIP-1071) fix for every type of group.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "ottla/types.h"

namespace ottla::coordinator {

/// Partitions by topic; a topic without any is not there.
using Assignment = std::map<Uuid, std::set<int32_t>>;

/// Members that heartbeats say are leaving; also what a static member has while it is away.
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kAwayEpoch = -2;

}  // namespace ottla::coordinator

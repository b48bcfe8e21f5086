// SPDX-License-Identifier: Apache-2.0
// The gap that a quorum recovery leaves in the epochs of the quorum and of every partition, so that
// no epoch of the lost metadata is used again.
// pure
#pragma once

#include <cstdint>

#include "ottla/types.h"

namespace ottla {

inline constexpr int32_t kRecoveryEpochGap = 100'000;

[[nodiscard]] constexpr int32_t epoch_after_recovery(int32_t epoch) {
    return epoch < INT32_MAX - (2 * kRecoveryEpochGap) ? epoch + kRecoveryEpochGap : epoch;
}

/// The lost metadata may have used the lower half of the gap.
[[nodiscard]] constexpr bool is_across_recovery(LeaderEpoch before, LeaderEpoch after) {
    return int64_t{after.value()} - before.value() > kRecoveryEpochGap / 2;
}

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// CopyRound: one round of a broker's backup. Its shards use it one after another.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "remote/backup/packs.h"

namespace ottla::backup {

/// The most urgent work comes first.
enum class Priority : uint8_t {
    /// The new records of a partition whose backup had caught up.
    fresh,
    /// What is left after that first step.
    backlog,
    /// Records that the backup already has in another copy.
    replacement,
};
inline constexpr std::array kPriorities = {Priority::fresh, Priority::backlog,
                                           Priority::replacement};

struct CopyRound {
    const remote::RestorePoint& point;
    remote::PackWriter& packs;
    /// Something is worth a report.
    bool has_changes = false;
    Status first_error{};
    /// A partition was not ready, as after a change of its leader.
    bool is_incomplete = false;
    /// The size of the next extents, if there is that much to read.
    size_t step_bytes = 0;
    /// A step was taken since this was last cleared.
    bool has_progress = false;
    /// With an upload quota, the tails get one extent at a time, and none while it is exceeded.
    bool has_quota = false;
    bool is_over_quota = false;
    /// Of tails, which the quota has not counted yet.
    size_t uncharged_bytes = 0;

    [[nodiscard]] bool admits_tail() const {
        return !has_quota || (!is_over_quota && uncharged_bytes == 0);
    }
};

}  // namespace ottla::backup

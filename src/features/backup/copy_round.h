// SPDX-License-Identifier: Apache-2.0
// CopyRound: one round of a broker's backup. Its shards use it one after another.
#pragma once

#include <cstddef>

#include "remote/backup/packs.h"

namespace ottla::backup {

struct CopyRound {
    const remote::RestorePoint& point;
    remote::PackWriter& packs;
    /// Something is worth a report.
    bool has_changes = false;
    Status first_error{};
    /// A partition was not ready, as after a change of its leader.
    bool is_incomplete = false;
    /// With an upload quota, the tails get one extent at a time, and none while it is exceeded.
    bool has_quota = false;
    bool is_over_quota = false;
    /// The last pass over the shards has stopped for an upload, and not only for the quota.
    bool has_filled_packs = false;
    /// Of tails, which the quota has not counted yet.
    size_t uncharged_bytes = 0;

    [[nodiscard]] bool admits_tail() const {
        return !has_quota || (!is_over_quota && uncharged_bytes == 0);
    }
};

}  // namespace ottla::backup

// SPDX-License-Identifier: Apache-2.0
// PendingSpace: the bytes that were removed from one disk, and that its free space does not show
// yet. XFS frees them in the background, btrfs and ZFS with their next commit, and none does while
// another process has the file open.
//
// Only the free space can be measured, and writes can hide what has come back. So removals also stop
// counting once writes have used as much space as they were to free, or after kTimeout.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>

#include "ottla/types.h"

namespace ottla::node {

class PendingSpace {
public:
    static constexpr Duration kTimeout = std::chrono::minutes(1);

    /// Returns the bytes that are still pending.
    int64_t observe(int64_t free_bytes, Instant now);
    /// Just after `observe`, and before the removal.
    void expect(int64_t bytes, Instant now);
    /// The removals since the last call count as one.
    void end_removal() { is_removing_ = false; }

private:
    struct Removal {
        int64_t pending = 0;
        /// Its size, less what writes have used since.
        int64_t unused = 0;
        Instant deadline;
    };

    /// The oldest first.
    std::deque<Removal> removals_;
    int64_t free_bytes_ = 0;
    bool is_removing_ = false;
};

}  // namespace ottla::node

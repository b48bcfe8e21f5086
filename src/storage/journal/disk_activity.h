// SPDX-License-Identifier: Apache-2.0
// DiskActivity: what this node has asked of one disk since it was last read, and how long the synced writes took.
// node/membership/disk_speed.h judges the disk by it.
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "ottla/types.h"

namespace ottla::storage {

struct DiskActivity {
    /// An operation counts as this many bytes of work, besides its own.
    static constexpr uint64_t kOperationBytes = 16ULL * 1024;

    int64_t commits = 0;
    Duration commit_time{};
    Duration slowest_commit{};
    /// Of the commits, and of all other writes and reads.
    uint64_t work_bytes = 0;
    /// When the oldest commit began that the disk still has; kNever if there is none.
    Instant pending_since = kNever;

    void add_work(uint64_t bytes, uint64_t operations = 1) {
        work_bytes += bytes + operations * kOperationBytes;
    }
    void add_commit(uint64_t bytes, Duration took) {
        add({.commits = 1, .commit_time = took, .slowest_commit = took});
        add_work(bytes);
    }
    void add(const DiskActivity& other) {
        commits += other.commits;
        commit_time += other.commit_time;
        slowest_commit = std::max(slowest_commit, other.slowest_commit);
        work_bytes += other.work_bytes;
        pending_since = std::min(pending_since, other.pending_since);
    }
};

}  // namespace ottla::storage

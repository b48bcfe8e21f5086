// SPDX-License-Identifier: Apache-2.0
// CommitWindow: how many bytes may wait for the journal's next commit (docs/adr/0190). A small write waits for the
// running commit, so commits should be short while there are such writes. But each commit has a fixed cost, which must stay
// a small part of the disk's time. So the window is what the disk commits in kTransferTime plus kFixedCostFactor times that cost.
// pure
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "ottla/types.h"

namespace ottla::storage {

inline constexpr size_t kMaxSmallWriteBytes = 32UZ * 1024;

class CommitWindow {
public:
    static constexpr Duration kTransferTime = std::chrono::milliseconds(10);
    static constexpr int kFixedCostFactor = 4;
    /// For so much commit time after a small write, more are expected.
    static constexpr Duration kSmallWriteInterval = std::chrono::seconds(2);

    CommitWindow(size_t min_bytes, size_t max_bytes)
        : min_bytes_(min_bytes), max_bytes_(max_bytes), bytes_(max_bytes) {}

    [[nodiscard]] bool expects_small_writes() const {
        return since_small_write_ < kSmallWriteInterval;
    }
    [[nodiscard]] size_t bytes() const { return expects_small_writes() ? bytes_ : max_bytes_; }

    /// Of one that waits for its commit.
    void note_small_write() { since_small_write_ = {}; }
    /// `is_direct`: it has written to segments, and so has also waited for the file system's own journal.
    void note_commit(size_t bytes, Duration took, bool is_direct = false) {
        since_small_write_ += took;
        fixed_cost_ = std::min(fixed_cost_, took);
        // Between large commits, a small one mostly waits for those of other journals on the same disk.
        small_in_a_row_ = bytes <= min_bytes_ / 8 ? small_in_a_row_ + 1 : 0;
        if (small_in_a_row_ > 8) fixed_cost_ += (took - fixed_cost_) / 16;
        if (bytes < bytes_ / 2) return;
        const std::chrono::duration<double> target =
            kTransferTime + kFixedCostFactor * fixed_cost_ * (is_direct ? 3 : 1);
        const double factor = std::min(target / std::max(took, Duration(1)), 4.0);
        const auto wanted = static_cast<size_t>(static_cast<double>(bytes) * factor);
        bytes_ = std::clamp((7 * bytes_ + wanted) / 8, min_bytes_, max_bytes_);
    }

private:
    size_t min_bytes_;
    size_t max_bytes_;
    size_t bytes_;
    /// The time of a small commit. It falls at once and rises slowly.
    Duration fixed_cost_ = Duration::max();
    size_t small_in_a_row_ = 0;
    Duration since_small_write_ = kSmallWriteInterval;
};

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// What the queue in front of a journal (disk/journal_admission.h) tells the planner (commit_planner.h), and what it gets back.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "ottla/check.h"
#include "ottla/types.h"

namespace ottla::storage {

struct QueueState {
    /// The batches that wait, and the number of their logs.
    size_t bytes = 0;
    size_t logs = 0;
    /// The batches that are admitted, but not appended yet.
    size_t admitted_bytes = 0;
    /// The batches that have skipped the queue since the last commit.
    size_t skipped_bytes = 0;
    /// When the log with the longest wait joined the queue, and when the newest batch did.
    Instant oldest_arrival{};
    Instant newest_arrival{};
    /// An append waits for journal memory or disk space.
    bool lacks_capacity = false;
};

enum class Entrance : uint8_t { open, skips_queue, waits };

/// What leaves the queue now, in fair order.
struct AdmissionPlan {
    static constexpr size_t kUnlimited = std::numeric_limits<size_t>::max();

    /// Zero if nothing is admitted now.
    size_t window_bytes = 0;
    /// The part of the window that is taken already.
    size_t used_bytes = 0;
    /// An admitted batch takes later ones of its log along, up to this size in all.
    size_t max_run_bytes = 0;
    /// The admitted batches should share one group.
    bool needs_one_group = false;
    /// The queue waits for more batches, and not for the device.
    bool is_gathering = false;
    /// If nothing is admitted, the next plan is due at this time, or when a commit begins or ends.
    Instant expires_at = kNever;

    /// Whether a batch follows `admitted_bytes` of this plan. Its log has `log_batches` in the queue.
    [[nodiscard]] bool admits(size_t admitted_bytes, size_t bytes, size_t log_batches) const {
        CHECK(log_batches > 0, "a batch counts among those of its log");
        if (window_bytes == 0) return false;
        const size_t used = used_bytes + admitted_bytes;
        const size_t run = std::max(bytes, std::min(bytes * log_batches, max_run_bytes));
        // A half-empty window takes a batch of any size, so that none starves.
        return used <= window_bytes / 2 || used + run <= window_bytes;
    }
};

}  // namespace ottla::storage

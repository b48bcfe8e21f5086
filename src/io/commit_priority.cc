// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <algorithm>
#include <thread>

namespace ottla::io {

void CommitPriority::begin_commit(size_t bytes, Clock::time_point now) {
    commits_.fetch_add(1, std::memory_order_relaxed);
    busy_until_.store(now + kBusyTime, std::memory_order_relaxed);
    if (credit_.load(std::memory_order_relaxed) >= kMaxCredit) return;
    credit_.fetch_add(kReadsPerByte * static_cast<int64_t>(bytes), std::memory_order_relaxed);
}

bool CommitPriority::is_busy(Clock::time_point now) const {
    return is_committing() || now < busy_until_.load(std::memory_order_relaxed);
}

bool CommitPriority::take_credit(size_t bytes) {
    if (credit_.load(std::memory_order_relaxed) < static_cast<int64_t>(bytes)) return false;
    credit_.fetch_sub(static_cast<int64_t>(bytes), std::memory_order_relaxed);
    return true;
}

// It polls, so that a shard never has to wake a reader or wait for its lock.
void CommitPriority::wait_for_commits() const {
    const Clock::time_point deadline = Clock::now() + kMaxWait;
    while (is_committing() && Clock::now() < deadline) std::this_thread::sleep_for(kMaxWait / 10);
}

CommitPriority::Clock::duration CommitPriority::pause_after_read(Clock::time_point began,
                                                                 Clock::time_point now) const {
    if (!is_busy(now)) return {};
    return std::min<Clock::duration>(kPauseFactor * (now - began), kMaxPause);
}

}  // namespace ottla::io

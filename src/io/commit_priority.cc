// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <thread>

namespace ottla::io {

void CommitPriority::begin_commit(size_t bytes) {
    commits_.fetch_add(1, std::memory_order_relaxed);
    if (credit_.load(std::memory_order_relaxed) >= kMaxCredit) return;
    credit_.fetch_add(kReadsPerByte * static_cast<int64_t>(bytes), std::memory_order_relaxed);
}

bool CommitPriority::defers_read(size_t bytes) {
    if (credit_.load(std::memory_order_relaxed) < static_cast<int64_t>(bytes))
        return commits_.load(std::memory_order_relaxed) > 0;
    credit_.fetch_sub(static_cast<int64_t>(bytes), std::memory_order_relaxed);
    return false;
}

// It polls, so that a shard never has to wake a reader or wait for its lock.
void CommitPriority::wait_to_read(size_t bytes) {
    const auto deadline = std::chrono::steady_clock::now() + kMaxWait;
    while (defers_read(bytes) && std::chrono::steady_clock::now() < deadline)
        std::this_thread::sleep_for(kMaxWait / 10);
}

}  // namespace ottla::io

// SPDX-License-Identifier: Apache-2.0
// CommitPriority: lets journal commits go ahead of reads from the disk, so that a consumer that scans old
// records does not delay producers (docs/adr/0043). One for each process; every thread may call it.
//
// Invariant: readers are never starved. Each committed byte lets kReadsPerByte bytes be read without waiting, so a
// consumer or follower catches up with any producer, and a step beyond that waits kMaxWait at most.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace ottla::io {

class CommitPriority {
public:
    static constexpr int64_t kReadsPerByte = 8;
    static constexpr int64_t kMaxCredit = 16L * 1024 * 1024;
    static constexpr std::chrono::microseconds kMaxWait{1000};

    void begin_commit(size_t bytes);
    void end_commit() { commits_.fetch_sub(1, std::memory_order_relaxed); }

    /// Whether a read of that size has to wait for now. It uses up the credit that it finds.
    [[nodiscard]] bool defers_read(size_t bytes);
    /// Blocks while `defers_read`, up to kMaxWait.
    void wait_to_read(size_t bytes);

private:
    std::atomic<int> commits_{0};
    std::atomic<int64_t> credit_{0};
};

}  // namespace ottla::io

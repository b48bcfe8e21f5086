// SPDX-License-Identifier: Apache-2.0
// CommitPriority: lets journal commits go ahead of reads from the disk, so that a consumer that scans old
// records does not delay producers (docs/adr/0043). One for each process; every thread may call it.
//
// Invariant: readers are never starved. Each committed byte lets kReadsPerByte bytes be read without waiting, so a
// consumer or follower catches up with any producer. A read beyond that is delayed by kMaxWait + kMaxPause at most.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace ottla::io {

class CommitPriority {
public:
    using Clock = std::chrono::steady_clock;

    static constexpr int64_t kReadsPerByte = 8;
    static constexpr int64_t kMaxCredit = 16L * 1024 * 1024;
    static constexpr std::chrono::microseconds kMaxWait{1000};
    static constexpr std::chrono::microseconds kMaxPause{2000};
    /// A reader leaves the disk alone for this many times as long as it has used it.
    static constexpr int kPauseFactor = 5;
    /// For this long after a commit, another one is expected.
    static constexpr std::chrono::milliseconds kBusyTime{10};
    /// After this long without a commit, reads are not cut into small pieces any more.
    static constexpr std::chrono::seconds kIdleTime{1};

    void begin_commit(size_t bytes, Clock::time_point now);
    void end_commit() { commits_.fetch_sub(1, std::memory_order_relaxed); }
    [[nodiscard]] bool is_committing() const {
        return commits_.load(std::memory_order_relaxed) > 0;
    }
    [[nodiscard]] bool is_busy(Clock::time_point now) const;
    [[nodiscard]] bool is_idle(Clock::time_point now) const { return !is_busy(now - kIdleTime); }

    /// True if commits have paid for a read of that size, which then neither waits nor pauses.
    [[nodiscard]] bool take_credit(size_t bytes);
    /// Blocks while `is_committing`, up to kMaxWait.
    void wait_for_commits() const;
    [[nodiscard]] Clock::duration pause_after_read(Clock::time_point began,
                                                   Clock::time_point now) const;

private:
    std::atomic<int> commits_{0};
    std::atomic<int64_t> credit_{0};
    std::atomic<Clock::time_point> busy_until_{};
};

}  // namespace ottla::io

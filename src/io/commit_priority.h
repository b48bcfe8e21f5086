// SPDX-License-Identifier: Apache-2.0
// CommitPriority: spaces the reads from the disk while they delay journal commits, so that a consumer that scans old
// records gets what the device has to spare (docs/adr/0043). One for each device; every thread may call it. Updates
// that race may be lost, which only delays the adjustment.
//
// Invariant: readers are never starved. Reads are at most kMaxSpacing usual commit times apart. Half the write rate is
// read without waiting, and twice that rate once the reads have lasted kCatchUpDelay, so that a reader catches up.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace ottla::io {

class CommitPriority {
public:
    using Clock = std::chrono::steady_clock;
    /// What one call reads while producers write. A mebibyte and what ColdRead adds take four.
    static constexpr size_t kStepBytes = 288UZ * 1024;
    static constexpr int64_t kMaxCredit = 2L * 1024 * 1024;
    static constexpr int kMaxSpacing = 8;
    static constexpr std::chrono::seconds kCatchUpDelay{60};
    /// For this long after a commit, another one is expected.
    static constexpr std::chrono::milliseconds kBusyTime{10};
    /// After this long without a commit, reads are neither spaced nor cut into steps.
    static constexpr std::chrono::seconds kIdleTime{1};

    void begin_commit(size_t bytes, Clock::time_point now);
    void end_commit(Clock::time_point began, Clock::time_point now);
    [[nodiscard]] bool is_busy(Clock::time_point now) const;
    [[nodiscard]] bool is_idle(Clock::time_point now) const { return !is_busy(now - kIdleTime); }

    /// Zero if a read of at most kStepBytes may start now. Else how long to wait before asking again.
    [[nodiscard]] Clock::duration try_read(size_t bytes, Clock::time_point now);
    /// Blocks until then.
    void wait_to_read(size_t bytes);

private:
    [[nodiscard]] bool has_reader(Clock::time_point now) const;

    /// Held by the reader whose turn is next.
    std::mutex readers_;
    std::atomic<int> commits_{0};
    std::atomic<int64_t> credit_{0};
    std::atomic<Clock::time_point> began_at_{};
    /// Three of four commits are faster than this while nobody reads.
    std::atomic<Clock::duration> usual_time_{};
    /// Between two steps.
    std::atomic<Clock::duration> spacing_{};
    std::atomic<Clock::time_point> next_read_{};
    std::atomic<Clock::time_point> reading_since_{};
};

}  // namespace ottla::io

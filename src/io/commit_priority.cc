// SPDX-License-Identifier: Apache-2.0
#include "io/commit_priority.h"

#include <algorithm>
#include <thread>

namespace ottla::io {

void CommitPriority::begin_commit(size_t bytes, Clock::time_point now) {
    commits_.fetch_add(1, std::memory_order_relaxed);
    began_at_.store(now, std::memory_order_relaxed);
    if (credit_.load(std::memory_order_relaxed) >= kMaxCredit) return;
    const bool is_overdue = now - reading_since_.load(std::memory_order_relaxed) >= kCatchUpDelay;
    credit_.fetch_add(static_cast<int64_t>(is_overdue ? 2 * bytes : bytes / 2),
                      std::memory_order_relaxed);
}

void CommitPriority::end_commit(Clock::time_point began, Clock::time_point now) {
    commits_.fetch_sub(1, std::memory_order_relaxed);
    const Clock::duration took = now - began;
    const Clock::duration usual = usual_time_.load(std::memory_order_relaxed);
    if (usual == Clock::duration()) return usual_time_.store(took, std::memory_order_relaxed);

    // Beside a reader it still drifts, in case the producers have changed.
    const Clock::duration step = usual / (has_reader(now) ? 65'536 : 64) + Clock::duration(1);
    usual_time_.store(took > usual ? usual + 3 * step : usual - step, std::memory_order_relaxed);
    if (!has_reader(now)) return;
    // It settles where slow commits add an eighth to the commits' time.
    const Clock::duration change = took > usual * 3 / 2 ? (took - usual) / 8 : -usual / 64;
    spacing_.store(std::clamp(spacing_.load(std::memory_order_relaxed) + change, Clock::duration(),
                              kMaxSpacing * usual),
                   std::memory_order_relaxed);
}

bool CommitPriority::has_reader(Clock::time_point now) const {
    return now < next_read_.load(std::memory_order_relaxed) + 2 * kIdleTime;
}

bool CommitPriority::is_busy(Clock::time_point now) const {
    return commits_.load(std::memory_order_relaxed) > 0 ||
           now < began_at_.load(std::memory_order_relaxed) + kBusyTime;
}

CommitPriority::Clock::duration CommitPriority::try_read(size_t bytes, Clock::time_point now) {
    const auto size = static_cast<int64_t>(bytes);
    const Clock::duration usual = usual_time_.load();
    if (!has_reader(now)) {
        // Otherwise it would use up the volume's burst allowance before any commit is slow.
        spacing_.store(kMaxSpacing * usual);
        reading_since_.store(now);
    }
    // A producer that writes rarely does not hold up the reads in between.
    const bool is_expected = is_busy(now - 2 * kMaxSpacing * usual);
    const Clock::duration spacing = spacing_.load() * size / static_cast<int64_t>(kStepBytes);
    const Clock::time_point due = next_read_.load();
    if (is_expected && now < due && credit_.load() < size)
        return std::clamp<Clock::duration>(usual, Clock::duration(1), due - now);
    next_read_.store(now + spacing);
    credit_.fetch_sub(std::clamp<int64_t>(credit_.load(), 0, size));
    return {};
}

// It polls, so that a shard never has to wake a reader or wait for its lock.
void CommitPriority::wait_to_read(size_t bytes) {
    const std::lock_guard lock(readers_);
    while (true) {
        const Clock::duration wait = try_read(bytes, Clock::now());
        if (wait == Clock::duration()) return;
        std::this_thread::sleep_for(wait);
    }
}

}  // namespace ottla::io

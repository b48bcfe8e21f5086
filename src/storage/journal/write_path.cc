// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/write_path.h"

#include <algorithm>
#include <chrono>

namespace ottla::storage {
namespace {

/// In latencies. A journal commit that takes longer would be no slower with direct writes.
constexpr int kSlowJournalCommit = 3;
constexpr int kSlowDirectCommit = 8;
constexpr int kMinPeriod = 64;
constexpr int kMinHold = 1024;
constexpr int kMaxHold = 64 * kMinHold;
/// A volume's burst allowance and the journal's memory can hide a backlog for so long.
constexpr int kRelapseTime = 4 * kMinHold;

constexpr size_t kMaxSmallCommitBytes = 96UZ * 1024;
constexpr size_t kLatencySamples = 16;
constexpr size_t kMinPeriodCommits = 8;
constexpr size_t kMaxLosingPeriods = 4;
constexpr size_t kPeriodsUntilSmallerRuns = 64;
constexpr size_t kMaxRunFactor = 32;

double per_second(size_t bytes, Duration time) {
    return static_cast<double>(bytes) /
           std::chrono::duration<double>(std::max(time, Duration(1))).count();
}

}  // namespace

/// It falls at once. It rises if many small commits in a row are slower, as when a volume has used up its credits.
/// But those may have waited for others, so full commits that show no backlog move it back to the fastest that was seen.
void WritePath::measure_latency(const Commit& commit) {
    fastest_ = std::min(fastest_, commit.took);
    latency_ = std::max(fastest_, std::min(latency_, commit.took));
    if (commit.is_full && !has_backlog_) latency_ -= (latency_ - fastest_) / 16;
    const bool is_small = commit.bytes <= kMaxSmallCommitBytes;
    fastest_small_ =
        std::min(fastest_small_, commit.direct_bytes == 0 ? commit.took : commit.took / 3);
    if (is_small && ++small_commits_ < kLatencySamples) return;
    if (is_small) latency_ = std::max(fastest_, fastest_small_);
    fastest_small_ = Duration::max();
    small_commits_ = 0;
}

void WritePath::note_commit(const Commit& commit, Instant now) {
    measure_latency(commit);
    if (commit.bytes < smallest_run_bytes_) return;
    const Instant began{now.since_start - commit.took};
    if (began >= idle_at_) {
        has_backlog_ = false;
        period_ = {.began = began};
    }
    idle_at_ = now + std::max<Duration>(kMinHold * latency_, std::chrono::seconds(1));
    const bool is_slow = commit.direct_bytes == 0 && commit.is_zeroed
                             ? commit.took > kSlowJournalCommit * latency_
                             : commit.is_full || commit.took > kSlowDirectCommit * latency_;
    ++period_.commits;
    period_.slow_commits += is_slow ? 1 : 0;
    period_.busy += commit.took;
    period_.bytes += commit.bytes;
    period_.direct_bytes += commit.direct_bytes;
    if (period_.commits < kMinPeriodCommits || period_.busy < kMinPeriod * latency_) return;
    decide(now);
    period_ = {.began = now};
}

void WritePath::decide(Instant now) {
    const double rate = per_second(period_.bytes, now - period_.began);
    // With few bytes in flight, only the commits that meet a flush are slow, so their average counts.
    // One stall of the device is no backlog.
    const bool is_slow =
        period_.slow_commits * 5 >= period_.commits &&
        period_.busy > kSlowJournalCommit * latency_ * static_cast<int64_t>(period_.commits);
    if (is_slow) adapt_min_run();
    if (is_slow && !has_backlog_) {
        hold_ = now < relapse_until_
                    ? std::clamp(4 * hold_, kMinHold * latency_, kMaxHold * latency_)
                    : Duration();
        min_held_rate_ = rate * 0.8;
    }
    // What the device has carried once, it carries twice at less than half the rate.
    min_held_rate_ = std::max(min_held_rate_, rate * 0.45);
    if (is_slow) held_until_ = now + hold_;
    const bool is_held = has_backlog_ && now < held_until_ && rate >= min_held_rate_;
    has_backlog_ = is_slow || is_held;
    if (has_backlog_) relapse_until_ = now + kRelapseTime * latency_;
}

void WritePath::adapt_min_run() {
    const double speed = per_second(period_.bytes, period_.busy);
    if (period_.direct_bytes * 2 < period_.bytes) journal_speed_ = speed;
    // Half, because the journal's commits may not have met the flushes that they cause.
    losing_periods_ = speed * 2 < journal_speed_ ? losing_periods_ + 1 : 0;
    const bool is_losing = losing_periods_ >= kMaxLosingPeriods;
    if (!is_losing && ++periods_since_change_ < kPeriodsUntilSmallerRuns) return;
    min_run_bytes_ = std::clamp(is_losing ? min_run_bytes_ * 2 : min_run_bytes_ / 2,
                                smallest_run_bytes_, kMaxRunFactor * smallest_run_bytes_);
    losing_periods_ = periods_since_change_ = 0;
}

}  // namespace ottla::storage

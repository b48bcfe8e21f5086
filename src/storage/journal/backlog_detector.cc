// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/backlog_detector.h"

#include <algorithm>
#include <chrono>

#include "ottla/check.h"

namespace ottla::storage {
namespace {

/// A direct commit passes through several threads, so it takes about three times this long however fast the device is.
/// Shorter times mostly measure the scheduler.
constexpr Duration kMinLatency = std::chrono::microseconds(700);

// These times are in latencies of the device.
/// A direct commit has several rounds of writes and syncs, so it is slow only well beyond its fixed cost.
constexpr int kSlowDirectCommit = 8;
/// A producer or follower that waits for each response leaves the journal idle, although the flusher keeps the device busy.
/// Such a load shows by commits of this average length.
constexpr int kVerySlowCommit = 12;
/// A period covers enough commit time for several flushes to fall into it.
constexpr int kMinPeriod = 64;
/// On a cloud volume, a hold lasts from a second to a minute. Each trial of the journal costs a few slow commits.
constexpr int kMinHold = 1024;
constexpr int kMaxHold = 64 * kMinHold;
/// A volume's burst allowance and the journal's memory can hide a backlog for so long.
constexpr int kRelapseTime = 4 * kMinHold;

/// The hold reaches its maximum after four returns of the backlog.
constexpr int kHoldGrowth = 4;
/// Under a backlog, entries are waiting whenever a commit ends. Short gaps come from producers with few requests in flight.
constexpr double kMaxIdleShare = 0.1;
/// A shard that runs for this share of its commits would not get much faster with a faster device.
constexpr double kMaxShardShare = 0.75;
/// With fewer commits, one stall of the device would be a large part of them.
constexpr size_t kMinPeriodCommits = 8;
/// With few bytes in flight, only the commits that meet a flush are slow. That is about one in four.
constexpr double kMinSlowShare = 0.2;
/// The journal is tried again clearly below the rate at which it had the backlog.
constexpr double kRetryRateOfJournal = 0.8;
/// What the device has carried once, it carries twice at less than half the rate.
constexpr double kRetryRateOfDirect = 0.45;

/// Direct commits are losing below this part of the journal's speed. It is so low because the journal's commits
/// may not have met the flushes that they cause.
constexpr double kLosingSpeed = 0.5;
/// One stall of the device does not last for so many periods.
constexpr size_t kMaxLosingPeriods = 4;
/// Smaller runs are tried again so seldom that their losing periods cost about a sixteenth of the time.
constexpr size_t kPeriodsUntilSmallerRuns = 16 * kMaxLosingPeriods;
/// Larger runs would not fit the commit window.
constexpr size_t kMaxRunFactor = 32;

}  // namespace

void BacklogDetector::note_commit(const CommitSample& commit, Instant now) {
    period_.idle += commit.idle;
    if (commit.bytes < smallest_run_bytes_) return;
    const Instant began{now.since_start - commit.took};
    if (began >= idle_at_) {
        has_backlog_ = was_saturated_ = false;
        period_ = {.began = began};
    }
    idle_at_ = now + kMinHold * latency();
    ++period_.commits;
    period_.slow_commits += is_slow(commit) ? 1 : 0;
    period_.direct_commits += commit.route == Route::direct ? 1 : 0;
    period_.busy += commit.took;
    period_.shard_busy += commit.shard_busy;
    period_.bytes += commit.bytes;
    if (period_.commits < kMinPeriodCommits || period_.busy < kMinPeriod * latency()) return;
    decide(now);
    period_ = {.began = now};
}

Duration BacklogDetector::latency() const { return std::max(device_.latency(), kMinLatency); }

/// A commit through the journal is slow if direct writes would have taken no longer.
bool BacklogDetector::is_slow(const CommitSample& commit) const {
    if (commit.route == Route::journal && commit.is_zeroed)
        return commit.took > DeviceModel::kDirectLatencies * latency();
    return commit.is_full || commit.took > kSlowDirectCommit * latency();
}

bool BacklogDetector::is_saturated(Instant now) const {
    CHECK(period_.commits >= kMinPeriodCommits, "only a whole period is judged");
    const auto commits = static_cast<int64_t>(period_.commits);
    const bool has_slow_commits =
        static_cast<double>(period_.slow_commits) >= kMinSlowShare * static_cast<double>(commits) &&
        period_.busy > DeviceModel::kDirectLatencies * latency() * commits;
    // Under a backlog the journal is also idle on purpose, while the queue waits for runs.
    const bool is_busy = has_backlog_ || period_.idle <= kMaxIdleShare * (now - period_.began) ||
                         period_.busy > kVerySlowCommit * latency() * commits;
    return has_slow_commits && is_busy && period_.shard_busy < kMaxShardShare * period_.busy;
}

void BacklogDetector::decide(Instant now) {
    CHECK(period_.began <= now, "a period ends after it has begun");
    const double rate = bytes_per_second(period_.bytes, now - period_.began);
    const bool is_relapse = now < relapse_until_;
    // One saturated period may be a stall of the device, unless it has no fast commit or the backlog has returned before.
    const bool is_credible = has_backlog_ || was_saturated_ ||
                             period_.slow_commits == period_.commits ||
                             (is_relapse && hold_ > Duration());
    was_saturated_ = is_saturated(now);
    const bool is_confirmed = was_saturated_ && is_credible;
    if (is_confirmed) adapt_min_run();
    if (is_confirmed && !has_backlog_) {
        hold_ = is_relapse
                    ? std::clamp(kHoldGrowth * hold_, kMinHold * latency(), kMaxHold * latency())
                    : Duration();
        min_held_rate_ = rate * kRetryRateOfJournal;
    }
    min_held_rate_ = std::max(min_held_rate_, rate * kRetryRateOfDirect);
    if (is_confirmed) held_until_ = now + hold_;
    const bool is_held = has_backlog_ && now < held_until_ && rate >= min_held_rate_;
    has_backlog_ = is_confirmed || is_held;
    if (has_backlog_) relapse_until_ = now + kRelapseTime * latency();
}

/// Each run costs an operation, so a device that is short of operations needs larger ones.
void BacklogDetector::adapt_min_run() {
    const double rate = bytes_per_second(period_.bytes, period_.busy);
    if (period_.direct_commits < period_.commits - period_.direct_commits)
        saturated_journal_rate_ = rate;
    losing_periods_ = rate < kLosingSpeed * saturated_journal_rate_ ? losing_periods_ + 1 : 0;
    const bool is_losing = losing_periods_ >= kMaxLosingPeriods;
    if (!is_losing && ++periods_since_change_ < kPeriodsUntilSmallerRuns) return;
    min_run_bytes_ = std::clamp(is_losing ? min_run_bytes_ * 2 : min_run_bytes_ / 2,
                                smallest_run_bytes_, kMaxRunFactor * smallest_run_bytes_);
    losing_periods_ = periods_since_change_ = 0;
}

}  // namespace ottla::storage

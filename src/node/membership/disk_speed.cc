// SPDX-License-Identifier: Apache-2.0
#include "node/membership/disk_speed.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::node {
namespace {

using namespace std::chrono_literals;

/// A commit is long from this many usual ones on, but never below kMinLongCommit: that is worth a third copy.
constexpr int kLongCommitFactor = 10;
constexpr Duration kMinLongCommit = 40ms;
/// A disk works with ease while its commits take this fraction of a long one, or less.
constexpr int kEasyCommitDivisor = 4;
/// A commit has to be this many times as long as the delays of the process to be the disk's doing.
constexpr int kOwnDelayFactor = 4;
/// The time in long commits that makes a disk slow. It is more than one interval, so a single stall is not enough.
constexpr Duration kMinStreak = 750ms;
/// The first commits of a process also create files.
constexpr int64_t kMinLearnedCommits = 8;
/// The usual commit moves by this fraction of the difference in an interval. It rises over minutes.
constexpr int kFallDivisor = 8;
constexpr int kRiseDivisor = 256;
/// The easy rate is an average of about this many intervals, so that a volume's burst allowance hardly counts.
constexpr double kEasyRateIntervals = 4;
/// A saturated disk carries at least this share of what it has carried with ease. The rest allows for noise.
constexpr double kSaturatedShare = 0.8;
/// Every disk is taken to carry this much for each usual commit, or each millisecond if those are shorter.
constexpr double kMinWorkBytes = 8 * 1024;
constexpr int kSilenceDivisor = 4;
constexpr Duration kMaxHold = 1024s;
/// After so long without trouble, the next time is no relapse.
constexpr Duration kRelapseTime = 30min;
/// For so many intervals a disk is no proof that storage is fast: after one long commit, and after a second of them.
constexpr size_t kIntervalsAfterStall = 6;
constexpr size_t kIntervalsAfterLastingStall = 60;
constexpr size_t kLongSyncIntervals = 3;
constexpr Duration kLongSyncTime = 30s;

double seconds_of(Duration span) { return std::chrono::duration<double>(span).count(); }

}  // namespace

Duration DiskSpeed::long_commit() const {
    return std::max(kMinLongCommit, kLongCommitFactor * usual_commit_);
}

bool DiskSpeed::has_long_syncs() const {
    return long_syncs_.size() == kLongSyncIntervals && time_ - long_syncs_.front() <= kLongSyncTime;
}

std::vector<Duration> DiskSpeed::lasting_commits() const {
    std::vector<Duration> lasting;
    Duration newer{};
    for (const Interval& one : intervals_) {
        if (one.mean_commit == Duration()) continue;
        if (newer > Duration()) lasting.push_back(std::min(newer, one.mean_commit));
        newer = one.mean_commit;
    }
    return lasting;
}

Duration DiskSpeed::compared_commit() const {
    if (intervals_.empty() || intervals_.front().mean_commit == Duration()) return {};
    const std::vector<Duration> lasting = lasting_commits();
    if (is_slow()) {
        if (streak_.length < kMinStreak) return {};
        return lasting.empty() ? intervals_.front().mean_commit : lasting.front();
    }
    Duration longest{};
    for (size_t age = 0; age < std::min(intervals_.size(), kIntervalsAfterStall); ++age)
        longest = std::max(longest, intervals_[age].slowest_commit);
    if (lasting.empty() || faults_.planted("slow-disk-forgets-stalls")) return longest;
    return std::max(longest, std::ranges::max(lasting));
}

void DiskSpeed::note_interval(storage::DiskActivity activity, Instant now, Duration own_delay) {
    time_ += kInterval;
    // A commit that ends in this interval may have met the delay of the interval before.
    const Duration delay = std::max(own_delay, std::exchange(last_delay_, own_delay));
    const bool is_pending = activity.pending_since != kNever;
    if (const Duration age = is_pending ? now - activity.pending_since : Duration();
        age >= long_commit())
        activity.add({.commits = 1, .commit_time = age, .slowest_commit = age});
    const Duration mean = activity.commit_time / std::max<int64_t>(activity.commits, 1);
    intervals_.push_front({.slowest_commit = activity.slowest_commit, .mean_commit = mean});
    if (intervals_.size() > kIntervalsAfterLastingStall) intervals_.pop_back();
    if (activity.slowest_commit > std::max(kLongSync, kOwnDelayFactor * delay)) {
        long_syncs_.push_back(time_);
        if (long_syncs_.size() > kLongSyncIntervals) long_syncs_.pop_front();
    }
    const bool is_long = learned_commits_ >= kMinLearnedCommits && mean >= long_commit();
    const bool is_easy = activity.commits > 0 && mean <= long_commit() / kEasyCommitDivisor;
    const double rate =
        is_easy ? static_cast<double>(activity.work_bytes) / seconds_of(kInterval) : 0;
    easy_rate_ += (rate - easy_rate_) / kEasyRateIntervals;
    max_easy_rate_ = std::max(max_easy_rate_, easy_rate_);
    if (is_long && mean >= kOwnDelayFactor * delay) return note_long_interval(activity, mean);
    if (activity.commits > 0) streak_ = {};
    // Silence after long commits is weak evidence, but a disk without writes has to recover some time.
    const bool is_silent = activity.commits == 0 && streak_.busy_seconds > 0;
    if (is_long || (is_silent && (time_ / kInterval) % kSilenceDivisor != 0)) return;
    if (activity.commits > 0 && !is_slow()) learn(activity, mean);
    note_calm_interval();
}

void DiskSpeed::learn(const storage::DiskActivity& activity, Duration mean) {
    if (learned_commits_ < kMinLearnedCommits) {
        usual_commit_ = (usual_commit_ * learned_commits_ + activity.commit_time) /
                        (learned_commits_ + activity.commits);
        learned_commits_ += activity.commits;
        return;
    }
    usual_commit_ += (mean - usual_commit_) / (mean < usual_commit_ ? kFallDivisor : kRiseDivisor);
}

bool DiskSpeed::is_explained_by_load() const {
    CHECK(streak_.busy_seconds > 0, "a streak has a long commit");
    const double min_rate = kMinWorkBytes / seconds_of(std::max<Duration>(usual_commit_, 1ms));
    return streak_.work_bytes / streak_.busy_seconds >=
               kSaturatedShare * std::max(max_easy_rate_, min_rate) &&
           !faults_.planted("slow-disk-ignores-load");
}

void DiskSpeed::note_long_interval(const storage::DiskActivity& activity, Duration mean) {
    const Duration busy = std::min(activity.commit_time, kInterval);
    streak_.length += busy;
    streak_.work_bytes = (streak_.work_bytes / 2) + static_cast<double>(activity.work_bytes);
    streak_.busy_seconds = (streak_.busy_seconds / 2) + seconds_of(busy);
    if (is_explained_by_load()) {
        streak_.length = {};
        // A disk that has recovered is busy catching up. One that is still slow can also carry much, in large commits.
        if (!is_slow() || mean < slow_commit_ / 2) note_calm_interval();
        return;
    }
    if (!is_slow() && streak_.length < kMinStreak) return;
    if (!is_slow()) {
        const bool is_relapse =
            calm_time_ < kRelapseTime && !faults_.planted("slow-disk-without-backoff");
        hold_ = std::clamp(is_relapse ? 2 * hold_ : Duration(), kFirstHold, kMaxHold);
    }
    slow_commit_ = mean;
    calm_time_ = {};
}

void DiskSpeed::note_calm_interval() {
    calm_time_ += kInterval;
    if (calm_time_ >= hold_) slow_commit_ = {};
}

}  // namespace ottla::node

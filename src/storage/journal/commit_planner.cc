// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/commit_planner.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::storage {
namespace {

using std::chrono::milliseconds;

constexpr Duration kTimerResolution = milliseconds(1);

// Route.
/// In latencies: the load is measured for so long, so that a few appends that come together do not count as a stream.
constexpr int kSharingPeriod = 32;
/// A shared byte is written once more. On a cloud volume, about this many cost as much as one operation.
constexpr double kMaxSharedCommitBytes = 32 * 1024;
/// Each further shard saves at most one operation, which has to be a clear gain.
constexpr double kMaxSharedBytesPerShard = kMaxSharedCommitBytes / 2;

// Timing.
/// Relaxed batches gather for the first interval, which is about what a power cut may take of them. A bulk load gets
/// the second, so that it forms runs.
constexpr Duration kRelaxedInterval = milliseconds(10);
constexpr Duration kRelaxedBulkInterval = milliseconds(200);
constexpr size_t kMinRelaxedBulkBytes = 32UZ * 1024;
/// In latencies: with one commit of its own in so many shared ones, each shard adds less than 1 % to the operations.
constexpr int kSharedInterval = 128;
/// Flushes wait for the commit, so it comes well within a checkpoint interval.
constexpr Duration kMaxSharedInterval = std::chrono::seconds(3);
/// After a faster commit, the shortest pause that a timer can make would cost more than it saves.
constexpr Duration kMinCommitTimeToPause = kTimerResolution * 3 / 2;
/// The pause only has to cover a follower's round trip to its leader.
constexpr Duration kMaxPause = milliseconds(2);

// The window.
/// A small append waits for the running commit, so the bytes of a commit should take no longer than this.
constexpr Duration kWindowTransferTime = milliseconds(10);
/// The window also covers so many times the fixed cost of a commit, which then is at most a quarter of the device's time.
constexpr int kWindowFixedCosts = 4;
/// The smallest window is this fraction of a chunk. A stall must not shrink commits until their fixed cost dominates.
constexpr size_t kMinWindowFraction = 4;
/// A commit shows the device's speed from this fraction of a chunk on, so that half of the smallest window still does.
constexpr size_t kLargeCommitFraction = 2 * kMinWindowFraction;
/// Small appends may take this fraction of the window without queueing. A commit of at most that size is a short one.
constexpr size_t kShortCommitFraction = 4;
/// Batches seldom fill a window exactly, so it counts as full from this part on.
constexpr double kFullWindow = 0.75;
/// Single records, offset commits and markers are smaller than this.
constexpr size_t kMaxSmallAppendBytes = 32UZ * 1024;
/// Under a backlog, the Java producer's default batch of 16 KiB must not count as small, or it would form no runs.
constexpr size_t kMaxSmallAppendBytesInBacklog = 8UZ * 1024;
/// More small appends are expected for so much commit time after one.
constexpr Duration kSmallAppendInterval = std::chrono::seconds(2);

// Runs.
/// In smallest runs: the size that the queue waits for, because a run that barely qualifies saves nothing.
constexpr double kWantedRun = 2.5;
/// In smallest runs: the most that one log may take out of turn. A cloud volume splits a larger write anyway.
constexpr size_t kMaxRun = 10;
/// In latencies: the longest wait for runs to grow, which covers a producer's requests in flight.
constexpr int kMaxGatherTime = 48;
/// In latencies: a pause in arrivals this long means that the producers wait for their responses.
constexpr int kMaxArrivalGap = 4;

// Stalls.
/// A device that is merely slow has stalled only after so many times its last commit.
constexpr int kStallCommits = 4;
/// Also after very slow commits, the queue opens long before the timeouts of clients.
constexpr Duration kMaxStallTime = 10 * CommitPlanner::kMinStallTime;

}  // namespace

CommitPlanner::CommitPlanner(const StorageSettings& settings)
    : settings_(settings),
      min_window_bytes_(
          settings.commit_window_bytes.value_or(settings.chunk_bytes / kMinWindowFraction)),
      max_window_bytes_(settings.commit_window_bytes.value_or(settings.chunk_bytes)),
      device_(settings.chunk_bytes / kLargeCommitFraction),
      backlog_(device_, settings.direct_write_min_bytes.value_or(0)),
      since_small_append_(kSmallAppendInterval) {
    CHECK(0 < min_window_bytes_ && min_window_bytes_ <= max_window_bytes_,
          "the window always admits something");
}

void CommitPlanner::note_entry(size_t bytes, Instant now) {
    if (is_idle()) {
        progress_time_ = now;
        idle_time_ = now - std::min(idle_since_, now);
    }
    waiting_bytes_ += bytes;
}

void CommitPlanner::note_synced_append(size_t bytes, Instant now) {
    CHECK(bytes <= waiting_bytes_, "an append is an entry first");
    if (is_small(bytes, now)) since_small_append_ = {};
    if (!can_share()) return;
    ++arrivals_.appends;
    arrivals_.bytes += bytes;
    const Duration elapsed = now - arrivals_.since;
    if (elapsed <= kSharingPeriod * device_.latency()) return;
    // A shared commit takes one latency. The other shards are assumed to have the same load.
    const double per_commit = settings_.shards * static_cast<double>(device_.latency().count()) /
                              static_cast<double>(elapsed.count());
    const double max_bytes =
        std::min(kMaxSharedCommitBytes, kMaxSharedBytesPerShard * (settings_.shards - 1));
    is_sharing_worthwhile_ = static_cast<double>(arrivals_.appends) * per_commit >=
                                 settings_.shared_commit_min_appends &&
                             static_cast<double>(arrivals_.bytes) * per_commit <= max_bytes;
    arrivals_ = {.since = now};
}

void CommitPlanner::begin_commit(size_t bytes, Instant now) {
    CHECK(!running_bytes_, "one commit runs at a time");
    CHECK(bytes <= waiting_bytes_, "a commit has entries that were waiting");
    waiting_bytes_ -= bytes;
    running_bytes_ = bytes;
    progress_time_ = now;
}

Duration CommitPlanner::end_commit(Route route, bool is_zeroed, Duration shard_busy, Instant now) {
    CHECK(running_bytes_, "only a running commit ends");
    const CommitSample commit{.bytes = running_bytes(),
                              .route = route,
                              .idle = std::exchange(idle_time_, {}),
                              .took = now - progress_time_,
                              .shard_busy = shard_busy,
                              .is_full = static_cast<double>(running_bytes() + waiting_bytes_) >=
                                         kFullWindow * static_cast<double>(window_bytes()),
                              .is_zeroed = is_zeroed};
    running_bytes_.reset();
    idle_since_ = now;
    since_small_append_ += commit.took;
    device_.note_commit(commit);
    if (settings_.follows_device) backlog_.note_commit(commit, now);
    return commit.took;
}

bool CommitPlanner::can_share() const {
    return settings_.shards > 1 && device_.latency() > settings_.shared_commit_min_latency;
}

bool CommitPlanner::shares_commits() const { return is_sharing_worthwhile_ && can_share(); }

std::optional<size_t> CommitPlanner::min_direct_bytes(const JournalGroup& group,
                                                      Instant now) const {
    CHECK(group.sealed, "the route is chosen for a complete group");
    // This is a rule of safety: replay takes no shared piece in place of a torn direct write.
    if (!settings_.direct_write_min_bytes || group.is_shared) return std::nullopt;
    // No request waits for the commit of relaxed batches, so they take the cheaper route without a backlog.
    const bool is_relaxed = group.has_relaxed && !group.has_synced;
    if (settings_.follows_device && !is_relaxed && !has_backlog(now)) return std::nullopt;
    return backlog_.min_run_bytes();
}

Instant CommitPlanner::commit_time(const JournalGroup& group) const {
    CHECK(!group.durable, "a group is committed once");
    if (group.is_urgent || group.sealed || waiting_bytes_ >= window_bytes()) return kAtOnce;
    if (!group.has_relaxed)
        return progress_time_ + std::min(kSharedInterval * device_.latency(), kMaxSharedInterval);
    return progress_time_ +
           (waiting_bytes_ < kMinRelaxedBulkBytes ? kRelaxedInterval : kRelaxedBulkInterval);
}

/// A follower fetches again only when its records are durable. So the response arrives just after the next commit has
/// begun, and the streams of several leaders would alternate, each with a commit of its own.
Duration CommitPlanner::follower_pause() const {
    const Duration took = device_.last_commit_time();
    return took < kMinCommitTimeToPause ? Duration() : std::min(took / 2, kMaxPause);
}

bool CommitPlanner::is_small(size_t bytes, Instant now) const {
    return bytes <= (has_backlog(now) ? kMaxSmallAppendBytesInBacklog : kMaxSmallAppendBytes);
}

bool CommitPlanner::expects_small_appends() const {
    return since_small_append_ < kSmallAppendInterval;
}

size_t CommitPlanner::window_bytes() const {
    const double speed = device_.speed();
    if (!expects_small_appends() || speed == 0) return max_window_bytes_;
    const std::chrono::duration<double> time =
        kWindowTransferTime + kWindowFixedCosts * device_.fixed_cost(device_.route());
    const double bytes = speed * time.count();
    if (bytes >= static_cast<double>(max_window_bytes_)) return max_window_bytes_;
    return std::max(static_cast<size_t>(bytes), min_window_bytes_);
}

/// It is zero if a wait for larger runs would gain nothing, or would be too short for a timer.
size_t CommitPlanner::wanted_run_bytes(Instant now) const {
    if (!has_backlog(now) || kMaxArrivalGap * device_.latency() < kTimerResolution) return 0;
    return static_cast<size_t>(kWantedRun * static_cast<double>(backlog_.min_run_bytes()));
}

Entrance CommitPlanner::entrance(size_t bytes, const QueueState& queue, Instant now) const {
    const size_t window = window_bytes();
    const bool needs_no_run = is_small(bytes, now) || bytes >= wanted_run_bytes(now);
    if (queue.logs == 0 && !queue.lacks_capacity && needs_no_run &&
        waiting_bytes_ + queue.admitted_bytes < window)
        return Entrance::open;
    const bool skips =
        is_small(bytes, now) && queue.skipped_bytes + bytes <= window / kShortCommitFraction;
    return skips ? Entrance::skips_queue : Entrance::waits;
}

Instant CommitPlanner::gathers_until(const QueueState& queue, Instant now) const {
    if (queue.bytes >= queue.logs * wanted_run_bytes(now)) return kAtOnce;
    return std::min(queue.oldest_arrival + kMaxGatherTime * device_.latency(),
                    queue.newest_arrival + kMaxArrivalGap * device_.latency());
}

AdmissionPlan CommitPlanner::plan_admission(const QueueState& queue, Instant now) const {
    CHECK(queue.logs > 0 && queue.bytes > 0, "a plan is for batches that wait");
    CHECK(queue.admitted_bytes == 0, "the previous plan was carried out");
    if (!is_idle() && now >= stall_time()) return {.window_bytes = AdmissionPlan::kUnlimited};
    if (const Instant until = gathers_until(queue, now); now < until)
        return {.is_gathering = true, .expires_at = until};

    const size_t window = window_bytes();
    const size_t max_run = kMaxRun * backlog_.min_run_bytes();
    // With few logs, the fair order gives large runs too.
    const bool takes_runs = has_backlog(now) && queue.logs * max_run > window;
    const bool lets_runs_grow =
        takes_runs && wanted_run_bytes(now) > 0 && queue.bytes < queue.logs * max_run;
    const bool waits_for_commit = (lets_runs_grow || expects_small_appends()) &&
                                  running_bytes() > window / kShortCommitFraction;
    return {.window_bytes = waits_for_commit ? 0 : window,
            .used_bytes = waiting_bytes_,
            .max_run_bytes = takes_runs ? max_run : 0,
            .needs_one_group = has_backlog(now),
            .expires_at = stall_time()};
}

Instant CommitPlanner::stall_time() const {
    return progress_time_ +
           std::clamp(kStallCommits * device_.last_commit_time(), kMinStallTime, kMaxStallTime);
}

}  // namespace ottla::storage

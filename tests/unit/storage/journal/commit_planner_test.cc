// SPDX-License-Identifier: Apache-2.0
// The planner's decisions, without a disk.
// covers storage/journal/admission_plan storage/journal/backlog_detector storage/journal/device_model
#include "storage/journal/commit_planner.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "tests/unit/storage/journal/recorded_loads.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

StorageSettings default_settings(uint32_t shards = 1, size_t chunk_bytes = 2UZ << 20U) {
    return {.chunk_bytes = chunk_bytes,
            .direct_write_min_bytes = 24'000,
            .follows_device = true,
            .shared_commit_min_appends = 2,
            .shards = shards};
}

struct Planned {
    explicit Planned(const StorageSettings& given = default_settings()) : settings(given) {}

    void commit(size_t bytes,
                Duration took,
                Route route = Route::journal,
                Duration shard_busy = {}) {
        planner.note_entry(bytes, now);
        planner.begin_commit(bytes, now);
        now = now + took;
        planner.end_commit(route, true, shard_busy, now);
    }
    /// A commit of `bytes` that has a small append.
    void commit_with_small(size_t bytes, Duration took) {
        planner.note_entry(1, now);
        planner.note_synced_append(1, now);
        planner.note_entry(bytes - 1, now);
        planner.begin_commit(bytes, now);
        now = now + took;
        planner.end_commit(Route::journal, true, {}, now);
    }
    /// The smallest run that a group of synced batches writes directly.
    [[nodiscard]] std::optional<size_t> min_direct_bytes() const {
        JournalGroup group;
        group.has_synced = group.sealed = true;
        return planner.min_direct_bytes(group, now);
    }
    [[nodiscard]] bool has_backlog() const { return planner.has_backlog(now); }
    /// A device with 1 ms of latency, whose large commits take 20 ms.
    void saturate() {
        commit(100, 1ms);
        while (!has_backlog()) commit(1'000'000, 20ms);
    }

    StorageSettings settings;
    CommitPlanner planner{settings};
    Instant now{1s};
};

/// The commits of a recording, again and again.
class Replay {
public:
    explicit Replay(const RecordedLoad& load) : text_(std::string(load.commits)) {}

    void next(Planned& planned, Route route) {
        int64_t idle = 0;
        size_t kilobytes = 0;
        int64_t took = 0;
        int64_t shard_busy = 0;
        if ((text_ >> std::ws).peek() == std::char_traits<char>::eof()) {
            text_.clear();
            text_.seekg(0);
        }
        char comma = 0;
        ASSERT_TRUE(text_ >> idle >> kilobytes >> took >> shard_busy >> comma);
        planned.now = planned.now + idle * 1us;
        planned.commit(kilobytes * 1000, took * 1us, route, shard_busy * 1us);
    }

private:
    std::istringstream text_;
};

struct Outcome {
    double backlog_share = 0;
    int changes = 0;
};

/// Two minutes of a load. Its commits come from the recording of the route that the planner has chosen.
Outcome replay(const RecordedLoad& through_journal, const RecordedLoad& direct) {
    Planned planned(default_settings(2));
    planned.commit(100, through_journal.latency);
    Replay journal_commits(through_journal);
    Replay direct_commits(direct);
    Outcome outcome;
    const Instant end = planned.now + 120s;
    while (planned.now < end && !testing::Test::HasFatalFailure()) {
        const Instant began = planned.now;
        const bool had_backlog = planned.has_backlog();
        (had_backlog ? direct_commits : journal_commits)
            .next(planned, had_backlog ? Route::direct : Route::journal);
        if (had_backlog)
            outcome.backlog_share += (planned.now - began) / std::chrono::duration<double>(120);
        outcome.changes += had_backlog == planned.has_backlog() ? 0 : 1;
    }
    return outcome;
}

// Recorded loads.

TEST(CommitPlanner, SettlesOnDirectWritesWhenACloudVolumeIsSaturated) {
    const Outcome outcome = replay(kVolumeBacklogThroughJournal, kVolumeBacklogDirect);
    EXPECT_GT(outcome.backlog_share, 0.99);
    EXPECT_EQ(outcome.changes, 1);
}

TEST(CommitPlanner, SettlesOnTheJournalWhenACloudVolumeKeepsUp) {
    EXPECT_EQ(replay(kVolumeSteady, kVolumeBacklogDirect).changes, 0);
}

TEST(CommitPlanner, ABusyCpuIsNotTakenForASlowDevice) {
    EXPECT_EQ(replay(kJavaDefaultsOnTmpfs, kJavaDefaultsOnTmpfs).changes, 0);
    EXPECT_EQ(replay(kBulkOnTmpfs, kBulkOnTmpfs).changes, 0);
    EXPECT_LT(replay(kJavaDefaultsOnDisk, kJavaDefaultsOnDisk).backlog_share, 0.05);
}

TEST(CommitPlanner, LongCommitsAreNoBacklogWhileTheShardIsRunning) {
    for (const Duration shard_busy : {9ms, 2ms}) {
        Planned planned;
        planned.commit(100, 50us);
        for (int i = 0; i < 100; ++i) planned.commit(2'000'000, 10ms, Route::journal, shard_busy);
        EXPECT_EQ(planned.has_backlog(), shard_busy == 2ms);
    }
}

// Route.

TEST(CommitPlanner, ALoadThatFitsOnlyIfItIsWrittenOnceSeldomTriesTheJournal) {
    Planned planned;
    planned.commit(100, 1ms);
    Duration in_journal{};
    while (planned.now.since_start < 600s) {
        if (planned.has_backlog()) {
            planned.commit(300'000, 3ms, Route::direct);
        } else {
            planned.commit(600'000, 10ms);
            in_journal += 10ms;
        }
    }
    EXPECT_GT(in_journal, 200ms);
    EXPECT_LT(in_journal, 2s);
}

TEST(CommitPlanner, CommitsThatKeepMeetingFlushesAreABacklogAndOneStallIsNot) {
    for (const int slow_every : {4, 1000}) {
        Planned planned;
        bool had_backlog = false;
        for (int i = 1; i < 1500; ++i) {
            planned.commit(256'000, i % slow_every == 0 ? slow_every * 3ms : 1ms);
            had_backlog = had_backlog || planned.has_backlog();
        }
        EXPECT_EQ(had_backlog, slow_every == 4);
    }
}

enum class Gap : uint8_t { idle, small_commit, lack_of_memory };

/// On a device with 1 ms of latency, there are 3 ms between large commits.
bool finds_backlog(Duration took, Gap gap) {
    Planned planned;
    planned.commit(100, 1ms);
    for (int i = 0; i < 100 && !planned.has_backlog(); ++i) {
        planned.commit(500'000, took);
        if (gap == Gap::lack_of_memory) planned.planner.note_lack_of_memory();
        if (gap == Gap::small_commit) planned.commit(100, 3ms);
        if (gap != Gap::small_commit) planned.now = planned.now + 3ms;
    }
    return planned.has_backlog();
}

TEST(CommitPlanner, OnlyAnIdleJournalWithFairlyShortCommitsShowsThatTheClientsAreTheLimit) {
    EXPECT_FALSE(finds_backlog(8ms, Gap::idle));
    EXPECT_TRUE(finds_backlog(16ms, Gap::idle));
    EXPECT_TRUE(finds_backlog(8ms, Gap::small_commit));
    EXPECT_TRUE(finds_backlog(8ms, Gap::lack_of_memory));
}

TEST(CommitPlanner, ADeviceThatHasBecomeSlowerHasNoBacklog) {
    Planned planned;
    planned.commit(100, 50us);
    for (int i = 0; i < 150; ++i) {
        const bool is_direct = planned.has_backlog();
        planned.commit(64'000, is_direct ? 3ms : 1ms, is_direct ? Route::direct : Route::journal);
    }
    EXPECT_EQ(planned.planner.device().latency(), 1ms);
    EXPECT_FALSE(planned.has_backlog());
}

TEST(CommitPlanner, ADeviceThatIsShortOfOperationsKeepsSmallRunsInTheJournal) {
    constexpr size_t kRun = 40'000;
    Planned planned;
    planned.commit(100, 5ms);
    int direct_commits = 0;
    for (int i = 0; i < 5000; ++i) {
        const bool is_direct = planned.min_direct_bytes().value_or(SIZE_MAX) <= kRun;
        direct_commits += is_direct ? 1 : 0;
        planned.commit(50 * kRun, is_direct ? 250ms : 40ms,
                       is_direct ? Route::direct : Route::journal);
    }
    EXPECT_GT(direct_commits, 0);
    EXPECT_LT(direct_commits, 400);
}

TEST(CommitPlanner, DirectCommitsDoNotLoseAgainstABurstThroughTheJournal) {
    Planned planned;
    planned.commit(100, 1ms);
    for (int i = 0; i < 100; ++i) planned.commit(1'000'000, 2ms);
    for (int i = 0; i < 200; ++i) planned.commit(2'000'000, 32ms, Route::direct);
    EXPECT_EQ(planned.min_direct_bytes(), 24'000U);
}

TEST(CommitPlanner, AConfiguredSizeOfDirectWritesIgnoresTheDevice) {
    StorageSettings settings = default_settings();
    settings.follows_device = false;
    Planned planned(settings);
    planned.commit(100, 5ms);
    for (int i = 0; i < 200; ++i) {
        ASSERT_EQ(planned.min_direct_bytes(), 24'000U);
        planned.commit(2'000'000, i < 20 ? 40ms : 250ms, i < 20 ? Route::journal : Route::direct);
    }
}

TEST(CommitPlanner, RelaxedGroupsNeedNoBacklogForDirectWritesAndSharedOnesNeverHaveThem) {
    Planned planned;
    JournalGroup group;
    group.has_relaxed = group.sealed = true;
    EXPECT_TRUE(planned.planner.min_direct_bytes(group, planned.now));
    group.has_synced = true;
    EXPECT_FALSE(planned.planner.min_direct_bytes(group, planned.now));
    planned.saturate();
    EXPECT_TRUE(planned.planner.min_direct_bytes(group, planned.now));
    group.is_shared = true;
    EXPECT_FALSE(planned.planner.min_direct_bytes(group, planned.now));
}

bool shares(uint32_t shards, Duration latency, size_t bytes, Duration interval) {
    Planned planned(default_settings(shards));
    planned.commit(100, latency);
    for (int i = 0; i < 500; ++i) {
        planned.now = planned.now + interval;
        planned.planner.note_entry(bytes, planned.now);
        planned.planner.note_synced_append(bytes, planned.now);
    }
    return planned.planner.shares_commits();
}

TEST(CommitPlanner, OnlyManySmallAppendsOfSeveralShardsOnASlowDeviceShareCommits) {
    EXPECT_TRUE(shares(8, 1ms, 100, 1ms));
    EXPECT_FALSE(shares(1, 1ms, 100, 200us));
    EXPECT_FALSE(shares(8, 200us, 100, 200us));
    EXPECT_FALSE(shares(8, 1ms, 16'000, 1ms));
    EXPECT_FALSE(shares(8, 1ms, 100, 1s));
    EXPECT_FALSE(shares(2, 1ms, 15'000, 1ms));
}

// Timing.

TEST(CommitPlanner, OnlyAGroupThatNoRequestWaitsForIsDeferred) {
    Planned planned;
    planned.commit(100, 1ms);
    CommitPlanner& planner = planned.planner;
    planner.note_entry(100, planned.now);
    JournalGroup group;
    EXPECT_EQ(planner.commit_time(group), planned.now + 128ms);
    group.has_relaxed = true;
    EXPECT_EQ(planner.commit_time(group), planned.now + 10ms);
    planner.note_entry(100'000, planned.now + 5ms);
    EXPECT_EQ(planner.commit_time(group), planned.now + 200ms);
    group.is_urgent = true;
    EXPECT_EQ(planner.commit_time(group), CommitPlanner::kAtOnce);
    group.is_urgent = false;
    planner.note_entry(planner.window_bytes(), planned.now + 6ms);
    EXPECT_EQ(planner.commit_time(group), CommitPlanner::kAtOnce);
}

TEST(CommitPlanner, AFollowerPausesOnlyOnASlowDeviceAndOnlyBriefly) {
    Planned planned;
    planned.commit(100, 1ms);
    EXPECT_EQ(planned.planner.follower_pause(), 0ms);
    planned.commit(100, 10s);
    EXPECT_EQ(planned.planner.follower_pause(), 2ms);
}

// Admission.

/// The window after a while on a disk with this fixed cost and speed.
size_t settled_window(Duration fixed_cost, int64_t nanoseconds_per_byte) {
    Planned planned(default_settings(1, 8'000'000));
    for (int i = 0; i < 300; ++i) {
        const size_t bytes = i < 150 || i % 2 == 0 ? 100 : planned.planner.window_bytes();
        planned.commit_with_small(
            bytes, fixed_cost + Duration(static_cast<int64_t>(bytes) * nanoseconds_per_byte));
    }
    return planned.planner.window_bytes();
}

TEST(CommitPlanner, TheWindowFollowsTheDiskAndKeepsTheFixedCostSmall) {
    EXPECT_NEAR(static_cast<double>(settled_window(100us, 2)), 5'150'000, 50'000);
    EXPECT_NEAR(static_cast<double>(settled_window(10ms, 10)), 4'000'000, 50'000);
    EXPECT_EQ(settled_window(100us, 100), 2'000'000U);
    EXPECT_EQ(settled_window(100us, 0), 8'000'000U);
}

TEST(CommitPlanner, WaitingForOtherJournalsIsNoFixedCost) {
    Planned planned;
    planned.commit(10, 100us);
    for (int i = 0; i < 100; ++i) {
        planned.commit_with_small(10, 30ms);
        planned.commit(planned.planner.window_bytes(), 40ms);
    }
    EXPECT_EQ(planned.planner.window_bytes(), planned.settings.chunk_bytes / 4);
}

TEST(CommitPlanner, TheWindowIsLargestWhileNoSmallAppendWaits) {
    Planned planned;
    planned.commit(10, 1us);
    planned.commit_with_small(1'000'000, 1s);
    EXPECT_LT(planned.planner.window_bytes(), planned.settings.chunk_bytes);
    planned.commit(1'000'000, 1s);
    EXPECT_EQ(planned.planner.window_bytes(), planned.settings.chunk_bytes);
}

TEST(CommitPlanner, SmallBatchesSkipTheQueueUpToAQuarterOfTheWindow) {
    const Planned planned;
    const auto entrance = [&](size_t bytes, const QueueState& queue) {
        return planned.planner.entrance(bytes, queue, planned.now);
    };
    const size_t window = planned.planner.window_bytes();
    EXPECT_EQ(entrance(10 * window, {}), Entrance::open);
    EXPECT_EQ(entrance(100'000, {.admitted_bytes = window}), Entrance::waits);
    EXPECT_EQ(entrance(100'000, {.lacks_capacity = true}), Entrance::waits);
    EXPECT_EQ(entrance(100'000, {.bytes = 1, .logs = 1}), Entrance::waits);
    EXPECT_EQ(entrance(100, {.bytes = 1, .logs = 1}), Entrance::skips_queue);
    EXPECT_EQ(entrance(100, {.bytes = 1, .logs = 1, .skipped_bytes = window / 4}), Entrance::waits);
}

TEST(CommitPlanner, UnderABacklogTheQueueWaitsForRunsWhileBatchesKeepComing) {
    Planned planned;
    planned.saturate();
    const Instant now = planned.now;
    EXPECT_EQ(planned.planner.entrance(16'000, {}, now), Entrance::waits);
    QueueState queue{
        .bytes = 50UZ * 16'000, .logs = 50, .oldest_arrival = now, .newest_arrival = now};
    const AdmissionPlan waiting = planned.planner.plan_admission(queue, now);
    EXPECT_TRUE(waiting.is_gathering && !waiting.admits(0, 16'000, 1));
    EXPECT_TRUE(planned.planner.plan_admission(queue, waiting.expires_at).admits(0, 16'000, 1));
    queue.newest_arrival = now + 1s;
    EXPECT_FALSE(planned.planner.plan_admission(queue, now + 1s).is_gathering);
    queue = {.bytes = 50UZ * 64'000, .logs = 50, .oldest_arrival = now, .newest_arrival = now};
    const AdmissionPlan plan = planned.planner.plan_admission(queue, now);
    EXPECT_TRUE(plan.admits(0, 16'000, 4) && plan.needs_one_group);
    EXPECT_GE(plan.max_run_bytes, 64'000U);
    EXPECT_FALSE(plan.admits(plan.window_bytes - 32'000, 16'000, 4)) << "a run is not split";
}

TEST(CommitPlanner, AStalledCommitOpensTheQueueAndASlowDeviceGetsMoreTime) {
    for (const auto& [took, stall] : {std::pair(1ms, 250ms), {200ms, 800ms}, {10'000ms, 2500ms}}) {
        Planned planned;
        planned.commit(100, took);
        planned.planner.note_entry(4'000'000, planned.now);
        planned.planner.begin_commit(2'000'000, planned.now);
        const QueueState queue{.bytes = 1'000'000, .logs = 1};
        const AdmissionPlan plan = planned.planner.plan_admission(queue, planned.now);
        EXPECT_FALSE(plan.admits(0, 1'000'000, 1));
        EXPECT_EQ(plan.expires_at, planned.now + stall);
        EXPECT_TRUE(planned.planner.plan_admission(queue, plan.expires_at)
                        .admits(1UZ << 30U, 1'000'000, 1));
    }
}

}  // namespace
}  // namespace ottla::storage::test

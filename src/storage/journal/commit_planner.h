// SPDX-License-Identifier: Apache-2.0
// CommitPlanner: all decisions on the way from an append to its acknowledgement, for one journal. Journal and
// JournalAdmission carry them out. state/log_ends.h tells what survives on each route. The figures below hold for
// a broker's default settings (config/storage_settings.cc).
//
// The *latency* is the duration of a small commit (device_model.h). A *run* is all batches of one log in one group.
//
// ROUTE. The first row that fits a load applies:
//
//   load                                                       acknowledged after                    device writes of a byte
//   1  Relaxed logs.                                           an unsynced copy (early_copy.h)       2; 1 as in row 3
//   2  Several shards, and a latency above 0.5 ms. In one      one synced write for all shards       3
//      latency they get at least two appends, and at most      (shared_writer.h)
//      32 KiB together (16 KiB for two shards).
//   3  The device has a backlog (backlog_detector.h), and      synced writes to the segments and     1
//      the log has a run of at least 24 KiB.                   the journal (flush/direct_writer.h)
//   4  Any other load: rare records, small batches, and        one synced write to the journal.      2
//      large ones while the device keeps up.                   The flusher fills the segments later.
//
// Rows 3 and 4 are chosen for each log, so one commit can have both. A group of only relaxed batches writes its runs
// directly without a backlog. A follower's records take the same routes as a producer's.
// ottla.direct.write.min.bytes makes row 3 apply from that size on, with or without a backlog.
//
// TIMING. A group is committed as soon as the one before is durable, with these exceptions:
//
//   the group                                                  waits for more entries
//   It has relaxed batches, and only rows 1 and 2.             10 ms, or 200 ms once it has 32 KiB. A power cut takes them.
//   It has only row 2.                                         128 latencies
//   It follows a follower's commit of 1.5 ms or more.          up to 2 ms
//   Under a backlog, batches were just admitted for it.        until those are appended
//
// ADMISSION. Only one *window* of bytes may wait for the next commit, and a full window ends the waits of the first two
// rows above. Further batches wait in a fair queue (disk/journal_admission.h). The window is a chunk of journal memory, 1 or 2 MiB.
//
//  - Small appends, up to 32 KiB or 8 KiB under a backlog, may skip the queue. While there are any, they get a commit of
//    their own between two large ones, and the window shrinks to what the device commits in 10 ms plus four small commits.
//  - Under a backlog, the batches of one log are admitted together. If the latency is 0.25 ms or more, the queue also waits
//    for runs of 60 KiB, for as long as batches keep arriving, and at most for 48 latencies.
// pure
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "ottla/types.h"
#include "storage/journal/admission_plan.h"
#include "storage/journal/backlog_detector.h"
#include "storage/journal/device_model.h"
#include "storage/journal/journal_memory.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class CommitPlanner {
public:
    static constexpr Instant kAtOnce{};
    /// A journal without progress for so long opens its queue, so that appends get their usual errors and timeouts.
    static constexpr Duration kMinStallTime = std::chrono::milliseconds(250);

    /// `settings` outlives the planner.
    explicit CommitPlanner(const StorageSettings& settings);
    CommitPlanner(const CommitPlanner&) = delete;
    CommitPlanner& operator=(const CommitPlanner&) = delete;

    // Inputs. One commit runs at a time.
    void note_entry(size_t bytes, Instant now);
    /// The newest entry is a batch of `bytes` that is acknowledged only after a sync.
    void note_synced_append(size_t bytes, Instant now);
    /// An append has to wait for journal memory, so a journal without entries is not idle.
    void note_lack_of_memory() { idle_since_ = kNever; }
    void begin_commit(size_t bytes, Instant now);
    /// The arguments are those of CommitSample. It returns the duration of the commit.
    Duration end_commit(Route route, bool is_zeroed, Duration shard_busy, Instant now);

    // Route.
    [[nodiscard]] bool shares_commits() const;
    [[nodiscard]] bool has_backlog(Instant now) const { return backlog_.has_backlog(now); }
    /// Logs with so many bytes in `group` write them to their segments. Without a value, no log does.
    [[nodiscard]] std::optional<size_t> min_direct_bytes(const JournalGroup& group,
                                                         Instant now) const;

    // Timing.
    /// When the commit of `group` begins, if the groups before it are durable.
    [[nodiscard]] Instant commit_time(const JournalGroup& group) const;
    /// How long the open group waits after a commit of replicated records.
    [[nodiscard]] Duration follower_pause() const;

    // Admission.
    [[nodiscard]] size_t window_bytes() const;
    [[nodiscard]] Entrance entrance(size_t bytes, const QueueState& queue, Instant now) const;
    [[nodiscard]] AdmissionPlan plan_admission(const QueueState& queue, Instant now) const;
    /// From this time on, the journal counts as stalled unless another commit begins.
    [[nodiscard]] Instant stall_time() const;

    [[nodiscard]] const DeviceModel& device() const { return device_; }
    [[nodiscard]] size_t running_bytes() const { return running_bytes_.value_or(0); }

private:
    /// The synced appends since the last decision on shared commits.
    struct Arrivals {
        Instant since{};
        size_t appends = 0;
        size_t bytes = 0;
    };

    [[nodiscard]] bool is_idle() const { return waiting_bytes_ == 0 && !running_bytes_; }
    [[nodiscard]] bool can_share() const;
    [[nodiscard]] bool is_small(size_t bytes, Instant now) const;
    [[nodiscard]] bool expects_small_appends() const;
    [[nodiscard]] size_t wanted_run_bytes(Instant now) const;
    [[nodiscard]] Instant gathers_until(const QueueState& queue, Instant now) const;

    const StorageSettings& settings_;
    const size_t min_window_bytes_;
    const size_t max_window_bytes_;
    DeviceModel device_;
    BacklogDetector backlog_;
    /// The entries whose commit has not begun, and those of the running commit.
    size_t waiting_bytes_ = 0;
    std::optional<size_t> running_bytes_;
    /// When the last commit began, or an idle journal got an entry.
    Instant progress_time_{};
    /// When the last commit ended, unless an append has lacked memory since.
    Instant idle_since_ = kNever;
    /// The idle time since then.
    Duration idle_time_{};
    /// The commit time since the last small append.
    Duration since_small_append_;
    Arrivals arrivals_;
    bool is_sharing_worthwhile_ = false;
};

}  // namespace ottla::storage

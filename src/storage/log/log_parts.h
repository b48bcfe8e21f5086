// SPDX-License-Identifier: Apache-2.0
// LogParts: what a Log is made of, for the files that work on it. Each part owns what it says and
// keeps its own invariant; what needs several of them at once is a function here, or in a header
// named after what it does. Nobody outside storage/ includes it.
//
//   ends        log_ends.h            where the log begins and ends, and how much is on the disk
//   segments    segment_list.h        its segments, in order
//   flush       flush_state.h         batches in journal memory, and which of them are in files
//   producers   producer_state.h      idempotent and transactional producers
//   snapshots   producer_snapshots.h  the files that their state is rebuilt from
//   epochs      log_epochs.h          who led when, and whether the file says so
//   journal     log_journal.h         the log's entries and marks in the journal
//   effects     file_effects.h        what memory has done and the files do not show
//   lane        log_lane.h            the one queue for everything that is done to files
//   direct      direct_segment.h      its active segment, while journal groups write to it
//   folder      log_folder.h          small files, names, and what of them is not synced
//   indexes     log_indexes.h         of segments: loaded, doubted, rebuilt
//   damage      log_damage.h          where records cannot be read
//
// Two may wait for each other in one order only: who needs both takes `shape` before the lane.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "ottla/sync.h"
#include "storage/directory/log_store.h"
#include "storage/flush/direct_segment.h"
#include "storage/flush/log_folder.h"
#include "storage/flush/log_lane.h"
#include "storage/log/log.h"
#include "storage/log/log_indexes.h"
#include "storage/read/log_damage.h"
#include "storage/segment/producer_state.h"
#include "storage/state/file_effects.h"
#include "storage/state/flush_state.h"
#include "storage/state/log_ends.h"
#include "storage/state/log_epochs.h"
#include "storage/state/log_journal.h"
#include "storage/state/producer_snapshots.h"
#include "storage/state/segment_list.h"

namespace ottla::storage {

class LogMove;
struct BatchPlace;
class ShardDirectory;

/// The cleaner's notes (upkeep/log_cleaner.h).
struct CleaningState {
    /// Where the last cleaning ended.
    Offset end = kNoOffset;
    /// A swap of segments is under way: their files are neither the old ones nor the new one.
    bool swapping = false;
    /// What a crashed cleaning left may still be there: nobody has listed the folder.
    bool may_have_leftovers = false;
    /// Why the last cleaning failed.
    std::optional<Error> failure;
};

/// A move to another directory (log_move.h).
struct MoveState {
    /// The move of this log, if there is one.
    LogMove* current = nullptr;
    /// This is the copy: nobody but the move knows about it, its folder has `-future` behind its name.
    bool is_copy = false;
    /// Its copy is about to take its place: appends have to wait.
    bool holds_appends = false;
};

/// In which of its lists the ShardDirectory has the log; nobody else touches them.
struct DirectoryLists {
    bool queued = false;   ///< of logs that have something to flush
    bool ready = false;    ///< ... a whole piece
    bool dirty = false;    ///< for the next checkpoint
    bool stalled = false;  ///< its lane met a full disk
};

struct LogParts {
    LogParts(LogIdentity who, const LogConfig& settings, ShardDirectory& directory);
    LogParts(const LogParts&) = delete;
    LogParts& operator=(const LogParts&) = delete;

    LogIdentity identity;
    LogConfig config;
    ShardDirectory& home;
    Log* self = nullptr;
    LogObserver* observer = nullptr;
    /// Nobody may use it any more; its files are on their way out.
    bool deleted = false;
    /// Whoever waits inside one of the log's tasks; deletion waits for them.
    Gate users;
    /// Truncation, or a swap of segments: whoever holds it.
    Budget shape;

    LogEnds ends;
    SegmentList segments;
    FlushState flush;
    ProducerState producers;
    ProducerSnapshots snapshots;
    LogEpochs epochs;
    LogJournal journal;
    FileEffects effects;
    LogLane lane;
    DirectSegment direct;
    LogFolder folder;
    LogIndexes indexes;
    LogDamage damage;
    CleaningState cleaning;
    MoveState move;
    DirectoryLists lists;

    [[nodiscard]] Status usable() const;
    [[nodiscard]] std::string path_of(std::string_view name) const;
    [[nodiscard]] SegmentLimits limits() const;
    /// Every record in the file of that segment is below it.
    [[nodiscard]] Offset limit_of(size_t index) const;
    /// Up to where the file of `segment` may be read.
    [[nodiscard]] uint64_t readable_end(const Segment& segment) const;

    void add_segment(Offset base);
    /// The next batch begins another segment, at `base`; its entry says so (snapshot_follows).
    void roll_segment(Offset base);
    /// Starts a new segment at `offset`, to which the log's end leaps.
    void roll_to(Offset offset);
    /// The log's start goes into the journal, then the segments below it go.
    void release_head();
    void advance_durable(Offset end);
    /// The batch is in its file, or will never be: the journal and the disk's account let go of it.
    void release(const TailBatch& batch);
    /// The run is in its file.
    void finish_run(const FlushRun& run);

    // log_role.cc
    /// Of an emptied log: it goes on at `offset`, as one that never had anything below.
    void leap_to(Offset offset);

    // log_truncate.cc
    Task<Status> truncate(Offset offset);

    // log_erase.cc
    /// The journal says that the log is gone, then its folder gets another name, which is the answer:
    /// to be removed by the caller, who drops the log first. Nothing: it had no folder.
    Task<Result<std::optional<std::string>>> erase();

    // log_catalogue.cc
    /// Where its ends are, without the picture.
    [[nodiscard]] CatalogueEntry basic_entry() const;
    [[nodiscard]] CatalogueEntry entry() const;

private:
    void cut(const BatchPlace& place);
    Task<Status> find_largest_time();
    [[nodiscard]] Error passed_by_start(Offset offset) const;
    void drop_unflushed();
};

}  // namespace ottla::storage

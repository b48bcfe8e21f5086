// SPDX-License-Identifier: Apache-2.0
// LogState: one log in memory. Every change happens at once: it updates the contents, adds an entry to the journal, and
// leaves a backlog for the files, which storage/flush works off. Nothing here waits or touches a file.
//
// Invariants: the contents change only through this class, except while the log is loading. The starts and the end
// change only by applying a journal entry, as in a replay, and a change of several entries is in one group. Each change that a crash must
// not undo has its journal entry before its file effect. Journal memory and disk space that a batch or an effect has
// reserved are released exactly once.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/directory_context.h"
#include "storage/disk/directory_space.h"
#include "storage/segment/producer_state.h"
#include "storage/state/append_request.h"
#include "storage/state/file_effects.h"
#include "storage/state/flush_state.h"
#include "storage/state/log_ends.h"
#include "storage/state/log_epochs.h"
#include "storage/state/log_journal.h"
#include "storage/state/producer_snapshots.h"
#include "storage/state/segment_list.h"

namespace ottla::storage {

/// Where a batch lies, in a file or only noted.
struct BatchPlace {
    std::shared_ptr<Segment> segment;
    uint64_t position = 0;
    Offset base{0};
};

/// All that a truncation needs from the files. It is read beforehand, so that the log changes in one step.
struct Truncation {
    /// The first batch that goes.
    BatchPlace place;
    /// These two are of the batches that stay. The timestamp is the largest in the segment of `place`.
    ProducerState producers;
    TimeIndex::Entry largest_time;
};

/// What a start has to find out about a log.
struct LogContents {
    LogEnds ends;
    SegmentList segments;
    LogEpochs epochs;
    ProducerState producers;
    /// Where the last compaction ended.
    Offset cleaned_end = kNoOffset;
};

/// A log's part in a move to another directory.
enum class MoveRole : uint8_t {
    none,
    source,
    held_source,  ///< Appends wait, because the copy is about to take over.
    copy,
};

class LogStateListener {
public:
    virtual void on_durable(Offset end) = 0;
    virtual void on_start_moved() = 0;
    virtual void on_truncated(Offset end) = 0;

protected:
    ~LogStateListener() = default;
};

class LogState {
public:
    /// It is loading, until `finish_loading` or `create`.
    LogState(LogIdentity identity,
             const LogConfig& config,
             DirectoryContext& directory,
             DirectorySpace& space,
             LogStateListener& listener);
    LogState(const LogState&) = delete;
    LogState& operator=(const LogState&) = delete;

    [[nodiscard]] DirectoryContext& directory() const { return directory_; }
    [[nodiscard]] DirectorySpace& space() const { return space_; }
    [[nodiscard]] const LogIdentity& identity() const { return identity_; }
    [[nodiscard]] std::string path_of(std::string_view name) const;
    [[nodiscard]] const LogConfig& config() const { return config_; }
    [[nodiscard]] const LogEnds& ends() const { return log_.ends; }
    [[nodiscard]] const SegmentList& segments() const { return log_.segments; }
    [[nodiscard]] const LogEpochs& epochs() const { return log_.epochs; }
    [[nodiscard]] const ProducerState& producers() const { return log_.producers; }
    [[nodiscard]] Offset last_stable_offset() const;
    /// The part of a segment that is in its file.
    [[nodiscard]] SealedSegment flushed_part(size_t index) const;
    /// The indexes of a sealed segment may be dropped from now on.
    void release_indexes(SegmentSource& segment) const;

    // Lifetime.
    [[nodiscard]] LogContents& loading();
    void add_segment(Offset base);
    void finish_loading();
    /// A new, empty log. Its folder follows as a file effect.
    void create(Offset start);
    void configure(const LogConfig& config);
    /// Returns the journal entry of the deletion.
    JournalGroup& mark_deleted();
    [[nodiscard]] bool is_loading() const { return phase_ == Phase::loading; }
    [[nodiscard]] bool is_deleted() const { return phase_ == Phase::deleted; }
    [[nodiscard]] Status usable() const;

    // Records and ends; log.h describes them.
    Result<AppendResult> append(const AppendRequest& request);
    void advance_durable(Offset end);
    void note_high_watermark(Offset high_watermark);
    /// Starts a new segment at `offset`, which becomes the log end.
    void roll_to(Offset offset);
    /// The log starts and ends at `offset`, without any producers. `first` is its first batch, or null if it is empty.
    void restart(Offset offset, const BatchPlace* first);
    /// The local log starts and ends at `offset` with this state, which is in its files already (log/local_start.h).
    void restart_behind_remote(Offset log_start,
                               Offset offset,
                               LeaderEpochs epochs,
                               ProducerState producers);
    Status delete_before(Offset offset);
    void move_local_start(Offset offset);
    /// Journals both starts, after which the segments below the local one are removed.
    void release_head();
    void truncate(Truncation truncation);
    /// kNoLeaderEpoch: this replica no longer leads.
    void begin_epoch(LeaderEpoch epoch);
    void expire_producers(WallTime now);
    void note_refused(const BatchView& batch);
    /// An entry that does not change the log's shape.
    JournalGroup& add_entry(EntryKind kind, Offset offset);
    /// The newest journal group that has changed this log.
    [[nodiscard]] uint64_t marked_group() const { return journal_.marked_group(); }

    // The backlog, for storage/flush.
    [[nodiscard]] auto& flush(this auto& self) { return self.flush_; }
    [[nodiscard]] auto& effects(this auto& self) { return self.effects_; }
    [[nodiscard]] auto& snapshots(this auto& self) { return self.snapshots_; }
    [[nodiscard]] EpochFileState& epoch_file() { return log_.epochs; }
    /// The run is in its file.
    void finish_run(const FlushRun& run);
    void drop_backlog();
    /// The first segment lies below the log start.
    std::shared_ptr<Segment> take_first_segment();
    void begin_checkpoint(Offset max = Offset{INT64_MAX}) { log_.ends.begin_checkpoint(max); }
    void end_checkpoint() { log_.ends.end_checkpoint(); }

    // Compaction. During a swap, the files are neither the old segments nor the new one.
    JournalGroup& begin_swap(Offset end);
    void replace_segments(const std::vector<std::shared_ptr<Segment>>& old,
                          std::shared_ptr<Segment> fresh);
    void end_swap();
    [[nodiscard]] bool is_swapping() const { return is_swapping_; }
    [[nodiscard]] Offset cleaned_end() const { return log_.cleaned_end; }
    void set_cleaned_end(Offset end) { log_.cleaned_end = end; }

    // Moves.
    void set_move_role(MoveRole role) { move_role_ = role; }
    [[nodiscard]] bool is_copy() const { return move_role_ == MoveRole::copy; }
    [[nodiscard]] bool is_moving() const { return move_role_ != MoveRole::none && !is_copy(); }
    /// Copies what the records do not tell: epochs, producers and the high watermark.
    void copy_state_of(const LogState& source);
    /// Of a copy that skips records which the source has deleted.
    void forget_producers();
    /// Of a copy: it is the log once this entry is durable, and its folder is renamed after that.
    JournalGroup& commit_rename(const std::string& directory_name);
    void take_name(std::string directory_name);
    void succeed(LogState& source);

private:
    enum class Phase : uint8_t { loading, served, deleted };

    /// Which reserves a batch takes its space from.
    struct Reserved {
        bool in_segment = false;
        bool in_journal = false;
    };

    AppendResult store(const AppendRequest& request, Offset base, WallTime now, Reserved reserved);
    void roll_segment(Offset base);
    void journal_roll(Offset offset);
    /// Applies the entry, and adds it to the journal.
    JournalGroup& commit(const JournalEntry& entry);
    void move_starts(Offset log_start, Offset local_start);
    void cut(const BatchPlace& place);
    void release(const TailBatch& batch);

    LogIdentity identity_;
    LogConfig config_;
    DirectoryContext& directory_;
    DirectorySpace& space_;
    LogStateListener& listener_;
    Phase phase_ = Phase::loading;
    MoveRole move_role_ = MoveRole::none;
    bool is_swapping_ = false;
    LogContents log_;
    LogJournal journal_;
    FlushState flush_;
    FileEffects effects_;
    ProducerSnapshots snapshots_;
};

SegmentLimits segment_limits(const LogConfig& config);

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// MetadataLog: `__cluster_metadata-0` on the disk, in Kafka's files, outside the journal
// (DESIGN 7.2): a Kafka controller must be able to take it over even after kill -9.
//
//   <dir>/%020d.log .index .timeindex    segments; indexes come when one is rolled or closed
//   <dir>/%020d-%010d.checkpoint         snapshots; 0-0 is the bootstrap checkpoint
//   <dir>/leader-epoch-checkpoint        epoch and start offset of each leader
//   <dir>/partition.metadata  quorum-state
//
// The log shrinks: once a snapshot stands for its beginning, the next append begins a segment, a start reads the
// snapshot and the segments from there on, once, and what retention does not keep is removed
// (metadata_retention.h). Segments that a start did not read are left to Kafka's tools.
//
// Invariants: append returns when the batches, the names of their files and the epoch they begin
// are durable; one append at a time; what open() found was synced again before it returned, because
// a killed process leaves bytes that only the page cache knows. A torn tail is cut at open; damage
// before bytes that a later sync proves to be durable is `corrupt`, never cut; what proves that depends
// on who wrote last (LastWriter; the argument stands at proves_damage). After an error of
// append the log is of no use: the owner ends the process (a sync is not retried). Errors: corrupt
// (names file and position), io_error, no_space, not_found (never formatted).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "raft/metadata_retention.h"
#include "raft/quorum_history.h"
#include "raft/quorum_state.h"
#include "raft/snapshot.h"
#include "storage/directory/directory_sums.h"
#include "storage/segment/leader_epochs.h"
#include "storage/segment/segment.h"

namespace ottla::raft {

/// Sees what open() finds before a byte of it is changed, and may refuse it.
class LogInspector {
public:
    virtual Status found_snapshot(const Snapshot& snapshot) = 0;
    /// Each batch that the snapshot does not stand for, in order.
    virtual Status found_batch(const BatchView& batch) = 0;

protected:
    ~LogInspector() = default;
};

/// Who may have appended what open() finds at the end.
enum class LastWriter : uint8_t {
    ours,    ///< nobody but this program: the guard stood, or its clean stop is proven
    anybody  ///< perhaps Kafka's controller, which syncs less often
};

/// Copies of the batches that a start met, for whoever applies them: all, or none if they are more than memory
/// should hold (snapshots that are made in time keep them far below).
class FoundBatches {
public:
    void keep(const BatchView& batch);
    [[nodiscard]] bool has_metadata_records() const { return has_metadata_records_; }
    [[nodiscard]] std::vector<Buffer> take() { return std::exchange(batches_, {}); }

private:
    static constexpr size_t kMostBytes = 64UZ * 1024 * 1024;
    std::vector<Buffer> batches_;
    size_t bytes_ = 0;
    bool has_metadata_records_ = false;
};

/// A part of a snapshot's file, and how large the whole is.
struct SnapshotPiece {
    uint64_t size = 0;
    Buffer bytes;
};

class MetadataLog {
public:
    /// `inspector` may be null and is not kept. `known_end`: up to there the log was sound when it was
    /// closed, and nobody wrote since; what is missing or damaged of that is `corrupt` and never cut.
    static Task<Result<std::unique_ptr<MetadataLog>>> open(
        Ports ports,
        std::string directory,
        storage::SegmentLimits limits,
        LogInspector* inspector = nullptr,
        LastWriter writer = LastWriter::ours,
        std::optional<storage::MetadataEnd> known_end = {});

    /// The newest snapshot, where the rest of the log begins to matter.
    [[nodiscard]] const SnapshotId& snapshot_id() const { return snapshot_id_; }
    /// What open() found, each given once: the snapshot, and the batches behind it (FoundBatches), which read()
    /// has too.
    [[nodiscard]] Snapshot take_snapshot() { return std::exchange(snapshot_, {}); }
    [[nodiscard]] std::vector<Buffer> take_found() { return found_.take(); }
    /// From the snapshot and the control records of the log, as open() found them.
    [[nodiscard]] const QuorumHistory& quorum() const { return quorum_; }
    [[nodiscard]] const std::optional<QuorumState>& quorum_state() const { return quorum_state_; }
    /// What open() found proves it: a snapshot, or metadata records, which a controller writes only after its own first
    /// batch is committed.
    [[nodiscard]] bool has_committed_first_batch() const {
        return snapshot_id_.end > Offset{0} || found_.has_metadata_records();
    }
    [[nodiscard]] Offset end() const { return end_; }
    /// Where read() can begin.
    [[nodiscard]] Offset start() const {
        return segments_.empty() ? end_ : segments_.front()->base();
    }
    [[nodiscard]] LeaderEpoch last_epoch() const;
    [[nodiscard]] const storage::LeaderEpochs& epochs() const { return epochs_; }

    /// Written, synced, and every name durable when it returns; the first batch of an epoch before
    /// the next one is written, so that a batch tells that what lies before its epoch was synced.
    Task<Status> append(std::vector<Buffer> batches);
    Task<Status> write_quorum_state(QuorumState state, int16_t kraft_version, VoterSet voters);
    /// Whole batches from the one that holds `from`, about `max_bytes` and at least one, with their
    /// CRCs checked. Nothing at the end of the log. May run beside append, which shows what it has written; not
    /// beside anything that removes segments.
    Task<Result<std::vector<Buffer>>> read(Offset from, size_t max_bytes);
    /// Another leader's records win: those from `end` on, where a batch begins, go. Never what a snapshot stands
    /// for. Durable when it returns; a crash before that leaves more of them, without a gap.
    Task<Status> truncate_to(Offset end);
    /// `content` (encode_snapshot) stands for everything before `id.end`, which is committed. Durable when it
    /// returns. May run beside append; an error leaves the log as it was.
    Task<Status> store_snapshot(SnapshotId id, Buffer content);
    /// The same with a snapshot of the leader's that ends behind everything which is committed here. The log has
    /// nothing before it any more, and goes on there.
    Task<Status> begin_again(SnapshotId id, Buffer content);
    /// not_found if it was removed.
    Task<Result<SnapshotPiece>> read_snapshot(SnapshotId id, uint64_t position, size_t at_most);
    /// Removes what `retention` does not keep. May run beside append, one at a time.
    Task<Status> clean(MetadataRetention retention);
    /// Clean stop: the indexes of the active segment, synced.
    Task<Status> close();
    /// Where the newest segment ends.
    [[nodiscard]] std::optional<storage::MetadataEnd> file_end() const;

private:
    MetadataLog(Ports ports, std::string directory, storage::SegmentLimits limits);
    Task<Status> load(LogInspector* inspector);
    Task<Status> append_piece(std::vector<Buffer> batches);
    Task<Status> load_snapshot(std::vector<SnapshotId> ids);
    Task<Status> write_snapshot(SnapshotId id, Buffer content);
    Task<Status> remove_segments();
    Task<Status> skip_segments(std::vector<Offset>& bases);
    Task<Status> load_segments(std::vector<Offset> bases, LogInspector* inspector);
    Task<Status> load_segment(Offset base, bool last, LogInspector* inspector);
    /// `found`: of the segment with that base.
    [[nodiscard]] Status check_known_end(Offset base, const storage::SegmentEnd& found) const;
    Task<Status> refuse_provable_damage(storage::Segment& segment, storage::SegmentEnd found);
    Task<Status> sync_found();
    Task<Status> note_epochs(std::vector<Buffer> batches);
    Task<Status> write_epochs();
    Task<Status> cut(storage::Segment& segment, Offset end);
    Task<Status> roll();
    Task<Status> sync_names();
    void note_written();
    static Error named(const Error& error, const std::string& path);
    [[nodiscard]] std::string file(std::string_view name) const;
    [[nodiscard]] storage::Segment* segment_of(Offset offset) const;

    Ports ports_;
    storage::DirectorySync syncs_;
    const std::string directory_;
    const storage::SegmentLimits limits_;
    SnapshotId snapshot_id_;
    Snapshot snapshot_;
    QuorumHistory quorum_;
    std::optional<QuorumState> quorum_state_;
    storage::LeaderEpochs epochs_;
    std::vector<std::unique_ptr<storage::Segment>> segments_;
    FoundBatches found_;
    Offset end_{0};
    /// An append that is under way has noted more.
    Offset written_end_{0};
    uint64_t written_bytes_ = 0;
    /// open() found bytes at the end that are no batch.
    bool was_torn_ = false;
    /// A snapshot was made since the newest segment began.
    bool begin_segment_ = false;
    LastWriter last_writer_ = LastWriter::ours;
    std::optional<storage::MetadataEnd> known_end_;
};

}  // namespace ottla::raft

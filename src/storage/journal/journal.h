// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/journal: the write path, one group commit for all logs of a shard.
//
// Journal: the write path of one shard in one log directory (DESIGN 7.2). Entries are placed in
// chunk memory at once; a group is what gathered since the last write. One group at a time is on
// its way: one direct write of whole blocks, one sync; what arrives meanwhile is the next group.
// The planner (commit_planner.h) decides when a group is committed, which of its batches go straight to their
// segments instead (direct_group.h), and which appends are acknowledged from an early copy (early_copy.h).
// What was removed from a log is erased from the journal's files in the background (journal_eraser.h).
//
// Invariants: groups are written in order, N+1 only after N is synced; nothing is told to be
// durable before that; after a failed write or sync the journal is dead (the error is kept, nothing
// more is written or acknowledged). Memory is bounded: `fits` says no when the chunks hold only
// bytes that are not in segment files yet, or when replay would become too long.
//
// No space: DiskRoom admits appends only where this cannot happen, but others may take the disk. A
// group that the disk refused before its sync is simply not durable, so it is written again, the
// same bytes at the same place (a replay that finds half of them finds a torn tail), until there is
// space; the listener tells the waiters of what is in doubt each time.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/process_stats.h"
#include "ottla/file.h"
#include "ottla/runtime.h"
#include "ottla/sync.h"
#include "storage/journal/chunk_pool.h"
#include "storage/journal/commit_planner.h"
#include "storage/journal/direct_group.h"
#include "storage/journal/early_copy.h"
#include "storage/journal/journal_eraser.h"
#include "storage/journal/journal_files.h"
#include "storage/journal/journal_format.h"
#include "storage/journal/journal_memory.h"
#include "storage/journal/pending_file.h"
#include "storage/journal/shared_writer.h"

namespace ottla::storage {

/// What the journal tells the logs of its directory.
class JournalListener : public ChunkPool::Listener {
public:
    /// An early copy has the logs up to these marks. Without a sync, it does not survive a power cut.
    virtual void entries_copied(std::span<const GroupMark> marks, bool is_synced) = 0;
    virtual void commit_began() = 0;
    /// The commit of `group` has written `bytes` to the journal file, and took so long.
    virtual void group_durable(const JournalGroup& group, size_t bytes, Duration took) = 0;
    virtual void journal_failed(const Error& why) = 0;
    /// The disk has no space for the first file or the next group. The instances `in_doubt` have batches that are not durable.
    virtual void journal_stalled(const Error& why, const std::set<uint64_t>& in_doubt) = 0;

protected:
    ~JournalListener() = default;
};

struct JournalIdentity {
    std::string directory;
    Uuid directory_id;
    DirectorySync& syncs;
    SharedWriters& shared_writers;
};

/// Which part of the journal's memory a batch takes.
enum class JournalShare : uint8_t {
    common,
    /// For replication and internal writes. They have half the memory budget again to
    /// themselves, so that producers who keep the journal full do not starve them. Beyond it they
    /// compete with producers, so that they do not starve those either.
    reserve,
};

struct JournalAppend {
    size_t bytes = 0;
    Durability durability = Durability::strict;
    JournalShare share = JournalShare::common;
    /// A follower has fetched the batch.
    bool is_replicated = false;
};

/// How far the groups of a journal have come: effects_done_through <= durable_through <= newest_group.
struct JournalProgress {
    /// Drawn when the journal is made.
    uint64_t journal_id = 0;
    /// The open group, or the last one.
    uint64_t newest_group = 0;
    uint64_t durable_through = 0;
    /// Every group up to here is durable and its effects are done.
    uint64_t effects_done_through = 0;
    /// When the write began that the disk has now; kNever: it has none.
    Instant writing_since = kNever;
};

struct JournalUsage {
    size_t memory_bytes = 0;
    /// Of groups whose effects are not done.
    size_t undone_bytes = 0;
    /// What a replay would have to read.
    uint64_t live_bytes = 0;
    /// A checkpoint would give appends room.
    bool wants_checkpoint = false;
    /// That checkpoint would free too little, or come too late, unless everything is flushed first.
    bool wants_full_flush = false;
};

class Journal final : private EarlyCopy::Source, private JournalEraser::Source {
public:
    Journal(Runtime& runtime,
            FileSystem& files,
            JournalIdentity identity,
            const StorageSettings& settings,
            JournalListener& listener,
            DirectWrites& direct);

    /// Makes the first file; the writer runs from here on. Entries may have been placed before.
    Task<Status> open();
    /// Writes what is there, then nothing more; the files are removed. For a clean stop, after the
    /// last effect.
    Task<Status> close();
    /// Another shard or the flusher saw the directory fail.
    void fail_with(const Error& why) override;
    /// The process is about to stop: a group that finds no space fails the journal, whose replay loses nothing.
    void stop_waiting_for_space() { patient_ = false; }
    /// Is there space for large files?
    void may_grow(bool yes) { files_.may_grow(yes); }

    // Entries.
    /// Is there room for a batch of `bytes`? Evicts what can go.
    [[nodiscard]] bool fits(size_t bytes, JournalShare share = JournalShare::common);
    struct Place {
        JournalGroup* group = nullptr;
        std::span<std::byte> batch;
        uint32_t offset_in_chunk = 0;
    };
    /// Room for a batch; the caller fills it before anybody else runs, and marks the group. Counts
    /// one pending effect.
    Place add_append(uint64_t instance,
                     Offset segment_base,
                     uint64_t position,
                     JournalAppend append);
    /// Any other entry. Counts one pending effect unless it is a declaration or an intent.
    JournalGroup& add_entry(const JournalEntry& entry);
    /// The section that an entry of `bytes` would go to: a log declares itself once in each.
    uint64_t section_of_next(size_t bytes);
    /// Appends of so many bytes follow without waiting for anything, and should share a group. Until it is called
    /// with 0, the open group is not committed.
    void expect(size_t bytes);
    /// A truncation: marks of `instance` above `end` in groups that are not durable come down to
    /// it.
    void lower_marks(uint64_t instance, Offset end);

    // Commits.
    /// A task waits for the groups up to this one, so their commit is not deferred.
    void hurry(uint64_t group) override;
    /// Waits until `group` is durable; an error when the journal died before.
    Task<Status> wait_durable(uint64_t group);

    // Releasing memory and files.
    /// An effect of the group is done (or will never be: the batch was truncated, the log deleted).
    void effect_done(JournalGroup& group);
    /// The effects up to `group` are synced: replay may start behind it.
    void synced_through(uint64_t group, Intact proof);
    /// Gives up all memory that is not waiting for the disk.
    void trim();

    [[nodiscard]] const JournalProgress& progress() const { return progress_; }
    [[nodiscard]] JournalUsage usage() const;
    [[nodiscard]] const CommitPlanner& planner() const { return planner_; }

private:
    [[nodiscard]] const std::deque<JournalGroup*>& uncommitted() const override {
        return unwritten_;
    }
    [[nodiscard]] bool has_spare_space() const override { return files_.is_growing(); }
    void entries_copied(std::span<const GroupMark> marks, bool is_synced) override;
    uint64_t begin_section() override;
    void request_group() override;
    [[nodiscard]] bool has_shared_commits() const override { return shared_copy_.is_announced(); }

    [[nodiscard]] bool has_capacity(size_t bytes, JournalShare share);
    [[nodiscard]] uint64_t live_bytes() const;
    JournalGroup& open_group(size_t entry_bytes);
    JournalGroup& begin_group(Chunk& chunk);
    void seal(JournalGroup& group);
    std::byte* extend(JournalGroup& group, size_t bytes);
    /// Requests an early copy of the newest append, or else the commit of its group.
    void route(JournalGroup& group, const JournalAppend& append);
    void advance_done();
    [[nodiscard]] bool has_file_for(size_t entry_bytes) const;
    void report_stall(const Error& why);
    Task<> wait_until_due(const JournalGroup& group);
    Task<> run();
    [[nodiscard]] uint64_t oldest_needed_by(const JournalGroup& group) const;
    [[nodiscard]] GroupHeader header_of(JournalGroup& group) const;
    /// Each gives the bytes that the group takes in the journal file.
    Task<Result<size_t>> commit(JournalGroup& group, bool& is_direct);
    Task<Result<size_t>> write_with_direct_runs(JournalGroup& group,
                                                GroupHeader header,
                                                std::vector<DirectRun> runs);
    Task<Result<size_t>> write_when_possible(JournalGroup& group, GroupHeader header);
    Task<Status> write_blocks(JournalGroup& group, GroupHeader header, Buffer blocks);
    void finish_commit(JournalGroup& group, size_t written, bool is_direct, Duration shard_busy);
    /// For how long the shard has run since its start. Simulated work takes no time.
    [[nodiscard]] Duration shard_busy_time() const;
    void note_saved(const JournalGroup& group, size_t bytes);

    Runtime& runtime_;
    const ProcessStats* const process_;
    FileSystem& file_system_;
    const JournalIdentity identity_;
    const StorageSettings& settings_;
    JournalListener& listener_;
    DirectWrites& direct_;
    JournalFiles files_;
    JournalProgress progress_;
    ChunkPool chunks_;
    CommitPlanner planner_;
    PendingFile pending_file_;
    SharedCommits shared_commits_;
    EarlyCopy relaxed_copy_;
    EarlyCopy shared_copy_;
    JournalEraser eraser_;
    size_t expected_bytes_ = 0;
    /// Where a group with direct runs is put together.
    BlockRef image_;
    /// Of groups after synced_through_, what went directly to segments.
    std::deque<std::pair<uint64_t, size_t>> direct_groups_;
    uint64_t direct_bytes_ = 0;
    size_t undone_bytes_ = 0;
    size_t reserve_bytes_ = 0;  // of groups that are not done
    /// Not yet durable, in order; the last one may be open.
    std::deque<JournalGroup*> unwritten_;
    /// Not yet done, in order.
    std::deque<JournalGroup*> undone_;
    JournalGroup* open_ = nullptr;

    uint64_t synced_through_ = 0;
    uint32_t previous_crc_ = 0;
    uint64_t durable_section_ = 0;
    uint64_t plan_section_ = 1;
    /// The first group of the eraser's newest section.
    uint64_t section_start_ = 0;
    uint64_t plan_file_ = 1;
    uint64_t plan_position_ = 0;

    std::optional<Error> error_;
    bool patient_ = true;
    bool closing_ = false;
    bool running_ = false;
    Event wake_;
    Event progressed_;
};

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/journal: the write path, one group commit for all logs of a shard.
//
// Journal: the write path of one shard in one log directory (DESIGN 7.2). Entries are placed in
// chunk memory at once; a group is what gathered since the last write. One group at a time is on
// its way: one direct write of whole blocks, one sync; what arrives meanwhile is the next group.
// Under a backlog (write_path.h), large runs of one log's batches go to their segment instead, at the same time
// (direct_group.h). Relaxed logs do not wait for any of that (pending_writer.h), nor do small writes on a slow
// device (commit_sharer.h).
//
// Invariants: groups are written in order, N+1 only after N is synced; nothing is told to be
// durable before that; after a failed write or sync the journal is dead (the error is kept, nothing
// more is written or acknowledged). Memory is bounded: `fits` says no when the chunks hold only
// bytes that are not in segment files yet, or when replay would become too long.
//
// No space: DiskRoom admits appends only where this cannot happen, but others may take the disk. A
// group that the disk refused before its sync is simply not durable, so it is written again, the
// same bytes at the same place (a replay that finds half of them finds a torn tail), until there is
// space; the listener tells the waiters of what is in doubt each time. A sync that fails, for
// whatever reason, is never repeated: the journal is dead.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/file.h"
#include "ottla/runtime.h"
#include "ottla/sync.h"
#include "storage/journal/commit_sharer.h"
#include "storage/journal/commit_window.h"
#include "storage/journal/direct_group.h"
#include "storage/journal/journal_files.h"
#include "storage/journal/journal_format.h"
#include "storage/journal/journal_memory.h"
#include "storage/journal/pending_writer.h"
#include "storage/journal/write_path.h"

namespace ottla::storage {

/// What the journal tells the logs of its directory.
class JournalListener {
public:
    /// The logs survive the process up to these marks, but not yet a power cut.
    virtual void entries_written(std::span<const GroupMark> marks) = 0;
    /// The logs survive a power cut up to these marks, ahead of their group.
    virtual void entries_synced(std::span<const GroupMark> marks) = 0;
    virtual void group_durable(const JournalGroup& group) = 0;
    /// Its write and sync, `bytes` long, took so long.
    virtual void group_took(size_t /*bytes*/, Duration /*took*/) {}
    /// The chunk's memory goes: `instance` forgets what it has in it.
    virtual void chunk_evicted(uint64_t instance, const Chunk& chunk) = 0;
    virtual void journal_failed(const Error& why) = 0;
    /// The disk has no space for the next group; it is tried again after disk_interval.
    virtual void journal_stalled(const Error& why) = 0;

protected:
    ~JournalListener() = default;
};

struct JournalIdentity {
    std::string directory;
    Uuid directory_id;
    SharedWriters& shared_writers;
};

class Journal final : private PendingWriter::Source, private CommitSharer::Source {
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

    /// Is there room for a batch of `bytes`? Evicts what can go.
    [[nodiscard]] bool fits(size_t bytes);
    /// The same for replication and internal writes. They have half the memory budget again to
    /// themselves, so that producers who keep the journal full do not starve them. Beyond it they
    /// compete with producers, so that they do not starve those either.
    [[nodiscard]] bool fits_reserve(size_t bytes);
    void charge_reserve(JournalGroup& group, size_t bytes);

    struct Place {
        JournalGroup* group = nullptr;
        std::span<std::byte> batch;
        uint32_t offset_in_chunk = 0;
    };
    /// Room for a batch; the caller fills it before anybody else runs, and marks the group. Counts
    /// one pending effect.
    Place add_append(uint64_t instance, Offset segment_base, uint64_t position, size_t batch_bytes);
    /// Appends of so many bytes follow without waiting for anything, and should share a group. Until it is called
    /// with 0, the open group is not committed.
    void expect(size_t bytes);
    /// Any other entry. Counts one pending effect unless it is a declaration or an intent.
    JournalGroup& add_entry(const JournalEntry& entry);
    /// The batch of `add_append` is filled in, and the group is marked.
    void note_append(JournalGroup& group, size_t bytes, Durability durability);
    /// The file sequence that an entry of `bytes` would go to: a log declares itself once in each.
    uint64_t file_of_next(size_t bytes);

    /// An effect of the group is done (or will never be: the batch was truncated, the log deleted).
    void effect_done(JournalGroup& group);
    /// A truncation: marks of `instance` above `end` in groups that are not durable come down to
    /// it.
    void lower_marks(uint64_t instance, Offset end);

    /// Drawn when it is made.
    [[nodiscard]] uint64_t id() const { return id_; }
    /// The open group, or the last one.
    [[nodiscard]] uint64_t newest_group() const { return next_sequence_ - 1; }
    [[nodiscard]] uint64_t durable_through() const { return durable_through_; }
    /// Every group up to here is durable and its effects are done.
    [[nodiscard]] uint64_t effects_done_through() const { return done_through_; }
    /// Their effects are synced too: replay may start behind `group`.
    void synced_through(uint64_t group);
    /// What a replay would have to read.
    [[nodiscard]] uint64_t live_bytes() const {
        // Bytes that were written directly count half: a restart reads them, but does not write them.
        return files_.live_bytes_from(synced_through_ + 1) + direct_bytes_ / 2;
    }
    /// Of groups whose effects are not done.
    [[nodiscard]] size_t undone_bytes() const { return undone_bytes_; }

    /// Of the entries whose commit has not begun, and how many those should be at most.
    [[nodiscard]] size_t waiting_bytes() const { return waiting_bytes_; }
    [[nodiscard]] const CommitWindow& window() const { return window_; }
    /// The device is the limit, so logs that have `min_run_bytes` in a group write them directly.
    [[nodiscard]] bool has_backlog() const {
        return settings_.follows_device && path_.has_backlog(runtime_.now());
    }
    [[nodiscard]] size_t min_run_bytes() const { return path_.min_run_bytes(); }
    /// A write up to this size gets short commits. Under a backlog, a client's full batch does not count as small.
    [[nodiscard]] size_t max_small_bytes() const {
        return has_backlog() ? kMaxSmallWriteBytes / 4 : kMaxSmallWriteBytes;
    }
    [[nodiscard]] Duration latency() const { return path_.latency(); }
    [[nodiscard]] Duration last_commit_time() const { return last_commit_time_; }
    /// Of the entries whose commit is running.
    [[nodiscard]] size_t running_bytes() const { return running_bytes_; }
    /// When the last commit began, or an idle journal got an entry.
    [[nodiscard]] Instant progress_time() const { return progress_time_; }
    /// A commit has begun or ended, or the journal has failed.
    [[nodiscard]] Event& commit_changed() { return commit_changed_; }

    /// When the write began that the disk has now; kNever: it has none.
    [[nodiscard]] Instant writing_since() const { return writing_since_; }

    /// A checkpoint would give appends room.
    [[nodiscard]] bool wants_checkpoint() const;
    /// That checkpoint would free too little, or come too late, unless everything is flushed first.
    [[nodiscard]] bool wants_full_flush() const;
    /// The process is about to stop: a group that finds no space fails the journal, whose replay loses nothing.
    void stop_waiting_for_space() { patient_ = false; }
    /// Is there space for large files?
    void may_grow(bool yes) { files_.may_grow(yes); }
    /// The instances that have batches in groups which are not durable.
    [[nodiscard]] std::vector<uint64_t> in_doubt() const;

    /// A task waits for the groups up to this one, so their commit is not deferred.
    void hurry(uint64_t group) override;
    /// Waits until `group` is durable; an error when the journal died before.
    Task<Status> wait_durable(uint64_t group);
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// Another shard or the flusher saw the directory fail.
    void fail_with(const Error& why);

    /// Gives up all memory that is not waiting for the disk.
    void trim();
    [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }

private:
    [[nodiscard]] const std::deque<JournalGroup*>& uncommitted() const override {
        return unwritten_;
    }
    [[nodiscard]] bool has_spare_space() const override { return files_.is_growing(); }
    void entries_written(std::span<const GroupMark> marks) override;
    void entries_synced(std::span<const GroupMark> marks) override;

    [[nodiscard]] bool may_defer(const JournalGroup& group) const;
    Task<> defer(const JournalGroup& group);
    [[nodiscard]] bool fits_within(size_t bytes, size_t extra_memory);
    JournalGroup& open_group(size_t entry_bytes);
    JournalGroup& begin_group(Chunk& chunk);
    Chunk& add_chunk(size_t at_least);
    void seal(JournalGroup& group);
    void evict_front();
    std::byte* extend(JournalGroup& group, size_t bytes);
    [[nodiscard]] bool may_evict_front() const;
    [[nodiscard]] size_t chunk_size_for(size_t entry_bytes) const;
    void advance_done();
    [[nodiscard]] bool has_file_for(size_t entry_bytes) const;
    Task<> run();
    [[nodiscard]] GroupHeader header_of(JournalGroup& group) const;
    /// Each gives the bytes that the group takes in the journal file.
    Task<Result<size_t>> commit(JournalGroup& group, bool& is_direct);
    Task<Result<size_t>> write_with_direct_runs(JournalGroup& group,
                                                GroupHeader header,
                                                std::vector<DirectRun> runs);
    Task<Result<size_t>> write_when_possible(JournalGroup& group, GroupHeader header);
    Task<Status> write_blocks(JournalGroup& group, Buffer blocks);
    void note_duration(const JournalGroup& group, size_t written, Duration took);
    void note_saved(const JournalGroup& group, size_t bytes);

    Runtime& runtime_;
    FileSystem& file_system_;
    const JournalIdentity identity_;
    const StorageSettings& settings_;
    JournalListener& listener_;
    DirectWrites& direct_;
    JournalFiles files_;
    const uint64_t id_;
    PendingWriter pending_;
    CommitSharer sharer_;
    CommitWindow window_;
    WritePath path_{settings_.direct_write_min_bytes.value_or(0)};
    Duration last_commit_time_{};
    size_t waiting_bytes_ = 0;
    size_t running_bytes_ = 0;
    size_t expected_bytes_ = 0;
    Instant progress_time_{};

    std::deque<std::unique_ptr<Chunk>> chunks_;
    std::vector<BlockRef> spare_;
    size_t memory_bytes_ = 0;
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

    uint64_t next_sequence_ = 1;
    uint64_t durable_through_ = 0;
    uint64_t done_through_ = 0;
    uint64_t synced_through_ = 0;
    uint32_t previous_crc_ = 0;
    uint64_t durable_file_ = 0;
    uint64_t plan_file_ = 1;
    uint64_t plan_position_ = 0;
    Instant writing_since_ = kNever;

    std::optional<Error> error_;
    bool patient_ = true;
    bool closing_ = false;
    bool running_ = false;
    Event wake_;
    Event progress_;
    Event commit_changed_;
};

}  // namespace ottla::storage

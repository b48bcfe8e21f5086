// SPDX-License-Identifier: Apache-2.0
// DirectorySpace: the free space of one log directory, as one shard uses it. disk_room.h decides
// what is admitted; a worker here looks at the disk while appends come.
//
// Should the disk be full all the same (somebody else filled it) nothing is lost and nobody goes
// offline: the log whose lane met the end is stalled, its effect stays in front, its bytes stay in
// journal and memory; the lane is free for a deletion or truncation, which may be what makes space.
// Stalled logs are tried again after every look.
//
// Invariants: what is claimed is released once, when its bytes are in their file or never will be;
// who was refused is overtaken by no smaller append of a client; the observer is told about a full disk once until
// there is room again.
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/sync.h"
#include "storage/disk/directory_context.h"
#include "storage/journal/disk_room.h"

namespace ottla::storage {

class DirectorySpace {
public:
    /// `sharing`: shards and directories that may write to the same disk.
    DirectorySpace(DirectoryContext& home, uint64_t sharing);

    void start();
    /// Its worker looks whether there is anything left to do.
    void wake();
    /// The first look; later ones are the worker's.
    Task<Status> look();

    /// See DiskSpace.
    [[nodiscard]] bool syncs_all_at_once() const { return syncs_all_at_once_; }

    enum class Room : uint8_t { yes, wait, disk_full };
    /// May a batch of `bytes` that costs so much of the disk be appended? If it has to wait it is
    /// what the next waiter waits for, and no smaller one overtakes it.
    [[nodiscard]] Room admits(size_t bytes, uint64_t cost);
    /// May it be appended from the journal's reserve? That is for replication and internal writes.
    [[nodiscard]] bool admits_from_reserve(size_t bytes, uint64_t cost);
    /// Nothing that waiting helps against: room, a full disk that refuses, a lost one.
    [[nodiscard]] bool has_room();
    Task<> wait_for_room();
    /// An append had to wait, and none has been admitted since.
    [[nodiscard]] bool is_contended() const { return refused_bytes_ > 0; }
    /// May `bytes` of a copy be appended now? Nobody else waits for it.
    [[nodiscard]] bool has_room_for_copy(size_t bytes);

    /// May a segment's room be claimed in advance?
    [[nodiscard]] bool spares(uint64_t cost) const { return disk_.spares(cost); }
    /// Bytes that were admitted, or are spared: owed to the disk until `release`.
    void claim(uint64_t cost);
    void release(uint64_t cost) { disk_.release(cost); }
    /// For bytes that go to the disk at once (compaction): waits until it may claim them.
    Task<Status> wait_and_claim(uint64_t cost);

    /// Appends are short of room: a fresh look may show some.
    void note_pressure();
    /// The disk refused bytes that there should have been room for.
    void refused(const Error& why);
    [[nodiscard]] Error full_disk() const;

    /// One more log, or one less, cannot be flushed for lack of space.
    void log_stalled() { disk_.stalled(); }
    void log_went_on() { disk_.went_on(); }
    /// Waits for a journal group. False if the disk has no space for it, or the directory is offline.
    Task<bool> becomes_durable(uint64_t group);
    void stall_journal(const Error& why);
    void journal_goes_on();
    [[nodiscard]] bool is_journal_stalled() const { return journal_stalled_; }

private:
    Task<> run();
    /// Nobody waits for room any more.
    void forget_refused();

    DirectoryContext& home_;
    DiskRoom disk_;
    bool journal_stalled_ = false;
    bool syncs_all_at_once_ = false;
    bool told_full_ = false;
    size_t refused_bytes_ = 0;
    uint64_t refused_cost_ = 0;
    Event used_;
    Event urgent_;
};

}  // namespace ottla::storage

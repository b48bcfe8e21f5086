// SPDX-License-Identifier: Apache-2.0
// Checkpointer: from time to time, and when the journal or open files run short, what the lanes of
// one shard's directory have done is synced, the catalogue says so, and the journal starts behind
// it.
//
// Invariants: one checkpoint at a time; the journal forgets nothing before its effects are synced
// and a catalogue names every log that it knew about; a catalogue is never there before the journal
// has all that it says. A checkpoint that finds no space for its small files is made again with the
// next one. None is made until `allow`: nothing may replace a catalogue of the previous run before
// its journals are let go of.
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/sync.h"
#include "storage/flush/checkpoint_queue.h"
#include "storage/flush/flusher.h"
#include "storage/read/read_cache.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {

class Checkpointer {
public:
    Checkpointer(DirectoryContext& home,
                 DirectorySpace& space,
                 const LogRegistry<LogFiles>& logs,
                 CheckpointQueue& queue,
                 Flusher& flusher,
                 ReadCache& read_cache);

    /// From here on there may be one; also said when the directory failed before, since somebody
    /// may wait for it.
    void allow();
    void start();

    /// Logs came or went.
    void catalogue_outdated() { catalogue_outdated_ = true; }
    /// The shard is not idle.
    void note_append() { appended_since_tick_ = true; }

    /// Syncs what is flushed; with `all`, flushes everything first.
    Task<Status> checkpoint(bool all);
    /// Clean stop, after the workers: every log gets its last files, and a catalogue says so.
    Task<Status> finish();

private:
    struct Unsynced;

    Task<> run();
    Status release_journal(uint64_t through);
    /// no_space: of some log; the others are flushed.
    Task<Status> flush_all();
    Task<Status> flush_one_of_all(uint64_t instance, Status& all);
    Task<Status> sync_dirty();
    Task<Status> sync_logs(std::vector<uint64_t> instances);
    Task<Status> prepare_sync(uint64_t instance, Unsynced& found);
    Task<Status> sync_log(uint64_t instance, SyncBy by);
    void dirty_again(const std::vector<uint64_t>& instances);
    Task<Status> write_catalogue();
    Task<Result<Buffer>> basic_catalogue() const;
    Task<Status> finish_logs();
    Task<Status> finish_log(uint64_t instance);

    DirectoryContext& home_;
    DirectorySpace& space_;
    const LogRegistry<LogFiles>& logs_;
    CheckpointQueue& queue_;
    Flusher& flusher_;
    ReadCache& read_cache_;
    /// It has to be written, though no log has anything to be synced.
    bool catalogue_outdated_ = false;
    /// The journal has forgotten its groups up to here.
    uint64_t forgotten_through_ = 0;
    bool allowed_ = false;
    bool appended_since_tick_ = false;
    Budget turn_;
};

}  // namespace ottla::storage

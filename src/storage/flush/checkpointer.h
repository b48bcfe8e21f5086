// SPDX-License-Identifier: Apache-2.0
// Checkpointer: from time to time, and when the journal or open files run short, what the lanes of
// one shard's directory have done is synced, the catalogue says so, and the journal starts behind
// it.
//
// Invariants: one checkpoint at a time; the journal forgets nothing before its effects are synced
// and a catalogue names every log that it knew about; a catalogue is never there before the journal
// has all that it says. A sync that failed is final, whatever its reason; a checkpoint that finds
// no space for its small files is made again with the next one. None is made until `allow`: nothing
// may replace a catalogue of the previous run before its journals are let go of.
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/sync.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {

class ShardDirectory;
struct LogParts;

class Checkpointer {
public:
    explicit Checkpointer(ShardDirectory& home);

    /// From here on there may be one; also said when the directory failed before, since somebody
    /// may wait for it.
    void allow();
    void start();
    /// One is due before its time.
    void hurry() { hurry_.notify_all(); }

    /// `log` has something for the next one.
    void note_dirty(LogParts& log);
    /// Logs came or went.
    void catalogue_outdated() { catalogue_outdated_ = true; }
    /// The shard is not idle.
    void note_append() { appended_since_tick_ = true; }
    /// A checkpoint would let files be closed, or does.
    [[nodiscard]] bool gives_files_back() const { return syncing_ || !dirty_.empty(); }

    /// Syncs what is flushed; with `all`, flushes everything first.
    Task<Status> checkpoint(bool all);
    /// The caller has the turn.
    Task<Status> sync_dirty();
    /// Clean stop, after the workers: every log gets its last files, and a catalogue says so.
    Task<Status> finish();

private:
    struct Unsynced;

    Task<> run();
    Task<Status> sync_logs(std::vector<uint64_t> instances);
    Task<Status> prepare_sync(uint64_t instance, Unsynced& found);
    Task<Status> sync_log(uint64_t instance, SyncBy by);
    void dirty_again(const std::vector<uint64_t>& instances);
    Task<Status> write_catalogue();
    Task<Buffer> basic_catalogue() const;
    Task<Status> finish_logs();
    Task<Status> finish_log(uint64_t instance);

    ShardDirectory& home_;
    std::vector<uint64_t> dirty_;
    /// It has to be written, though no log has anything to be synced.
    bool catalogue_outdated_ = false;
    /// The journal has forgotten its groups up to here.
    uint64_t forgotten_through_ = 0;
    bool allowed_ = false;
    bool syncing_ = false;
    bool appended_since_tick_ = false;
    Event hurry_;
    Budget turn_;
};

}  // namespace ottla::storage

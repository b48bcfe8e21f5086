// SPDX-License-Identifier: Apache-2.0
// LogFolder: the folder of one log: its small files, and which of its names a crash may still take.
//
// Invariant: a file that was written whole is noted until a sync covered it, and a change of names
// until the folder was synced. A sweep (sync_all of the whole file system, for many logs) covers
// what was noted before it began. Whoever writes here holds the log's lane. Errors: io_error,
// no_space.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/task.h"
#include "storage/flush/checkpoint_queue.h"
#include "storage/segment/atomic_file.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

class LogFolder {
public:
    LogFolder(LogState& log, CheckpointQueue& checkpoints) : log_(log), checkpoints_(checkpoints) {}

    [[nodiscard]] bool exists() const { return exists_; }
    /// Of a new log, until `make`.
    void comes_later() { exists_ = false; }
    /// With partition.metadata.
    Task<Status> make();

    /// Files came or went in it.
    void names_changed() { names_changed_ = true; }
    [[nodiscard]] bool has_changed_names() const { return names_changed_; }
    /// The file of that name was written whole, or is about to be.
    void note_unsynced(std::string name) { unsynced_.push_back(std::move(name)); }
    /// A file of producer state as it was at `offset`.
    Task<Status> write_snapshot(Offset offset, Buffer bytes);
    /// Replaces leader-epoch-checkpoint now, not at the next checkpoint.
    Task<Status> replace_epochs(Buffer text);

    /// Writes and syncs the index files of sealed segments that were scanned.
    Task<Status> finish_recovered(std::vector<std::shared_ptr<Segment>> closed);

    // Checkpoints.
    /// The next checkpoint includes this log.
    void request_sync();
    void on_checkpoint() { is_sync_requested_ = false; }
    [[nodiscard]] bool has_unsynced() const;
    /// The folder above has to be synced too; said once.
    [[nodiscard]] bool take_parent_changed() { return std::exchange(parent_changed_, false); }
    void parent_changed() { parent_changed_ = true; }
    /// Puts changed epochs beside their file, for `sync` to put in its place, and new index entries
    /// into theirs.
    Task<Status> write_small_files();
    /// What is there now and unsynced may be covered by a sweep that begins after this.
    void begin_syncfs();
    /// Everything that was written, then epochs, then names. By a sweep: what it covered, whose
    /// names are for the caller's next one; what came since stays unsynced.
    Task<Status> sync(SyncBy by);

private:
    Task<Status> write_epochs();
    Task<Status> sync_segments(SyncBy by);

    LogState& log_;
    CheckpointQueue& checkpoints_;
    bool is_sync_requested_ = false;
    bool exists_ = true;
    bool names_changed_ = false;
    bool parent_changed_ = false;
    /// Names of files that were written whole and not synced yet ...
    std::vector<std::string> unsynced_;
    /// ... and of those that the sweep under way covers.
    std::vector<std::string> swept_;
};

}  // namespace ottla::storage

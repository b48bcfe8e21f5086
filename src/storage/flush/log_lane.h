// SPDX-License-Identifier: Apache-2.0
// LogLane: the one queue through which everything passes that is done to the files of one log, so
// that a late flush never undoes a truncation. Whoever writes, renames or removes them holds it,
// one at a time, in the order in which they asked.
//
// `run` does what memory is ahead of the files: effects in the order of their journal entries, each
// once its group is durable (file_effects.h), then batches (flush_state.h). A truncation in memory
// does not wait for the lane: what an ongoing write puts behind the cut is not counted as flushed,
// and the truncation of the file, which waits for the lane, removes it.
//
// Invariant: an effect that failed stays counted in the journal, which therefore forgets no entry
// before the files show it. Errors: no_space (the effect is in front again), io_error.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ottla/sync.h"
#include "storage/flush/log_folder.h"
#include "storage/state/file_effects.h"
#include "storage/state/flush_state.h"

namespace ottla::storage {

class LogLane {
public:
    LogLane(LogState& log, LogFolder& folder);

    Budget::TakeOp take() { return turn_.take(1); }
    [[nodiscard]] bool try_take() { return turn_.try_take(1); }
    void give_back() { turn_.give_back(1); }
    [[nodiscard]] bool is_taken() const { return turn_.free() == 0; }

    /// Is there anything that could be done now, or `least` bytes to flush?
    [[nodiscard]] bool has_work(size_t least = 0) const;

    // The caller of all below holds the lane.
    /// What has_work says, until there is no more of it.
    Task<Status> run(size_t least = 0);
    /// One effect or piece of that, while `can_step`.
    Task<Status> step();
    [[nodiscard]] bool can_step(size_t min_bytes) const;
    /// `fresh` takes the place of `old`, whose files it has replaced (segment_swap.h). The caller
    /// also holds the log's shape.
    Task<Status> replace_segments(std::vector<std::shared_ptr<Segment>> old,
                                  std::shared_ptr<Segment> fresh);
    /// Clean stop: what is missing of snapshot and indexes, to be synced.
    Task<Status> finish();

private:
    Task<Status> perform(FileEffect& effect);
    void put_back(FileEffect effect);
    Task<Status> truncate_files(FileEffect& effect);
    Task<Status> remove_head(FileEffect& effect);
    /// Index files of segments that are closed and wholly written.
    Task<Status> finish_segments();

    LogState& log_;
    LogFolder& folder_;
    Budget turn_;
};

}  // namespace ottla::storage

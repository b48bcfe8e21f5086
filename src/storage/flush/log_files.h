// SPDX-License-Identifier: Apache-2.0
// LogFiles: the writers of one log's files. They bring the files up to date with its LogState.
//
//   LogLane        log_lane.h         runs file effects and flushes in order; every writer holds it
//   LogFolder      log_folder.h       the small files, and what is not synced yet
//   DirectSegment  direct_segment.h   the active segment, while journal groups write to it
#pragma once

#include "storage/flush/checkpoint_queue.h"
#include "storage/flush/direct_segment.h"
#include "storage/flush/log_folder.h"
#include "storage/flush/log_lane.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

/// Which lists of the Flusher have a log.
class FlusherLists {
    friend class Flusher;
    bool is_queued_ = false;
    bool is_ready_ = false;
    bool is_stalled_ = false;
};

class LogFiles {
public:
    LogFiles(LogState& state, CheckpointQueue& checkpoints, DirectSegment::Listener& direct_writer)
        : state_(state),
          folder_(state, checkpoints),
          queue_(state, folder_),
          direct_(state, direct_writer) {}

    [[nodiscard]] LogState& state() const { return state_; }
    [[nodiscard]] LogFolder& folder() { return folder_; }
    [[nodiscard]] LogLane& queue() { return queue_; }
    [[nodiscard]] DirectSegment& direct() { return direct_; }
    [[nodiscard]] FlusherLists& lists() { return lists_; }

    Task<Status> sync(SyncBy by) {
        CHECK(queue_.is_taken(), "nothing is written during a sync");
        return folder_.sync(by);
    }

private:
    LogState& state_;
    FlusherLists lists_;
    LogFolder folder_;
    LogLane queue_;
    DirectSegment direct_;
};

}  // namespace ottla::storage

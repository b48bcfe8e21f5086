// SPDX-License-Identifier: Apache-2.0
// CheckpointQueue: the logs of one directory that have something for the next checkpoint, and whether that is urgent.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "ottla/sync.h"

namespace ottla::storage {

class CheckpointQueue {
public:
    explicit CheckpointQueue(Runtime& runtime) : urgent_(runtime) {}

    /// LogFolder::request_sync adds each log once.
    void add(uint64_t instance) { dirty_.push_back(instance); }
    [[nodiscard]] bool empty() const { return dirty_.empty(); }
    /// A checkpoint will let files be closed, or is doing so.
    [[nodiscard]] bool gives_files_back() const { return is_syncing_ || !dirty_.empty(); }
    void hurry() { urgent_.notify_all(); }

    // For the Checkpointer.
    [[nodiscard]] Event& urgent() { return urgent_; }
    std::vector<uint64_t> begin_sync() {
        CHECK(!is_syncing_, "one checkpoint at a time");
        is_syncing_ = true;
        return std::exchange(dirty_, {});
    }
    void end_sync() { is_syncing_ = false; }

private:
    std::vector<uint64_t> dirty_;
    bool is_syncing_ = false;
    Event urgent_;
};

}  // namespace ottla::storage

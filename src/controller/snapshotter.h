// SPDX-License-Identifier: Apache-2.0
// Snapshotter: decides when the metadata log gets a snapshot, and writes it from the current image.
//
// Invariants: at most one snapshot is being written, and none begins inside a metadata transaction.
#pragma once

#include <chrono>
#include <cstdint>

#include "controller/image_replay.h"
#include "ottla/sync.h"
#include "raft/driver.h"

namespace ottla::controller {

/// When a snapshot is made, by Kafka's rule: after so many bytes, or so long with anything new; 0: never that.
struct SnapshotRule {
    int64_t bytes = 20LL * 1024 * 1024;
    Duration interval = std::chrono::hours(1);
};

class SnapshotListener {
public:
    /// The metadata log has a snapshot more, or why not: it grows until the next one, nothing is lost.
    virtual void snapshot_taken(const Status& how) = 0;

protected:
    ~SnapshotListener() = default;
};

class Snapshotter {
public:
    /// A snapshot holds a pass of `gate` while it is written. `listener` is not called once the gate is closed.
    Snapshotter(Runtime& runtime,
                Gate& gate,
                SnapshotRule rule,
                const ImageReplay& replay,
                SnapshotListener& listener);

    /// Starts a snapshot in the background if one is due.
    void start_if_due(raft::RaftDriver& log);

private:
    Task<> run(raft::RaftDriver& log, metadata::ImagePtr image);
    Task<Status> write(raft::RaftDriver& log, metadata::ImagePtr image);

    Runtime& runtime_;
    Gate& gate_;
    const SnapshotRule rule_;
    const ImageReplay& replay_;
    SnapshotListener& listener_;
    /// When the last snapshot began, and the replayed bytes at that time.
    Instant last_time_;
    int64_t last_bytes_ = 0;
    bool is_writing_ = false;
};

}  // namespace ottla::controller

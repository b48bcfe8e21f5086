// SPDX-License-Identifier: Apache-2.0
// ImageReplay: turns the snapshots and committed batches of the metadata log into images. Long replays run on a worker
// thread, so that the control shard goes on serving.
//
// Invariants: only one call runs at a time, and `image()` changes only on the shard.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "controller/bootstrap_snapshot.h"
#include "metadata/delta.h"
#include "ottla/ports.h"
#include "ottla/task.h"
#include "raft/snapshot.h"

namespace ottla::controller {

class ImageReplay {
public:
    /// The step from one image to the next.
    struct Update {
        metadata::ImagePtr before;
        metadata::MetadataChanges changes;
    };

    /// What the log's control records say, which the quorum replays itself.
    struct QuorumRecords {
        int16_t kraft_version = 0;
        std::vector<BrokerId> voters;
    };

    /// With `always_uses_worker`, even a short batch is replayed on a worker.
    ImageReplay(Runtime& runtime, bool always_uses_worker);

    /// Discards what was replayed since the last image. The next image starts from the snapshot.
    Status load_snapshot(const raft::SnapshotId& id, const raft::Snapshot& snapshot);
    Task<Status> replay(std::span<const Buffer> batches);
    /// Makes what was replayed the new `image()`.
    Task<Update> update_image(QuorumRecords quorum);
    /// The same on the shard itself.
    Update update_image_now(const QuorumRecords& quorum);

    /// Empty before the first update.
    [[nodiscard]] const metadata::ImagePtr& image() const { return image_; }
    [[nodiscard]] const BootstrapSnapshot& bootstrap() const { return bootstrap_; }
    /// The end offset of what was replayed, which may be ahead of `image()`.
    [[nodiscard]] Offset end() const { return end_; }
    /// The size of all batches that were replayed since the start.
    [[nodiscard]] int64_t replayed_bytes() const { return replayed_bytes_; }
    [[nodiscard]] bool is_running() const { return is_running_; }
    [[nodiscard]] bool is_in_transaction() const { return is_in_transaction_; }
    /// A snapshot was loaded that `image()` does not show yet.
    [[nodiscard]] bool has_new_snapshot() const { return has_new_snapshot_; }

private:
    struct Finished {
        metadata::ImagePtr image;
        metadata::MetadataChanges changes;
    };

    /// These three change only `delta_` and `bootstrap_`, and may run on a worker thread.
    Status replay_batches(std::span<const Buffer> batches);
    Status replay_batch(const BatchView& batch);
    Finished finish(const QuorumRecords& quorum);
    Update install(Finished finished);

    Runtime& runtime_;
    const bool always_uses_worker_;
    BootstrapSnapshot bootstrap_;
    metadata::ImagePtr image_;
    /// The records since `image_`, or since the snapshot that replaces it.
    metadata::MetadataDelta delta_;
    bool is_running_ = false;
    bool has_large_delta_ = false;
    bool is_in_transaction_ = false;
    bool has_new_snapshot_ = false;
    Offset end_{0};
    LeaderEpoch epoch_{0};
    WallTime timestamp_{0};
    int64_t replayed_bytes_ = 0;
};

}  // namespace ottla::controller

// SPDX-License-Identifier: Apache-2.0
// TieredReplicas: carries out state/decisions.h for the partitions of one shard. Each is checked periodically, and when its
// remote metadata changes. A check applies retention and never waits for the store. A leader's work on the store runs beside
// it, one coroutine for each partition that has any.
//
// Invariant: local retention deletes a segment only after this node has read from its remote copy, in
// its cluster's store. The leader may have uploaded elsewhere, or with a key that nobody may use.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "features/tiering/state/decisions.h"
#include "features/tiering/write/store_writer.h"

namespace ottla::tiering {

class TieredReplicas {
public:
    TieredReplicas(const TieringContext& context, StoreWriter& writer)
        : context_(context), writer_(writer) {}

    Task<> run();
    [[nodiscard]] replication::RemoteUsage usage(const PartitionKey& key) const;

private:
    struct Entry {
        /// As of the last check. When one changes, the metadata is read to its end before anything is decided.
        LeaderEpoch epoch = kNoLeaderEpoch;
        bool is_tiered = false;
        bool is_checking = false;
        bool is_working = false;
        uint32_t failures = 0;
        uint64_t rolled_in_round = 0;
        bool is_verifying = false;
        uint32_t failed_verifications = 0;
        /// This node has just read from the remote copies of its local segments below this.
        Offset verified_end;
        replication::RemoteUsage usage;
        /// The first segment that waits for its upload, and since when.
        Offset pending_base = kNoOffset;
        Instant pending_since;
        bool is_stalled = false;
    };
    struct StoreWork {
        std::vector<storage::ClosedSegment> copies;
        std::vector<RemoteSegment> deletions;
        [[nodiscard]] bool empty() const { return copies.empty() && deletions.empty(); }
    };

    Task<> verify(PartitionKey key, Offset end, Entry& entry);
    Task<Status> read_copies(PartitionKey key, Offset end, Entry& entry);
    Task<> schedule_all();
    Task<> check(PartitionKey key, Entry& entry);
    Task<Status> apply_retention(PartitionKey key, Entry& entry);
    Status lead(replication::Partition& partition,
                std::span<const storage::SegmentFacts> segments,
                Entry& entry);
    void set_usage(Entry& entry,
                   const TotalRetention& remote,
                   std::span<const storage::ClosedSegment> pending);
    [[nodiscard]] ReplicaState state_of(replication::Partition& partition,
                                        std::span<const storage::SegmentFacts> segments) const;
    [[nodiscard]] static StoreWork work_of(const ReplicaState& replica);
    Task<Result<StoreWork>> next_work(const OpenCopies& copies);
    Task<> work_on_store(OpenCopies copies, Entry& entry);
    Task<Status> perform(StoreWork work, OpenCopies& copies);

    const TieringContext& context_;
    StoreWriter& writer_;
    /// An entry stays while it is checking, verifying or working.
    std::map<PartitionKey, Entry> entries_;
    std::map<PartitionKey, Instant> due_;
    uint64_t round_ = 0;
    Budget verifications_{context_.runtime, 8};
    Budget checks_{context_.runtime, 16};
};

}  // namespace ottla::tiering

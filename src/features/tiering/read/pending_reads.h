// SPDX-License-Identifier: Apache-2.0
// PendingReads: remote reads that run while their fetches are parked, or have responded with other partitions. A read is
// retried for some seconds, then wakes its partition's readers, and keeps its result for the next fetch of that offset. However
// slow its client is, a result gives way early only to a client that keeps waiting for its memory.
//
// Invariant: a failure of the store is never reported as offset_out_of_range, on which a consumer would reset its position.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/tiering/read/remote_reader.h"
#include "features/tiering/remote_quota.h"

namespace ottla::tiering {

class PendingReads {
public:
    PendingReads(const TieringContext& context, RemoteReader& reader);

    // As in replication::RemoteTier.
    Result<storage::CommittedSlice> read(replication::Partition& partition,
                                         const storage::Wanted& wanted,
                                         bool is_committed);
    std::shared_ptr<const replication::RemoteSearch> search(const replication::Partition& partition,
                                                            WallTime at);

private:
    struct ReadKey {
        PartitionKey partition;
        LeaderEpoch epoch;
        Offset from;
        bool is_committed = false;
        auto operator<=>(const ReadKey&) const = default;
    };
    struct Found {
        RemoteBatches batches;
        std::vector<storage::AbortedTransaction> aborted;
    };
    struct Read {
        explicit Read(Runtime& runtime) : taken(runtime) {}
        std::optional<Result<Found>> result;
        bool is_awaited = false;
        /// Fetches have requested it without a pause from `polled_since` to `polled_at`.
        Instant polled_since;
        Instant polled_at;
        Event taken;
    };

    Task<> run(ReadKey key, storage::Wanted wanted, std::string label, std::shared_ptr<Read> read);
    Task<Result<Found>> attempt(ReadKey key, storage::Wanted wanted);
    Task<> run_search(remote::RemotePartition partition,
                      WallTime at,
                      std::shared_ptr<replication::RemoteSearch> search);
    /// Makes the results that no fetch has taken give way, if a client has waited for their memory since then.
    void reclaim_if_starved(Instant waiting_since);
    Task<> reclaim_for(std::weak_ptr<const replication::RemoteSearch> search);
    void wake(const PartitionKey& key) const;

    const TieringContext& context_;
    RemoteReader& reader_;
    RemoteQuota quota_;
    std::map<ReadKey, std::shared_ptr<Read>> reads_;
    Instant reclaimed_at_;
};

}  // namespace ottla::tiering

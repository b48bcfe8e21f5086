// SPDX-License-Identifier: Apache-2.0
// Between tiering, which moves segments to the remote store, and backup, which lists them in its
// restore points. Both objects belong to the shard that owns the partition.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "remote/backup/kept_segments.h"
#include "remote/format/metadata_events.h"
#include "shard/placement.h"

namespace ottla::broker {

class StoreGuard {
public:
    /// Fails unless the store is this cluster's. Called before each upload and deletion.
    virtual Task<Status> check_owner() = 0;
    /// The same, and now and then it tries each permission. On the first shard.
    virtual Task<Status> probe() = 0;
    [[nodiscard]] virtual remote::KeptSegments kept_segments(const PartitionKey& key) const = 0;
    /// This broker has yet to find out that the store is this cluster's. On the first shard.
    [[nodiscard]] virtual bool awaits_acceptance() const = 0;
    /// What is wrong with the backup, a sentence each.
    [[nodiscard]] virtual std::vector<std::string> problems() const = 0;

protected:
    ~StoreGuard() = default;
};

/// What `__remote_log_metadata` says about the cluster's store.
struct StoreUse {
    /// Else a partition of that topic could not be read to its end.
    bool is_current = true;
    bool is_claimed = false;
    /// The latest upload of a topic that exists.
    std::optional<remote::MetadataEvent> newest;
};

struct LiveSegments {
    /// In order and without a gap. They may overlap.
    std::vector<remote::RemoteSegment> segments;
    /// The producers whose transaction is open at their end, and was aborted later.
    std::vector<ProducerId> aborted;
};

/// Its copy has finished, and its objects have not been deleted.
struct StoredSegment {
    Uuid id;
    PartitionKey partition;
    Offset start;
    Offset end;
    /// Nothing if another writer may have compressed it.
    std::optional<uint32_t> log_bytes;
};
using StoredSegments = std::deque<StoredSegment>;

class RemoteLogs {
public:
    virtual void set_guard(StoreGuard& guard) = 0;
    /// The finished segments of a leader's lineage with the offsets from `from` on. would_block if
    /// they do not reach its local start.
    virtual Task<Result<LiveSegments>> live_segments(PartitionKey key, Offset from) = 0;
    /// How far the finished segments that are known here continue a log from `from`. It may be a deleted one.
    virtual Task<Offset> covered_end(PartitionKey key,
                                     Offset from,
                                     Offset log_end,
                                     std::vector<storage::EpochStart> epochs) = 0;
    /// This shard's share of the whole cluster's, without those that may lie under another prefix.
    virtual Task<StoredSegments> stored_segments() = 0;
    /// In any state, in this shard's share.
    virtual Task<bool> has_segments(Uuid topic) = 0;
    virtual Task<StoreUse> store_use() = 0;
    /// Counts an upload of the backup against the node's quota, and returns how long that is then exceeded.
    /// On the first shard.
    virtual Duration charge_upload(uint64_t bytes) = 0;
    /// Makes `StoreUse::is_claimed` true for good.
    virtual Task<Status> record_claim() = 0;

protected:
    ~RemoteLogs() = default;
};

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// RemoteMetadata: `__remote_log_metadata`, the truth about remote segments. The first shard reads the whole topic, and each
// shard keeps the RemoteLogs of the partitions that it would own, whether or not this node has a replica.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "contracts/remote_logs.h"
#include "features/tiering/state/remote_log.h"
#include "features/tiering/status.h"
#include "shard/topic_follower.h"

namespace ottla::tiering {

using broker::PartitionKey;

class RemoteMetadata final : public broker::Sharded, private broker::TopicFollower::Listener {
public:
    RemoteMetadata(const broker::Services& services,
                   broker::TopicClient& client,
                   Background& background,
                   TieringStatus& status);

    /// Valid until the next wait.
    [[nodiscard]] const RemoteLog& of(const PartitionKey& key) const;
    [[nodiscard]] const std::map<PartitionKey, RemoteLog>& all() const { return logs_; }
    /// The partitions that have had events since the last call.
    std::set<PartitionKey> take_changed() { return std::exchange(changed_, {}); }
    /// The topic was deleted, and has no segments left.
    void forget(const PartitionKey& key);
    /// Where the events of a partition are.
    [[nodiscard]] Result<PartitionKey> metadata_partition(const PartitionKey& key) const;

    /// Returns when `of(key)` has all events that were committed before the call.
    Task<Status> sync(PartitionKey key);
    /// The same, unless it was done since `mark_stale`.
    Task<Status> ensure_loaded(PartitionKey key);
    [[nodiscard]] bool is_loaded(const PartitionKey& key) const { return loaded_.contains(key); }
    void mark_stale(const PartitionKey& key) { loaded_.erase(key); }
    /// Moves the segments to `state`, and returns when `of` shows that. After an error it may still happen.
    Task<Status> write(remote::RemotePartition partition,
                       std::vector<RemoteSegment> segments,
                       SegmentState state);

    // As in broker::RemoteLogs.
    Task<broker::StoredSegments> stored_segments();
    [[nodiscard]] bool has_segments(const Uuid& topic) const;
    // The same, on the first shard.
    Task<broker::StoreUse> store_use();
    Task<Status> record_claim();

    void on_metadata();

private:
    Task<Status> on_records(PartitionIndex index,
                            std::vector<broker::TopicFollower::Record> records) override;
    Task<> on_reset() override;
    Task<Status> apply(std::vector<remote::MetadataEvent> events);
    Task<Status> clear();
    Task<Status> sync_source(PartitionKey source);
    Task<Status> append(PartitionKey source, Buffer batch);
    Task<broker::StoreUse> add_newest(broker::StoreUse use);
    Task<Status> wait_for(PartitionKey source, Offset end);

    const broker::Services& services_;
    broker::TopicClient& client_;
    TieringStatus& status_;
    broker::TopicFollower follower_;
    std::map<PartitionKey, RemoteLog> logs_;
    const RemoteLog empty_{};
    std::set<PartitionKey> changed_;
    std::set<PartitionKey> loaded_;
    bool is_claimed_ = false;
};

}  // namespace ottla::tiering

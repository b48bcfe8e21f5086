// SPDX-License-Identifier: Apache-2.0
// What the parts of tiered storage on one shard work with. All of it outlives the coroutines of `background`.
#pragma once

#include <string>

#include "config/node_facts.h"
#include "features/tiering/remote_metadata.h"
#include "ottla/object_store.h"
#include "shard/partition_table.h"

namespace ottla::tiering {

struct TieringContext {
    const broker::Services& services;
    Runtime& runtime;
    ObjectStore& store;
    Background& background;
    TieringStatus& status;
    RemoteMetadata& metadata;
    /// Set before the node starts.
    broker::StoreGuard* guard = nullptr;

    /// Valid until the next wait, or under Partition::enter. `cancelled` if this node no longer has it.
    [[nodiscard]] Result<replication::Partition*> partition(const PartitionKey& key) const {
        replication::Partition* const found = services.partitions.find(key);
        if (found == nullptr || found->log().is_offline())
            return fail(ErrorCode::cancelled, "the replica is gone");
        return found;
    }
    /// The same, and `cancelled` unless it has led since `epoch`, so that its committed records are unchanged.
    [[nodiscard]] Result<replication::Partition*> leader(const PartitionKey& key,
                                                         LeaderEpoch epoch) const {
        TRY(replication::Partition* const found, partition(key));
        if (!found->has_led_since(epoch))
            return fail(ErrorCode::cancelled, "the leader has changed");
        return found;
    }
    void witness(const storage::Log& log) const {
        if (services.node.witness != nullptr)
            services.node.witness->tiered_log(services.node.id, log);
    }
};

inline PartitionKey key_of(const replication::Partition& partition) {
    return {partition.topic_id(), partition.log_name().partition};
}
inline PartitionKey key_of(const remote::RemotePartition& partition) {
    return {partition.topic_id, partition.index};
}
inline remote::RemotePartition remote_name(const replication::Partition& partition) {
    return {partition.log_name().topic, partition.topic_id(), partition.log_name().partition};
}
inline std::string label_of(const remote::RemotePartition& partition) {
    return partition.topic + "-" + std::to_string(partition.index.value());
}
inline Lineage lineage_of(const storage::Log& log) { return {log.epochs(), log.log_end()}; }

}  // namespace ottla::tiering

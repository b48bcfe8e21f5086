// SPDX-License-Identifier: Apache-2.0
#include "features/observability/shard_view.h"

#include <algorithm>

#include "features/groups/group_coordinators.h"

namespace ottla::admin {

namespace {

/// Some tens of microseconds.
constexpr size_t kPartitionsInTurn = 256;

void count(const replication::Partition& partition, const storage::Log& log, ShardView& view) {
    view.bytes[log.log_dir()] += log.size_bytes();
    const replication::ReplicaSet& replicas = partition.replicas();
    if (!replicas.is_leading()) {
        ++view.followers;
        return;
    }
    ++view.leaders;
    const replication::Leadership& now = partition.leadership();
    view.under_replicated += now.in_sync_replicas.size() < now.replicas.size() ? 1 : 0;
    view.under_min_isr += replicas.has_enough_in_sync() ? 0 : 1;
    if (now.replicas.size() < 2) return;
    for (const auto& follower : replicas.observe()) {
        const Offset known = std::max(follower.end, log.log_start());
        int64_t& worst = view.lag[follower.id];
        worst = std::max(worst, log.log_end() - known);
    }
}

void note_groups(const coordinator::Groups& groups, ShardView& view) {
    groups.for_each_causes([&view](const std::string& group, const auto& causes) {
        for (const auto& [kind, count] : causes.counts()) {
            view.rebalances.push_back({group, name_of(kind), count});
        }
    });
    groups.offsets().for_each_group([&view](const std::string& group, const auto& topics) {
        for (const auto& [topic, partitions] : topics) {
            for (const auto& [index, committed] : partitions) {
                view.positions.push_back(
                    {group, topic, PartitionIndex{index}, Offset{committed.offset}});
            }
        }
    });
}

}  // namespace

Task<ShardView> look_at(broker::Shard& shard) {
    ShardView view;
    const auto& all = shard.hosted().all();
    size_t looked_at = 0;
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        count(*at->second, at->second->log(), view);
        if (++looked_at % kPartitionsInTurn == 0) co_await shard.runtime().yield();
        at = all.upper_bound(key);  // They come and go meanwhile.
    }
    shard.groups().for_each_loaded([&view](const auto& groups) { note_groups(groups, view); });
    co_return view;
}

Task<Ends> ends_here(broker::Shard& shard, std::vector<broker::PartitionKey> wanted) {
    Ends ends;
    for (const broker::PartitionKey& key : wanted) {
        const replication::Partition* const partition = shard.find(key);
        if (partition != nullptr) ends[key] = partition->high_watermark();
    }
    co_return ends;
}

}  // namespace ottla::admin

// SPDX-License-Identifier: Apache-2.0
#include "features/observability/cluster_view.h"

#include <algorithm>

#include "contracts/partition_state.h"

namespace ottla::admin {

namespace {

bool contains(const std::vector<BrokerId>& brokers, BrokerId one) {
    return std::ranges::find(brokers, one) != brokers.end();
}

}  // namespace

void ClusterView::count(const metadata::Topic& topic,
                        BrokerId self,
                        size_t min_in_sync,
                        const std::set<int32_t>& unreachable) {
    const auto is_unreachable = [&](BrokerId id) { return unreachable.contains(id.value()); };
    for (const auto& [index, partition] : topic.partitions) {
        health::PartitionState state = broker::partition_state(*partition);
        state.min_in_sync = min_in_sync;
        state.is_min_in_sync_known = true;
        state.has_unreachable_leader = is_unreachable(partition->leader);
        state.has_unreachable_isr_member = std::ranges::any_of(partition->isr, is_unreachable);
        partitions.add(topic.name, index.value(), state);
        if (partition->leader == self && state.is_under_replicated()) ++led_under_replicated;
        if (!partition->replicas.empty() && partition->replicas.front() != partition->leader)
            ++non_preferred_leaders;
        for (const BrokerId one : partition->replicas) {
            if (one == self) ++replicas;
            if (partition->in_isr(one) || contains(partition->adding_replicas, one)) continue;
            lagging_brokers.insert(one);
            if (one == self) behind.add(topic.name, index.value());
        }
    }
}

IsrChanges isr_changes(const metadata::MetadataChanges& changes, BrokerId self) {
    IsrChanges result;
    for (const metadata::TopicChange& change : changes.topics) {
        if (!change.before || !change.after) continue;
        for (const PartitionIndex index : change.partitions) {
            const metadata::Partition* const before = change.before->partition(index);
            const metadata::Partition* const after = change.after->partition(index);
            if (before == nullptr || after == nullptr || after->leader != self) continue;
            result.shrinks += after->isr.size() < before->isr.size() ? 1 : 0;
            result.expands += after->isr.size() > before->isr.size() ? 1 : 0;
        }
    }
    return result;
}

}  // namespace ottla::admin

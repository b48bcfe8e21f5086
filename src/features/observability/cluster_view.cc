// SPDX-License-Identifier: Apache-2.0
#include "features/observability/cluster_view.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::admin {

namespace {

bool contains(const std::vector<BrokerId>& brokers, BrokerId one) {
    return std::ranges::find(brokers, one) != brokers.end();
}

}  // namespace

void ClusterView::count(const metadata::Topic& topic, BrokerId self) {
    for (const auto& [index, partition] : topic.partitions) {
        const bool moves =
            !partition->adding_replicas.empty() || !partition->removing_replicas.empty();
        ++partitions;
        offline += partition->leader == kNoBroker ? 1 : 0;
        const size_t factor = partition->replicas.size() - partition->adding_replicas.size();
        under_replicated += partition->isr.size() < factor ? 1 : 0;
        reassigning += moves ? 1 : 0;
        if (!partition->has_replica(self)) continue;
        ++replicas;
        if (partition->in_isr(self) || contains(partition->adding_replicas, self)) continue;
        ++behind;
        if (named.size() < kMostNamed) {
            named.push_back(fmt::format("{}-{}", topic.name, index.value()));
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

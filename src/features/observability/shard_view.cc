// SPDX-License-Identifier: Apache-2.0
#include "features/observability/shard_view.h"

#include <algorithm>

#include "config/node_facts.h"
#include "contracts/partition_state.h"
#include "coordinator/coordinators.h"
#include "metadata/isr_limits.h"
#include "metadata/slow_disks.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::admin {

namespace {

/// Some tens of microseconds.
constexpr size_t kPartitionsPerYield = 64;

void count_isr(const replication::Partition& partition,
               const metadata::MetadataImage& image,
               ShardView& view) {
    const TopicPartition& name = partition.log_name();
    const auto add = [&](int64_t& count, std::string_view state) {
        if (++count <= int64_t{kMaxNamedIsrs}) view.short_isrs.push_back({state, name});
    };
    const replication::ReplicaSet& replicas = partition.replicas();
    const size_t in_sync = partition.leadership().in_sync_replicas.size();
    if (!replicas.has_enough_in_sync()) add(view.under_min_isr, "under_min_isr");
    if (in_sync == replicas.effective_min_in_sync()) add(view.at_min_isr, "at_min_isr");
    if (in_sync == partition.leadership().replicas.size()) return;
    // Only the metadata tells the replicas that a reassignment adds from those that are missing.
    const metadata::Partition* const known = image.partition(name.topic, name.partition);
    if (known != nullptr && broker::partition_state(*known).is_under_replicated())
        add(view.under_replicated, "under_replicated");
}

void count(const replication::Partition& partition,
           const storage::Log& log,
           const metadata::MetadataImage& image,
           ShardView& view) {
    view.bytes[log.log_dir()] += log.size_bytes();
    const replication::ReplicaSet& replicas = partition.replicas();
    if (!replicas.is_leading()) {
        ++view.followers;
        return;
    }
    ++view.leaders;
    const replication::Leadership& now = partition.leadership();
    view.offline_leaders += log.is_offline() ? 1 : 0;
    count_isr(partition, image, view);
    if (now.replicas.size() < 2) return;
    for (const auto& follower : replicas.observe()) {
        const Offset known = std::max(follower.end, log.log_start());
        int64_t& worst = view.lag[follower.id];
        worst = std::max(worst, log.log_end() - known);
    }
}

}  // namespace

Task<std::vector<std::string>> ShardMonitor::remote_problems() const {
    co_return frontend_.services().partitions.surroundings().remote->problems();
}

Task<std::vector<health::FailedCoordinator>> ShardMonitor::failed_coordinators() const {
    std::vector<health::FailedCoordinator> failed;
    for (const broker::Coordinators* const coordinators : coordinators_) {
        for (const broker::PartitionKey& key : coordinators->led()) {
            const auto failure = coordinators->load_failure(key);
            if (!failure) continue;
            failed.push_back({{coordinators->topic_name(), key.index},
                              failure->offset,
                              failure->reason,
                              failure->is_malformed_record});
        }
    }
    co_return failed;
}

Task<ReplicasOutside> ShardMonitor::replicas_outside() {
    const broker::Services& services = frontend_.services();
    const metadata::ImagePtr image = services.metadata.image_pointer();
    const metadata::SlowDisks slow(*image);
    const Duration max_lag = services.partitions.surroundings().terms.max_lag;
    const BrokerId self = services.node.id;
    ReplicasOutside found;
    const auto& all = partitions_.all();
    size_t looked_at = 0;
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        const replication::Partition& partition = *at->second;
        const TopicPartition& name = partition.log_name();
        const metadata::Partition* const state = image->partition(name.topic, name.partition);
        if (state != nullptr && state->has_replica(self) && !state->in_isr(self) &&
            std::ranges::count(state->adding_replicas, self) == 0) {
            metadata::IsrLimits limits(static_cast<size_t>(partition.config().min_in_sync));
            for (const BrokerId member : state->isr)
                limits.add_member(metadata::IsrLimits::rack_of(image->broker(member)));
            const bool is_spare = !limits.needs(metadata::IsrLimits::rack_of(image->broker(self)));
            if (is_spare && slow.has_replica(*state, self) && partition.time_behind() <= max_lag) {
                ++found.standing_by;
            } else {
                found.others.add(name.topic, name.partition.value());
            }
        }
        ++at;
        if (++looked_at % kPartitionsPerYield != 0) continue;
        co_await runtime().yield();
        at = all.upper_bound(key);
    }
    co_return found;
}

Task<ShardView> ShardMonitor::view() {
    ShardView view;
    const auto& all = partitions_.all();
    size_t looked_at = 0;
    for (auto at = all.begin(); at != all.end();) {
        const broker::PartitionKey key = at->first;
        count(*at->second, at->second->log(), frontend_.services().metadata.image(), view);
        ++at;
        if (++looked_at % kPartitionsPerYield != 0) continue;
        co_await runtime().yield();
        at = all.upper_bound(key);  // They come and go meanwhile.
    }
    co_await groups_.report(view.positions, view.rebalances);
    co_return view;
}

}  // namespace ottla::admin

// SPDX-License-Identifier: Apache-2.0
#include "features/produce/follower_pacing.h"

#include <algorithm>

#include "base/interval.h"
#include "base/settings/replication.h"
#include "config/node_facts.h"
#include "server/connection_memory.h"
#include "shard/limit_log.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;

constexpr size_t kMinPruneAt = 64;

/// Far below the lag at which a follower leaves the ISR: what was taken until then has yet to be copied.
Duration max_delay_of(const Settings& settings) {
    const Duration max_lag = interval_of(settings.number(setting::kReplicaLagTimeMaxMs));
    return std::min<Duration>(1s, max_lag / 16);
}

}  // namespace

FollowerPacing::FollowerPacing(const Services& services)
    : runtime_(services.ports.runtime),
      limits_(services.limits),
      partitions_(services.partitions),
      max_delay_(max_delay_of(services.node.settings)),
      max_bytes_(services.node.memory.is_low ? max_unreplicated_bytes(services.node.memory)
                                             : UINT64_MAX) {}

void FollowerPacing::forget_closed_partitions() {
    std::erase_if(progress_,
                  [this](const auto& one) { return partitions_.find(one.first) == nullptr; });
    prune_at_ = std::max(progress_.size() * 2, kMinPruneAt);
}

bool FollowerPacing::is_behind(const PartitionKey& key) {
    replication::Partition* const partition = partitions_.find(key);
    if (partition == nullptr || partition->leadership().in_sync_replicas.size() < 2) return false;
    if (progress_.size() >= prune_at_) forget_closed_partitions();
    const Instant now = runtime_.now();
    const Offset committed = partition->high_watermark();
    const LeaderEpoch epoch = partition->leadership().epoch;
    const uint64_t bytes = partition->log().size_bytes();
    Progress& progress = progress_[key];
    if (progress.epoch != epoch || committed >= progress.sampled_end) {
        progress = {epoch, partition->log().log_end(), now, committed, now, bytes};
        return false;
    }
    if (std::exchange(progress.high_watermark, committed) != committed) progress.moved_at = now;
    const uint64_t appended = bytes - std::min(bytes, progress.sampled_bytes);
    const bool lags = now - progress.sampled_at > max_delay_ || appended > max_bytes_;
    return lags && now - progress.moved_at < kStallTimeout;
}

Task<> FollowerPacing::wait(PartitionKey key, Offset end, LeaderEpoch epoch, Instant deadline) {
    limits_.reached(Limit::follower_lag);
    while (replication::Partition* const partition = partitions_.find(key)) {
        const Offset before = partition->high_watermark();
        const Instant until = std::min(deadline, runtime_.now() + kStallTimeout);
        const Status committed = co_await partition->wait_committed(end, epoch, until);
        if (committed || committed.error().code != ErrorCode::request_timed_out) co_return;
        const replication::Partition* const still = partitions_.find(key);
        if (until == deadline || still == nullptr || still->high_watermark() == before) co_return;
    }
}

}  // namespace ottla::broker

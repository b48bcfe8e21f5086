// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/usage.h"

#include <algorithm>
#include <utility>

namespace ottla::balancer {

namespace {

constexpr size_t kMaxReportEntries = 2 * Usage::kLargestReplicas;
/// Sums over all replicas cannot overflow.
constexpr int64_t kMaxReplicaBytes = int64_t{1} << 44U;
constexpr int64_t kMaxAverageBytes = int64_t{1} << 38U;
constexpr int64_t kMaxDiskBytes = int64_t{1} << 60U;

PartitionId id_of(const protocol::BrokerHeartbeatRequest::OttlaReplicaSize& replica) {
    return {replica.topic_id, PartitionIndex{replica.partition}};
}

}  // namespace

void Usage::set(BrokerId broker, UsageReport report) {
    if (std::max({report.replicas.size(), report.disks.size(), report.traffic.size(),
                  report.missing_trash.size(), report.set_aside.size()}) > kMaxReportEntries)
        return;
    report.average_bytes = std::clamp<int64_t>(report.average_bytes, 0, kMaxAverageBytes);
    for (auto& replica : report.replicas)
        replica.bytes = std::clamp<int64_t>(replica.bytes, 0, kMaxReplicaBytes);
    for (auto& traffic : report.traffic) {
        traffic.produced = std::clamp<int64_t>(traffic.produced, 0, kMaxAverageBytes);
        traffic.consumed = std::clamp<int64_t>(traffic.consumed, 0, kMaxAverageBytes);
    }
    std::erase_if(report.disks, [](const auto& disk) {
        return disk.total_bytes <= 0 || disk.total_bytes > kMaxDiskBytes;
    });
    for (auto& disk : report.disks)
        disk.free_bytes = std::clamp<int64_t>(disk.free_bytes, 0, disk.total_bytes);
    std::ranges::sort(report.replicas, {}, id_of);
    reports_[broker] = std::make_shared<const UsageReport>(std::move(report));
}

const UsageReport* Usage::of(BrokerId broker) const {
    const auto found = reports_.find(broker);
    return found == reports_.end() ? nullptr : found->second.get();
}

std::optional<int64_t> Usage::listed_bytes(const PartitionId& id, BrokerId broker) const {
    const UsageReport* const report = of(broker);
    if (report == nullptr) return 0;
    const auto found = std::ranges::lower_bound(report->replicas, id, {}, id_of);
    if (found == report->replicas.end() || id_of(*found) != id) return std::nullopt;
    return found->bytes;
}

int64_t Usage::bytes(const PartitionId& id, BrokerId leader) const {
    const std::optional<int64_t> listed = listed_bytes(id, leader);
    return listed ? *listed : of(leader)->average_bytes;
}

int64_t Usage::bytes_left(const PartitionId& id, BrokerId leader, BrokerId target) const {
    return std::max<int64_t>(bytes(id, leader) - listed_bytes(id, target).value_or(0), 0);
}

}  // namespace ottla::balancer

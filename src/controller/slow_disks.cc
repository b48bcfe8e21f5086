// SPDX-License-Identifier: Apache-2.0
#include "controller/slow_disks.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/uuid.h"
#include "controller/placement.h"
#include "metadata/extensions.h"
#include "metadata/isr_limits.h"
#include "metadata/min_isr.h"

namespace ottla::controller {
namespace {

/// The commits of other brokers are shorter than the slow disk's by this factor, or all storage is slow.
constexpr int64_t kMinSpeedRatio = 4;
/// A broker that had nothing to write when all storage turned slow looks fast for up to two of its reports.
constexpr Duration kMinWaitOnTie = std::chrono::seconds(1);

/// Whether at least half of the other brokers that write have only much faster disks. One broker of many would not
/// do, because on shared storage some broker is always lucky.
bool has_faster_peers(const ElectionView& view,
                      const metadata::Broker& owner,
                      const DiskSpeed& slow) {
    if (view.faults.planted("slow-disk-without-peers")) return true;
    const auto is_faster = [&slow](const DiskSpeed& other) {
        return other.slow_commit_ms == 0 &&
               other.slowest_commit_ms * kMinSpeedRatio <= slow.slowest_commit_ms;
    };
    int peers = 0;
    int faster_peers = 0;
    for (const auto& [id, broker] : view.image.brokers) {
        const std::span<const DiskSpeed> disks = view.sessions->disk_speeds(*broker);
        if (id == owner.id || !view.is_heard(id) || disks.empty()) continue;
        ++peers;
        if (std::ranges::all_of(disks, is_faster)) ++faster_peers;
    }
    if (2 * faster_peers != peers) return 2 * faster_peers > peers;
    return peers > 0 && view.sessions->slow_for(owner) >= kMinWaitOnTie;
}

std::set<Uuid> wanted_marks(const ElectionView& view, const metadata::Broker& broker) {
    std::set<Uuid> wanted;
    if (!view.sessions->is_heard(broker)) {
        for (const metadata::SlowDisks::Disk& disk : view.slow_disks->all()) {
            if (disk.broker == broker.id) wanted.insert(disk.directory);
        }
        return wanted;
    }
    for (const DiskSpeed& disk : view.sessions->disk_speeds(broker)) {
        if (disk.slow_commit_ms <= 0 || std::ranges::count(broker.log_dirs, disk.id) == 0) continue;
        // A disk that is recovering reports no commit to compare, and gets no new mark.
        if (view.slow_disks->has(broker.id, disk.id) ||
            (disk.slowest_commit_ms > 0 && has_faster_peers(view, broker, disk)))
            wanted.insert(disk.id);
    }
    return wanted;
}

}  // namespace

std::vector<protocol::MetadataRecord> update_slow_disks(const ElectionView& view) {
    metadata::ConfigValues wanted;
    if (metadata::first_node_below(view.image, metadata::kSlowDisksLevel) == kNoBroker) {
        for (const auto& [id, broker] : view.image.brokers) {
            for (const Uuid& directory : wanted_marks(view, *broker))
                wanted[to_string(directory)] =
                    fmt::format("{},{}", id.value(), broker->epoch.value());
        }
    }
    std::vector<protocol::MetadataRecord> records;
    const auto set = [&records](const std::string& key, std::optional<std::string> value) {
        records.emplace_back(protocol::ConfigRecord{
            static_cast<int8_t>(metadata::ResourceType::topic),
            std::string(metadata::kSlowDisksResource), key, std::move(value)});
    };
    const metadata::ConfigValues& stored =
        view.image.config(metadata::ResourceType::topic, metadata::kSlowDisksResource);
    for (const auto& [key, value] : stored) {
        if (!wanted.contains(key)) set(key, std::nullopt);
    }
    for (const auto& [key, value] : wanted) {
        if (const auto known = stored.find(key); known == stored.end() || known->second != value)
            set(key, value);
    }
    return records;
}

bool needs_slow_replica(const ElectionView& view,
                        const metadata::Topic& topic,
                        const metadata::Partition& partition,
                        BrokerId stopping) {
    if (view.slow_disks == nullptr || view.slow_disks->empty() ||
        view.faults.planted("stop-before-slow-replica"))
        return false;
    const auto rack_of = [&view](BrokerId one) {
        return metadata::IsrLimits::rack_of(view.image.broker(one));
    };
    metadata::IsrLimits limits(static_cast<size_t>(
        metadata::effective_min_isr(partition, configured_min_isr(view, topic))));
    for (const BrokerId one : partition.isr) {
        if (one != stopping && view.is_there(one) && is_active(view.image, one))
            limits.add_member(rack_of(one));
    }
    return std::ranges::any_of(partition.replicas, [&](BrokerId one) {
        return !partition.in_isr(one) && view.is_slow(partition, one) && view.is_there(one) &&
               limits.needs(rack_of(one));
    });
}

bool stays_for_slow_replica(const ElectionView& view,
                            const metadata::Topic& topic,
                            const metadata::Partition& partition,
                            BrokerId member) {
    const metadata::Broker* const broker = view.image.broker(member);
    return broker != nullptr && broker->in_controlled_shutdown && !broker->fenced &&
           member != view.leaving && needs_slow_replica(view, topic, partition, member);
}

}  // namespace ottla::controller

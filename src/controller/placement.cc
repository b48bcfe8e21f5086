// SPDX-License-Identifier: Apache-2.0
#include "controller/placement.h"

#include <algorithm>
#include <deque>
#include <map>

#include <fmt/format.h>

#include "base/endian.h"
#include "metadata/balancer_state.h"
#include "metadata/directory_ids.h"
#include "metadata/new_addresses.h"

namespace ottla::controller {
namespace {

/// An application that was written for three brokers usually meets a single one in its tests.
std::string_view sandbox_advice(const metadata::MetadataImage& image, size_t replicas) {
    const bool three_suffice = image.brokers.size() == 1 && replicas > 1 && replicas <= 3;
    return three_suffice ? " (for a test, `ottla sandbox --nodes 3` starts three brokers)" : "";
}

}  // namespace

bool is_cordoned(const metadata::MetadataImage& image, BrokerId broker) {
    const metadata::Broker* const found = image.broker(broker);
    if (found == nullptr) return false;
    if (metadata::decommissioned_brokers(image).contains(broker)) return true;
    // This also holds for a broker that is down, and cannot report its directories.
    const std::string* const configured = image.config_value(
        metadata::ResourceType::broker, fmt::to_string(broker.value()), "cordoned.log.dirs");
    if (configured != nullptr && *configured == "*") return true;
    const auto cordoned = [found](const Uuid& directory) { return found->is_cordoned(directory); };
    return !found->log_dirs.empty() && std::ranges::all_of(found->log_dirs, cordoned);
}

bool is_active(const metadata::MetadataImage& image, BrokerId broker) {
    const metadata::Broker* found = image.broker(broker);
    return found != nullptr && !found->fenced && !found->in_controlled_shutdown;
}

bool serves(const metadata::Broker& broker, const Uuid& directory) {
    if (directory == metadata::kMigratingDirectory || directory == metadata::kUnassignedDirectory)
        return true;
    return std::ranges::find(broker.log_dirs, directory) != broker.log_dirs.end();
}

std::vector<int32_t> offline_replicas(const metadata::MetadataImage& image,
                                      const metadata::Partition& partition) {
    std::vector<int32_t> offline;
    for (const BrokerId id : partition.replicas) {
        if (!image.is_alive(id) || !serves(*image.broker(id), partition.directory_of(id)))
            offline.push_back(id.value());
    }
    return offline;
}

uint64_t spread_of(const Uuid& topic) {
    return load_be<uint64_t>(std::as_bytes(std::span(topic.bytes)).data());
}

namespace {

std::optional<std::string> rack_of(const metadata::MetadataImage& image, BrokerId broker) {
    const metadata::Broker* const known = image.broker(broker);
    return known == nullptr ? std::nullopt : known->rack;
}

/// One of each rack, then the next of each.
std::vector<BrokerId> by_turns(const metadata::MetadataImage& image,
                               const std::vector<BrokerId>& brokers) {
    std::map<std::optional<std::string>, std::deque<BrokerId>> racks;
    for (BrokerId broker : brokers) racks[rack_of(image, broker)].push_back(broker);
    std::vector<BrokerId> turns;
    while (turns.size() < brokers.size()) {
        for (auto& [rack, waiting] : racks) {
            if (waiting.empty()) continue;
            turns.push_back(waiting.front());
            waiting.pop_front();
        }
    }
    return turns;
}

/// All but the leader, beginning at a distance from it that `round` gives.
std::vector<BrokerId> followers(const std::vector<BrokerId>& turns,
                                uint64_t leader,
                                uint64_t round) {
    std::vector<BrokerId> order;
    for (uint64_t i = 0; i + 1 < turns.size(); ++i) {
        const uint64_t distance = 1 + (round + i) % (turns.size() - 1);
        order.push_back(turns[(leader + distance) % turns.size()]);
    }
    return order;
}

}  // namespace

BrokerId next_replica(const metadata::MetadataImage& image,
                      std::span<const BrokerId> candidates,
                      std::span<const BrokerId> replicas) {
    BrokerId best = kNoBroker;
    std::ptrdiff_t fewest = 0;
    for (BrokerId candidate : candidates) {
        if (std::ranges::find(replicas, candidate) != replicas.end()) continue;
        const auto in_its_rack = std::ranges::count_if(replicas, [&](BrokerId replica) {
            return rack_of(image, replica) == rack_of(image, candidate);
        });
        if (best != kNoBroker && in_its_rack >= fewest) continue;
        best = candidate;
        fewest = in_its_rack;
    }
    return best;
}

void add_replicas(const metadata::MetadataImage& image,
                  std::span<const BrokerId> candidates,
                  size_t wanted,
                  std::vector<BrokerId>& replicas) {
    while (replicas.size() < wanted) {
        const BrokerId next = next_replica(image, candidates, replicas);
        if (next == kNoBroker) return;
        replicas.push_back(next);
    }
}

Result<std::vector<NewPartition>> place_replicas(const metadata::MetadataImage& image,
                                                 int32_t partitions,
                                                 int16_t replication_factor,
                                                 uint64_t start) {
    std::vector<BrokerId> live;
    std::vector<BrokerId> fenced;
    for (const auto& [id, broker] : image.brokers) {
        if (!is_cordoned(image, id)) (is_active(image, id) ? live : fenced).push_back(id);
    }
    const auto wanted = static_cast<size_t>(replication_factor);
    const size_t usable = live.size() + fenced.size();
    if (usable < image.brokers.size() && (wanted > usable || live.empty())) {
        return fail(
            ErrorCode::invalid_replication_factor,
            fmt::format("cannot place {} replica(s): {} of the {} registered brokers are "
                        "cordoned (cordoned.log.dirs), and {} of the others are live",
                        wanted, image.brokers.size() - usable, image.brokers.size(), live.size()));
    }
    if (live.empty()) {
        return fail(
            ErrorCode::invalid_replication_factor,
            fmt::format("cannot place {} replica(s): no broker is live and unfenced", wanted));
    }
    if (wanted > live.size() + fenced.size()) {
        return fail(ErrorCode::invalid_replication_factor,
                    fmt::format("replication factor {} is larger than the number of registered "
                                "brokers, {}{}",
                                wanted, usable, sandbox_advice(image, wanted)));
    }
    const std::vector<BrokerId> turns = by_turns(image, live);
    std::vector<NewPartition> placed;
    placed.reserve(static_cast<size_t>(partitions));
    for (uint64_t index = 0; index < static_cast<uint64_t>(partitions); ++index) {
        NewPartition partition;
        const uint64_t leader = (start + index) % turns.size();
        partition.replicas.push_back(turns[leader]);
        if (wanted > 1) {
            const uint64_t round = (start + index) / turns.size();
            std::vector<BrokerId> candidates = followers(turns, leader, round);
            for (size_t i = 0; i < fenced.size(); ++i)
                candidates.push_back(fenced[(start + index + i) % fenced.size()]);
            add_replicas(image, candidates, wanted, partition.replicas);
        }
        for (const BrokerId replica : partition.replicas) {
            if (is_active(image, replica)) partition.isr.push_back(replica);
        }
        placed.push_back(std::move(partition));
    }
    return placed;
}

Result<std::vector<BrokerId>> check_replicas(const metadata::MetadataImage& image,
                                             const std::vector<int32_t>& brokers) {
    if (brokers.empty()) {
        return fail(ErrorCode::invalid_replica_assignment,
                    "The manual partition assignment includes an empty replica list");
    }
    std::vector<BrokerId> replicas;
    for (int32_t number : brokers) {
        const BrokerId broker{number};
        if (image.broker(broker) == nullptr) {
            return fail(ErrorCode::invalid_replica_assignment,
                        fmt::format("The manual partition assignment includes broker {}, which is "
                                    "not registered{}",
                                    number, sandbox_advice(image, brokers.size())));
        }
        if (std::ranges::find(replicas, broker) != replicas.end()) {
            return fail(ErrorCode::invalid_replica_assignment,
                        fmt::format("The manual partition assignment includes broker {} more than "
                                    "once",
                                    number));
        }
        replicas.push_back(broker);
    }
    return replicas;
}

Result<NewPartition> assigned_partition(const metadata::MetadataImage& image,
                                        int32_t index,
                                        const std::vector<int32_t>& brokers,
                                        size_t replication_factor) {
    NewPartition partition;
    TRY(partition.replicas, check_replicas(image, brokers));
    if (brokers.size() != replication_factor) {
        return fail(ErrorCode::invalid_replica_assignment,
                    fmt::format("The manual partition assignment includes a partition with {} "
                                "replica(s), but previous partitions have {}",
                                brokers.size(), replication_factor));
    }
    for (BrokerId broker : partition.replicas) {
        if (is_active(image, broker)) partition.isr.push_back(broker);
    }
    if (!partition.isr.empty()) return partition;
    return fail(
        ErrorCode::invalid_replica_assignment,
        fmt::format("All brokers assigned to partition {} are fenced or shutting down", index));
}

Uuid first_directory(const metadata::MetadataImage& image, BrokerId broker) {
    const metadata::Broker* const found = image.broker(broker);
    if (found == nullptr || found->log_dirs.size() > 1) return metadata::kUnassignedDirectory;
    return found->log_dirs.empty() ? metadata::kMigratingDirectory : found->log_dirs.front();
}

protocol::PartitionRecord new_partition(const metadata::MetadataImage& image,
                                        const Uuid& topic,
                                        int32_t index,
                                        const NewPartition& placed) {
    protocol::PartitionRecord record;
    record.partition_id = index;
    record.topic_id = topic;
    for (BrokerId id : placed.replicas) {
        record.replicas.push_back(id.value());
        record.directories.push_back(first_directory(image, id));
    }
    for (BrokerId id : placed.isr) record.isr.push_back(id.value());
    const auto is_new = [&image](BrokerId one) { return metadata::has_new_address(image, one); };
    record.leader = std::ranges::min(placed.isr, {}, is_new).value();
    record.leader_epoch = 0;
    record.partition_epoch = 0;
    return record;
}

}  // namespace ottla::controller

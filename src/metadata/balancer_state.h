// SPDX-License-Identifier: Apache-2.0
// What the balancer keeps in the cluster-wide broker settings, which Kafka's nodes preserve: the decommissioned
// brokers, and which reassignments are its own. Each of those is TOPIC_ID:PARTITION:FROM:TO:GOAL:DOUBLINGS.
// pure
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace ottla::metadata {

/// Not a setting: only the controller writes it, together with the reassignments.
inline constexpr std::string_view kBalancerMoves = "ottla.balancer.moves";

/// In the order of priority. The numbers are stored.
enum class BalancerGoal : uint8_t { repair, decommission, racks, disks, balance };

struct BalancerMove {
    static constexpr int32_t kMaxDoublings = 30;

    Uuid topic;
    PartitionIndex partition;
    BrokerId from = kNoBroker;
    BrokerId to = kNoBroker;
    BalancerGoal goal = BalancerGoal::repair;
    /// Of its throttle.
    int32_t doublings = 0;

    /// Null if it has been deleted.
    [[nodiscard]] const Partition* partition_in(const MetadataImage& image) const;
};

/// Without those that have ended, or that an operator has replaced.
std::vector<BalancerMove> running_moves(const MetadataImage& image);
std::string encode_moves(const std::vector<BalancerMove>& moves);
/// Whether the moves differ between the images, and no broker setting of `self` does.
bool only_moves_differ(const MetadataImage& before, const MetadataImage& after, BrokerId self);

std::set<BrokerId> decommissioned_brokers(const MetadataImage& image);

}  // namespace ottla::metadata

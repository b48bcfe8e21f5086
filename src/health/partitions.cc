// SPDX-License-Identifier: Apache-2.0
#include "health/partitions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "ottla/check.h"

namespace ottla::health {

namespace {

constexpr size_t kMaxNames = 3;

}  // namespace

void Tally::add(std::string name) {
    ++count;
    if (names.size() < kMaxNames) names.push_back(std::move(name));
}

void Tally::add(std::string_view topic, int32_t partition) {
    add(names.size() < kMaxNames ? fmt::format("{}-{}", topic, partition) : "");
}

std::string Tally::text(std::string_view separator) const {
    std::string all = fmt::format("{}", fmt::join(names, separator));
    if (count > std::ssize(names)) all.append(separator).append("...");
    return all;
}

void PartitionCounts::add(std::string_view topic, int32_t index, const PartitionState& partition) {
    CHECK(partition.adding <= partition.replicas,
          "the added replicas are counted among the replicas");
    ++total;
    if (partition.adding + partition.removing > 0) ++reassigning;
    if (partition.replication_factor() == 1) single_replica.add(topic, index);
    if (partition.replication_factor() >= 3 && partition.is_min_in_sync_known &&
        partition.min_in_sync == 1)
        min_isr_of_one.add(topic, index);
    if (!partition.has_leader) offline.add(topic, index);
    if (partition.is_under_replicated()) {
        under_replicated.add(topic, index);
        max_incomplete_factor =
            std::max(max_incomplete_factor, static_cast<int64_t>(partition.replication_factor()));
        if (partition.has_leader && partition.in_sync == partition.min_in_sync)
            at_min_isr.add(topic, index);
    }
    if (partition.has_leader &&
        partition.in_sync < std::min(partition.min_in_sync, partition.replication_factor()))
        under_min_isr.add(topic, index);
    if (!partition.has_leader || partition.has_unreachable_leader)
        without_reachable_leader.add(topic, index);
    if (partition.has_unreachable_isr_member) with_unreachable_isr_member.add(topic, index);
}

}  // namespace ottla::health

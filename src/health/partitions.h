// SPDX-License-Identifier: Apache-2.0
// When a partition counts as offline or under-replicated. A replica that a reassignment is adding
// is not missing: no partition relies on it yet. pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ottla::health {

struct PartitionState {
    bool has_leader = true;
    /// With those that are being added and removed.
    size_t replicas = 0;
    size_t adding = 0;
    size_t removing = 0;
    size_t in_sync = 0;
    size_t min_in_sync = 1;
    bool is_min_in_sync_known = false;
    /// Whatever the metadata says, that broker does not respond.
    bool has_unreachable_leader = false;
    bool has_unreachable_isr_member = false;

    /// As in Kafka, it changes when a reassignment ends.
    [[nodiscard]] size_t replication_factor() const { return replicas - adding; }
    [[nodiscard]] bool is_under_replicated() const { return in_sync < replication_factor(); }
};

/// A number of partitions or nodes, with the names of the first few.
struct Tally {
    int64_t count = 0;
    std::vector<std::string> names;

    void add(std::string name);
    void add(std::string_view topic, int32_t partition);
    /// "a, b, c, ..."
    [[nodiscard]] std::string text(std::string_view separator = ", ") const;
};

struct PartitionCounts {
    int64_t total = 0;
    int64_t reassigning = 0;
    Tally offline;
    Tally under_replicated;
    /// They reject acks=all, because replicas have failed.
    Tally under_min_isr;
    /// They have lost replicas, and stop accepting acks=all if they lose one more.
    Tally at_min_isr;
    /// Of the under-replicated partitions. A drain needs so many live brokers.
    int64_t max_incomplete_factor = 0;
    Tally single_replica;
    /// They have three replicas or more, but one is enough for acks=all.
    Tally min_isr_of_one;
    /// These two stand in for the metadata while there is no active controller.
    Tally without_reachable_leader;
    Tally with_unreachable_isr_member;

    void add(std::string_view topic, int32_t index, const PartitionState& partition);
};

}  // namespace ottla::health

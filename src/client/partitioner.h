// SPDX-License-Identifier: Apache-2.0
// Chooses the partition of a record, as the Java producer does. Records without a key stay on one
// partition for a batch. The first is random, so that short-lived producers spread too, and partitions
// without a leader are left out. pure
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/producer.h"

namespace ottla::client {

enum class Partitioning : uint8_t { by_key, ignoring_keys, round_robin };

class Partitioner {
public:
    Partitioner(const Topic& topic, Partitioning partitioning, uint64_t random)
        : partitioning_(partitioning),
          count_(topic.leaders.empty() ? 1 : static_cast<int32_t>(topic.leaders.size())),
          position_(random) {
        for (const auto& [index, leader] : topic.leaders) {
            if (leader != kNoBroker) available_.push_back(index);
        }
    }

    int32_t choose(const std::optional<std::string>& key) {
        if (key && partitioning_ == Partitioning::by_key) return partition_of_key(*key, count_);
        if (partitioning_ == Partitioning::round_robin) ++position_;
        if (available_.empty())
            return static_cast<int32_t>(position_ % static_cast<uint64_t>(count_));
        return available_[position_ % available_.size()];
    }
    void end_batch() {
        if (partitioning_ != Partitioning::round_robin) ++position_;
    }

private:
    Partitioning partitioning_;
    int32_t count_;
    uint64_t position_;
    std::vector<int32_t> available_;
};

}  // namespace ottla::client

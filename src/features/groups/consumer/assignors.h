// SPDX-License-Identifier: Apache-2.0
// Assignors: who of a consumer group should read which partition (KIP-848). Both give every partition of a
// subscribed topic to one member that subscribes to it, and the same answer to the same question.
//
//   uniform  as many partitions for each member as its subscriptions allow, and of these answers one that takes
//            away as little as possible; no single partition could move to make it more even
//   range    of each topic a run of neighbours for each subscriber, static members first: member 1 reads the same
//            numbers of all topics that have as many partitions (for joins)
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "features/groups/consumer/consumer_group.h"

namespace ottla::coordinator {

struct Subscriber {
    std::string member;
    std::optional<std::string> instance;
    /// Topics that exist.
    const std::set<Uuid>* topics = nullptr;
    /// What it should have read so far.
    const Assignment* target = nullptr;
};
/// By topic.
using PartitionCounts = std::map<Uuid, int32_t>;
using Targets = ConsumerGroup::Targets;

using Assignor = Targets (*)(const std::vector<Subscriber>& subscribers,
                             const PartitionCounts& topics);

Targets assign_uniform(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics);
Targets assign_range(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics);

/// "uniform" or "range"; null for others.
Assignor find_assignor(std::string_view name);

}  // namespace ottla::coordinator

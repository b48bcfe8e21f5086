// SPDX-License-Identifier: Apache-2.0
#include "features/groups/share/simple_assignor.h"

#include "features/groups/even_quota.h"

namespace ottla::coordinator {

namespace {

/// The members of each partition.
using Sharers = std::map<std::pair<Uuid, int32_t>, std::set<size_t>>;

void spread(const std::vector<ShareSubscriber>& subscribers,
            const std::vector<size_t>& members,
            Sharers& partitions) {
    const size_t sharing = (members.size() + partitions.size() - 1) / partitions.size();
    EvenQuota quota(sharing * partitions.size(), members.size());
    std::set<std::pair<size_t, size_t>> by_load;
    for (const size_t member : members) {
        size_t load = 0;
        for (const auto& [topic, indexes] : subscribers[member].previous) {
            for (const int32_t index : indexes) {
                const auto found = partitions.find({topic, index});
                if (found == partitions.end()) break;
                if (found->second.size() == sharing || !quota.take(load)) continue;
                found->second.insert(member);
                ++load;
            }
        }
        by_load.emplace(load, member);
    }
    for (auto& [partition, sharers] : partitions) {
        while (sharers.size() < sharing) {
            auto least = by_load.begin();
            while (sharers.contains(least->second)) ++least;
            const auto [load, member] = *least;
            by_load.erase(least);
            by_load.emplace(load + 1, member);
            sharers.insert(member);
        }
    }
}

}  // namespace

std::vector<Assignment> assign_simple(const std::vector<ShareSubscriber>& subscribers,
                                      const Assignment& assignable) {
    std::map<std::vector<size_t>, Sharers> by_subscribers;
    for (const auto& [topic, indexes] : assignable) {
        std::vector<size_t> members;
        for (size_t member = 0; member < subscribers.size(); ++member) {
            if (subscribers[member].topics.contains(topic)) members.push_back(member);
        }
        if (members.empty() || indexes.empty()) continue;
        Sharers& partitions = by_subscribers[members];
        for (const int32_t index : indexes) partitions[{topic, index}];
    }
    std::vector<Assignment> targets(subscribers.size());
    for (auto& [members, partitions] : by_subscribers) {
        spread(subscribers, members, partitions);
        for (const auto& [partition, sharers] : partitions) {
            for (const size_t member : sharers)
                targets[member][partition.first].insert(partition.second);
        }
    }
    return targets;
}

}  // namespace ottla::coordinator

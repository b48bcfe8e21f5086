// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/assignors.h"

#include <algorithm>

namespace ottla::coordinator {

namespace {

/// Uneven subscriptions that overlap may take several rounds to even out; equal ones take one.
constexpr int kMaxRounds = 16;

struct AssignableTopic {
    int32_t partitions = 0;
    /// Indexes of members, in the order of their names.
    std::vector<size_t> subscribers;
    /// By partition; `kNobody` for one that is to be given away.
    std::vector<size_t> owners;
};
constexpr size_t kNobody = static_cast<size_t>(-1);

class UniformAssignment {
public:
    UniformAssignment(const std::vector<Subscriber>& members, const PartitionCounts& counts)
        : members_(members), loads_(members.size()) {
        for (size_t member = 0; member < members.size(); ++member) {
            for (const Uuid& id : *members[member].topics) {
                topics_[id].subscribers.push_back(member);
            }
        }
        for (auto& [id, topic] : topics_) {
            topic.partitions = counts.at(id);
            topic.owners.assign(static_cast<size_t>(topic.partitions), kNobody);
        }
    }

    Targets run() {
        keep();
        place();
        for (int round = 0; round < kMaxRounds && even_out(); ++round) {
        }
        Targets targets;
        for (const Subscriber& member : members_) targets[member.member];
        for (const auto& [id, topic] : topics_) {
            for (size_t i = 0; i < topic.owners.size(); ++i) {
                const std::string& owner = members_[topic.owners[i]].member;
                targets[owner][id].insert(static_cast<int32_t>(i));
            }
        }
        return targets;
    }

private:
    /// Everybody starts with what it had and still subscribes to.
    void keep() {
        for (size_t member = 0; member < members_.size(); ++member) {
            for (const auto& [id, partitions] : *members_[member].target) {
                if (!members_[member].topics->contains(id)) continue;
                AssignableTopic& topic = topics_.at(id);
                for (const int32_t partition : partitions) {
                    if (partition < 0 || partition >= topic.partitions) continue;
                    size_t& owner = topic.owners[static_cast<size_t>(partition)];
                    if (owner == kNobody) take(owner, member);
                }
            }
        }
    }
    /// The rest goes to whoever has least; topics with few subscribers have no choice and come first.
    void place() {
        std::multimap<size_t, AssignableTopic*> order;
        for (auto& [id, topic] : topics_) order.emplace(topic.subscribers.size(), &topic);
        for (const auto& [subscribers, topic] : order) {
            Heap lightest = heap_of(*topic);
            for (size_t& owner : topic->owners) {
                if (owner != kNobody) continue;
                const size_t member = lightest.begin()->second;
                lightest.erase(lightest.begin());
                take(owner, member);
                lightest.emplace(loads_[member], member);
            }
        }
    }
    /// Partitions go from who has most to who has least while that makes them more equal.
    bool even_out() {
        bool has_moved = false;
        for (auto& [id, topic] : topics_) has_moved = even_out(topic) || has_moved;
        return has_moved;
    }
    bool even_out(AssignableTopic& topic) {
        std::map<size_t, std::vector<size_t>> owned;  // by member: its partitions
        for (size_t i = 0; i < topic.owners.size(); ++i) owned[topic.owners[i]].push_back(i);
        Heap all = heap_of(topic);
        Heap givers;
        for (const auto& [member, partitions] : owned) givers.emplace(loads_[member], member);
        bool has_moved = false;
        while (!givers.empty() && givers.rbegin()->first > all.begin()->first + 1) {
            const auto [most, giver] = *givers.rbegin();
            const auto [least, taker] = *all.begin();
            const size_t partition = owned[giver].back();
            owned[giver].pop_back();
            owned[taker].push_back(partition);
            topic.owners[partition] = taker;
            givers.erase({most, giver});
            all.erase({most, giver});
            givers.erase({least, taker});
            all.erase({least, taker});
            --loads_[giver];
            ++loads_[taker];
            all.emplace(loads_[giver], giver);
            all.emplace(loads_[taker], taker);
            givers.emplace(loads_[taker], taker);
            if (!owned[giver].empty()) givers.emplace(loads_[giver], giver);
            has_moved = true;
        }
        return has_moved;
    }

    using Heap = std::set<std::pair<size_t, size_t>>;  // load and member
    [[nodiscard]] Heap heap_of(const AssignableTopic& topic) const {
        Heap heap;
        for (const size_t member : topic.subscribers) heap.emplace(loads_[member], member);
        return heap;
    }
    void take(size_t& owner, size_t member) {
        owner = member;
        ++loads_[member];
    }

    const std::vector<Subscriber>& members_;
    std::map<Uuid, AssignableTopic> topics_;
    std::vector<size_t> loads_;  // partitions by member
};

}  // namespace

Targets assign_uniform(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics) {
    return UniformAssignment(subscribers, topics).run();
}

Targets assign_range(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics) {
    std::vector<const Subscriber*> order;
    for (const Subscriber& one : subscribers) order.push_back(&one);
    // Static members come back under their names, and to the same places.
    std::ranges::sort(order, {}, [](const Subscriber* one) {
        return std::tuple(!one->instance.has_value(), one->instance.value_or(""), one->member);
    });
    std::map<Uuid, std::vector<const Subscriber*>> by_topic;
    Targets targets;
    for (const Subscriber* one : order) {
        targets[one->member];
        for (const Uuid& topic : *one->topics) by_topic[topic].push_back(one);
    }
    for (const auto& [topic, members] : by_topic) {
        const auto count = static_cast<int32_t>(members.size());
        const int32_t least = topics.at(topic) / count;
        int32_t more = topics.at(topic) % count;
        int32_t next = 0;
        for (const Subscriber* member : members) {
            const int32_t end = next + least + (more-- > 0 ? 1 : 0);
            if (end == next) break;
            std::set<int32_t>& partitions = targets[member->member][topic];
            while (next < end) partitions.insert(next++);
        }
    }
    return targets;
}

Assignor find_assignor(std::string_view name) {
    if (name == "uniform") return assign_uniform;
    if (name == "range") return assign_range;
    return nullptr;
}

}  // namespace ottla::coordinator

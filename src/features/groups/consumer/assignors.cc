// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/assignors.h"

#include <algorithm>
#include <unordered_map>

namespace ottla::coordinator {

namespace {

/// Uneven subscriptions that overlap may take several rounds to even out; equal ones take one.
constexpr int kMaxRounds = 16;

/// The members that subscribe to each topic, as ascending indexes. Topics with the same subscribers share one list,
/// so a common subscription costs members plus topics, not their product.
class TopicSubscribers {
public:
    using Members = std::vector<size_t>;

    explicit TopicSubscribers(const std::vector<Subscriber>& members) {
        std::unordered_map<const std::set<Uuid>*, size_t> numbers;
        std::vector<Members> by_subscription;
        std::map<Uuid, std::vector<size_t>> subscriptions_of;
        for (size_t member = 0; member < members.size(); ++member) {
            const auto [number, is_new] = numbers.emplace(members[member].topics, numbers.size());
            if (is_new) {
                by_subscription.emplace_back();
                for (const Uuid& id : *members[member].topics)
                    subscriptions_of[id].push_back(number->second);
            }
            by_subscription[number->second].push_back(member);
        }
        for (const auto& [id, subscriptions] : subscriptions_of) {
            Members& list = lists_[subscriptions];
            by_topic_.emplace(id, &list);
            if (!list.empty()) continue;
            for (const size_t number : subscriptions)
                std::ranges::copy(by_subscription[number], std::back_inserter(list));
            std::ranges::sort(list);
        }
    }
    TopicSubscribers(const TopicSubscribers&) = delete;
    TopicSubscribers& operator=(const TopicSubscribers&) = delete;

    [[nodiscard]] const std::map<Uuid, const Members*>& by_topic() const { return by_topic_; }

private:
    std::map<std::vector<size_t>, Members> lists_;
    std::map<Uuid, const Members*> by_topic_;
};

struct AssignableTopic {
    int32_t partitions = 0;
    /// Indexes of members, in the order of their names.
    const TopicSubscribers::Members* subscribers = nullptr;
    /// By partition; `kNobody` for one that is to be given away.
    std::vector<size_t> owners;
};
constexpr size_t kNobody = static_cast<size_t>(-1);

class UniformAssignment {
public:
    UniformAssignment(const std::vector<Subscriber>& members, const PartitionCounts& counts)
        : members_(members), subscribers_(members), loads_(members.size()) {
        for (const auto& [id, subscribers] : subscribers_.by_topic()) {
            AssignableTopic& topic = topics_[id];
            topic.subscribers = subscribers;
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
        for (auto& [id, topic] : topics_) order.emplace(topic.subscribers->size(), &topic);
        for (const auto& [subscribers, topic] : order) {
            Heap& lightest = heap_of(*topic);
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
        Heap& all = heap_of(topic);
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
    /// The caller keeps it up to date, so that the next topic with the same subscribers can use it.
    [[nodiscard]] Heap& heap_of(const AssignableTopic& topic) {
        if (std::exchange(heap_members_, topic.subscribers) == topic.subscribers) return heap_;
        heap_.clear();
        for (const size_t member : *topic.subscribers) heap_.emplace(loads_[member], member);
        return heap_;
    }
    void take(size_t& owner, size_t member) {
        owner = member;
        ++loads_[member];
    }

    const std::vector<Subscriber>& members_;
    const TopicSubscribers subscribers_;
    Heap heap_;
    const TopicSubscribers::Members* heap_members_ = nullptr;
    std::map<Uuid, AssignableTopic> topics_;
    std::vector<size_t> loads_;  // partitions by member
};

}  // namespace

Targets assign_uniform(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics) {
    return UniformAssignment(subscribers, topics).run();
}

Targets assign_range(const std::vector<Subscriber>& subscribers, const PartitionCounts& topics) {
    std::vector<Subscriber> order = subscribers;
    // Static members come back under their names, and to the same places.
    std::ranges::sort(order, {}, [](const Subscriber& one) {
        return std::tuple(!one.instance.has_value(), one.instance.value_or(""), one.member);
    });
    Targets targets;
    for (const Subscriber& one : order) targets[one.member];
    const TopicSubscribers subscribed(order);
    for (const auto& [topic, members] : subscribed.by_topic()) {
        const auto count = static_cast<int32_t>(members->size());
        const int32_t least = topics.at(topic) / count;
        int32_t more = topics.at(topic) % count;
        int32_t next = 0;
        for (const size_t member : *members) {
            const int32_t end = next + least + (more-- > 0 ? 1 : 0);
            if (end == next) break;
            std::set<int32_t>& partitions = targets[order[member].member][topic];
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

// SPDX-License-Identifier: Apache-2.0
#include "metadata/changes.h"

#include <algorithm>
#include <utility>

namespace ottla::metadata {
namespace {

/// Calls `differs` with every key, in order, that only one of the maps has or that has another value in the
/// second.
template <class Map, class Differs>
void compare(const Map& before, const Map& after, const Differs& differs) {
    if (before.is_same(after)) return;
    auto old = before.begin();
    auto now = after.begin();
    while (old != before.end() || now != after.end()) {
        if (now == after.end() || (old != before.end() && old->first < now->first)) {
            differs(old->first);
            ++old;
        } else if (old == before.end() || now->first < old->first) {
            differs(now->first);
            ++now;
        } else {
            if (old->second != now->second && *old->second != *now->second) differs(now->first);
            ++old;
            ++now;
        }
    }
}

TopicChange change_of(TopicPtr before, TopicPtr after) {
    TopicChange change{std::move(before), std::move(after), {}};
    const Partitions none;
    compare(change.before ? change.before->partitions : none,
            change.after ? change.after->partitions : none,
            [&change](PartitionIndex index) { change.partitions.push_back(index); });
    return change;
}

}  // namespace

void add_topic_changes(TopicPtr before, TopicPtr after, MetadataChanges& changes) {
    if (before && after && before->name != after->name)
        changes.topics.push_back(change_of(std::exchange(before, nullptr), nullptr));
    changes.topics.push_back(change_of(std::move(before), std::move(after)));
}

MetadataChanges changes_between(const MetadataImage& before, const MetadataImage& after) {
    MetadataChanges changes;
    compare(before.topics_by_id, after.topics_by_id, [&](const Uuid& id) {
        add_topic_changes(before.topic(id), after.topic(id), changes);
    });
    compare(before.brokers, after.brokers, [&](BrokerId id) { changes.brokers.insert(id); });
    compare(before.configs, after.configs,
            [&](const ConfigResource& resource) { changes.configs.insert(resource); });
    changes.features = before.features != after.features;
    changes.producer_ids = before.next_producer_id != after.next_producer_id;
    return changes;
}

size_t replaced_entries(const MetadataImage& before,
                        const MetadataImage& after,
                        const MetadataChanges& changes) {
    const auto removed = [](const auto& old_map, const auto& new_map) {
        return old_map.size() - std::min(old_map.size(), new_map.size());
    };
    size_t count = changes.configs.size() + removed(before.acls, after.acls) +
                   removed(before.scram_credentials, after.scram_credentials) +
                   removed(before.client_quotas, after.client_quotas);
    // A new topic replaces the nodes on its path through the maps.
    for (const TopicChange& change : changes.topics)
        count += change.before ? change.partitions.size() : 1;
    return count;
}

}  // namespace ottla::metadata

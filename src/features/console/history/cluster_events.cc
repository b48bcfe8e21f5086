// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/cluster_events.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <type_traits>

#include "metadata/balancer_state.h"

namespace ottla::console::history {

namespace {

using metadata::MetadataImage;
using Events = std::vector<ClusterEvent>;

constexpr size_t kMaxSettingEvents = 10;
constexpr size_t kMaxEventBytes = 300;

void add_brokers(const MetadataImage& before, const MetadataImage& after, Events& events) {
    for (const auto& [id, broker] : after.brokers) {
        const metadata::Broker* const old = before.broker(id);
        std::string_view what;
        if (old == nullptr || old->incarnation != broker->incarnation) {
            what = old == nullptr ? "joined" : "restarted";
        } else if (old->fenced != broker->fenced) {
            what = broker->fenced ? "stopped or was fenced" : "was unfenced";
        }
        if (!what.empty())
            events.push_back({"restart", fmt::format("Broker {} {}", id.value(), what)});
    }
}

void add_leaders(const MetadataImage& before, const MetadataImage& after, Events& events) {
    size_t elected = 0;
    size_t lost = 0;
    for (const auto& [id, topic] : after.topics_by_id) {
        const metadata::TopicPtr old = before.topic(id);
        if (!old || old == topic) continue;
        for (const auto& [index, partition] : topic->partitions) {
            const metadata::Partition* const was = old->partition(index);
            if (was != nullptr && was->leader != partition->leader)
                ++(partition->leader == kNoBroker ? lost : elected);
        }
    }
    if (elected > 0)
        events.push_back({"election", fmt::format("{} partition(s) got a new leader", elected)});
    if (lost > 0)
        events.push_back({"election", fmt::format("{} partition(s) lost their leader", lost)});
}

/// The names of the values that differ, for each key of two maps of settings.
template <class Map>
auto changed_names(const Map& before, const Map& after) {
    std::map<std::remove_cvref_t<decltype(before.begin()->first)>, std::set<std::string>> changed;
    const auto compare = [&changed](const Map& one, const Map& other) {
        for (const auto& [key, values] : one) {
            const auto* const same = other.find(key);
            if (same != nullptr && *same == values) continue;
            for (const auto& [name, value] : *values) {
                const bool is_equal =
                    same != nullptr && (*same)->contains(name) && (*same)->at(name) == value;
                if (!is_equal && name != metadata::kBalancerMoves) changed[key].insert(name);
            }
        }
    };
    if (before.is_same(after)) return changed;
    compare(before, after);
    compare(after, before);
    return changed;
}

Events setting_events(const MetadataImage& before, const MetadataImage& after) {
    using enum metadata::ResourceType;
    Events events;
    for (const auto& [entity, names] : changed_names(before.client_quotas, after.client_quotas))
        events.push_back({"setting", fmt::format("A quota changed: {}", fmt::join(names, ", "))});
    for (const auto& [resource, names] : changed_names(before.configs, after.configs)) {
        const std::string& name = resource.name;
        const auto text = [&](std::string_view owner) {
            return fmt::format("{}{} changed: {}", owner, name, fmt::join(names, ", "))
                .substr(0, kMaxEventBytes);
        };
        if (resource.type == broker)
            events.push_back({"setting", text(name.empty() ? "All brokers" : "Broker ")});
        if (resource.type == group && name.size() < kMaxEventBytes)
            events.push_back({"setting", text("Group "), security::ResourceType::group, name});
        if (resource.type == topic && before.topic(name) && after.topic(name))
            events.push_back({"setting", text("Topic "), security::ResourceType::topic, name});
    }
    if (const size_t count = events.size(); count > kMaxSettingEvents) {
        events.resize(kMaxSettingEvents);
        events.push_back({"setting", fmt::format("The settings of {} more resources changed",
                                                 count - kMaxSettingEvents)});
    }
    return events;
}

}  // namespace

Events events_between(const MetadataImage& before, const MetadataImage& after) {
    Events events = setting_events(before, after);
    if (before.epoch != after.epoch)
        events.push_back(
            {"election", fmt::format("A controller was elected in epoch {}", after.epoch.value())});
    add_brokers(before, after, events);
    if (!before.topics.is_same(after.topics)) add_leaders(before, after, events);
    return events;
}

}  // namespace ottla::console::history

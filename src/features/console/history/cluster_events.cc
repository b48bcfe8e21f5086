// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/cluster_events.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/listener_settings.h"
#include "base/resource_settings.h"
#include "contracts/change_authors.h"
#include "metadata/balancer_state.h"

namespace ottla::console::history {

namespace {

using metadata::MetadataImage;
using Events = std::vector<ClusterEvent>;

constexpr size_t kMaxEventsAtOnce = 10;
constexpr size_t kMaxValueBytes = 100;
/// An event about a longer name is left out, because its ACLs are found by the whole name.
constexpr size_t kMaxResourceBytes = 255;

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
            events.push_back({"restart", fmt::format("Broker {} {}", id.value(), what),
                              fmt::format("broker/{}", id.value())});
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
        events.push_back(
            {"election", fmt::format("{} partition(s) got a new leader", elected), "leaders"});
    if (lost > 0)
        events.push_back(
            {"election", fmt::format("{} partition(s) lost their leader", lost), "offline"});
}

/// By name, the value before and after. Nothing means that it is not set.
using Changes =
    std::map<std::string, std::pair<std::optional<std::string>, std::optional<std::string>>>;

/// For each key of two maps of settings.
template <class Map>
auto changes_between(const Map& before, const Map& after) {
    std::map<std::remove_cvref_t<decltype(before.begin()->first)>, Changes> changed;
    const auto compare = [&changed](const Map& one, const Map& other, auto side) {
        for (const auto& [key, values] : one) {
            const auto* const same = other.find(key);
            if (same != nullptr && *same == values) continue;
            for (const auto& [name, value] : *values) {
                const bool is_equal =
                    same != nullptr && (*same)->contains(name) && (*same)->at(name) == value;
                if (!is_equal && name != metadata::kBalancerMoves)
                    changed[key][name].*side = fmt::format("{}", value);
            }
        }
    };
    if (before.is_same(after)) return changed;
    compare(before, after, &Changes::mapped_type::first);
    compare(after, before, &Changes::mapped_type::second);
    return changed;
}

/// Null for a setting that this version does not know.
const Setting* find_setting(metadata::ResourceType type, std::string_view name) {
    if (type == metadata::ResourceType::topic) return find_topic_setting(name);
    if (type == metadata::ResourceType::group) {
        const GroupSetting* const setting = find_group_setting(name);
        return setting == nullptr ? nullptr : &setting->row;
    }
    const Setting* const row = find_listener_setting(name);
    return row == nullptr ? find_broker_setting(name) : row;
}

ClusterEvent setting_event(std::string_view owner,
                           std::string subject,
                           const Changes& changes,
                           const auto& is_secret) {
    std::vector<std::string_view> names;
    std::vector<std::string> values;
    for (const auto& [name, change] : changes) {
        const auto shown = [&](const std::optional<std::string>& value) -> std::string {
            if (!value) return "(not set)";
            if (is_secret(name)) return "(hidden)";
            return value->size() > kMaxValueBytes ? value->substr(0, kMaxValueBytes) + "…" : *value;
        };
        names.push_back(name);
        values.push_back(
            fmt::format("{}: {} → {}", name, shown(change.first), shown(change.second)));
    }
    return {"setting", fmt::format("{} changed: {}", owner, fmt::join(names, ", ")),
            std::move(subject), fmt::to_string(fmt::join(values, "; "))};
}

Events setting_events(const MetadataImage& before,
                      const MetadataImage& after,
                      const std::vector<std::string>& sensitive) {
    using enum metadata::ResourceType;
    Events events;
    for (const auto& [entity, changes] :
         changes_between(before.client_quotas, after.client_quotas)) {
        const std::string subject = ottla::broker::quota_subject(entity);
        events.push_back(setting_event("The quota of " + subject, subject, changes,
                                       [](const std::string& /*name*/) { return false; }));
    }
    for (const auto& [resource, changes] : changes_between(before.configs, after.configs)) {
        const std::string& name = resource.name;
        const auto is_secret = [&](const std::string& setting) {
            const Setting* const row = find_setting(resource.type, setting);
            return row == nullptr || row->type == SettingType::password ||
                   std::ranges::count(sensitive, setting) > 0;
        };
        const auto add = [&](std::string_view owner, security::ResourceType type) {
            ClusterEvent& event = events.emplace_back(
                setting_event(std::string(owner) + name, ottla::broker::settings_subject(resource),
                              changes, is_secret));
            event.type = type;
            if (type != security::ResourceType::cluster) event.resource = name;
        };
        if (resource.type == broker)
            add(name.empty() ? "All brokers" : "Broker ", security::ResourceType::cluster);
        if (resource.type == group && name.size() <= kMaxResourceBytes)
            add("Group ", security::ResourceType::group);
        if (resource.type == topic && before.topic(name) && after.topic(name))
            add("Topic ", security::ResourceType::topic);
    }
    if (const size_t count = events.size(); count > kMaxEventsAtOnce) {
        events.resize(kMaxEventsAtOnce);
        events.push_back(
            {"setting",
             fmt::format("The settings of {} more resources changed", count - kMaxEventsAtOnce),
             "settings"});
    }
    return events;
}

void add_deletions(const MetadataImage& before, const MetadataImage& after, Events& events) {
    size_t count = 0;
    for (const auto& [name, topic] : before.topics) {
        if (after.topics_by_id.contains(topic->id) || ++count > kMaxEventsAtOnce) continue;
        events.push_back({.kind = "topic",
                          .text = fmt::format("Topic {} was deleted, with {} partition(s)", name,
                                              topic->partitions.size()),
                          .subject = broker::deletion_subject(name),
                          .type = security::ResourceType::topic,
                          .resource = name});
    }
    if (count > kMaxEventsAtOnce)
        events.push_back({"topic",
                          fmt::format("{} more topics were deleted", count - kMaxEventsAtOnce),
                          "deletions"});
}

}  // namespace

Events events_between(const MetadataImage& before,
                      const MetadataImage& after,
                      const std::vector<std::string>& sensitive) {
    Events events = setting_events(before, after, sensitive);
    if (before.epoch != after.epoch)
        events.push_back({"election",
                          fmt::format("A controller was elected in epoch {}", after.epoch.value()),
                          "controller"});
    add_brokers(before, after, events);
    if (!before.topics.is_same(after.topics)) {
        add_leaders(before, after, events);
        add_deletions(before, after, events);
    }
    for (ClusterEvent& event : events) {
        event.from = before.end;
        event.to = after.end;
    }
    return events;
}

}  // namespace ottla::console::history

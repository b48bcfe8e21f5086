// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/cluster_events.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include "base/listener_settings.h"
#include "base/resource_settings.h"
#include "base/sensitive_settings.h"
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

std::string partitions_text(size_t count) {
    return fmt::format("{} partition{}", count, count == 1 ? "" : "s");
}

/// The event of one resource.
struct ResourceEvent {
    std::string name;
    ClusterEvent event;
    std::vector<std::string> settings{};
};

/// Adds the first events of one type of resource, and sums up the others: "590 more `what`".
void add_summed_up(std::vector<ResourceEvent> all, std::string_view what, Events& events) {
    // A summary never stands for only one.
    const size_t kept = all.size() > kMaxEventsAtOnce + 1 ? kMaxEventsAtOnce : all.size();
    for (size_t i = 0; i < kept; ++i) events.push_back(std::move(all[i].event));
    if (kept == all.size()) return;
    ClusterEvent summary{.kind = all.back().event.kind,
                         .text = fmt::format("{} more {}", all.size() - kept, what),
                         .subject = fmt::format("more {}", what),
                         .names_type = all.back().event.type};
    std::set<std::string> settings;
    for (size_t i = kept; i < all.size(); ++i) {
        if (summary.names.size() < kMaxEventNames) summary.names.push_back(all[i].name);
        summary.subject_hashes.push_back(std::hash<std::string>()(all[i].event.subject));
        settings.insert(all[i].settings.begin(), all[i].settings.end());
    }
    std::ranges::sort(summary.subject_hashes);
    if (!settings.empty()) summary.text += fmt::format(": {}", fmt::join(settings, ", "));
    events.push_back(std::move(summary));
}

void add_brokers(const MetadataImage& before, const MetadataImage& after, Events& events) {
    for (const auto& [id, broker] : after.brokers) {
        const metadata::Broker* const old = before.broker(id);
        std::string_view what;
        if (old == nullptr || old->incarnation != broker->incarnation) {
            what = old == nullptr ? "joined" : "restarted";
        } else if (old->fenced != broker->fenced) {
            what = broker->in_controlled_shutdown ? "shut down"
                                                  : "was fenced without a controlled shutdown";
            if (!broker->fenced) what = "was unfenced";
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
        events.push_back({"election", partitions_text(elected) + " got a new leader", "leaders"});
    if (lost > 0)
        events.push_back({"election", partitions_text(lost) + " went offline", "offline"});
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

ResourceEvent setting_event(std::string_view noun,
                            const std::string& resource,
                            std::string subject,
                            const Changes& changes,
                            const auto& is_secret) {
    std::vector<std::string> names;
    std::vector<std::string> values;
    for (const auto& [name, change] : changes) {
        const auto shown = [&](const std::optional<std::string>& value) -> std::string {
            if (!value) return "(not set)";
            if (is_secret(name)) return std::string(kHiddenValue);
            const std::string text = without_url_logins(*value);
            return text.size() > kMaxValueBytes ? text.substr(0, kMaxValueBytes) + "…" : text;
        };
        names.push_back(name);
        values.push_back(
            fmt::format("{}: {} → {}", name, shown(change.first), shown(change.second)));
    }
    ClusterEvent event{"setting",
                       fmt::format("{}{} changed: {}", noun, resource, fmt::join(names, ", ")),
                       std::move(subject), fmt::to_string(fmt::join(values, "; "))};
    return {resource.empty() ? "<default>" : resource, std::move(event), std::move(names)};
}

Events setting_events(const MetadataImage& before,
                      const MetadataImage& after,
                      const std::vector<std::string>& sensitive) {
    using enum metadata::ResourceType;
    std::vector<ResourceEvent> quotas;
    std::vector<ResourceEvent> brokers;
    std::vector<ResourceEvent> groups;
    std::vector<ResourceEvent> topics;
    for (const auto& [entity, changes] :
         changes_between(before.client_quotas, after.client_quotas)) {
        const std::string subject = ottla::broker::quota_subject(entity);
        quotas.push_back(setting_event("The quota of ", subject, subject, changes,
                                       [](const std::string& /*name*/) { return false; }));
    }
    for (const auto& [resource, changes] : changes_between(before.configs, after.configs)) {
        const std::string& name = resource.name;
        const auto is_secret = [&](const std::string& setting) {
            const Setting* const row = find_setting(resource.type, setting);
            return row == nullptr || row->type == SettingType::password ||
                   SensitiveSettings(sensitive).is_listed(setting);
        };
        const auto event_of = [&](std::string_view noun, security::ResourceType type) {
            ResourceEvent one = setting_event(noun, name, ottla::broker::settings_subject(resource),
                                              changes, is_secret);
            one.event.type = type;
            if (type != security::ResourceType::cluster) one.event.resource = name;
            return one;
        };
        if (resource.type == broker)
            brokers.push_back(event_of(name.empty() ? "All brokers" : "Broker ",
                                       security::ResourceType::cluster));
        if (resource.type == group && name.size() <= kMaxResourceBytes)
            groups.push_back(event_of("Group ", security::ResourceType::group));
        if (resource.type == topic && before.topic(name) && after.topic(name))
            topics.push_back(event_of("Topic ", security::ResourceType::topic));
    }
    Events events;
    add_summed_up(std::move(quotas), "quotas changed", events);
    add_summed_up(std::move(brokers), "brokers changed", events);
    add_summed_up(std::move(groups), "groups changed", events);
    add_summed_up(std::move(topics), "topics changed", events);
    return events;
}

void add_deletions(const MetadataImage& before, const MetadataImage& after, Events& events) {
    std::vector<ResourceEvent> deleted;
    for (const auto& [name, topic] : before.topics) {
        if (after.topics_by_id.contains(topic->id)) continue;
        ClusterEvent event{.kind = "topic",
                           .text = fmt::format("Topic {} was deleted, with {}", name,
                                               partitions_text(topic->partitions.size())),
                           .subject = broker::deletion_subject(name),
                           .type = security::ResourceType::topic,
                           .resource = name};
        deleted.push_back({name, std::move(event)});
    }
    add_summed_up(std::move(deleted), "topics were deleted", events);
}

}  // namespace

std::string text_with_names(const ClusterEvent& event, const std::vector<std::string>& names) {
    if (names.empty()) return event.text;
    return fmt::format("{} (among them {})", event.text, fmt::join(names, ", "));
}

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

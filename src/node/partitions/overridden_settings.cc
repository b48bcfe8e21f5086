// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/overridden_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/coordinator_topics.h"
#include "base/listener_settings.h"
#include "base/sensitive_settings.h"

namespace ottla::node {
namespace {

/// The configured setting that the stored one replaces by another value. It may be a weaker synonym,
/// such as log.retention.hours for log.retention.ms.
std::optional<std::string_view> replaced_setting(const metadata::EffectiveSettings& effective,
                                                 std::string_view stored) {
    const Settings& configured = effective.configured();
    const Settings& merged = effective.settings();
    if (configured.is_set(stored)) {
        return configured.find(stored) == merged.find(stored) ? std::nullopt
                                                              : std::optional(stored);
    }
    for (const Setting& row : topic_settings()) {
        if (merged.topic_default_source(row.name) == stored &&
            merged.topic_default(row.name) != configured.topic_default(row.name))
            return configured.topic_default_source(row.name);
    }
    const Setting* const general = find_listener_setting(stored);
    if (general != nullptr && configured.is_set(general->name) &&
        configured.find(general->name) != merged.find(stored))
        return general->name;
    return std::nullopt;
}

std::string shown_setting(const Settings& settings, std::string_view name) {
    return fmt::format("{}={}", name,
                       SensitiveSettings(settings).shown(name, settings.find(name).value_or("")));
}

}  // namespace

std::set<std::string> overridden_settings(const metadata::EffectiveSettings& effective,
                                          const metadata::MetadataImage& image) {
    const Settings& configured = effective.configured();
    std::set<std::string> sentences;
    const auto add = [&](std::string_view own, std::string_view stored, std::string_view resource,
                         std::string_view change) {
        sentences.insert(
            fmt::format("{} in this node's configuration is overridden by {}, which is stored in "
                        "the cluster; to use the configured value, run `ottla config alter {} {}`",
                        shown_setting(configured, own), stored, resource, change));
    };
    for (const auto scope : {metadata::Scope::all_brokers, metadata::Scope::this_broker}) {
        for (const auto& [name, value] : effective.dynamic(scope)) {
            const auto own = replaced_setting(effective, name);
            if (!own) continue;
            const bool is_for_all =
                effective.settings().source(name) == Settings::Source::all_brokers;
            // With eligible leader replicas, the cluster always has a value for this one.
            const bool must_stay = is_for_all && name == "min.insync.replicas";
            add(*own, shown_setting(effective.settings(), name),
                is_for_all ? "brokers" : "broker ID",
                must_stay ? "--set " + shown_setting(configured, name) : "--unset " + name);
        }
    }
    for (const CoordinatorTopic& topic : kCoordinatorTopics) {
        if (!topic.min_isr || !configured.is_set(*topic.min_isr)) continue;
        const auto& stored = image.config(metadata::ResourceType::topic, std::string(topic.name));
        const auto found = stored.find("min.insync.replicas");
        const std::string wanted = configured.text(*topic.min_isr);
        if (found == stored.end() || found->second == wanted) continue;
        add(*topic.min_isr, fmt::format("min.insync.replicas={} of {}", found->second, topic.name),
            fmt::format("topic {}", topic.name), "--set min.insync.replicas=" + wanted);
    }
    return sentences;
}

}  // namespace ottla::node

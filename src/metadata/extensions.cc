// SPDX-License-Identifier: Apache-2.0
#include "metadata/extensions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/printable.h"
#include "metadata/backup.h"

namespace ottla::metadata {

namespace {

constexpr std::string_view kExtensionPrefixes[] = {"ottla.", "confluent.key.", "confluent.value."};

bool is_below(const FeatureRanges& features, int16_t level) {
    const auto found = features.find(kOttlaVersion);
    return found == features.end() || found->second.max < level;
}

}  // namespace

bool has_schema_registry(const MetadataImage& image) {
    return std::ranges::any_of(image.brokers, [](const auto& entry) {
        return entry.second->features.contains(kSchemaRegistryFeature);
    });
}

bool is_registry_topic(const MetadataImage& image, std::string_view topic) {
    return topic == kSchemasTopic && has_schema_registry(image);
}

Status check_not_registry_topic(const MetadataImage& image,
                                std::string_view topic,
                                std::string_view change) {
    if (!is_registry_topic(image, topic)) return {};
    return fail(ErrorCode::policy_violation,
                fmt::format("{} holds the schema registry's state, and cannot be {} while a broker "
                            "has schema.registry.listener",
                            topic, change));
}

BrokerId first_controller_below(const MetadataImage& image, int16_t level) {
    for (const ControllerNode* const node : image.voting_controllers()) {
        if (is_below(node->features, level)) return node->id;
    }
    return kNoBroker;
}

BrokerId first_broker_below(const MetadataImage& image, int16_t level) {
    for (const auto& [id, broker] : image.brokers) {
        if (is_below(broker->features, level)) return id;
    }
    return kNoBroker;
}

BrokerId first_node_below(const MetadataImage& image, int16_t level) {
    const BrokerId broker = first_broker_below(image, level);
    return broker != kNoBroker ? broker : first_controller_below(image, level);
}

std::optional<ExtensionLevel> level_of_setting(std::string_view name) {
    const auto is_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
    if (std::ranges::none_of(kExtensionPrefixes, is_prefix)) return std::nullopt;
    if (name == "ottla.deletion.protection") return ExtensionLevel{kTrashLevel, "0.4"};
    if (name == "ottla.backup.enable") return ExtensionLevel{kContinuousBackupLevel, "0.5"};
    return ExtensionLevel{0, "0.3"};
}

Status check_extension_setting(const MetadataImage& image, std::string_view name) {
    const std::optional<ExtensionLevel> since = level_of_setting(name);
    const BrokerId node = since ? first_node_below(image, since->level) : kNoBroker;
    if (node == kNoBroker) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("{} needs Ottla {} or later on every node, but node {} runs Kafka or "
                            "an older version: upgrade or unregister it",
                            name, since->release, node.value()));
}

std::string find_extension_setting(const MetadataImage& image) {
    for (const auto& [resource, values] : image.configs) {
        const bool is_topic = resource.type == ResourceType::topic;
        if (!is_topic && resource.type != ResourceType::group) continue;
        for (const std::string_view prefix : kExtensionPrefixes) {
            const auto found = values->lower_bound(prefix);
            if (found == values->end() || !found->first.starts_with(prefix)) continue;
            return fmt::format("{} of {} {}", found->first, is_topic ? "topic" : "group",
                               in_quotes(resource.name));
        }
    }
    return {};
}

}  // namespace ottla::metadata

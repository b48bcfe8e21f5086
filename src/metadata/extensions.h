// SPDX-License-Identifier: Apache-2.0
// Which nodes know Ottla's own topic and group settings and its balancer. They register the feature ottla.version.
// It is never finalized, because a Kafka node fails on a finalized feature that it does not know.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"
#include "ottla/result.h"

namespace ottla::metadata {

inline constexpr std::string_view kOttlaVersion = "ottla.version";
/// The level from which a node knows the trash and ottla.deletion.protection.
inline constexpr int16_t kTrashLevel = 2;
/// Registered in the same way by brokers that have schema.registry.listener.
inline constexpr std::string_view kSchemaRegistryFeature = "ottla.schema.registry";
inline constexpr std::string_view kSchemasTopic = "_schemas";
inline constexpr size_t kSchemasReplicas = 3;

/// Whether a registered broker, running or not, serves the schema registry.
bool has_schema_registry(const MetadataImage& image);
/// Whether the topic holds the state of that registry. Without one, `_schemas` is an ordinary topic.
bool is_registry_topic(const MetadataImage& image, std::string_view topic);
/// Refuses `change`, such as "deleted", for that topic.
Status check_not_registry_topic(const MetadataImage& image,
                                std::string_view topic,
                                std::string_view change);

/// The first registered broker or voting controller whose ottla.version is below `level`, or kNoBroker.
BrokerId first_node_below(const MetadataImage& image, int16_t level);
/// The same among the brokers, and among the voting controllers. Level 0 finds the nodes without that feature.
BrokerId first_broker_below(const MetadataImage& image, int16_t level);
BrokerId first_controller_below(const MetadataImage& image, int16_t level);
/// The first level of ottla.version that knows this topic or group setting, and its release. Nothing for Kafka's.
struct ExtensionLevel {
    int16_t level = 0;
    std::string_view release;
};
std::optional<ExtensionLevel> level_of_setting(std::string_view name);

/// Refuses a topic or group setting of Ottla's own while a node would ignore or drop it.
Status check_extension_setting(const MetadataImage& image, std::string_view name);
/// Describes one such setting that is stored. Empty if there is none.
std::string find_extension_setting(const MetadataImage& image);

}  // namespace ottla::metadata

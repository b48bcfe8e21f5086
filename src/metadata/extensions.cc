// SPDX-License-Identifier: Apache-2.0
#include "metadata/extensions.h"

#include <fmt/format.h>

#include "base/printable.h"

namespace ottla::metadata {

namespace {

constexpr std::string_view kExtensionPrefix = "ottla.";

}  // namespace

Status check_extension_setting(const MetadataImage& image, std::string_view name) {
    if (!name.starts_with(kExtensionPrefix)) return {};
    BrokerId node = first_without_extensions(image.brokers);
    if (node == kNoBroker) node = first_without_extensions(image.controllers);
    if (node == kNoBroker) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("{} needs Ottla 0.3 or later on every node, but node {} runs Kafka or "
                            "an older version: upgrade or unregister it",
                            name, node.value()));
}

std::string find_extension_setting(const MetadataImage& image) {
    for (const auto& [resource, values] : image.configs) {
        const bool is_topic = resource.type == ResourceType::topic;
        if (!is_topic && resource.type != ResourceType::group) continue;
        const auto found = values->lower_bound(kExtensionPrefix);
        if (found == values->end() || !found->first.starts_with(kExtensionPrefix)) continue;
        return fmt::format("{} of {} {}", found->first, is_topic ? "topic" : "group",
                           in_quotes(resource.name));
    }
    return {};
}

}  // namespace ottla::metadata

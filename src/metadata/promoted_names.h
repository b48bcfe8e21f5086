// SPDX-License-Identifier: Apache-2.0
// A mirror remembers the names that it has promoted, also after those topics are deleted. Otherwise an
// application that deletes and creates its topic would get a read-only copy of the old source.
// pure
#pragma once

#include <set>
#include <string>

#include "metadata/mirrors.h"

namespace ottla::metadata {

/// In a topic's entry.
inline constexpr const char* kPromotedName = "promoted.name";

/// The names of the mirror's topics that were promoted and then deleted.
inline std::set<std::string> deleted_promoted_names(const MetadataImage& image,
                                                    const MirrorEntry& mirror) {
    std::set<std::string> names;
    for (const auto& [resource, id] : mirror.topic_resources()) {
        const std::string* const name =
            image.topic(id) ? nullptr
                            : image.config_value(ResourceType::topic, resource, kPromotedName);
        if (name != nullptr) names.insert(*name);
    }
    return names;
}

}  // namespace ottla::metadata

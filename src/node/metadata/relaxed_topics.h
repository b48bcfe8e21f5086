// SPDX-License-Identifier: Apache-2.0
// Finds topics whose records are acknowledged before they are synced.
#pragma once

#include <algorithm>

#include "config/topic_config.h"
#include "metadata/delta.h"

namespace ottla::node {

inline bool has_relaxed_topic(const metadata::MetadataImage& image) {
    return std::ranges::any_of(image.configs,
                               [](const auto& one) { return broker::is_relaxed(*one.second); });
}

/// Only among the configs that have changed.
inline bool has_relaxed_topic(const metadata::MetadataImage& image,
                              const metadata::MetadataChanges& changes) {
    return std::ranges::any_of(changes.configs, [&image](const metadata::ConfigResource& one) {
        return broker::is_relaxed(image.config(one.type, one.name));
    });
}

}  // namespace ottla::node

// SPDX-License-Identifier: Apache-2.0
// The events that the console marks in its charts, found by comparing two metadata images. Every broker finds the same
// ones, so they outlast a restart of any one. They name settings, but never their values.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "security/acl.h"

namespace ottla::console::history {

struct ClusterEvent {
    /// "election", "restart", "setting" or "disk".
    std::string_view kind;
    std::string text;
    /// It is shown to the users who may describe this.
    security::ResourceType type = security::ResourceType::cluster;
    std::string resource{security::kCluster};
    WallTime time{0};
};

/// Without their time. Mass changes are summed up.
std::vector<ClusterEvent> events_between(const metadata::MetadataImage& before,
                                         const metadata::MetadataImage& after);

}  // namespace ottla::console::history

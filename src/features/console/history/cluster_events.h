// SPDX-License-Identifier: Apache-2.0
// The events that the console marks in its charts, found by comparing two metadata images. Every broker finds the same
// ones, so they outlast the loss of any one.
//
// Invariant: an event has the value of a setting only if that setting is known to be no secret.
// pure
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "security/acl.h"

namespace ottla::console::history {

inline constexpr std::array<std::string_view, 5> kEventKinds{"disk", "election", "restart",
                                                             "setting", "topic"};

struct ClusterEvent {
    /// One of kEventKinds.
    std::string kind;
    std::string text;
    /// What it is about (contracts/change_authors.h). Empty if only this broker has the event.
    std::string subject{};
    /// Such as "retention.ms: 1000 → 2000", for the users who may read these settings.
    std::string values{};
    /// It is shown to the users who may describe this.
    security::ResourceType type = security::ResourceType::cluster;
    std::string resource{security::kCluster};
    /// Who has requested it, if this broker served the request.
    std::string authors{};
    /// The ends of the two images. The page takes events with the same subject and overlapping ranges for one.
    Offset from{0};
    Offset to{0};
    WallTime time{0};

    bool operator==(const ClusterEvent&) const = default;
};

/// Without their time. Mass changes are summed up. `sensitive` names more settings whose values are left out.
std::vector<ClusterEvent> events_between(const metadata::MetadataImage& before,
                                         const metadata::MetadataImage& after,
                                         const std::vector<std::string>& sensitive);

}  // namespace ottla::console::history

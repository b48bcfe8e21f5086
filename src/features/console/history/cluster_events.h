// SPDX-License-Identifier: Apache-2.0
// The events that the console marks in its charts, found by comparing two metadata images. Every broker finds the same
// ones, so they outlast the loss of any one.
//
// Invariant: an event has the value of a setting only if that setting is known to be no secret.
// pure
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "security/acl.h"

namespace ottla::console::history {

inline constexpr std::array<std::string_view, 5> kEventKinds{"disk", "election", "restart",
                                                             "setting", "topic"};
inline constexpr size_t kMaxEventNames = 10;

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
    /// The ends of the two images. The page takes events with the same subject and overlapping ranges for one. Both are 0
    /// for what a broker has observed itself, and the page then compares the times.
    Offset from{0};
    Offset to{0};
    WallTime time{0};

    // Of an event that sums up the changes of many resources.
    /// The first kMaxEventNames of them. Each is shown to the users who may describe it.
    std::vector<std::string> names{};
    security::ResourceType names_type = security::ResourceType::cluster;
    /// The sorted hashes of all their subjects, by which their authors are found. They are not saved.
    std::vector<size_t> subject_hashes{};

    bool operator==(const ClusterEvent&) const = default;
};

/// The text, with those of its names that are given.
std::string text_with_names(const ClusterEvent& event, const std::vector<std::string>& names);

/// Without their time. Mass changes are summed up. `sensitive` names more settings whose values are left out.
std::vector<ClusterEvent> events_between(const metadata::MetadataImage& before,
                                         const metadata::MetadataImage& after,
                                         const std::vector<std::string>& sensitive);

}  // namespace ottla::console::history

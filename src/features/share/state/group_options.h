// SPDX-License-Identifier: Apache-2.0
// What the settings of the broker and of one share group mean for its partitions.
// pure
#pragma once

#include <optional>
#include <string>

#include "features/share/state/window.h"
#include "metadata/image.h"
#include "ottla/settings.h"

namespace ottla::share {

inline constexpr std::string_view kShareVersion = "share.version";

struct GroupOptions {
    DeliveryOptions delivery;
    bool reads_committed = false;
    /// Empty without one, and below share.version 2.
    std::string dead_letter_topic;
    bool copies_dead_records = false;
    bool operator==(const GroupOptions&) const = default;
};

GroupOptions group_options(const Settings& settings,
                           const metadata::MetadataImage& image,
                           std::string_view group,
                           std::string_view topic);
std::chrono::milliseconds lock_duration(const Settings& settings,
                                        const metadata::MetadataImage& image,
                                        std::string_view group);

inline constexpr int64_t kLatestTimestamp = -1;
inline constexpr int64_t kEarliestTimestamp = -2;
/// share.auto.offset.reset as a timestamp of ListOffsets.
int64_t reset_timestamp(const metadata::MetadataImage& image, std::string_view group, WallTime now);

}  // namespace ottla::share

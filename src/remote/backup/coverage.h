// SPDX-License-Identifier: Apache-2.0
// Which records of a topic the backup has, and why it lacks the others. The leaders, health and the restore
// all go by this.
// pure
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/image.h"
#include "ottla/settings.h"

namespace ottla::remote {

struct Coverage {
    /// `state`: committed offsets and share groups. `rebuilt`: a restore needs none of its records.
    enum class Topic : uint8_t { plain, tiered, compacted, state, rebuilt };

    Topic topic = Topic::plain;
    /// The setting that keeps its records out, or of a tiered topic those behind its remote segments.
    /// Empty if nothing does.
    std::string_view excluded_by;
    /// By a setting of the topic itself.
    bool is_opted_out = false;

    [[nodiscard]] bool is_copied() const { return topic != Topic::rebuilt && excluded_by.empty(); }
    [[nodiscard]] bool has_tail() const {
        return is_copied() && (topic == Topic::plain || topic == Topic::tiered);
    }
};

/// No registered broker reads restore points without knowing their format 2. Kafka and version 0.3 read none.
bool can_read_tails(const metadata::MetadataImage& image);
/// That, and ottla.backup.continuous is not `off`. Otherwise all points and reports have format 1.
bool is_continuous(const metadata::MetadataImage& image, const Settings& settings);

Coverage coverage_of(const metadata::MetadataImage& image,
                     const Settings& settings,
                     std::string_view topic);

}  // namespace ottla::remote

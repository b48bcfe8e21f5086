// SPDX-License-Identifier: Apache-2.0
// One record of a coordinator's topic, as ottla.coordinator.skip.records names it: "__consumer_offsets-7:1234".
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/coordinator_topics.h"
#include "base/numbers.h"
#include "ottla/types.h"

namespace ottla {

struct RecordPosition {
    std::string topic;
    PartitionIndex partition;
    Offset offset;
};

/// The result has no value for malformed text, or for a topic that no coordinator owns.
inline std::optional<RecordPosition> parse_record_position(std::string_view text) {
    const size_t dash = text.find('-');
    const size_t colon = text.find(':', dash);
    if (colon == std::string_view::npos || find_coordinator_topic(text.substr(0, dash)) == nullptr)
        return std::nullopt;
    const auto partition = whole_number<int32_t>(text.substr(dash + 1, colon - dash - 1));
    const auto offset = whole_number<int64_t>(text.substr(colon + 1));
    if (!partition || !offset || *partition < 0 || *offset < 0) return std::nullopt;
    return RecordPosition{std::string(text.substr(0, dash)), PartitionIndex{*partition},
                          Offset{*offset}};
}

}  // namespace ottla

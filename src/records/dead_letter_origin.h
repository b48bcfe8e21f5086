// SPDX-License-Identifier: Apache-2.0
// The header that says which record a dead letter stands for. Kafka's headers have only a topic name and an offset, which
// another record gets if the topic is created again or its log is truncated.
//
//   <topic id>:<leader epoch>[:aborted|:open]
//
// The original is of that leader epoch or an earlier one. The last part is the state of its transaction, unless that had
// committed when the record was copied.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/numbers.h"
#include "base/uuid.h"

namespace ottla {

struct DeadLetterOrigin {
    static constexpr std::string_view kHeader = "ottla-origin";

    Uuid topic_id;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    bool is_aborted = false;
    bool was_open = false;

    [[nodiscard]] std::string text() const {
        return to_string(topic_id) + ":" + std::to_string(leader_epoch.value()) +
               (is_aborted ? ":aborted" : "") + (was_open ? ":open" : "");
    }

    static std::optional<DeadLetterOrigin> parse(std::string_view text) {
        const size_t colon = text.find(':');
        if (colon == std::string_view::npos) return std::nullopt;
        const std::string_view rest = text.substr(colon + 1);
        const auto id = parse_uuid(text.substr(0, colon));
        const auto epoch = whole_number<int32_t>(rest.substr(0, rest.find(':')));
        if (!id || !epoch) return std::nullopt;
        return DeadLetterOrigin{*id, LeaderEpoch{*epoch}, rest.contains(":aborted"),
                                rest.contains(":open")};
    }
};

}  // namespace ottla

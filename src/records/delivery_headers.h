// SPDX-License-Identifier: Apache-2.0
// The record headers that tell share groups when to deliver a record. Their values are milliseconds since 1970 in
// ASCII digits, and the last header of a name counts.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/numbers.h"
#include "records/records.h"

namespace ottla {

inline constexpr std::string_view kDeliverAtHeader = "ottla-deliver-at";
inline constexpr std::string_view kExpiresAtHeader = "ottla-expires-at";
inline constexpr WallTime kNoExpiry{INT64_MAX};

struct DeliveryTimes {
    WallTime deliver_at{0};
    WallTime expires_at = kNoExpiry;
    /// The name of a header that was ignored for its value, or empty.
    std::string_view malformed;

    /// The name of a header whose value is more likely a duration, seconds, microseconds or nanoseconds, or empty.
    /// A delivery time near 0 stands for "at once", and an expiry near the maximum for "never".
    [[nodiscard]] std::string_view in_wrong_unit() const {
        constexpr WallTime kYear1973{100'000'000'000};
        constexpr WallTime kYear33658{1'000'000'000'000'000};
        constexpr WallTime kMaxSafeInteger{9'007'199'254'740'991};  // Of JavaScript.
        if (deliver_at >= WallTime{1000} && deliver_at < kYear1973) return kDeliverAtHeader;
        const bool is_never = expires_at == kMaxSafeInteger || expires_at > WallTime{INT64_MAX / 2};
        const bool is_time = expires_at >= kYear1973 && expires_at < kYear33658;
        return is_never || is_time ? std::string_view() : kExpiresAtHeader;
    }
};

inline DeliveryTimes delivery_times(const RecordHeaders& headers) {
    std::optional<int64_t> deliver_at = 0;
    std::optional<int64_t> expires_at = kNoExpiry.value();
    for (const RecordHeader& header : headers) {
        if (header.key != kDeliverAtHeader && header.key != kExpiresAtHeader) continue;
        const std::string_view text = header.value ? as_text(*header.value) : "";
        (header.key == kDeliverAtHeader ? deliver_at : expires_at) =
            text.starts_with('-') ? std::nullopt : whole_number<int64_t>(text);
    }
    DeliveryTimes times{
        WallTime{deliver_at.value_or(0)}, WallTime{expires_at.value_or(kNoExpiry.value())}, {}};
    if (!expires_at) times.malformed = kExpiresAtHeader;
    if (!deliver_at) times.malformed = kDeliverAtHeader;
    return times;
}

}  // namespace ottla

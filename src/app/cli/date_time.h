// SPDX-License-Identifier: Apache-2.0
// Times and spans as Kafka's tools take them on a command line (ISO 8601).
// pure
#pragma once

#include <string_view>

#include "base/iso_duration.h"
#include "base/iso_time.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::app {

/// Milliseconds, from a span such as 500ms, 30s, 15m, 2h, 7d or PT15M.
std::optional<int64_t> parse_span_ms(std::string_view text);

/// Milliseconds since 1970, from that number, a date, a date and time, "now", or a span before `now`
/// such as 15m or PT15M. The error names `option`.
Result<int64_t> parse_time_bound(std::string_view option, std::string_view text, WallTime now);

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// Durations in the notation of ISO 8601, as Kafka's settings and the options of its tools have them.
// pure
#pragma once

#include <chrono>
#include <string_view>

#include "ottla/result.h"

namespace ottla {

/// "P1DT2H30M10.5S"; parts may be negative, as in Java's Duration. invalid_argument otherwise.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// Times in ISO 8601, as command lines and S3 write them.
// pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla {

/// "2026-12-17T12:30:00.250+01:00", or as the console shows it, "2026-12-17 12:30:00 UTC". Without a zone it is UTC,
/// and the seconds may be missing. invalid_argument otherwise.
Result<WallTime> parse_date_time(std::string_view text);
/// "2026-12-17T11:30:00.250Z", or the number for a time outside the years 1970 to 9999.
std::string format_date_time(WallTime time);

}  // namespace ottla

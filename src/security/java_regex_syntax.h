// SPDX-License-Identifier: Apache-2.0
// Translates a pattern of java.util.regex into one of PCRE2 that matches the same texts and has the
// same groups. The two look alike, but differ in nested classes and `&&`, in `(?i)` (ASCII only
// without `u`), in line ends, in `\b`, and in the names of properties. So every atom is rewritten,
// and no flag reaches PCRE2. Where Java versions differ, this follows Java 17. pure
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::security {

struct TranslatedRegex {
    std::string pattern;
    size_t group_count = 0;
    std::map<std::string, size_t, std::less<>> group_names;
};

/// invalid_config names what Java would reject, or what is not supported: Unicode blocks and
/// character names.
Result<TranslatedRegex> translate_java_regex(std::string_view pattern);

}  // namespace ottla::security

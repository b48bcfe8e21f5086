// SPDX-License-Identifier: Apache-2.0
// Sets of characters of java.util.regex, each as a PCRE2 atom that matches one character. pure
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::security {

/// The embedded flags `idmsuxU`.
struct RegexFlags {
    bool ignores_case = false;
    bool unix_lines = false;
    bool multiline = false;
    bool dot_all = false;
    bool unicode_case = false;
    bool comments = false;
    bool unicode_classes = false;
};

std::string character_range(char32_t first, char32_t last, const RegexFlags& flags);
/// For the letter of \d, \h, \s, \v, \w and their capitals; nothing for any other.
std::optional<std::string> predefined_class(char32_t letter, const RegexFlags& flags);
/// For the NAME of \p{NAME}.
Result<std::string> property_class(std::string_view name, const RegexFlags& flags);

std::string any_of(std::span<const std::string> sets);
std::string all_of(std::span<const std::string> sets);
std::string complement(std::string_view set);

}  // namespace ottla::security

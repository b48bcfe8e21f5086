// SPDX-License-Identifier: Apache-2.0
// The .properties format, read as java.util.Properties.load reads it. There are two exceptions: a
// byte order mark is stripped, and a file that is valid UTF-8 is read as UTF-8 instead of Latin-1.
// tests/suites/parsers compares the two readers on generated files.
//
// Errors are invalid_config. They name the line and never a value, which may be a password. pure
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ottla/result.h"

namespace ottla {

using KeyValues = std::vector<std::pair<std::string, std::string>>;

/// Each key once, with its last value, in the order of first appearance. Values are not trimmed.
/// Unless it is null, `entry_lines` gets the line of each value.
Result<KeyValues> parse_properties(std::string_view bytes,
                                   std::vector<size_t>* entry_lines = nullptr);

/// The value of the last entry with that key; null if there is none.
const std::string* find_property(const KeyValues& values, std::string_view key);
/// The same, trimmed as Kafka trims settings; empty if there is none.
std::string trimmed_property(const KeyValues& values, std::string_view key);

/// What `text` stands for as the value of a property: continuation lines are joined and escapes
/// replaced. Other line ends are kept.
Result<std::string> unescape_property(std::string_view text);
/// The inverse, in ASCII, so that Java reads the same value. `text` is UTF-8.
std::string escape_property(std::string_view text);

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// Any bytes as a JSON string (RFC 8259), for the output of commands and for the audit log.
// The result never contains a line break.
// pure
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ottla {

enum class JsonEscapes : uint8_t {
    for_terminals,  ///< also the characters that a terminal would obey or hide
    required,       ///< only what JSON requires, with control characters as \u00XX
};

/// With its quotes; bytes that are not UTF-8 become U+FFFD.
std::string json_string(std::string_view text, JsonEscapes escapes = JsonEscapes::for_terminals);
void append_json_string(std::string& out, std::string_view text, JsonEscapes escapes);

}  // namespace ottla

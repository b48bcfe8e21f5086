// SPDX-License-Identifier: Apache-2.0
// Text as Java sees it, for the readers of files and settings that were written for Kafka. Our
// strings are UTF-8. pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla {

/// String.trim: without the spaces and control characters (up to U+0020) at both ends.
std::string_view java_trim(std::string_view text);
std::string ascii_lower(std::string_view text);
std::string ascii_upper(std::string_view text);

/// Appends a code point. A surrogate becomes '?', as when Java encodes one without its partner.
void append_utf8(std::string& text, char32_t code_point);
bool is_utf8(std::string_view bytes);
bool is_utf16(std::string_view bytes);
std::string_view without_byte_order_mark(std::string_view bytes);

/// The bytes of a text file as UTF-8, without a byte order mark. A file that is not valid UTF-8 is
/// read as Latin-1. UTF-16 is invalid_config.
Result<std::string> decode_text_file(std::string_view bytes);

}  // namespace ottla

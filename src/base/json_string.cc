// SPDX-License-Identifier: Apache-2.0
#include "base/json_string.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"

namespace ottla {

namespace {

/// How many bytes at the front stand for themselves in JSON: most texts are nothing else.
size_t plain_run(std::string_view text) {
    const auto special = std::ranges::find_if(
        text, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; });
    return static_cast<size_t>(special - text.begin());
}

void append_escaped(std::string& out, char c) {
    switch (c) {
        case '"': out += "\\\""; break;
        case '\\': out += "\\\\"; break;
        case '\n': out += "\\n"; break;
        case '\r': out += "\\r"; break;
        case '\t': out += "\\t"; break;
        default:
            if (static_cast<uint8_t>(c) < 0x20 || c == 0x7f) {
                out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
            } else {
                out += c;
            }
    }
}

/// One well-formed UTF-8 sequence of two to four bytes. What a terminal would obey or hide is escaped.
void append_character(std::string& out, std::string_view bytes) {
    if (printable(bytes) == bytes) {
        out += bytes;
        return;
    }
    uint32_t code = static_cast<uint8_t>(bytes.front()) & (0x7fU >> bytes.size());
    for (const char c : bytes.substr(1)) code = (code << 6U) | (static_cast<uint8_t>(c) & 0x3fU);
    if (code > 0xffff) {
        out += fmt::format("\\u{:04x}", 0xd800 + ((code - 0x10000) >> 10U));
        code = 0xdc00 + (code & 0x3ffU);
    }
    out += fmt::format("\\u{:04x}", code);
}

}  // namespace

std::string json_string(std::string_view text, JsonEscapes escapes) {
    std::string out = "\"";
    out.reserve(text.size() + 2);
    while (!text.empty()) {
        const size_t plain = plain_run(text);
        out += text.substr(0, plain);
        text.remove_prefix(plain);
        if (text.empty()) break;
        const size_t length = utf8_length(text);
        const auto first = static_cast<uint8_t>(text.front());
        if (escapes == JsonEscapes::required && first < 0x20) {
            out += fmt::format("\\u{:04x}", first);
        } else if (escapes == JsonEscapes::required && first >= 0x7f && length != 0) {
            out += text.substr(0, length);
        } else if (length == 1) {
            append_escaped(out, text.front());
        } else if (length == 0) {
            out += "\\ufffd";
        } else {
            append_character(out, text.substr(0, length));
        }
        text.remove_prefix(std::max<size_t>(length, 1));
    }
    return out + "\"";
}

}  // namespace ottla

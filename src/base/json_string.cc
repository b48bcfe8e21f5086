// SPDX-License-Identifier: Apache-2.0
#include "base/json_string.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/printable.h"

namespace ottla {

namespace {

/// The bytes that printable ASCII takes in a JSON string, and 0 for all others.
constexpr auto kEscapedWidths = [] {
    std::array<uint8_t, 256> widths{};
    for (size_t c = ' '; c <= '~'; ++c) widths[c] = c == '"' || c == '\\' ? 2 : 1;
    return widths;
}();

/// Moves the printable ASCII at the front of `text` to `out`: most texts are nothing else.
void take_ascii(std::string_view& text, std::string& out) {
    constexpr size_t kStep = 512;
    char escaped[2 * kStep];
    for (size_t taken = kStep; taken == kStep; text.remove_prefix(taken)) {
        size_t size = 0;
        taken = 0;
        for (const char c : text.substr(0, kStep)) {
            const uint8_t width = kEscapedWidths[static_cast<uint8_t>(c)];
            if (width == 0) break;
            escaped[size] = '\\';
            size += width;
            escaped[size - 1] = c;
            ++taken;
        }
        out.append(escaped, size);
    }
}

void append_escaped(std::string& out, char c) {
    switch (c) {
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
    std::string out;
    out.reserve(text.size() + 2);
    append_json_string(out, text, escapes);
    return out;
}

void append_json_string(std::string& out, std::string_view text, JsonEscapes escapes) {
    out += '"';
    while (!text.empty()) {
        take_ascii(text, out);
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
    out += '"';
}

}  // namespace ottla

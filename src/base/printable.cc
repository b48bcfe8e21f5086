// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>

namespace ottla {

namespace {

struct Range {
    uint32_t first;
    uint32_t last;
};
/// Control characters, separators of lines, marks that turn the direction of text, and what has no width.
constexpr std::array kUnseen = {
    Range{0x0000, 0x001F}, Range{0x007F, 0x009F},  Range{0x00AD, 0x00AD}, Range{0x061C, 0x061C},
    Range{0x200B, 0x200F}, Range{0x2028, 0x202E},  Range{0x2060, 0x206F}, Range{0xFEFF, 0xFEFF},
    Range{0xFFF9, 0xFFFB}, Range{0xE0000, 0xE007F}};

uint32_t code_point(std::string_view sequence) {
    const auto first = static_cast<uint8_t>(sequence.front());
    if (sequence.size() == 1) return first;
    uint32_t code = first & (0x7FU >> sequence.size());
    for (const char c : sequence.substr(1)) code = code << 6U | (static_cast<uint8_t>(c) & 0x3FU);
    return code;
}

bool is_seen(std::string_view sequence) {
    const uint32_t code = code_point(sequence);
    return std::ranges::none_of(
        kUnseen, [code](const Range& range) { return range.first <= code && code <= range.last; });
}

void append_hex_escapes(std::string& out, std::string_view bytes) {
    for (const char c : bytes) {
        switch (c) {
            case '\n': out += "\\n"; break;
            case '\r': out += "\\r"; break;
            case '\t': out += "\\t"; break;
            default: fmt::format_to(std::back_inserter(out), "\\x{:02x}", static_cast<uint8_t>(c));
        }
    }
}

/// Appends at most `most` bytes of `text`; what was left out.
size_t append_seen(std::string& out, std::string_view text, size_t most, bool in_quotes) {
    const size_t whole = text.size();
    while (!text.empty()) {
        const size_t length = utf8_length(text);
        const std::string_view next = text.substr(0, std::max<size_t>(length, 1));
        if (whole - text.size() + next.size() > most) return text.size();
        const bool ends_quotes = in_quotes && (next == "\"" || next == "\\");
        if (ends_quotes) out += '\\';
        if (length != 0 && is_seen(next)) {
            out += next;
        } else {
            append_hex_escapes(out, next);
        }
        text.remove_prefix(next.size());
    }
    return 0;
}

}  // namespace

size_t utf8_length(std::string_view text) {
    const auto byte = [text](size_t at) { return static_cast<uint8_t>(text[at]); };
    const uint8_t first = byte(0);
    if (first < 0x80) return 1;
    const size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
    if (first < 0xC2 || first > 0xF4 || text.size() < length) return 0;
    for (size_t i = 1; i < length; ++i) {
        if ((byte(i) & 0xC0U) != 0x80) return 0;
    }
    const bool overlong = (first == 0xE0 && byte(1) < 0xA0) || (first == 0xF0 && byte(1) < 0x90);
    const bool surrogate = first == 0xED && byte(1) > 0x9F;
    const bool too_large = first == 0xF4 && byte(1) > 0x8F;
    return overlong || surrogate || too_large ? 0 : length;
}

std::string in_quotes(std::string_view text, size_t most) {
    std::string out = "\"";
    const size_t rest = append_seen(out, text, most, true);
    out += '"';
    if (rest != 0) out += fmt::format("... ({} bytes)", text.size());
    return out;
}

std::string printable(std::string_view line, size_t most) {
    std::string out;
    const size_t rest = append_seen(out, line, most, false);
    if (rest != 0) out += fmt::format("... ({} bytes)", line.size());
    return out;
}

}  // namespace ottla

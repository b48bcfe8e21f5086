// SPDX-License-Identifier: Apache-2.0
#include "protocol/well_formed.h"

#include <algorithm>

#include "base/printable.h"
#include "protocol/wire.h"

namespace ottla::protocol {

namespace {

/// How many bytes at the front of `text` Java replaces by one U+FFFD: those that could have begun a
/// character. It counts surrogates as characters here.
size_t malformed_length(std::string_view text) {
    const auto lead = static_cast<uint8_t>(text.front());
    if (lead < 0xE0 || lead > 0xF4) return 1;
    uint8_t lowest = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    uint8_t highest = lead == 0xF4 ? 0x8F : 0xBF;
    size_t length = 1;
    for (; length < std::min<size_t>(text.size(), 3); ++length) {
        const auto byte = static_cast<uint8_t>(text[length]);
        if (byte < lowest || byte > highest) break;
        lowest = 0x80;
        highest = 0xBF;
    }
    return length;
}

}  // namespace

std::string well_formed(std::string_view text) {
    if (std::ranges::all_of(text, [](char c) { return static_cast<uint8_t>(c) < 0x80; })) {
        return std::string(text);
    }
    std::string result;
    while (!text.empty()) {
        const size_t length = utf8_length(text);
        result += length != 0 ? text.substr(0, length) : "\xEF\xBF\xBD";
        text.remove_prefix(length != 0 ? length : malformed_length(text));
    }
    result.resize(clipped(result).size());
    return result;
}

}  // namespace ottla::protocol

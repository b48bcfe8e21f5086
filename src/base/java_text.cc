// SPDX-License-Identifier: Apache-2.0
#include "base/java_text.h"

#include "base/printable.h"

namespace ottla {

std::string_view java_trim(std::string_view text) {
    const auto is_trimmed = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
    while (!text.empty() && is_trimmed(text.front())) text.remove_prefix(1);
    while (!text.empty() && is_trimmed(text.back())) text.remove_suffix(1);
    return text;
}

std::string ascii_lower(std::string_view text) {
    std::string lower(text);
    for (char& c : lower) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    return lower;
}

std::string ascii_upper(std::string_view text) {
    std::string upper(text);
    for (char& c : upper) {
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    }
    return upper;
}

void append_utf8(std::string& text, char32_t code_point) {
    if (code_point >= 0xD800 && code_point <= 0xDFFF) code_point = '?';
    if (code_point < 0x80) {
        text += static_cast<char>(code_point);
        return;
    }
    unsigned following = code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
    text += static_cast<char>((0xFF80U >> following) | (code_point >> (6 * following)));
    while (following-- > 0) {
        text += static_cast<char>(0x80U | ((code_point >> (6 * following)) & 0x3FU));
    }
}

bool is_utf8(std::string_view bytes) {
    while (!bytes.empty()) {
        const size_t length = utf8_length(bytes);
        if (length == 0) return false;
        bytes.remove_prefix(length);
    }
    return true;
}

bool is_utf16(std::string_view bytes) {
    if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return true;
    // Without a byte order mark, every other byte of ASCII text is zero.
    if (bytes.size() < 4) return false;
    return (bytes[0] == 0 && bytes[2] == 0) || (bytes[1] == 0 && bytes[3] == 0);
}

std::string_view without_byte_order_mark(std::string_view bytes) {
    constexpr std::string_view kMark = "\xEF\xBB\xBF";
    while (bytes.starts_with(kMark)) bytes.remove_prefix(kMark.size());
    return bytes;
}

Result<std::string> decode_text_file(std::string_view bytes) {
    if (is_utf16(bytes)) {
        return fail(ErrorCode::invalid_config,
                    "the file is encoded as UTF-16, which is not supported; save it as UTF-8");
    }
    bytes = without_byte_order_mark(bytes);
    if (is_utf8(bytes)) return std::string(bytes);
    std::string text;
    for (const char c : bytes) append_utf8(text, static_cast<unsigned char>(c));
    return text;
}

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
#include "security/pem.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "base/printable.h"

namespace ottla::security {

namespace {

constexpr std::string_view kBegin = "-BEGIN";
constexpr std::string_view kEnd = "-END";
constexpr std::string_view kPemBlanks = " \t\r\n\f\v";
constexpr size_t kNotFound = std::string_view::npos;

void skip_any(std::string_view& text, std::string_view characters) {
    text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

std::string_view take_word(std::string_view& text) {
    skip_any(text, kPemBlanks);
    const std::string_view word = text.substr(0, text.find_first_of(kPemBlanks));
    text.remove_prefix(word.size());
    return word;
}

std::string with_line_breaks(std::string_view text) {
    std::string result;
    for (size_t at = 0; at < text.size(); ++at) {
        const bool is_escape = text.substr(at, 2) == "\\n" || text.substr(at, 2) == "\\r";
        result += is_escape ? '\n' : text[at];
        if (is_escape) ++at;
    }
    return result;
}

/// Whether the marker at `at` follows a comment character, as in "# -----BEGIN".
bool is_commented_out(std::string_view text, size_t at) {
    const size_t before = text.substr(0, at).find_last_not_of("- \t");
    return before != kNotFound && std::string_view("#;").contains(text[before]);
}

/// Takes the label and the dashes behind it.
std::string take_label(std::string_view& text) {
    std::string_view words = text.substr(0, text.find('-'));
    text.remove_prefix(words.size());
    skip_any(text, "-");
    std::string label(take_word(words));
    for (std::string_view word; !(word = take_word(words)).empty();)
        label += fmt::format(" {}", word);
    return label;
}

/// Takes the headers, and returns the value of DEK-Info.
std::string take_headers(std::string_view& body) {
    constexpr std::string_view kCipher = "DEK-Info:";
    const size_t colon = body.rfind(':');
    if (colon == kNotFound) return {};
    std::string_view cipher;
    if (const size_t at = body.find(kCipher); at != kNotFound) {
        cipher = body.substr(at + kCipher.size());
    }
    body.remove_prefix(colon + 1);
    const size_t line_end = body.find_first_of("\r\n");
    if (line_end != kNotFound && body.find_first_not_of(kPemBlanks, line_end) != kNotFound) {
        body.remove_prefix(line_end);
    } else {
        take_word(body);
    }
    return std::string(take_word(cipher));
}

}  // namespace

bool is_pem(std::string_view text) { return text.contains(kBegin); }

Result<std::vector<PemBlock>> pem_blocks(std::string_view text, std::string_view kind) {
    const std::string lines = with_line_breaks(text);
    std::string_view rest = lines;
    std::vector<PemBlock> blocks;
    for (size_t begin = 0; (begin = rest.find(kBegin)) != kNotFound;) {
        const bool is_comment = is_commented_out(lines, lines.size() - rest.size() + begin);
        rest.remove_prefix(begin + kBegin.size());
        if (is_comment) continue;
        PemBlock block{.label = take_label(rest)};
        if (!block.label.ends_with(kind)) continue;
        const auto damaged = [&](std::string_view why) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("PEM block {} (number {}) {}", in_quotes(block.label),
                                    blocks.size() + 1, why));
        };
        std::string_view body = rest.substr(0, rest.find(kEnd));
        if (body.size() == rest.size() || body.contains(kBegin)) return damaged("has no END line");
        body = body.substr(0, body.find_last_not_of('-') + 1);
        block.cipher = take_headers(body);
        std::string digits(body);
        std::erase_if(digits, [](char c) { return kPemBlanks.contains(c); });
        std::optional<std::string> der = from_any_base64(digits);
        if (!der || der->empty()) return damaged("is not valid base64");
        block.der = *std::move(der);
        blocks.push_back(std::move(block));
    }
    return blocks;
}

std::string to_pem(const PemBlock& block) {
    constexpr size_t kLine = 64;
    std::string text = fmt::format("-----BEGIN {}-----\n", block.label);
    if (!block.cipher.empty()) {
        text += fmt::format("Proc-Type: 4,ENCRYPTED\nDEK-Info: {}\n\n", block.cipher);
    }
    const std::string digits = to_base64(block.der);
    for (size_t at = 0; at < digits.size(); at += kLine) text += digits.substr(at, kLine) + '\n';
    return text + fmt::format("-----END {}-----\n", block.label);
}

}  // namespace ottla::security

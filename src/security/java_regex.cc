// SPDX-License-Identifier: Apache-2.0
#include "security/java_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <fmt/format.h>
#include <pcre2.h>
#include <unicase.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "base/printable.h"
#include "ottla/check.h"
#include "security/java_regex_syntax.h"

namespace ottla::security {

namespace {

/// Some tens of milliseconds of a shard, and the memory for backtracking.
constexpr uint32_t kMaxSteps = 2'000'000;
constexpr uint32_t kMaxHeapKib = 16 * 1024;

std::unexpected<Error> bad_regex(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

const uint8_t* utf8_of(std::string_view text) {
    return reinterpret_cast<const uint8_t*>(text.empty() ? "" : text.data());
}

std::string message_of(int code) {
    std::array<uint8_t, 256> text{};
    pcre2_get_error_message(code, text.data(), text.size());
    return reinterpret_cast<const char*>(text.data());
}

/// The state of matching one pattern against one text.
class Matcher {
public:
    Matcher(const pcre2_code& code, std::string_view text)
        : code_(code),
          text_(text),
          data_(pcre2_match_data_create_from_pattern(&code, nullptr), pcre2_match_data_free),
          context_(pcre2_match_context_create(nullptr), pcre2_match_context_free) {
        if (!context_) return;
        pcre2_set_match_limit(context_.get(), kMaxSteps);
        pcre2_set_heap_limit(context_.get(), kMaxHeapKib);
    }

    Result<bool> find(size_t from, uint32_t options = 0) {
        if (!data_ || !context_)
            return fail(ErrorCode::invalid_argument, message_of(PCRE2_ERROR_NOMEMORY));
        const int outcome = pcre2_match(&code_, utf8_of(text_), text_.size(), from, options,
                                        data_.get(), context_.get());
        if (outcome > 0 || outcome == PCRE2_ERROR_NOMATCH) return outcome > 0;
        return fail(ErrorCode::invalid_argument, message_of(outcome));
    }
    [[nodiscard]] size_t begin() const { return offsets()[0]; }
    [[nodiscard]] size_t end() const { return offsets()[1]; }
    [[nodiscard]] std::string_view group(size_t index) const {
        const size_t from = offsets()[2 * index];
        return from == PCRE2_UNSET ? "" : text_.substr(from, offsets()[2 * index + 1] - from);
    }

private:
    [[nodiscard]] const size_t* offsets() const { return pcre2_get_ovector_pointer(data_.get()); }

    const pcre2_code& code_;
    const std::string_view text_;
    const std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)> data_;
    const std::unique_ptr<pcre2_match_context, decltype(&pcre2_match_context_free)> context_;
};

/// Takes the group behind a '$'. A further digit belongs to the number while such a group exists.
Result<size_t> take_group(std::string_view& text, const TranslatedRegex& regex) {
    if (text.starts_with('{') && text.contains('}')) {
        const std::string_view name = text.substr(1, text.find('}') - 1);
        text.remove_prefix(name.size() + 2);
        const auto group = regex.group_names.find(name);
        if (group != regex.group_names.end()) return group->second;
        return bad_regex(fmt::format("the pattern has no group named '{}'", name));
    }
    std::optional<size_t> group;
    for (; !text.empty() && text.front() >= '0' && text.front() <= '9'; text.remove_prefix(1)) {
        const size_t longer = group.value_or(0) * 10 + static_cast<size_t>(text.front() - '0');
        if (group && longer > regex.group_count) break;
        group = longer;
    }
    if (!group)
        return bad_regex(
            "a '$' in the replacement is not followed by a group; write \\$ for a "
            "dollar sign");
    if (*group > regex.group_count)
        return bad_regex(fmt::format("the pattern has no group {}", *group));
    return *group;
}

std::string mapped(std::string_view text, decltype(&u8_tolower) mapping) {
    size_t size = 0;
    const std::unique_ptr<uint8_t, decltype(&std::free)> result(
        mapping(utf8_of(text), text.size(), nullptr, nullptr, nullptr, &size), std::free);
    CHECK(result != nullptr, "there is memory for a name");
    return {reinterpret_cast<const char*>(result.get()), size};
}

}  // namespace

struct JavaRegex::Compiled {
    TranslatedRegex translated;
    std::unique_ptr<pcre2_code, decltype(&pcre2_code_free)> code{nullptr, pcre2_code_free};
};

Result<JavaRegex> JavaRegex::compile(std::string_view pattern) {
    auto compiled = std::make_shared<Compiled>();
    TRY(compiled->translated, translate_java_regex(pattern));
    const std::string& text = compiled->translated.pattern;
    int error = 0;
    size_t offset = 0;
    compiled->code.reset(
        pcre2_compile(utf8_of(text), text.size(), PCRE2_UTF, &error, &offset, nullptr));
    if (!compiled->code) return bad_regex(message_of(error));
    return JavaRegex(std::move(compiled));
}

size_t JavaRegex::group_count() const { return compiled_->translated.group_count; }

Result<JavaRegex::Replacement> JavaRegex::parse_replacement(std::string_view text) const {
    Replacement pieces(1);
    while (!text.empty()) {
        const char c = text.front();
        text.remove_prefix(1);
        if (c == '$') {
            TRY(pieces.back().group, take_group(text, compiled_->translated));
            pieces.emplace_back();
        } else if (c != '\\') {
            pieces.back().text += c;
        } else if (text.empty()) {
            return bad_regex("the replacement ends with a backslash");
        } else {
            pieces.back().text += text.front();
            text.remove_prefix(1);
        }
    }
    return pieces;
}

Result<bool> JavaRegex::matches(std::string_view text) const {
    return Matcher(*compiled_->code, text).find(0, PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

Result<std::string> JavaRegex::replace(std::string_view text,
                                       const Replacement& replacement,
                                       Scope scope) const {
    Matcher matcher(*compiled_->code, text);
    std::string result;
    size_t copied = 0;
    for (size_t from = 0;;) {
        TRY(const bool is_found, matcher.find(from));
        if (!is_found) break;
        result += text.substr(copied, matcher.begin() - copied);
        for (const Piece& piece : replacement) {
            result += piece.text;
            if (piece.group) result += matcher.group(*piece.group);
        }
        from = copied = matcher.end();
        // An empty match may follow another match directly, so "(.*)" matches twice.
        const bool is_empty = matcher.begin() == from;
        if (scope == Scope::first || (is_empty && from == text.size())) break;
        if (is_empty) from += utf8_length(text.substr(from));
    }
    return result.append(text.substr(copied));
}

std::string unicode_lower(std::string_view text) { return mapped(text, u8_tolower); }

std::string unicode_upper(std::string_view text) { return mapped(text, u8_toupper); }

}  // namespace ottla::security

// SPDX-License-Identifier: Apache-2.0
#include "base/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>
#include <map>
#include <utility>

#include "base/java_text.h"
#include "base/json_document.h"
#include "base/json_scan.h"
#include "base/numbers.h"

namespace ottla {

// NOLINTBEGIN(readability-identifier-naming): Boost.JSON prescribes the names.
struct JsonBuilder {
    static constexpr size_t max_array_size = SIZE_MAX;
    static constexpr size_t max_object_size = SIZE_MAX;
    static constexpr size_t max_string_size = SIZE_MAX;
    static constexpr size_t max_key_size = SIZE_MAX;
    static constexpr size_t kFewKeys = 8;

    using Text = boost::json::string_view;
    using Code = boost::system::error_code;
    static bool on_document_begin(Code&) { return true; }
    static bool on_document_end(Code&) { return true; }
    static bool on_comment_part(Text, Code&) { return true; }
    static bool on_comment(Text, Code&) { return true; }
    bool on_array_begin(Code& code) { return open(Json::Kind::list, code); }
    bool on_object_begin(Code& code) { return open(Json::Kind::object, code); }
    bool on_array_end(size_t, Code&) {
        parents.pop_back();
        return true;
    }
    bool on_object_end(size_t size, Code& code) {
        if (size > 1) merge_repeated_keys(*parents.back());
        return on_array_end(size, code);
    }
    bool on_number_part(Text text, Code&) {
        token.append(text.data(), text.size());
        return true;
    }
    bool on_key_part(Text text, size_t, Code& code) { return on_number_part(text, code); }
    bool on_string_part(Text text, size_t, Code& code) { return on_number_part(text, code); }
    bool on_key(Text text, size_t, Code&) {
        parents.back()->keys_.push_back(take_token(text));
        return true;
    }
    bool on_string(Text text, size_t, Code& code) {
        add(Json::Kind::text, code).text_ = take_token(text);
        return !code;
    }
    bool on_int64(int64_t value, Text text, Code& code) {
        add_number(static_cast<double>(value), text, code).integer_ = value;
        return !code;
    }
    bool on_uint64(uint64_t value, Text text, Code& code) {
        return on_double(static_cast<double>(value), text, code);
    }
    bool on_double(double value, Text text, Code& code) {
        add_number(value, text, code);
        return !code;
    }
    bool on_bool(bool value, Code& code) {
        add(Json::Kind::boolean, code).number_ = value ? 1 : 0;
        return !code;
    }
    bool on_null(Code& code) {
        add(Json::Kind::null, code);
        return !code;
    }

    std::string take_token(Text end) {
        if (token.empty()) return {end.data(), end.size()};
        token.append(end.data(), end.size());
        return std::exchange(token, {});
    }
    Json& add(Json::Kind kind, Code& code) {
        if (values_left-- == 0) code = boost::json::error::array_too_large;
        Json& json = parents.empty() ? root : parents.back()->items_.emplace_back();
        json.kind_ = kind;
        return json;
    }
    bool open(Json::Kind kind, Code& code) {
        parents.push_back(&add(kind, code));
        if (parents.size() == 1 && kind == Json::Kind::object) {
            root.keys_.reserve(kFewKeys);
            root.items_.reserve(kFewKeys);
        }
        return !code;
    }
    Json& add_number(double value, Text end, Code& code) {
        Json& json = add(Json::Kind::number, code);
        std::string digits = take_token(end);
        // Boost.JSON's conversion can be wrong in the last bit.
        std::from_chars(digits.data(), digits.data() + digits.size(), value);
        json.number_ = value;
        if (keeps_number_text) json.text_ = std::move(digits);
        return json;
    }
    static bool are_distinct(const std::vector<std::string>& keys) {
        if (keys.size() <= kFewKeys) {
            for (auto key = keys.begin(); key != keys.end(); ++key) {
                if (std::find(keys.begin(), key, *key) != key) return false;
            }
            return true;
        }
        std::vector<std::string_view> sorted(keys.begin(), keys.end());
        std::ranges::sort(sorted);
        return std::ranges::adjacent_find(sorted) == sorted.end();
    }
    /// A repeated key keeps its first position and its last value.
    void merge_repeated_keys(Json& object) {
        if (are_distinct(object.keys_)) return;
        has_repeated_key = true;
        const std::vector<std::string> keys = std::exchange(object.keys_, {});
        std::map<std::string_view, size_t> positions;
        for (size_t i = 0; i < keys.size(); ++i) {
            const auto [entry, is_new] = positions.emplace(keys[i], positions.size());
            if (is_new) object.keys_.push_back(keys[i]);
            if (entry->second != i) object.items_[entry->second] = std::move(object.items_[i]);
        }
        object.items_.resize(positions.size());
    }

    size_t values_left = SIZE_MAX;
    bool keeps_number_text = false;
    bool has_repeated_key = false;
    Json root;
    std::vector<Json*> parents;
    std::string token;
};
// NOLINTEND(readability-identifier-naming)

namespace {

constexpr size_t kEscapeSize = 6;

/// 0xD800 for the escape of a high surrogate, 0xDC00 for that of a low one, else 0.
uint16_t surrogate_at(std::string_view text) {
    if (!text.starts_with("\\u") || text.size() < kEscapeSize) return 0;
    const auto range =
        static_cast<uint16_t>(whole_number<uint16_t>(text.substr(2, 4), 16).value_or(0) & 0xFC00U);
    return range == 0xD800 || range == 0xDC00 ? range : 0;
}

/// Kafka's parser takes two things in strings that Boost.JSON does not: control characters, and half of a
/// surrogate pair, as in a name that was cut inside an emoji. This escapes the first and replaces the second.
/// It converts the front of `text`, until the result has about `max_size` bytes.
std::string take_strict(std::string_view& text, bool& is_in_string, size_t max_size) {
    std::string strict;
    while (!text.empty() && strict.size() < max_size) {
        const char next = text.front();
        const uint16_t surrogate = surrogate_at(text);
        size_t taken = next == '\\' ? std::min<size_t>(2, text.size()) : 1;
        if (surrogate == 0xD800 && surrogate_at(text.substr(kEscapeSize)) == 0xDC00) {
            taken = 2 * kEscapeSize;
            strict += text.substr(0, taken);
        } else if (surrogate != 0) {
            taken = kEscapeSize;
            strict += "\\ufffd";
        } else if (is_in_string && static_cast<unsigned char>(next) < ' ') {
            strict += fmt::format("\\u{:04x}", static_cast<int>(next));
        } else {
            is_in_string = is_in_string != (next == '"');
            strict += text.substr(0, taken);
        }
        text.remove_prefix(taken);
    }
    return strict;
}

/// Rewrites the escapes of unpaired surrogates, as JsonDocumentOptions describes. Nothing if there is none.
std::optional<std::string> rewrite_surrogates(std::string_view text, bool keeps_them) {
    std::string out;
    size_t copied = 0;
    for (size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\', at + 2)) {
        const uint16_t half = surrogate_at(text.substr(at));
        if (half == 0) continue;
        if (half == 0xD800 && surrogate_at(text.substr(at + kEscapeSize)) == 0xDC00) {
            at += kEscapeSize;
            continue;
        }
        out += text.substr(copied, at - copied);
        copied = at + kEscapeSize;
        if (keeps_them) {
            const unsigned code = *whole_number<uint16_t>(text.substr(at + 2, 4), 16);
            out += {'\xED', static_cast<char>(0x80U | (code >> 6U & 0x3FU)),
                    static_cast<char>(0x80U | (code & 0x3FU))};
        } else {
            out += "\\ufffd";
        }
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

boost::json::parse_options json_parse_options() {
    boost::json::parse_options options;
    options.max_depth = 128;
    options.allow_invalid_utf8 = true;  // As Java, which replaces such bytes.
    return options;
}

// NOLINTBEGIN(readability-identifier-naming): Boost.JSON prescribes the names.
struct JsonScanHandler {
    static constexpr size_t max_array_size = SIZE_MAX;
    static constexpr size_t max_object_size = SIZE_MAX;
    static constexpr size_t max_string_size = SIZE_MAX;
    static constexpr size_t max_key_size = SIZE_MAX;
    static constexpr auto kSkip = [](const auto&...) { return true; };
    static constexpr auto on_document_begin = kSkip, on_document_end = kSkip,
                          on_array_begin = kSkip, on_array_end = kSkip, on_object_begin = kSkip,
                          on_object_end = kSkip, on_bool = kSkip, on_null = kSkip;

    using Text = boost::json::string_view;
    using Code = boost::system::error_code;
    static bool on_key_part(Text, size_t, Code&) { return true; }
    static bool on_key(Text, size_t, Code&) { return true; }
    static bool on_number_part(Text, Code&) { return true; }
    static bool on_int64(int64_t, Text, Code&) { return true; }
    static bool on_uint64(uint64_t, Text, Code&) { return true; }
    static bool on_double(double, Text, Code&) { return true; }
    static bool on_comment_part(Text, Code&) { return true; }
    static bool on_comment(Text, Code&) { return true; }
    bool on_string(Text text, size_t size, Code& code) const {
        return on_string_part(text, size, code);
    }
    bool on_string_part(Text text, size_t, Code&) const {
        if (strings != nullptr) strings->append(text.data(), text.size());
        return true;
    }

    std::string* strings = nullptr;
};
// NOLINTEND(readability-identifier-naming)

}  // namespace

std::optional<JsonSyntaxError> scan_json(std::string_view text, std::string* strings) {
    constexpr size_t kBlockSize = 65536;
    boost::json::basic_parser<JsonScanHandler> parser(json_parse_options(),
                                                      JsonScanHandler{strings});
    JsonSyntaxError position;
    for (bool is_in_string = false;;) {
        const std::string block = take_strict(text, is_in_string, kBlockSize);
        boost::system::error_code error;
        const size_t taken =
            parser.done() ? std::min(block.find_first_not_of(" \t\r\n"), block.size())
                          : parser.write_some(!text.empty(), block.data(), block.size(), error);
        const bool is_valid = !error && taken == block.size();
        if (is_valid && text.empty()) return std::nullopt;
        for (const char c : std::string_view(block).substr(0, taken)) {
            position.line += c == '\n' ? 1 : 0;
            position.column = c == '\n' ? 1 : position.column + 1;
        }
        if (is_valid) continue;
        position.reason = error ? error.message() : "text after the end";
        return position;
    }
}

Result<Json> Json::parse(std::string_view text) {
    std::string_view rest = text;
    bool is_in_string = false;
    const std::string strict = take_strict(rest, is_in_string, SIZE_MAX);
    boost::json::basic_parser<JsonBuilder> parser(json_parse_options());
    boost::system::error_code error;
    const size_t taken = parser.write_some(false, strict.data(), strict.size(), error);
    if (!error && taken < strict.size()) error = boost::json::error::extra_data;
    if (error) return fail(ErrorCode::malformed, "invalid JSON: " + error.message());
    if (parser.handler().has_repeated_key) {
        return fail(ErrorCode::malformed, "invalid JSON: an object has a duplicate key");
    }
    return std::move(parser.handler().root);
}

Result<Json> parse_json_document(std::string_view text, const JsonDocumentOptions& options) {
    boost::json::parse_options syntax;
    syntax.max_depth = options.max_depth;
    syntax.allow_comments = options.allows_comments;
    const bool may_have_surrogates = text.contains("\\ud") || text.contains("\\uD");
    const auto rewritten =
        may_have_surrogates ? rewrite_surrogates(text, options.keeps_surrogates) : std::nullopt;
    if (rewritten) {
        syntax.allow_invalid_utf8 = is_utf8(text);
        text = *rewritten;
    }
    boost::json::basic_parser<JsonBuilder> parser(
        syntax, JsonBuilder{.values_left = options.max_values, .keeps_number_text = true});
    boost::system::error_code error;
    const size_t taken = parser.write_some(false, text.data(), text.size(), error);
    if (!error && taken == text.size()) return std::move(parser.handler().root);
    if (error == boost::json::error::too_deep) {
        return fail(ErrorCode::malformed,
                    fmt::format("the JSON is nested more than {} levels deep", options.max_depth));
    }
    if (error == boost::json::error::array_too_large) {
        return fail(ErrorCode::message_too_large,
                    fmt::format("the JSON has more than {} values", options.max_values));
    }
    const std::string_view read = text.substr(0, taken);
    return fail(ErrorCode::malformed,
                fmt::format("invalid JSON at line {}, column {}: {}",
                            std::ranges::count(read, '\n') + 1, read.size() - read.rfind('\n'),
                            error ? error.message() : "text after the end"));
}

const Json* Json::find(std::string_view key) const {
    const auto found = std::ranges::find(keys_, key);
    return found == keys_.end() ? nullptr : &items_[static_cast<size_t>(found - keys_.begin())];
}

std::optional<std::string> Json::text(std::string_view key) const {
    const Json* const found = find(key);
    if (found == nullptr || found->kind_ != Kind::text) return std::nullopt;
    return found->text_;
}

std::optional<double> Json::number(std::string_view key) const {
    const Json* const found = find(key);
    if (found == nullptr || found->kind_ != Kind::number) return std::nullopt;
    return found->number_;
}

std::optional<int64_t> Json::integer(std::string_view key) const {
    const Json* const found = find(key);
    return found == nullptr ? std::nullopt : found->integer_;
}

}  // namespace ottla

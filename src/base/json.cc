// SPDX-License-Identifier: Apache-2.0
#include "base/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/parse.hpp>

#include "base/json_scan.h"
#include "base/numbers.h"

namespace ottla {

struct JsonBuilder {
    size_t members = 0;

    Json build(const boost::json::value& value) {
        Json json;
        if (const auto* const object = value.if_object()) {
            json.kind_ = Json::Kind::object;
            members += object->size();
            for (const auto& member : *object) {
                json.keys_.emplace_back(member.key());
                json.items_.push_back(build(member.value()));
            }
        } else if (const auto* const array = value.if_array()) {
            json.kind_ = Json::Kind::list;
            for (const auto& element : *array) json.items_.push_back(build(element));
        } else if (const auto* const string = value.if_string()) {
            json.kind_ = Json::Kind::text;
            json.text_.assign(string->data(), string->size());
        } else if (value.is_number()) {
            json.kind_ = Json::Kind::number;
            json.number_ = value.to_number<double>();
            if (value.is_int64()) json.integer_ = value.get_int64();
        } else if (value.is_bool()) {
            json.kind_ = Json::Kind::boolean;
            json.number_ = value.get_bool() ? 1 : 0;
        }
        return json;
    }
};

namespace {

constexpr size_t kEscapeSize = 6;

/// Boost.JSON keeps the last of two equal keys and does not tell. Valid JSON has one colon outside
/// of strings for each member that was written.
size_t written_members(std::string_view text) {
    size_t colons = 0;
    bool is_in_string = false;
    for (size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '\\') {
            ++at;
        } else if (text[at] == '"') {
            is_in_string = !is_in_string;
        } else if (text[at] == ':' && !is_in_string) {
            ++colons;
        }
    }
    return colons;
}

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
    boost::system::error_code error;
    const boost::json::value value = boost::json::parse(take_strict(rest, is_in_string, SIZE_MAX),
                                                        error, {}, json_parse_options());
    if (error) return fail(ErrorCode::malformed, "invalid JSON: " + error.message());
    JsonBuilder builder;
    Json json = builder.build(value);
    if (builder.members != written_members(text)) {
        return fail(ErrorCode::malformed, "invalid JSON: an object has a duplicate key");
    }
    return json;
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

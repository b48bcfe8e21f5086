// SPDX-License-Identifier: Apache-2.0
#include "base/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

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
std::string with_strict_strings(std::string_view text) {
    std::string strict;
    bool is_in_string = false;
    while (!text.empty()) {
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

}  // namespace

Result<Json> Json::parse(std::string_view text) {
    boost::json::parse_options options;
    options.max_depth = 128;
    options.allow_invalid_utf8 = true;  // As Java, which replaces such bytes.
    boost::system::error_code error;
    const boost::json::value value =
        boost::json::parse(with_strict_strings(text), error, {}, options);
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

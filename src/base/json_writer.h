// SPDX-License-Identifier: Apache-2.0
// JsonWriter: builds a JSON text, with its commas, colons and escapes.
//
//   JsonWriter().open('{').key("id").number(7).key("tags").list(tags).close('}').take()
//
// Inside an object, every value follows a `key`. Without `open`, it writes the members of an object
// that another writer takes with `raw`. pure
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/json_string.h"

namespace ottla {

class JsonWriter {
public:
    explicit JsonWriter(JsonEscapes escapes = JsonEscapes::for_terminals) : escapes_(escapes) {}
    /// A writer that puts a space after each comma and colon.
    static JsonWriter spaced();

    void reserve(size_t bytes) { out_.reserve(bytes); }

    /// `bracket` is '{' or '['.
    JsonWriter& open(char bracket);
    JsonWriter& close(char bracket);
    JsonWriter& key(std::string_view name);
    /// Bytes that are not UTF-8 become U+FFFD.
    JsonWriter& text(std::string_view value);
    JsonWriter& flag(bool value) { return raw(value ? "true" : "false"); }
    JsonWriter& null() { return raw("null"); }
    JsonWriter& number(std::integral auto value) { return raw(std::to_string(value)); }
    /// JSON has no NaN and no infinity, so those become strings.
    JsonWriter& number(double value);
    /// With one decimal.
    JsonWriter& decimal(double value);
    /// An array of integers or strings.
    template <class Values>
    JsonWriter& list(const Values& values) {
        open('[');
        for (const auto& value : values) {
            if constexpr (std::convertible_to<decltype(value), std::string_view>) {
                text(value);
            } else {
                number(value);
            }
        }
        return close(']');
    }
    /// A value or members that are JSON already.
    JsonWriter& raw(std::string_view json);
    /// Starts the next element on a new line, unless it is the first.
    JsonWriter& new_line();

    [[nodiscard]] std::string_view written() const { return out_; }
    std::string take() { return std::move(out_); }

private:
    std::string out_;
    JsonEscapes escapes_;
    bool is_spaced_ = false;
    bool needs_comma_ = false;
};

}  // namespace ottla

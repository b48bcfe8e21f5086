// SPDX-License-Identifier: Apache-2.0
// JsonWriter: builds a JSON text and places its commas. Inside an object, every value follows a `key`. pure
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace ottla::console {

class JsonWriter {
public:
    /// `bracket` is '{' or '['.
    JsonWriter& open(char bracket);
    JsonWriter& close(char bracket);
    /// `name` is a literal.
    JsonWriter& key(std::string_view name);
    /// Bytes that are not UTF-8 become U+FFFD.
    JsonWriter& text(std::string_view value);
    JsonWriter& flag(bool value) { return raw(value ? "true" : "false"); }
    JsonWriter& number(std::integral auto value) { return integer(static_cast<int64_t>(value)); }
    /// With one decimal.
    JsonWriter& decimal(double value);
    /// A value that is JSON already.
    JsonWriter& raw(std::string_view json);

    [[nodiscard]] size_t size() const { return out_.size(); }
    std::string take() { return std::move(out_); }

private:
    JsonWriter& integer(int64_t value);

    std::string out_;
    bool needs_comma_ = false;
};

}  // namespace ottla::console

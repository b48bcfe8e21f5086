// SPDX-License-Identifier: Apache-2.0
// A parsed JSON value (RFC 8259). Boost.JSON parses; this class keeps its large headers in one file.
// Input that could be read in two ways is refused: a key that is repeated in one object, or text
// after the end. So is nesting beyond 128 levels. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla {

class Json {
public:
    enum class Kind : uint8_t { null, boolean, number, text, list, object };

    /// Fails with `malformed`. The error never quotes the input, which may be a secret.
    static Result<Json> parse(std::string_view text);

    [[nodiscard]] Kind kind() const { return kind_; }
    /// The elements of a list, or the values of an object.
    [[nodiscard]] const std::vector<Json>& items() const { return items_; }
    /// The keys of an object, in the order of `items`.
    [[nodiscard]] const std::vector<std::string>& keys() const { return keys_; }
    /// Nothing unless this is an integer.
    [[nodiscard]] std::optional<int64_t> as_integer() const { return integer_; }
    /// The value of a number, rounded if it has more than 53 bits.
    [[nodiscard]] double as_double() const { return number_; }
    /// The content of a string.
    [[nodiscard]] const std::string& value() const { return text_; }
    [[nodiscard]] bool is_true() const { return kind_ == Kind::boolean && number_ != 0; }

    /// Null if this is not an object with that key.
    [[nodiscard]] const Json* find(std::string_view key) const;
    /// Nothing if the key is missing or its value has another type.
    [[nodiscard]] std::optional<std::string> text(std::string_view key) const;
    [[nodiscard]] std::optional<double> number(std::string_view key) const;
    [[nodiscard]] std::optional<int64_t> integer(std::string_view key) const;

private:
    friend struct JsonBuilder;

    Kind kind_ = Kind::null;
    std::string text_;
    double number_ = 0;
    std::optional<int64_t> integer_;
    std::vector<std::string> keys_;  // of an object, one for each item
    std::vector<Json> items_;
};

}  // namespace ottla

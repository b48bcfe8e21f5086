// SPDX-License-Identifier: Apache-2.0
// Prints JSON as Java's Jackson library does, which is how Confluent's registry stores Avro and JSON
// schemas. The values come from parse_json_document. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/json_writer.h"

namespace ottla::schemas {

/// A JSON number, exactly: `digits` times ten to the power of `exponent`.
struct DecimalNumber {
    explicit DecimalNumber(std::string_view number);
    /// The digits of the number times 10^scale. Nothing if that has a fraction or too many digits.
    [[nodiscard]] std::optional<std::string> scaled(int64_t scale, size_t max_digits) const;
    [[nodiscard]] bool is_integer() const;
    bool operator<(const DecimalNumber& other) const;

    bool is_negative = false;
    /// Without leading zeros, so it is empty for zero.
    std::string digits;
    int64_t exponent = 0;
};

/// It also accepts "NaN" and "Infinity".
std::optional<double> parse_double(std::string_view text);
/// As Double.toString and Float.toString, in quotes unless it is finite.
std::string java_number(double value);
std::string java_number(float value);
/// With its quotes.
std::string jackson_string(std::string_view text);

struct JsonStyle {
    enum class Numbers : uint8_t {
        big_decimal,  ///< 1.50 stays, and 1e2 becomes 1E+2
        floating,     ///< 1.5 and 100.0
        by_value,     ///< equal numbers have equal texts
    };
    Numbers numbers = Numbers::big_decimal;
    bool sorts_keys = false;
};

std::string print_json(const Json& value, JsonStyle style = {});
/// The positions of an object's members, in their order or by key.
std::vector<size_t> member_order(const Json& object, bool sorts_keys);
/// Writes a value of a record: numbers as they are, and strings safe for a terminal.
std::string write_json(const Json& value);
/// A short form for errors.
std::string describe_json(const Json& value);
/// Lays out compact JSON for people. An object or array stays on one line if it is short.
std::string indent_json(std::string_view compact);

}  // namespace ottla::schemas

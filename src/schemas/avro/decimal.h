// SPDX-License-Identifier: Apache-2.0
// Converts between JSON numbers and Avro decimals, which are big-endian two's complement integers
// with a fixed scale. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schemas/avro/types.h"

namespace ottla::schemas::avro {

/// The conversion is quadratic, so longer decimals are treated as bytes.
inline bool is_short_decimal(const Type& type) {
    return type.precision > 0 && type.precision <= 200 && type.size <= 100;
}

/// Nothing if `bytes` cannot be a value of the type.
std::optional<std::string> decimal_to_number(const Type& type, std::string_view bytes);
/// Nothing if the number does not fit the precision and the scale. It never rounds.
std::optional<std::string> number_to_decimal(const Type& type, std::string_view number);

}  // namespace ottla::schemas::avro

// SPDX-License-Identifier: Apache-2.0
// The values that a logical type of Avro excludes, although its underlying type has them. A logical type that is unknown,
// or on the wrong type, excludes nothing, as the specification says.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schemas/avro/types.h"

namespace ottla::schemas::avro {

/// Nothing if the type has the value. Otherwise a description of the values that it has.
std::optional<std::string> expected_instead(const Type& type, int64_t number);
/// The same for the content of a string, bytes or a fixed type.
std::optional<std::string> expected_instead(const Type& type, std::string_view bytes);

/// Whether the bytes of a decimal read like an amount in quotes, such as "12.50". One or two characters do not count,
/// because they are the encoding of many everyday amounts.
bool looks_like_amount(std::string_view bytes);

}  // namespace ottla::schemas::avro

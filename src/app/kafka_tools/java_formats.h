// SPDX-License-Identifier: Apache-2.0
// The text that Kafka's deserializers and its formatters for internal topics print. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::app {

/// Both fail with `malformed` for bytes of another type.
using Deserializer = Result<std::string> (*)(std::string_view bytes);
/// One JSON object; empty for a record that the formatter is not about.
using RecordFormatter = Result<std::string> (*)(std::string_view key,
                                                const std::optional<std::string>& value);

/// By the name of the class without its package; null for an unknown one.
Deserializer find_deserializer(std::string_view name);
RecordFormatter find_record_formatter(std::string_view name);

}  // namespace ottla::app

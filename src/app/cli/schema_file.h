// SPDX-License-Identifier: Apache-2.0
// Reads the schemas that users give to `ottla schema` and `ottla apply`.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schemas/schema.h"

namespace ottla::app {

/// `type` is avro, protobuf or json in any case. Without it, the extension of `path` decides. A .json
/// file can hold either Avro or JSON Schema, so it counts as the latter only if it has "$schema" or
/// the type "object".
Result<schemas::Format> schema_format(const std::optional<std::string>& type,
                                      std::string_view path,
                                      std::string_view text);

/// As UTF-8 without a byte order mark. "-" is standard input.
Result<std::string> read_schema_file(const std::string& path);

}  // namespace ottla::app

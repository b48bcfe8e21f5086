// SPDX-License-Identifier: Apache-2.0
// Shows people a schema, and how two of its versions differ. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json_writer.h"
#include "schemas/schema.h"

namespace ottla::schemas {

/// The stored text on several lines.
std::string readable_text(const Schema& schema);

struct Difference {
    /// As in a unified diff: each begins with '-', '+' or ' ', and "..." stands for unchanged lines.
    std::vector<std::string> lines;
    std::vector<Incompatibility> backward;
    std::vector<Incompatibility> forward;

    /// Writes the three as members of an object.
    void write(JsonWriter& out) const;
};

Result<Difference> describe_difference(const Schema& old_schema, const Schema& new_schema);

/// The description in a message of a registry's compatibility check. Nothing for the messages that
/// only repeat the old schema or the settings.
std::optional<std::string> reason_in_message(std::string_view message);

}  // namespace ottla::schemas

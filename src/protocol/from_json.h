// SPDX-License-Identifier: Apache-2.0
// A request from JSON, with the field names that `to_json` prints. It reads booleans, numbers, strings, and arrays of
// those and of structures, which is all that administrative requests have. pure
#pragma once

#include "base/json.h"
#include "protocol/layout.h"

namespace ottla::protocol {

/// Sets the fields that `fields` has, and ignores unknown ones. Errors: invalid_request.
Status fill_from_json(const Json& fields, const Layout& layout, void* message);

}  // namespace ottla::protocol

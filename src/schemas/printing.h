// SPDX-License-Identifier: Apache-2.0
// The texts of a schema that are printed on request. Unlike the members of Schema that they call, these fail if a
// library throws.
// pure
#pragma once

#include <string>
#include <string_view>

#include "schemas/schema.h"

namespace ottla::schemas {

Result<std::string> try_normalized_text(const Schema& schema);
Result<std::string> try_formatted_text(const Schema& schema, std::string_view style);

}  // namespace ottla::schemas

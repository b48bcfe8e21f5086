// SPDX-License-Identifier: Apache-2.0
// Finds mistakes in a schema that the registry accepts, as Confluent's does. pure
#pragma once

#include <string>
#include <vector>

#include "schemas/schema.h"

namespace ottla::schemas {

/// A sentence for each, at most 20.
std::vector<std::string> find_warnings(const Schema& schema);

}  // namespace ottla::schemas

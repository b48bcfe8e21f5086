// SPDX-License-Identifier: Apache-2.0
// A file that a person wrote and a command line names: read whole.
#pragma once

#include <string>

#include "ottla/result.h"

namespace ottla::app {

/// invalid_config for a folder, not_found for what cannot be read; the name is in the error.
Result<std::string> read_text_file(const std::string& name);

}  // namespace ottla::app

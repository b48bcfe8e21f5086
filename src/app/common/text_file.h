// SPDX-License-Identifier: Apache-2.0
// A file that a person wrote and a command line names: read whole.
#pragma once

#include <string>

#include "ottla/result.h"

namespace ottla::app {

/// Limits, in MiB.
inline constexpr size_t kMaxSettingsFile = 1;
inline constexpr size_t kMaxTextFile = 16;
inline constexpr size_t kMaxPlanFile = 64;
/// Entries in a file of settings.
inline constexpr size_t kMaxSettings = 2000;

/// invalid_config for a folder or a file above the limit, not_found for what cannot be read; the name
/// is in the error. It reads no further than the limit, even from a pipe.
Result<std::string> read_file_up_to(const std::string& name, size_t max_mebibytes);
/// With kMaxTextFile.
Result<std::string> read_text_file(const std::string& name);

}  // namespace ottla::app

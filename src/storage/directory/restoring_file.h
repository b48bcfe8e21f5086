// SPDX-License-Identifier: Apache-2.0
// The name that a log directory's meta.properties has until `ottla restore` is complete.
// pure
#pragma once

#include <string_view>

namespace ottla::storage {

inline constexpr std::string_view kRestoringFile = ".ottla-restoring";

}  // namespace ottla::storage

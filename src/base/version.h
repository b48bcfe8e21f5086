// SPDX-License-Identifier: Apache-2.0
// The version of this build. It is set in one place: project() in the top CMakeLists.txt.
// pure
#pragma once

#include <string_view>

namespace ottla {

/// Such as "1.2.3".
std::string_view version();

}  // namespace ottla

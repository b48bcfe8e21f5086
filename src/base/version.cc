// SPDX-License-Identifier: Apache-2.0
#include "base/version.h"

namespace ottla {

std::string_view version() { return OTTLA_VERSION; }

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// Records a change that a user has requested in the console, in the server log and the audit log.
// Neither gets the contents of a record or a schema, a password, or the value of a setting.
#pragma once

#include <string>
#include <string_view>

#include "features/console/caller.h"

namespace ottla::console {

void record_change(const Caller& caller,
                   std::string_view call,
                   const Json& params,
                   const Result<std::string>& result);

}  // namespace ottla::console

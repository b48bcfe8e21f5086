// SPDX-License-Identifier: Apache-2.0
// The commands `ottla topic trash`, `undelete` and `purge`. The last two exit with 0 only after they
// have seen their result on the brokers.
#pragma once

#include <memory>
#include <string_view>

#include "app/cli/cli.h"

namespace ottla::app {

/// Null for any other verb.
Result<std::unique_ptr<Command>> read_trash_command(std::string_view verb, Arguments& arguments);

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// ottla sandbox: a temporary cluster for a test, which obeys commands on standard input.
#pragma once

#include <string_view>

#include "app/common/arguments.h"

namespace ottla::app::sandbox {

inline constexpr std::string_view kSandboxUsage =
    "usage: ottla sandbox [--nodes 1|3] [--port N] [--topic NAME[:PARTITIONS]]...\n"
    "             [--override key=value]... [--timeout-ms N]";

int sandbox_command(Arguments arguments);

}  // namespace ottla::app::sandbox

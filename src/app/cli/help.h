// SPDX-License-Identifier: Apache-2.0
// What `ottla VERB --help` prints below the usage (usage.h). packaging/help_files.py builds the
// manual page from that output. pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ottla::app {

/// The defaults and the examples of a command.
std::string_view help_of(std::string_view verb);
/// The words that can follow `verb`, as its usage has them.
std::vector<std::string> actions_of(std::string_view verb, std::string_view usage);

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// What `ottla VERB --help` prints below the usage (usage.h), and suggestions for mistyped actions.
// packaging/help_files.py builds the manual page and the shell completion from that output. pure
#pragma once

#include <string>
#include <string_view>

namespace ottla::app {

/// The defaults and the examples of a command.
std::string_view help_of(std::string_view verb);
/// The action in the usage of `verb` that `word` was probably meant to be; otherwise empty.
std::string nearest_action(std::string_view verb, std::string_view usage, std::string_view word);

}  // namespace ottla::app

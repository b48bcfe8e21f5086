// SPDX-License-Identifier: Apache-2.0
// Shell completion. The scripts for bash, zsh and fish only pass the words of the command line to
// `ottla __complete`, which takes its candidates from the usage texts, the profiles and the cluster.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace ottla::app {

/// Prints the candidates for the last of `words`, one in each line. `usages` is by command.
void print_completions(const std::map<std::string, std::string_view>& usages,
                       const std::vector<std::string>& words);

}  // namespace ottla::app

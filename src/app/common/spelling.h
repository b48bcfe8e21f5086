// SPDX-License-Identifier: Apache-2.0
// Suggestions for mistyped commands, options and keys, by edit distance. A word may differ from its
// suggestion in about a third of its letters, or be an abbreviation of it. pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ottla::app {

/// The candidate that `word` was probably meant to be. Empty if none is close, or one is equal.
std::string nearest_word(std::string_view word, const std::vector<std::string>& candidates);
/// " (did you mean X?)", or nothing.
std::string suggestion(std::string_view word, const std::vector<std::string>& candidates);

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// Suggestions for mistyped words. pure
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

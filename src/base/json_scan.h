// SPDX-License-Identifier: Apache-2.0
// Reads JSON without building a tree, for text of any size. It accepts what Json::parse accepts,
// and repeated keys too. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ottla {

struct JsonSyntaxError {
    size_t line = 1;
    size_t column = 1;
    std::string reason;  ///< never quotes the input
};

/// Unless `strings` is null, it appends the content of every string value to that.
std::optional<JsonSyntaxError> scan_json(std::string_view text, std::string* strings = nullptr);

}  // namespace ottla

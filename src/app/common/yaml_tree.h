// SPDX-License-Identifier: Apache-2.0
// A YAML document as plain data, with aliases and merge keys expanded. pure
#pragma once

#include <string>
#include <vector>

#include "ottla/result.h"

namespace ottla::app {

struct YamlNode {
    enum class Kind : uint8_t { null, scalar, list, map };

    Kind kind = Kind::null;
    int line = 0;
    std::string key;   ///< of an item of a map
    std::string text;  ///< of a null: empty unless it is written, as `null` or `~`
    std::vector<YamlNode> items;
};

/// invalid_config with the line for malformed YAML, a repeated key, a tag, a second document, or more
/// than 16 MiB, a million entries or 16 levels.
Result<YamlNode> parse_yaml_tree(const std::string& bytes);

}  // namespace ottla::app

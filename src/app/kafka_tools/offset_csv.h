// SPDX-License-Identifier: Apache-2.0
// Offsets of groups as `kafka-consumer-groups --export` writes them and `--from-file` reads them:
//
//   orders,0,42                when the command names exactly one group
//   "a ""b"", c",orders,0,42   otherwise the group comes first, in quotes where it needs them
//
// pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::app {

using OffsetsByGroup = std::map<std::string, std::map<TopicPartition, Offset>>;

std::string offset_csv(const OffsetsByGroup& offsets, bool with_groups);
/// Lines without a group belong to `only_group`. invalid_argument names the line.
Result<OffsetsByGroup> parse_offset_csv(std::string_view text,
                                        const std::optional<std::string>& only_group);

}  // namespace ottla::app

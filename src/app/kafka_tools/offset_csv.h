// SPDX-License-Identifier: Apache-2.0
// Offsets of groups as `kafka-consumer-groups --export` writes them and `--from-file` reads them:
//
//   orders,0,42                when the command names exactly one group
//   "a ""b"", c",orders,0,42   otherwise the group comes first, in quotes where it needs them
//
// A name that a spreadsheet would run as a formula gets an apostrophe in front, which the reader removes.
// The reader also takes a heading, spaces around fields, and semicolons or tabs between them.
//
// pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::app {

using OffsetsByGroup = std::map<std::string, std::map<TopicPartition, Offset>>;

std::string offset_csv(const OffsetsByGroup& offsets, bool with_groups);

struct OffsetRow {
    size_t line = 0;
    std::string group;
    TopicPartition partition;
    Offset offset;
};
/// Rows without a group belong to `only_group`. All rows must have the same columns, and must not
/// contradict each other. invalid_argument names the line.
Result<std::vector<OffsetRow>> parse_offset_csv(std::string_view text,
                                                const std::optional<std::string>& only_group);

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// What `--describe` of kafka-share-groups and kafka-streams-groups prints.
#pragma once

#include <string>

#include "app/cli/cli.h"
#include "app/cli/group_view.h"

namespace ottla::app {

enum class GroupAspect : uint8_t { offsets, members, state };

std::string share_group_table(const GroupView& view, GroupAspect aspect, bool is_verbose);
Task<Result<std::string>> streams_group_table(Session session,
                                              GroupView view,
                                              GroupAspect aspect,
                                              bool is_verbose);

}  // namespace ottla::app

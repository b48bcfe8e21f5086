// SPDX-License-Identifier: Apache-2.0
// The start of a move between log directories. A directory that ignores case takes no log whose
// folder would be that of another topic (metadata/name_case.h).
#pragma once

#include <string>

#include "features/administration/administration.h"

namespace ottla::broker {

/// RequestedMoves::alter, or invalid_topic_exception. `owner` is the shard of the partition.
Task<ErrorCode> begin_move(Administration& owner, PartitionKey key, std::string log_dir);

}  // namespace ottla::broker

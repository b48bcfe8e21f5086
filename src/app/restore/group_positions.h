// SPDX-License-Identifier: Apache-2.0
// Rewrites the records of `__consumer_offsets` and `__share_group_state` for a restored cluster. Positions beyond a partition's
// restored end are moved back to it, or consumers would skip the new records there. Members are dropped, so that no group waits for them.
#pragma once

#include <string_view>

#include "app/restore/restore_plan.h"
#include "records/codec.h"

namespace ottla::app::restore {

/// Adds the keys in these batches of `__share_group_state` to the plan. That topic is copied at another moment
/// than the groups, which have to initialize the other partitions again.
Status note_share_states(RestorePlan& plan, const Buffer& batches);

/// The batch that replaces `batch` of `topic`, within the same offsets. It may be empty.
Result<Buffer> rewrite_positions(const RestorePlan& plan,
                                 std::string_view topic,
                                 const BatchView& batch,
                                 Codecs& codecs);

}  // namespace ottla::app::restore

// SPDX-License-Identifier: Apache-2.0
// Rewrites the records of `__consumer_offsets` and `__share_group_state` for a restored cluster. Positions beyond a partition's
// restored end are moved back to it, or consumers would skip the new records there. Members are dropped, so that no group waits for them.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "app/restore/restore_plan.h"
#include "records/codec.h"

namespace ottla::app::restore {

/// Adds the keys in these batches of `__share_group_state` to the plan. That topic is copied at another moment
/// than the groups, which have to initialize the other partitions again.
Status note_share_states(RestorePlan& plan, const Buffer& batches);

/// Of one partition of either topic. It gets that partition's batches in their order.
class PositionRewriter {
public:
    PositionRewriter(const RestorePlan& plan, std::string_view topic, Codecs& codecs);

    /// The batch that replaces `batch`, within the same offsets. It may be empty.
    /// `is_later`: it lies behind the safe part, so the backup may lack the output of a transaction's commit
    /// (offset_barrier.h). Such a commit is dropped if its group has an earlier offset there. Otherwise it becomes the
    /// log start, since a group without an offset may start at the end.
    Result<Buffer> rewrite(const BatchView& batch, bool is_later);
    /// The same for all of these batches, or only for those from `later_from` on.
    Result<Buffer> rewrite_all(const Buffer& batches, std::optional<Offset> later_from);

private:
    /// A group, a topic and a partition.
    using CommitKey = std::tuple<std::string, std::string, int32_t>;

    const RestorePlan& plan_;
    const bool is_share_state_;
    Codecs& codecs_;
    std::set<CommitKey> committed_;
};

}  // namespace ottla::app::restore

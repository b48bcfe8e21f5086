// SPDX-License-Identifier: Apache-2.0
// Rewrites the records of `__consumer_offsets` and `__share_group_state` for a restored cluster. Positions outside a partition's
// restored log move to its start or end, or consumers could skip records. Members are dropped, so that no group waits for them.
#pragma once

#include <optional>

#include "app/restore/held_positions.h"
#include "app/restore/restore_plan.h"
#include "records/codec.h"

namespace ottla::app::restore {

/// Adds the keys in these batches of `__share_group_state` to the plan. That topic is copied at another moment
/// than the groups, which have to initialize the other partitions again.
Status note_share_states(RestorePlan& plan, const Buffer& batches);

/// Of one partition of either topic. It gets that partition's batches in their order.
class PositionRewriter {
public:
    PositionRewriter(const RestorePlan& plan, const RestoredPartition& partition, Codecs& codecs);

    /// The batch that replaces `batch`, within the same offsets. It may be empty.
    /// `is_later`: it lies behind the safe part (held_positions.h).
    Result<Buffer> rewrite(const BatchView& batch, bool is_later);
    /// The same for all of these batches, or only for those from `later_from` on.
    Result<Buffer> rewrite_all(const Buffer& batches, std::optional<Offset> later_from);
    [[nodiscard]] const HeldPositions& held() const { return held_; }

private:
    const RestorePlan& plan_;
    const bool is_share_state_;
    Codecs& codecs_;
    const bool is_held_back_;
    HeldPositions held_;
};

}  // namespace ottla::app::restore

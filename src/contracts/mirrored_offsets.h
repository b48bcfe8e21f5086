// SPDX-License-Identifier: Apache-2.0
// MirroredOffsets: stores the offsets that a mirror has read at its source. Implemented by
// features/groups.
//
// Invariant: they replace no client's commit since the adoption, skip topics that members read, and move a share group
// only forward.
#pragma once

#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

struct MirroredOffset {
    PartitionKey partition;
    Offset offset;
    std::string metadata{};
};

struct MirroredGroup {
    std::string id;
    bool is_share = false;
    std::vector<MirroredOffset> offsets{};
    /// The source has no others in this mirror's topics, so commits from before a topic's adoption are deleted.
    bool is_complete = false;
};

class MirroredOffsets {
public:
    /// On any shard of the group's coordinator. True if the group has moved here, so that some were not taken.
    virtual Task<Result<bool>> commit_mirrored(const MirroredGroup& group) = 0;

protected:
    ~MirroredOffsets() = default;
};

}  // namespace ottla::broker

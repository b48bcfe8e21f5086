// SPDX-License-Identifier: Apache-2.0
// MirroredOffsets: stores the offsets that a mirror has read at its source. Implemented by
// features/groups.
//
// Invariant: they replace no client's commit since the adoption, and move a share group only forward.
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

/// A group's offset in this cluster.
struct LocalOffset {
    PartitionKey partition;
    Offset offset;
    /// No client has committed it since the adoption. False for every share group.
    bool is_mirrored = false;
};

class MirroredOffsets {
public:
    // All run on any shard of the group's coordinator.
    /// It skips the topics that members read. True if the group has moved here, so that some were not taken.
    virtual Task<Result<bool>> commit_mirrored(const MirroredGroup& group) = 0;
    /// In all topics of the mirror. A share group is read only in the partitions that `group` names, if any.
    virtual Task<Result<std::vector<LocalOffset>>> read_local(const std::string& mirror,
                                                              const MirroredGroup& group) = 0;
    /// Stores those offsets that are higher than the group's, or that it lacks. It does so also in promoted topics,
    /// and while the group has members.
    virtual Task<Status> raise_mirrored(const MirroredGroup& group) = 0;

protected:
    ~MirroredOffsets() = default;
};

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// Between tiering, which moves segments to the remote store, and backup, which describes them there for a restore. Both
// objects belong to the shard that owns the partition.
#pragma once

#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "remote/format/remote_segment.h"
#include "shard/placement.h"

namespace ottla::broker {

/// It holds no partition or log while it waits for the store.
class RemoteLogDescriber {
public:
    /// Fails unless this cluster may write to the store. Called before each upload and deletion.
    virtual Task<Status> check_owner() = 0;
    /// Called on a partition's leader, one call at a time: in each new leader epoch, after copies have finished or the log
    /// start has moved, and before objects are deleted. It is repeated until it succeeds, and no object is deleted until then.
    virtual Task<Status> describe(PartitionKey key) = 0;

protected:
    ~RemoteLogDescriber() = default;
};

class RemoteLogs {
public:
    virtual void set_describer(RemoteLogDescriber& describer) = 0;
    /// Of an open partition: finished segments of its lineage that cover the offsets from the log start on without a gap, in
    /// order. They may overlap. None if its topic is no longer tiered.
    [[nodiscard]] virtual std::vector<remote::RemoteSegment> live_segments(
        const PartitionKey& key) const = 0;

protected:
    ~RemoteLogs() = default;
};

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// StoreWriter: every change to the remote store, between its two metadata events.
//
// Invariant: "copy finished" is written only after all three objects are stored, and for a partition's segments in order.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "contracts/remote_logs.h"
#include "features/tiering/context.h"
#include "features/tiering/remote_quota.h"
#include "remote/format/segment_objects.h"
#include "storage/upkeep/retention.h"

namespace ottla::tiering {

/// The copies that a leader has started and not finished. A retry continues them, so that an outage of the store
/// does not fill the metadata topic.
struct OpenCopies {
    struct Copy {
        RemoteSegment segment;
        Buffer leader_epochs;
        bool is_stored = false;
    };

    remote::RemotePartition partition;
    LeaderEpoch epoch;
    std::map<Offset, Copy> by_start;
};

class StoreWriter {
public:
    static constexpr size_t kMaxCopiesPerCall = 8;
    static constexpr size_t kMaxRemovalsPerCall = 256;

    explicit StoreWriter(const TieringContext& context);

    void set_describer(broker::RemoteLogDescriber& describer) { describer_ = &describer; }
    Task<Status> check_owner();
    Task<Status> describe(PartitionKey key);
    Task<Status> copy(OpenCopies& copies, std::vector<storage::ClosedSegment> segments);
    Task<Status> remove(remote::RemotePartition partition, std::vector<RemoteSegment> segments);

private:
    Task<Status> in_slot(Task<Status> work);
    Task<Status> store_segment(OpenCopies& copies, storage::ClosedSegment local);
    Task<Result<remote::IndexFiles>> prepare_copy(OpenCopies& copies, storage::ClosedSegment local);
    Task<Status> remove_objects(std::vector<std::string> keys);

    const TieringContext& context_;
    broker::RemoteLogDescriber* describer_ = nullptr;
    RemoteQuota quota_;
    Budget slots_;
};

}  // namespace ottla::tiering

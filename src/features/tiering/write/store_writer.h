// SPDX-License-Identifier: Apache-2.0
// StoreWriter: every change to the remote store, between its two metadata events.
//
// Invariant: "copy finished" is written only after all three objects are stored, and for a partition's segments in order.
// So are the manifests, and a crash leaves no whole segment behind a gap.
#pragma once

#include <cstdint>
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
        /// A retry skips what an earlier attempt has done.
        enum class Stage : uint8_t {
            started,
            within_quota,
            has_log,
            has_indexes,
            is_linked,
            has_manifest
        };
        Stage stage = Stage::started;
        Buffer manifest;
    };

    remote::RemotePartition partition;
    LeaderEpoch epoch;
    std::map<Offset, Copy> by_start;
};

/// The producers whose transaction is open at `offset`, which is stable, and was aborted later.
Task<Result<std::vector<ProducerId>>> aborted_across(storage::Log& log, Offset offset);

class StoreWriter {
public:
    static constexpr size_t kMaxCopiesPerCall = 8;
    static constexpr size_t kMaxRemovalsPerCall = 256;

    explicit StoreWriter(const TieringContext& context);

    Task<Status> copy(OpenCopies& copies, std::vector<storage::ClosedSegment> segments);
    /// Starts their deletion, and finishes that of those which the backup does not keep.
    Task<Status> remove(remote::RemotePartition partition, std::vector<RemoteSegment> segments);
    [[nodiscard]] RemoteQuota& quota() { return quota_; }

private:
    /// The segments of one call finish in order.
    struct Order {
        Event advanced;
        size_t next = 0;
        Status outcome{};
    };

    Task<Status> in_slot(Task<Status> work);
    Task<Status> copy_in_order(OpenCopies& copies,
                               storage::ClosedSegment local,
                               Order& order,
                               size_t place);
    Task<Status> finish_copy(OpenCopies& copies, Offset start);
    Task<Result<Buffer>> transaction_outcomes(const OpenCopies& copies,
                                              Offset end,
                                              Buffer snapshot);
    Task<Status> store_segment(OpenCopies& copies, storage::ClosedSegment local);
    Task<Result<remote::IndexFiles>> prepare_copy(OpenCopies& copies, storage::ClosedSegment local);
    Task<Status> remove_objects(std::vector<std::string> keys);

    const TieringContext& context_;
    RemoteQuota quota_;
    Budget slots_;
    /// Halved when the link or the store is overloaded, and raised by each success.
    int64_t max_uploads_ = INT32_MAX;
    Budget removals_{context_.runtime, 4};
};

}  // namespace ottla::tiering

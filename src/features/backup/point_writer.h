// SPDX-License-Identifier: Apache-2.0
// PointWriter: writes a restore point when the metadata or a broker's report has changed. Only the
// broker that acts for the cluster has one.
//
// Invariants: a point is written after all that it names. If it lacks something of the point before, and
// no deletion explains that, the earlier one is marked as held first.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "features/backup/collector.h"
#include "remote/backup/point_merge.h"

namespace ottla::backup {

/// What a broker knows of the points in the store.
struct KnownPoints {
    remote::PointList list;
    remote::RestorePointPtr newest;

    Task<Status> refresh(remote::BackupStore& store);
};

class PointWriter {
public:
    PointWriter(const broker::Services& services,
                remote::BackupStore& store,
                KnownPoints& known,
                remote::BackupName writer)
        : services_(services),
          store_(store),
          known_(known),
          writer_(writer),
          collector_(services, store) {}

    [[nodiscard]] uint32_t generation() const { return writer_.generation; }
    /// `earliest`, here and below: what has expired goes by this time (controller/clocks.h).
    Task<Status> read_reports(WallTime earliest);
    /// `is_due`: write a point even if nothing has changed. `may_purge`: it may record new purges.
    /// `time`: the cluster's time at `measured`. This node's clock may step while the store is read.
    /// Returns whether it has written a point that idle brokers have to read.
    Task<Result<bool>> update(bool is_due, bool may_purge, WallTime time, Instant measured);
    [[nodiscard]] bool is_collection_due() const {
        return !has_changes_ && (has_new_purges_ || store_.runtime().now() >= next_collection_);
    }
    /// A pass of the collector, beside the other calls. The next one is due `interval` after a complete one.
    Task<Status> collect(Duration interval,
                         SegmentAudit audit,
                         WallTime earliest,
                         DeletionGuard& guard);

private:
    struct Draft {
        remote::RestorePoint point;
        std::optional<remote::BackupLoss> loss;
        /// Empty if no point is needed.
        Buffer bytes;
    };

    /// What a draft needs of this shard's state.
    struct DraftOptions {
        metadata::ConfigValues retention;
        bool is_continuous = false;
        bool is_due = false;
        /// Topics that were deleted up to this time leave the points.
        WallTime deleted_before;
        std::shared_ptr<const CollectorFindings> findings;
    };

    Task<Result<bool>> write_point(bool is_due, WallTime time, Instant measured);
    Task<Result<Duration>> run_pass(CollectionPass pass, DeletionGuard& guard);
    /// Leaves out those that are held by now.
    Task<Status> remove_points(std::vector<remote::BackupName>& names);
    Task<Status> store_metadata(metadata::ImagePtr image);
    Task<Result<std::optional<remote::BackupLoss>>> compare_metadata(
        const remote::RestorePoint& before);
    [[nodiscard]] Draft draft(const remote::RestorePoint& before, DraftOptions options) const;
    void add_history(remote::RestorePoint& point,
                     const remote::RestorePoint& before,
                     const CollectorFindings& findings) const;
    [[nodiscard]] std::string backup_key() const;
    [[nodiscard]] std::vector<std::string> changes_since(const remote::RestorePoint& before) const;
    Task<Status> hold(remote::BackupName point, remote::BackupLoss loss);

    const broker::Services& services_;
    remote::BackupStore& store_;
    KnownPoints& known_;
    const remote::BackupName writer_;
    Collector collector_;
    std::shared_ptr<const CollectorFindings> findings_ = std::make_shared<CollectorFindings>();
    bool has_new_findings_ = false;
    /// No point expires while a point is written, which may hold an earlier one.
    Budget points_mutex_{store_.runtime(), 1};
    Backoff collection_backoff_{store_.runtime(), kStoreBackoff};
    Reports reports_;
    std::vector<std::string> old_reports_;
    /// The metadata as it was last stored, and the hash of its records.
    metadata::ImagePtr image_;
    remote::Extent metadata_;
    LeaderEpoch metadata_epoch_{0};
    uint64_t records_hash_ = 0;
    /// Its records, and those of the newest point, which are empty if they cannot be read.
    Buffer records_;
    Buffer point_records_;
    /// The same for the users and tokens.
    Buffer secrets_;
    Buffer point_secrets_;
    bool may_purge_ = false;
    bool has_new_purges_ = false;
    bool has_changes_ = true;
    Instant next_update_;
    Instant next_collection_;
};

}  // namespace ottla::backup

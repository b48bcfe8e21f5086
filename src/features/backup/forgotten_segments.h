// SPDX-License-Identifier: Apache-2.0
// Deletes expired and purged segments that `__remote_log_metadata` does not list, so that tiering never would.
// A restore lists only the segments of the logs that it brings back. It forgets those that had
// expired already, and second copies of the same offsets.
//
// Invariant: a segment goes only if the newest restore point records its topic's purge, or if it ends at or below its
// partition's log start in every restore point, and both it and the oldest point are older than the backup's retention.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "remote/backup/backup_store.h"
#include "remote/format/segment_objects.h"

namespace ottla::backup {

class ForgottenSegments {
public:
    /// It finds none.
    ForgottenSegments() = default;
    /// It finds those of purged topics, and expired ones that were uploaded up to `retained_since`.
    ForgottenSegments(remote::RestorePointPtr newest, std::optional<WallTime> retained_since)
        : newest_(std::move(newest)), retained_since_(retained_since) {}

    /// Whether a topic is purged, or any partition has expired offsets. Its time grows with the partitions.
    [[nodiscard]] bool may_exist() const;
    /// For an object of a segment that the metadata does not list. It keeps a bounded number.
    void consider(const remote::SegmentName& name, const ObjectInfo& object);
    [[nodiscard]] bool empty() const { return manifests_.empty() && purged_keys_.empty(); }
    [[nodiscard]] Task<Status> remove_purged(remote::BackupStore& store) const;
    /// Reads where each ends, and deletes those that have expired.
    [[nodiscard]] Task<Status> remove_expired(remote::BackupStore& store) const;

private:
    [[nodiscard]] Offset expired_end(const remote::PartitionId& id) const;
    [[nodiscard]] Task<Status> remove_if_expired(remote::BackupStore& store,
                                                 std::string manifest) const;

    remote::RestorePointPtr newest_;
    std::optional<WallTime> retained_since_;
    std::vector<std::string> purged_keys_;
    std::vector<std::string> manifests_;
};

}  // namespace ottla::backup

// SPDX-License-Identifier: Apache-2.0
// How the next restore point follows from the one before, the metadata and the brokers' reports.
//
// Invariant: a partition's end goes back only if its current leader says that the log has. That, and
// metadata that has lost something without a deletion, are returned as a loss.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "remote/backup/restore_point.h"

namespace ottla::remote {

struct BackupLoss {
    std::string what;
    /// The newest of what was lost was written then.
    WallTime written;
};

/// The point was made from later metadata of the same history, so this broker must not act on its own.
bool is_behind(const metadata::MetadataImage& image, const RestorePoint& point);
/// For a point of another process, whose metadata has `topics`.
std::optional<BackupLoss> find_lost_metadata(const metadata::MetadataImage& image,
                                             const RestorePoint& point,
                                             std::span<const Uuid> topics);
/// With the time of each purge.
std::map<Uuid, WallTime> purged_topics(const metadata::MetadataImage& image);

/// Reports may come in any order, and again. It also drops what the metadata no longer has.
std::optional<BackupLoss> merge_reports(RestorePoint& point,
                                        const metadata::MetadataImage& image,
                                        const std::map<uint64_t, BackupReport>& reports);
/// A point has the backup of a topic in the trash only so that an undelete need not upload it again.
void drop_topics_deleted_before(RestorePoint& point,
                                const metadata::MetadataImage& image,
                                WallTime time);
/// Leaves the partitions with what format 1 has.
void drop_tails(RestorePoint& point);
/// When the continuous backup ends, each leader reports its partitions without a tail. A topic in the trash has no leader.
void drop_tails_of_deleted_topics(RestorePoint& point, const metadata::MetadataImage& image);

}  // namespace ottla::remote

// SPDX-License-Identifier: Apache-2.0
#include "raft/metadata_retention.h"

#include <map>
#include <set>

#include "raft/snapshot.h"
#include "storage/segment/file_names.h"

namespace ottla::raft {
namespace {

constexpr std::string_view kPartialSnapshot = ".checkpoint.part";

struct Found {
    std::map<SnapshotId, const StoredFile*> snapshots;
    /// Files of segments, by the offset in their names. Those of producers (`.snapshot`) stand anywhere.
    std::multimap<Offset, const StoredFile*> segments;
    /// Where segments begin.
    std::set<Offset> bases;
    int64_t bytes = 0;
};

/// The base of the segment that a file belongs to, by its name.
std::optional<Offset> segment_base(std::string_view name) {
    const size_t dot = name.find('.');
    return dot == std::string_view::npos ? std::nullopt
                                         : storage::parse_offset_file(name, name.substr(dot));
}

/// The segment that holds `log_start` stays, and the newest one, which is being written.
void plan_segment_removal(Found& found, Offset log_start, MetadataCleaning& plan) {
    const auto behind = found.bases.upper_bound(log_start);
    if (behind == found.bases.begin()) return;
    const auto end = found.segments.lower_bound(*std::prev(behind));
    for (auto at = found.segments.begin(); at != end; ++at) {
        plan.remove.push_back(at->second->name);
        found.bytes -= static_cast<int64_t>(at->second->size);
    }
    found.segments.erase(found.segments.begin(), end);
}

}  // namespace

MetadataCleaning plan_cleaning(std::span<const StoredFile> files,
                               const MetadataRetention& retention,
                               WallTime now) {
    MetadataCleaning plan;
    Found found;
    for (const StoredFile& file : files) {
        if (file.name.ends_with(kPartialSnapshot)) {
            plan.remove.push_back(file.name);
        } else if (const auto id = parse_snapshot_file(file.name)) {
            found.snapshots.emplace(*id, &file);
            found.bytes += static_cast<int64_t>(file.size);
        } else if (const auto base = segment_base(file.name)) {
            found.segments.emplace(*base, &file);
            if (file.name.ends_with(storage::kLogSuffix)) found.bases.insert(*base);
            found.bytes += static_cast<int64_t>(file.size);
        }
    }
    while (found.snapshots.size() > 1) {
        const StoredFile& oldest = *found.snapshots.begin()->second;
        const bool is_large = retention.bytes >= 0 && found.bytes > retention.bytes;
        const bool is_old =
            retention.ms >= 0 && now.value() - oldest.modified.value() > retention.ms;
        if (!is_large && !is_old) break;
        plan.remove.push_back(oldest.name);
        found.bytes -= static_cast<int64_t>(oldest.size);
        found.snapshots.erase(found.snapshots.begin());
        plan.log_start = found.snapshots.begin()->first.end;
        plan_segment_removal(found, plan.log_start, plan);
    }
    return plan;
}

}  // namespace ottla::raft

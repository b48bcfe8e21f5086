// SPDX-License-Identifier: Apache-2.0
// RemoteLog: the remote segments of one partition, replayed from the metadata topic.
//
// Segments overlap, because replicas roll at different offsets, and after an unclean election some hold records that the
// partition no longer has. So each query takes the lineage of a replica.
//
// Invariant: a segment's state only moves forward. Any other event, as from a deposed leader, is ignored.
// pure
#pragma once

#include <map>
#include <set>
#include <string>

#include "remote/backup/kept_segments.h"
#include "remote/format/metadata_events.h"

namespace ottla::tiering {

using remote::RemoteSegment;
using remote::SegmentState;

/// The records of a replica: those that `epochs` describe, below `end`.
struct Lineage {
    const storage::LeaderEpochs& epochs;
    Offset end;

    /// The records of `segment` below the result are the replica's. Offsets before its first epoch contradict nothing.
    [[nodiscard]] Offset shared_end(const RemoteSegment& segment) const;
    [[nodiscard]] bool contains(const RemoteSegment& segment) const {
        return shared_end(segment) == segment.end;
    }
};

class RemoteLog {
public:
    /// The end offset and the id.
    using Key = std::pair<Offset, Uuid>;

    void apply(remote::MetadataEvent event);

    /// Without those whose deletion has finished.
    [[nodiscard]] const std::map<Key, RemoteSegment>& segments() const { return segments_; }
    [[nodiscard]] const RemoteSegment* find(const Uuid& id) const;
    [[nodiscard]] const std::string& topic() const { return topic_; }
    /// The largest end of a finished segment whose deletion has begun.
    [[nodiscard]] Offset deleted_end() const { return deleted_end_; }

    /// Its deletion has started, but has to wait for the backup.
    [[nodiscard]] bool is_kept(const RemoteSegment& segment,
                               const remote::KeptSegments& kept) const {
        return kept.contains(segment, retired_.contains(segment.id));
    }

    /// A finished segment with `offset` that lies wholly in the lineage. Only such a one replaces local records.
    [[nodiscard]] const RemoteSegment* covering(Offset offset, const Lineage& lineage) const;
    /// The first offset from `from` on that none of those has, or one that is at least `limit`.
    [[nodiscard]] Offset covered_end(Offset from,
                                     const Lineage& lineage,
                                     Offset limit = Offset{INT64_MAX}) const;
    /// As `covering`, or else a finished segment that leaves the lineage behind `offset`.
    [[nodiscard]] const RemoteSegment* readable(Offset offset, const Lineage& lineage) const;
    /// The next finished segment that has abort markers.
    [[nodiscard]] const RemoteSegment* with_aborts_after(const Key& key) const;

private:
    std::string topic_;
    std::map<Key, RemoteSegment> segments_;
    std::map<Uuid, Offset> ends_;
    std::set<Key> with_aborts_;
    /// Finished segments whose deletion has started.
    std::set<Uuid> retired_;
    Offset deleted_end_ = kNoOffset;
};

}  // namespace ottla::tiering

// SPDX-License-Identifier: Apache-2.0
// GroupSync: stores the offsets of a mirror's groups and the settings of its share groups, and remembers
// where each group is on both sides.
// The metadata has the groups' names, because a source need not list a group that has no members, and
// their marks (GroupMark).
//
// Invariant: a group is marked before offsets that are ahead of the copy are stored.
#pragma once

#include <map>
#include <set>
#include <string>

#include "features/mirroring/destination.h"
#include "features/mirroring/findings/sync_state.h"
#include "features/mirroring/source.h"
#include "features/mirroring/sync/offset_expiry.h"
#include "features/mirroring/sync/plan.h"

namespace ottla::mirroring {

class GroupSync {
public:
    /// It keeps `state.groups` up to date.
    GroupSync(Destination& destination, Source& source, const Definition& mirror, SyncState& state)
        : destination_(destination),
          source_(source),
          mirror_(mirror),
          state_(state),
          expiry_(destination, source, state) {}

    /// The groups that were seen before, and those that groups.include names.
    [[nodiscard]] std::set<std::string> known() const;
    Task<> learn(const SourceGroups& source,
                 const SourceMetadata& cluster,
                 const OffsetReading& reading);
    /// Stores the offsets as far as the copies have their records. Unless `is_ahead`, every copy has reached the
    /// source's end of that reading.
    Task<Status> commit(OffsetReading reading, const Survey& survey, bool is_ahead);
    /// Those that are `mirrored`, until a commit that is not ahead.
    Task<Status> mark_all_ahead();
    [[nodiscard]] bool has_marks() const;
    /// The settings of the share groups that have not moved: of all, or of the next hundred in turn.
    Task<Status> copy_settings(bool of_all);
    [[nodiscard]] std::vector<Difference> differences() const;

private:
    [[nodiscard]] std::multimap<std::string, StoredGroupName> stored_names() const {
        return stored_group_names(MirrorEntry(destination_.image(), mirror_.name));
    }
    [[nodiscard]] bool has_ahead() const;
    void log_ahead() const;
    /// Learns GroupStatus::stale from the coordinators here, after a reading of all groups.
    Task<> find_stale();
    /// Returns those of which neither side has shown an offset or a type, as after a takeover.
    Task<std::vector<broker::MirroredGroup>> compare(std::vector<broker::MirroredGroup> groups);
    [[nodiscard]] GroupPositions stale_among(const std::vector<broker::LocalOffset>& local,
                                             const GroupStatus& group) const;
    /// Learns which offsets those groups have kept here.
    Task<Status> read_moved(std::vector<broker::MirroredGroup> groups);
    /// `has_caught_up`: the groups that read only promoted topics are not ahead any more.
    Task<Status> store_marks(bool has_caught_up);
    Task<Status> copy_settings_of(std::span<const std::string> groups);
    Task<> store_names(const SourceGroups& source, const OffsetReading& reading);

    Destination& destination_;
    Source& source_;
    const Definition& mirror_;
    SyncState& state_;
    OffsetExpiry expiry_;
    /// By share group, its own settings at the source, as they were last read.
    std::map<std::string, ConfigValues> settings_;
    std::map<std::string, Difference> differences_;
    std::string last_read_;
};

}  // namespace ottla::mirroring

// SPDX-License-Identifier: Apache-2.0
// What the broker that runs a mirror's periodic work has learned about the source. It is in that
// broker's memory only, so each part has the time when it was read.
// pure
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/mirroring/definition.h"
#include "features/mirroring/messages.h"
#include "security/acl.h"

namespace ottla::mirroring {

/// Which records a topic keeps.
struct Retention {
    static constexpr int64_t kUnlimited = INT64_MAX;

    /// `config`: the topic's own settings.
    static Retention of(const Settings& brokers, const ConfigValues& config);
    /// The settings under which `other` deletes records that this one keeps.
    [[nodiscard]] std::vector<std::string> shorter_in(const Retention& other) const;

    int64_t ms = kUnlimited;
    int64_t bytes = kUnlimited;
    bool deletes = true;
    bool compacts = false;
    int64_t compaction_lag_ms = 0;
};

/// Sorted by partition.
using GroupPositions = std::vector<std::pair<PartitionKey, Offset>>;

/// kNoOffset if there is none.
Offset position_in(const GroupPositions& positions, const PartitionKey& key);

struct GroupStatus {
    enum class State : uint8_t { waiting, mirrored, ahead, moved };

    /// Takes `stored` from the group's coordinator here.
    void set_local(const std::vector<broker::LocalOffset>& offsets);

    bool is_share = false;
    State state = State::waiting;
    /// Its offsets in the topics that are not promoted. They are shared, so that the state is cheap to copy.
    std::shared_ptr<const GroupPositions> at_source = std::make_shared<GroupPositions>();
    std::shared_ptr<const GroupPositions> stored = at_source;
    /// `stored` is all that the coordinator has, and not only what the mirror last sent to it.
    bool is_stored_exact = false;
    /// Those of `stored` that a client has committed here. Sorted.
    std::vector<PartitionKey> committed_here;
    /// The offsets that the mirror has stored here and that the source no longer has. The mirror never deletes them,
    /// because the source may have lost them. Empty for a group that has committed here.
    std::shared_ptr<const GroupPositions> stale = at_source;
    /// `stale` may lack some, until the coordinator here has been asked.
    bool needs_comparison = false;
    /// Since when this broker has seen no new offset at the source.
    std::optional<Instant> idle_since;
    /// It had been idle for so long when the source dropped offsets that they have probably expired.
    bool has_expired = false;
    /// The last reading of the source's offsets has failed for this group.
    bool is_unread = false;
    /// When its offsets at the source were last seen to change.
    Instant changed_at = kLongAgo;
    /// Its last commit that has changed or added an offset is known to be later than this.
    Instant changed_after = kLongAgo;
    /// When the offsets that are stored here were read.
    std::optional<Instant> read_at;
    /// The topics of which it has an offset in an open transaction. Only a promotion asks for them.
    std::vector<std::string> unstable_topics;
    std::string error;
};

/// That a group is ahead or has moved. The metadata keeps it, so that it outlasts a takeover by another broker
/// and the promotion of the group's input.
struct GroupMark {
    /// `mirrored` for a text that names neither.
    static GroupMark parse(std::string_view text);
    /// Empty unless it is ahead or has moved.
    [[nodiscard]] std::string text() const;

    GroupStatus::State state = GroupStatus::State::mirrored;
    bool is_share = false;
};

/// Why something is not being copied.
struct Problem {
    enum class Blocks : uint8_t { nothing, all_topics, any_promotion };

    std::string text;
    Blocks blocks = Blocks::nothing;
};

/// The subject of the problem that a whole round has failed.
inline constexpr const char* kTheSource = "the source";

struct SourceShape {
    size_t partitions = 0;
    size_t replicas = 0;
};

/// A difference in settings or schemas that the mirror cannot remove.
struct Difference {
    std::string text;
    std::string cure{};
    /// Records cannot be read without what is missing.
    bool is_loss = false;
};

struct SyncState {
    /// By what is not being copied.
    std::map<std::string, Problem> problems;
    std::vector<Difference> settings;
    std::vector<Difference> schemas;
    /// The registry that the mirror's client file names, if any.
    std::string named_registry;
    /// When this broker took over the mirror.
    std::optional<Instant> began_at;
    /// When the source's topics were last listed, and those of them that the mirror has, by local id.
    std::optional<Instant> topics_read_at;
    std::map<Uuid, SourceShape> source_topics;
    /// By topic, where it keeps more than the copy.
    std::map<std::string, Retention> source_retention;
    /// The source's ends, also of paused, stopped and promoted partitions.
    Offsets source_ends;
    /// The partitions whose end is unknown, or may be higher at a replica that does not respond.
    std::vector<PartitionKey> uncertain_ends;
    /// The source's first offset that is within the copy's retention.ms, where it has older ones.
    /// Only a promotion asks for them.
    Offsets first_unexpired;
    /// When all groups were last read.
    std::optional<Instant> groups_read_at;
    std::map<std::string, GroupStatus> groups;
    /// Sorted. Null unless they are copied and have been read.
    std::shared_ptr<const std::vector<security::Acl>> source_acls;
};

}  // namespace ottla::mirroring

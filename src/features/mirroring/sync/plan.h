// SPDX-License-Identifier: Apache-2.0
// The decisions of a mirror's periodic work: which topics, settings, offsets and ACLs to copy.
//
// Invariants: an offset is copied only after the source's log was seen to continue the local one, or
// for a paused topic to have its id, and never beyond the local high watermark.
// Only the mirror's own ACLs are removed.
// pure
#pragma once

#include <array>
#include <set>
#include <string>
#include <vector>

#include "controller/mirrors.h"
#include "features/mirroring/definition.h"
#include "features/mirroring/messages.h"
#include "features/mirroring/source_state.h"
#include "ottla/settings.h"

namespace ottla::mirroring {

using controller::MirrorChange;

/// Whether the mirror's settings select a topic of the source. `local`: this broker's settings.
bool is_selected(const Definition& mirror,
                 const Settings& local,
                 const std::string& name,
                 const SourceTopic& topic);

/// They decide which records a topic keeps.
inline constexpr std::array<std::string_view, 4> kRetentionSettings{
    "cleanup.policy", "min.compaction.lag.ms", "retention.bytes", "retention.ms"};

struct TopicSettings {
    /// Those that keep following the source.
    ConfigValues copied;
    /// Local ones that a new topic starts with.
    ConfigValues initial;
    /// The names of those that this cluster does not know, or not with that value.
    std::set<std::string> skipped;
    /// The source's kRetentionSettings, whether or not they are copied.
    ConfigValues retention;
};
TopicSettings plan_settings(const Definition& mirror,
                            const Settings& local,
                            const SourceConfig& source);

inline ConfigValues overridden(const ConfigValues& values, ConfigValues changes) {
    changes.insert(values.begin(), values.end());
    return changes;
}

size_t replicas_of(const metadata::Topic& topic);
/// A new copy has default.replication.factor if that is set, and else the source's, as far as there are brokers.
size_t replicas_of_copy(const MetadataImage& image,
                        const Settings& local,
                        const std::string& name,
                        const SourceTopic& source);

/// What makes a topic with `current` settings have the `copied` ones.
controller::MirrorChange::Item settings_change(const Definition& mirror,
                                               const ConfigValues& current,
                                               const ConfigValues& copied);

/// The source's retention where it is longer. That is safe before the logs are compared, and without
/// it an adopted topic could delete the first records that it copies.
ConfigValues longer_retention(const Settings& local,
                              const ConfigValues& current,
                              const ConfigValues& copied);

struct GroupSettings {
    ConfigValues at_source;
    MirrorChange::Item change;
    /// The names of those that differ even after the change.
    std::set<std::string> differing;
};
/// It removes a setting only if the source had it `before`, because the operator may have set the others.
GroupSettings plan_group_settings(const Settings& local,
                                  const ConfigValues& current,
                                  const ConfigValues& before,
                                  const SourceConfig& source);

/// Whether the source's log was seen to continue the local one after that time.
bool is_confirmed(const Survey& survey, const PartitionKey& key, Instant since);

struct OffsetReading {
    /// After the offsets were read, and before the ends.
    Instant at;
    std::vector<broker::MirroredGroup> groups;
    /// Of all copied partitions, at least the source's high watermark; kNoOffset if unknown.
    Offsets ends;
    /// A topic of the source could not be created here, or a failover has left it without some records.
    bool lacks_topics = false;
    /// Before the first request for the offsets, so they have every commit that was acknowledged by then.
    Instant began = kLongAgo;

    /// It also sorts each group's offsets.
    void keep_only(const std::vector<metadata::TopicPtr>& topics);
    /// A later end is as safe as one that could not be read, or that a follower has truncated.
    void correct_ends(const OffsetReading& later);
};

struct StoredGroupName {
    /// The local topic in whose entry it is.
    Uuid topic;
    /// A GroupMark.
    std::string mark;
};
/// By group id.
std::multimap<std::string, StoredGroupName> stored_group_names(const MirrorEntry& entry);

/// The other mirrors that have pinned the same cluster id.
std::vector<std::string> mirrors_of_same_source(const MetadataImage& image,
                                                const std::string& mirror);
/// Those of them that may lack records, for which this mirror's group offsets have to wait.
std::vector<std::string> siblings_of(const MetadataImage& image, const std::string& mirror);

/// Whether a failover has promoted that partition before it had the source's records below `end`, which may be unknown.
bool is_cut_short(const MetadataImage& image, const PartitionKey& key, Offset end);

/// Those of the mirror's topics that are not promoted, by local topic id.
std::vector<broker::MirroredGroup> local_offsets(const MetadataImage& image,
                                                 const std::string& mirror,
                                                 const SourceGroups& source);

/// Of several copies, the highest counts.
enum class Progress : uint8_t {
    reached,
    /// Only paused or stopped partitions lack records, so waiting would not help.
    blocked,
    behind,
};
/// A pipeline's offsets are safe once all its output up to then is here, which may be in any partition.
Progress progress_of(const MetadataImage& image,
                     const OffsetReading& reading,
                     const Survey& survey);

/// Without the offsets that cannot be copied now, and without groups that have no others. A group that is in records
/// which only the source has gets the local log start.
std::vector<broker::MirroredGroup> plan_offsets(const MetadataImage& image,
                                                OffsetReading reading,
                                                const Survey& survey);

bool is_copied_acl(const security::Acl& acl);

struct AclStep {
    controller::MirrorChange::Operation operation;
    std::vector<controller::MirrorChange::Item> items;
};
/// In an order in which no step allows more than the ACLs before or after all steps do.
std::vector<AclStep> plan_acls(const MetadataImage& image,
                               const std::string& mirror,
                               const std::vector<security::Acl>& source,
                               bool may_remove);

}  // namespace ottla::mirroring

// SPDX-License-Identifier: Apache-2.0
// MirrorView: all that is known about a mirror and its source at one moment, decoded into types. The
// findings and the rows of the reports are made from it.
// pure
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "features/mirroring/findings/sync_state.h"

namespace ottla::mirroring {

using Topics = std::vector<metadata::TopicPtr>;

/// A topic that a vendor's brokers or monitoring write for as long as the source runs.
bool is_vendor_topic(std::string_view name);
/// Kafka Streams deletes the records of such a topic as soon as it has processed them.
bool is_purged_topic(std::string_view name);

struct PartitionView {
    PartitionKey key;
    std::string_view state;
    /// -1 where it is not known.
    int64_t source_end = -1;
    int64_t log_end = -1;
    int64_t lag = -1;
    int64_t lag_seconds = -1;
    /// Why it waits or is stopped. For a promoted one, what only the source has.
    std::string problem{};
    /// The offsets that the source deleted before they were copied, and where they end.
    int64_t missed = 0;
    int64_t missed_end = 0;
    /// How many offsets the source has before the local log start.
    int64_t only_at_source = 0;
    /// The source's log start at the adoption, if this log started earlier.
    std::optional<int64_t> kept_below{};
    /// It was promoted although the source may have other records below the local end.
    bool may_differ = false;
    /// When the source's log was last seen to continue it.
    Instant confirmed_at = kLongAgo;
    int64_t log_start = -1;
    /// It should be copied, but has no recent response from the source. Its lag may be higher than `lag`.
    bool is_stalled = false;

    /// The column of `ottla mirror describe`.
    [[nodiscard]] std::string reason() const;
};

struct TopicView {
    std::string name;
    Uuid id;
    MirrorState state = MirrorState::none;
    /// The command names it.
    bool is_named = false;
    bool is_adopted = false;
    bool has_source_id = false;
    size_t replicas = 0;
    Retention retention{};
    std::vector<PartitionView> partitions{};
};

/// A topic that `create` or `alter` is about to create or adopt, or whose retention is going to follow the source.
struct PlannedTopic {
    std::string name;
    size_t replicas = 0;
    size_t source_replicas = 0;
    /// It exists here, is not protected, and may have records.
    bool has_records_at_stake = false;
    /// Before the command, afterwards, and at the source.
    Retention before{};
    Retention after{};
    Retention at_source{};
    /// It has neither a cleanup.policy nor a retention.ms of its own.
    bool has_defaults = false;
};

struct LocalAcl {
    Uuid id;
    security::Acl acl;
    /// The mirror removes it when the source does.
    bool is_copy = false;
    /// It applies to a topic that the mirror has or would take.
    bool covers_mirrored = false;
    /// Something that is not mirrored may depend on it: it applies to a local topic, its principal may
    /// use one with this group or transactional id, or its principal administers the cluster.
    bool may_serve_local = false;
    /// It applies to a topic that the command names.
    bool covers_named = false;
};

enum class Purpose : uint8_t { describe, set_up, promote, fail_over };

/// How far an attempt of `promote --execute` has come.
struct PromotionStage {
    /// A group that has not committed since then has stopped. See Standstill::cutoff.
    Instant cutoff = kLongAgo;
    /// The offsets of a reading after the cutoff have been stored, as far as that was possible.
    bool has_stored_offsets = false;
};

struct MirrorView {
    Purpose purpose = Purpose::describe;
    std::string name;
    /// The command is about all topics, also those that only the source has.
    bool is_about_all = true;
    bool adopts = false;
    bool copies_groups = false;
    bool copies_acls = false;
    /// The mirror has run before, so an ACL that is no copy was made for this cluster.
    bool knows_own_acls = false;
    bool follows_log_start = true;
    /// Its topic.properties.exclude.
    std::string excluded_settings{};
    /// It has schema.registry.url.
    bool imports_schemas = false;
    /// Of this cluster.
    bool has_registry = false;
    Instant now;
    WallTime wall_time;
    std::vector<TopicView> topics{};
    std::vector<PlannedTopic> planned{};
    /// Those on topics, groups and transactional ids.
    std::vector<LocalAcl> acls{};
    SyncState sync{};
    /// Another mirror copies from the same cluster, so a group may read in one and write in the other.
    bool has_siblings = false;
    /// The groups that those have marked as ahead, each with its mirror.
    std::map<std::string, std::string> ahead_in_siblings{};
    PromotionStage stage{};

    /// A listing also omits what the source's user may not describe, but a request by name tells which it is.
    [[nodiscard]] bool is_deleted_at_source(const TopicView& topic) const;
};

/// What a view is made from.
struct Observation {
    Purpose purpose = Purpose::describe;
    /// Nothing: all topics.
    std::optional<std::set<std::string>> named{};
    Survey survey{};
    SyncState sync{};
    Instant now{};
    WallTime wall_time{};
    /// The topics that are about to be created or adopted.
    std::set<std::string> planned{};
    bool adopts = false;
    PromotionStage stage{};
};

MirrorView view_of(const MetadataImage& image,
                   const Settings& brokers,
                   const Definition& mirror,
                   Observation seen);

}  // namespace ottla::mirroring

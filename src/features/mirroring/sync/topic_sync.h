// SPDX-License-Identifier: Apache-2.0
// TopicSync: creates a mirror's topics, adds partitions, and copies settings.
//
// Invariant: settings are applied only after every partition has seen, later than they were read, that
// the source's log continues its own. So those of a recreated topic never shorten the retention here.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "contracts/schema_registry.h"
#include "features/mirroring/destination.h"
#include "features/mirroring/findings/sync_state.h"
#include "features/mirroring/source.h"
#include "features/mirroring/sync/plan.h"

namespace ottla::mirroring {

/// A selected topic of the source that the mirror does not have yet.
struct NewTopic {
    /// For add_topics or adopt_topics.
    MirrorChange::Item item;
    /// topic_already_exists: a local topic has its name.
    Status status;
    /// TopicSettings::retention, once its settings have been read.
    ConfigValues retention{};
};

class TopicSync {
public:
    TopicSync(Destination& destination,
              Source& source,
              const Definition& mirror,
              broker::SchemaRegistry& registry)
        : destination_(destination), source_(source), mirror_(mirror), registry_(registry) {}

    /// Changes nothing. Unless it `reopens` them, names that were promoted and deleted are left out. If it
    /// `adopts`, the topics of a failover count as local ones.
    Task<Result<std::vector<NewTopic>>> find_new(const SourceMetadata& cluster,
                                                 bool reopens = false,
                                                 bool adopts = false);
    /// Creates those without an error, and sets the errors of those that fail.
    Task<Status> create(std::vector<NewTopic>& topics);
    /// A client that asks for a topic creates it, perhaps before the mirror does. This adopts the
    /// conflicting topics that look like that and have never had a record, and removes them from `topics`.
    /// One with too many partitions or too few replicas becomes a placeholder instead. If a later call
    /// finds it still empty, it clears its error, so that `create` replaces it.
    Task<Status> take_unused(std::vector<NewTopic>& topics);
    Task<Status> add_partitions(const SourceMetadata& cluster, const Survey& survey);

    /// Those of topics that are no longer being copied from that cluster.
    void forget_changes(const SourceMetadata& cluster);
    /// The next few hundred topics in turn, so that a round costs the same in a large cluster.
    std::vector<std::string> next_topics(const SourceMetadata& cluster);
    Task<Status> read_settings(std::vector<std::string> topics);
    Task<Status> apply_settings(const Survey& survey);
    [[nodiscard]] bool has_pending() const { return !pending_.empty(); }
    [[nodiscard]] bool is_pending(const std::string& topic) const {
        return pending_.contains(topic);
    }

    /// Stores how complete the compacted topics are, and removes the entries of deleted topics.
    Task<Status> store_progress(const Survey& survey);

    /// The settings that are not copied.
    [[nodiscard]] std::vector<Difference> differences() const;
    /// By topic, where the source keeps more than the copy.
    [[nodiscard]] const std::map<std::string, Retention>& source_retention() const {
        return source_retention_;
    }

private:
    struct Change {
        MirrorChange::Item item;
        Instant read_at;
        std::string error{};
    };
    Task<Result<std::map<std::string, Result<TopicSettings>>>> settings_of(
        std::vector<std::string> topics);
    Task<bool> has_no_schemas();
    Task<std::vector<std::string>> find_unused(const std::vector<NewTopic>& topics);

    Destination& destination_;
    Source& source_;
    const Definition& mirror_;
    broker::SchemaRegistry& registry_;
    std::string last_read_;
    /// By topic.
    std::map<std::string, Change> pending_;
    std::map<std::string, Change> refused_;
    /// By setting, one topic that has it.
    std::map<std::string, std::string> skipped_;
    std::map<std::string, Retention> source_retention_;
    /// The conflicting topics that have had records.
    std::set<Uuid> used_;
};

}  // namespace ottla::mirroring

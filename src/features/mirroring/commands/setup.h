// SPDX-License-Identifier: Apache-2.0
// Setup: one run of `create` or `alter`. It tries the definition on the source, stores it, and creates
// or adopts the topics.
//
// Invariants: nothing is changed before the address, the login and the permissions have worked. A
// stored login is never sent to another address than the stored one.
#pragma once

#include <vector>

#include "features/mirroring/commands/report.h"

namespace ottla::mirroring {

/// The definition that a command asks for. `fresh_id` is for a new mirror.
Result<Definition> wanted_definition(const MetadataImage& image,
                                     const Settings& configured,
                                     const client::MirrorCommand& command,
                                     const Uuid& fresh_id);

class Setup {
public:
    Setup(Destination& destination,
          broker::SchemaRegistry& registry,
          const client::MirrorCommand& command,
          Definition wanted,
          Report& report);

    /// `background` only tells when the broker stops.
    Task<Status> run(Background& background);

private:
    Task<Status> check_in_time();
    Task<Status> end_at_deadline(Background& background);
    Task<Status> check_source();
    [[nodiscard]] Status check_other_cluster() const;
    Task<Status> check_topics();
    Task<Status> check_fetches();
    Task<Status> check_groups();
    Task<Status> check_acls();
    Task<Status> check_schemas();
    Task<Status> choose_adopted();
    Task<Status> read_adopted_settings();
    /// Before anything is changed.
    Task<Assessment> assess_plan();
    Task<Status> apply(Background& background, Assessment& plan);
    Task<Status> adopt_acls(const MirrorView& view);
    Task<Status> store();
    Task<Status> adopt(Background& background);
    void report_topics(bool is_done);

    Destination& destination_;
    const client::MirrorCommand& command_;
    const Instant deadline_;
    Definition mirror_;
    Report& report_;
    Source source_;
    TopicSync topics_;
    SchemaImport schemas_;
    SourceMetadata cluster_;
    std::vector<NewTopic> fresh_;
    std::vector<NewTopic> adopted_;
    /// The settings that an adopted topic is going to copy, by its name.
    std::map<std::string, ConfigValues> copied_settings_;
    SyncState state_;
    Event checked_;
};

}  // namespace ottla::mirroring

// SPDX-License-Identifier: Apache-2.0
// SourceCheck: tries the address, the login and the permissions of a wanted definition on its source,
// and keeps what it has read there. It changes nothing in either cluster.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "features/mirroring/commands/report.h"

namespace ottla::mirroring {

/// The first few of a list.
std::string some_of(const std::set<std::string>& names);

class SourceCheck {
public:
    /// `run` pins the source's cluster id in `mirror`.
    SourceCheck(Destination& destination,
                broker::SchemaRegistry& registry,
                const client::MirrorCommand& command,
                Definition& mirror,
                Report& report);

    /// The error names what the operator has to change.
    Task<Status> run();
    /// Makes every request to the source fail at once. Call it before the object is destroyed.
    Task<> close();

    [[nodiscard]] Source& source() { return source_; }
    [[nodiscard]] TopicSync& topics() { return topics_; }
    [[nodiscard]] const SourceMetadata& cluster() const { return cluster_; }
    /// The selected topics that the mirror does not have yet.
    std::vector<NewTopic> take_new_topics() { return std::move(fresh_); }
    /// For the findings.
    [[nodiscard]] SyncState state() const;

private:
    [[nodiscard]] Status check_other_cluster() const;
    Task<Status> check_fetches();
    Task<Status> check_topics();
    Task<Status> check_groups();
    Task<Status> check_acls();
    Task<Status> check_schemas();

    Destination& destination_;
    const client::MirrorCommand& command_;
    Definition& mirror_;
    Report& report_;
    Source source_;
    TopicSync topics_;
    SchemaImport schemas_;
    SourceMetadata cluster_;
    std::vector<NewTopic> fresh_;
    std::shared_ptr<const std::vector<security::Acl>> acls_;
};

}  // namespace ottla::mirroring

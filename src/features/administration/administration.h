// SPDX-License-Identifier: Apache-2.0
// Administration: the feature behind the APIs that describe and change the cluster. Most of its handlers
// read the metadata or forward to the controller; this is what the others need on another shard.
#pragma once

#include "contracts/replica_status.h"
#include "shard/feature.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

class ChangeAuthors;
class ConsoleCallServer;
class HealthReporter;
class NodeView;
class PurgeProgress;

class Administration final : public Feature {
public:
    Administration(const Services& services,
                   server::Frontend& frontend,
                   const ReplicaStatus& replicas,
                   ConsoleCallServer& console,
                   HealthReporter& health,
                   const NodeView& node);

    [[nodiscard]] const Services& services() const { return services_; }
    [[nodiscard]] MetadataView& metadata() const { return metadata_; }
    [[nodiscard]] PartitionTable& partitions() const { return partitions_; }
    [[nodiscard]] storage::LogStore& store() const { return store_; }
    [[nodiscard]] RequestedMoves& log_moves() const { return log_moves_; }
    /// That of shard 0 is held while a move to a directory that ignores case is checked and begun.
    [[nodiscard]] Budget& case_check_mutex() { return case_check_mutex_; }
    [[nodiscard]] const ReplicaStatus& replicas() const { return replicas_; }
    [[nodiscard]] ConsoleCallServer& console() const { return console_; }
    [[nodiscard]] ChangeAuthors& authors() const { return *authors_; }
    /// Before the first request.
    void set_authors(ChangeAuthors& authors) { authors_ = &authors; }
    [[nodiscard]] HealthReporter& health() const { return health_; }
    [[nodiscard]] const NodeView& node() const { return node_; }
    /// Null without a remote store.
    [[nodiscard]] PurgeProgress* purges() const { return purges_; }
    void set_purges(PurgeProgress* purges) { purges_ = purges; }

private:
    const Services& services_;
    MetadataView& metadata_;
    PartitionTable& partitions_;
    storage::LogStore& store_;
    RequestedMoves& log_moves_;
    const ReplicaStatus& replicas_;
    ConsoleCallServer& console_;
    HealthReporter& health_;
    const NodeView& node_;
    Budget case_check_mutex_{runtime(), 1};
    ChangeAuthors* authors_ = nullptr;
    PurgeProgress* purges_ = nullptr;
};

}  // namespace ottla::broker

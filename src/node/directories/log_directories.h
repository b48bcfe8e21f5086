// SPDX-License-Identifier: Apache-2.0
// LogDirectories: all entries of log.dirs of a node, on the control shard: opened and locked, formatted if they are new
// (raft/format.h), recovered, served, closed. The first one (or metadata.log.dir) also holds the
// metadata log. Errors: locked, corrupt, inconsistent_cluster_id, invalid_argument, each one sentence
// for a person.
//
// Any other directory whose disk fails during the start is offline for this run: `served` lists it, behind the
// others and with its failure, and no other member knows it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/node_facts.h"
#include "ottla/ports.h"
#include "raft/format.h"
#include "raft/metadata_log.h"
#include "storage/directory/log_directory.h"

namespace ottla::node {

class LogDirectories {
public:
    static Task<Result<std::unique_ptr<LogDirectories>>> open(Ports ports,
                                                              const broker::NodeFacts& facts,
                                                              storage::StorageSettings storage);

    /// Where this node's controller is reached, as its entry in the voter set says.
    [[nodiscard]] static std::vector<raft::VoterEndpoint> voter_endpoints(
        const broker::NodeFacts& facts);

    [[nodiscard]] static std::vector<std::string> configured_paths(const Settings& settings);

    /// None of them belongs to a cluster yet.
    [[nodiscard]] bool are_new() const;
    /// cluster.id: of a cluster that is founded; one that is there keeps its own, as under Kafka's images.
    [[nodiscard]] Result<std::optional<std::string>> wanted_cluster_id() const;
    /// Before anything else. `cluster_id`: of new directories. Refused, they stay as they were found.
    /// `first_records`: what a new cluster begins with; after the default feature levels, unless it starts with others.
    Task<Status> format(raft::Beginning beginning,
                        std::optional<std::string> cluster_id,
                        std::vector<raft::VersionedRecord> first_records = {});

    /// Cluster, metadata directory and what its bootstrap checkpoint says.
    [[nodiscard]] const raft::NodeIdentity& identity() const { return identity_; }
    /// The directory that had the metadata log in the last run, if that is another one now. Otherwise zero.
    [[nodiscard]] const Uuid& former_metadata_directory() const { return former_metadata_; }
    /// Once the node has the cluster's metadata: notes in each other directory which one has the metadata log.
    Task<> note_metadata_directory();
    /// Of a start that is refused: no lock file stays in an empty directory, perhaps the place of a disk that is
    /// not mounted.
    Task<> leave_as_found();
    /// The other empty ones join; returns a line for the operator about each directory that this start has
    /// formatted. `registered`: what this node had when it last registered.
    Task<Result<std::vector<std::string>>> format_added(std::vector<Uuid> registered);
    /// Of the metadata log. To be asked before recover_and_serve.
    [[nodiscard]] raft::LastWriter last_writer() const;
    [[nodiscard]] std::optional<storage::MetadataEnd> metadata_end() const;
    [[nodiscard]] std::vector<std::string> paths() const;
    [[nodiscard]] std::vector<Uuid> directory_ids() const;
    [[nodiscard]] std::vector<storage::ServedDirectory> served() const;
    [[nodiscard]] std::vector<storage::FoundLog> logs() const;
    /// As LogDirectory::absent_logs.
    [[nodiscard]] std::vector<storage::FoundLog> absent_logs() const;
    void forget_absent_logs_except(const std::set<TopicPartition>& names);
    [[nodiscard]] std::vector<storage::FoundCopy> copies() const;
    [[nodiscard]] std::vector<storage::KeptLog> kept_logs() const;
    /// The previous run has closed a directory cleanly. An added or failed one says nothing about that run.
    [[nodiscard]] bool was_any_clean() const;
    /// -1 unless every directory was closed cleanly by the same incarnation.
    [[nodiscard]] BrokerEpoch previous_broker_epoch() const;

    /// Every log can be read, and from here on the directories are not clean. `registered`: as for format_added.
    Task<Status> replay_and_serve(std::vector<Uuid> registered);
    /// Of one of served(): the journals of the previous run are gone.
    Task<Status> finish_recovery(size_t index);
    [[nodiscard]] const storage::RestartFigures& restart(size_t index) const {
        return directories_[index]->restart();
    }
    /// What was wrong with small files, a line each.
    [[nodiscard]] std::vector<std::string> damage() const;
    /// What was set aside since the last call, a line each.
    std::vector<std::string> take_warnings();
    /// Clean stop: `checkpoints` of all shards, one entry a directory in the order of served().
    /// `metadata`: where the metadata log was closed, if it was.
    Task<Status> close(std::vector<std::vector<storage::LogCheckpoint>> checkpoints,
                       BrokerEpoch broker_epoch,
                       std::optional<storage::MetadataEnd> metadata);

private:
    LogDirectories(Ports ports, const broker::NodeFacts& facts) : ports_(ports), facts_(facts) {}
    Task<Status> open_all(std::vector<std::string> paths, storage::StorageSettings storage);
    Task<Status> open_one(std::string path, storage::StorageSettings storage);
    /// Returns `why` if the node cannot start with it.
    Status note_offline(storage::ServedDirectory directory, const Error& why);
    Status take_offline(const storage::LogDirectory& directory, const Error& why);
    Task<Status> check_offline_are_unused();
    Task<> read_metadata_notes();
    Task<Status> make_parents(std::string path);
    [[nodiscard]] std::vector<storage::LogDirectory*> pointers() const;

    Ports ports_;
    const broker::NodeFacts& facts_;
    /// The metadata directory first.
    std::vector<std::unique_ptr<storage::LogDirectory>> directories_;
    std::vector<storage::ServedDirectory> offline_;
    raft::NodeIdentity identity_;
    bool founded_ = false;
    /// What each directory says about the metadata directory, by path.
    std::map<std::string, Uuid> metadata_notes_;
    Uuid former_metadata_;
};

}  // namespace ottla::node

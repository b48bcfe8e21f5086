// SPDX-License-Identifier: Apache-2.0
// The first start of a node: what `kafka-storage format` does, done by the node itself when every log directory is
// empty.
//
//   <dir>/meta.properties                        cluster.id, node.id, directory.id (every directory)
//   <metadata dir>/bootstrap.checkpoint          the feature levels that the first leader writes
//   <metadata dir>/__cluster_metadata-0/         where the metadata log will be
//     0-0.checkpoint                             of who begins alone: kraft.version 1 and the voter, this node
//
// Founding is deliberate. A node founds a cluster alone only if its configuration names no other controller; several
// found one together, each with the same cluster id and list of voters (kraft.version 0: the list stays in the
// configuration); everybody else joins, and has learned the cluster's id before it comes here.
//
// A bootstrap.checkpoint that exists is kept: for a static quorum, it and meta.properties are all that `kafka-storage
// format` writes before Kafka 4.4. Such a quorum stays static, also with one voter.
//
// Files appear in this order for the metadata directory, then the others, each durable before the next: a
// crash anywhere leaves something that the next start recognises and completes. An empty directory
// that was added to a formatted node joins it, once the metadata log says that it replaces none.
// Refused, each with one clear sentence: founders without a common cluster id; directories of two clusters or
// nodes; a metadata directory that is empty or lost its log while others hold data, unless the operator has given
// its predecessor up; data without meta.properties;
// an empty directory where one is missing.
// Errors: invalid_argument, inconsistent_cluster_id, and those of the file system.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ottla/ports.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "raft/snapshot.h"
#include "storage/directory/log_directory.h"

namespace ottla::raft {

/// How a node whose log directories are empty comes to its cluster.
enum class Beginning : uint8_t {
    alone,        ///< founds it as the only voter
    with_others,  ///< founds it with the other voters of controller.quorum.voters
    joins,        ///< others found it, or have
};

struct FormatOptions {
    /// Which of the directories holds the metadata log (metadata.log.dir, else the first).
    std::string metadata_dir;
    BrokerId node = kNoBroker;
    Beginning beginning = Beginning::alone;
    /// controller.quorum.voters is set.
    bool has_static_voters = false;
    /// As configured or learned; else the one that is found, else, for who begins alone, a random one.
    std::optional<std::string> cluster_id;
    /// Where this node's controller listeners are: part of its entry in the voter set.
    std::vector<VoterEndpoint> controller_endpoints;
    /// FeatureLevel records of a new cluster, metadata.version first.
    std::vector<VersionedRecord> features;
    /// The directory that had the metadata log in the last run, if it is missing now. Otherwise zero.
    Uuid missing_metadata_dir{};
    /// ottla.lost.directories names it: a node that knows other controllers begins with an empty metadata log.
    bool is_metadata_lost = false;
};

/// What a formatted node knows about itself.
struct NodeIdentity {
    std::string cluster_id;
    BrokerId node = kNoBroker;
    /// Of the metadata directory: with the node's id the key of the voter.
    Uuid directory_id;
    /// `<metadata dir>/__cluster_metadata-0`.
    std::string metadata_log;
    /// From bootstrap.checkpoint; empty if there is none.
    std::vector<protocol::MetadataRecord> bootstrap;
    /// This start wrote them.
    bool formatted_now = false;
};

/// The metadata directory. `directories`: all log.dirs, opened and locked, before anything else was
/// done with them.
Task<Result<NodeIdentity>> format_if_empty(Ports ports,
                                           std::vector<storage::LogDirectory*> directories,
                                           FormatOptions options);

/// Then the empty ones among the others; returns their paths. `registered`: the directories that this node
/// had when it last registered. If one of them is missing, an empty one is a disk that is not mounted or
/// a name that was mistyped, and is refused.
Task<Result<std::vector<std::string>>> format_added(Ports ports,
                                                    std::vector<storage::LogDirectory*> directories,
                                                    NodeIdentity identity,
                                                    std::vector<Uuid> registered);

}  // namespace ottla::raft

// SPDX-License-Identifier: Apache-2.0
// Nodes, the metadata quorum and where partitions are, as an administrator sees and changes them. What a broker
// refuses comes back with its own words.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_quorum.h"
#include "protocol/list_partition_reassignments.h"

namespace ottla::client {

using protocol::DescribeClusterResponse;
/// Of the metadata log; `nodes` says where its voters are.
struct Quorum {
    protocol::DescribeQuorumResponse::PartitionData state;
    std::vector<protocol::DescribeQuorumResponse::Node> nodes;
};
struct PartitionReplicas {
    std::string topic;
    int32_t partition = 0;
    /// Nothing: cancels what is under way.
    std::optional<std::vector<int32_t>> replicas;
};
struct Voter {
    int32_t id = -1;
    Uuid directory;
};
enum class ElectionType : int8_t { preferred = 0, unclean = 1 };
struct Election {
    std::string topic;
    int32_t partition = 0;
    ErrorCode error = ErrorCode::none;
    std::string why;
};

/// The broker forwards it to the active controller, and waits while there is none.
Task<Result<Quorum>> describe_quorum(Connection& connection, Instant deadline);

class Administration {
public:
    explicit Administration(Client& client) : client_(client) {}

    /// With fenced brokers, from those that can tell.
    Task<Result<DescribeClusterResponse>> cluster(Instant deadline);
    Task<Result<Quorum>> quorum(Instant deadline);
    /// `at` is where other controllers reach it.
    Task<Status> add_voter(Voter voter, std::string listener, Endpoint at, Instant deadline);
    Task<Status> remove_voter(Voter voter, Instant deadline);
    Task<Status> unregister_broker(int32_t id, Instant deadline);
    Task<Status> unregister_controller(int32_t id, Instant deadline);

    /// The first partition that is refused is told; others may have begun to move.
    Task<Status> reassign(std::vector<PartitionReplicas> wanted, Instant deadline);
    Task<Result<std::vector<PartitionReplicas>>> reassignments(Instant deadline);
    /// Without those that were led as wanted already.
    Task<Result<std::vector<Election>>> elect(ElectionType type,
                                              std::vector<PartitionReplicas> partitions,
                                              Instant deadline);

private:
    Client& client_;
};

}  // namespace ottla::client

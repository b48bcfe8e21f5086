// SPDX-License-Identifier: Apache-2.0
// The APIs that only a controller listener serves.
#include "features/administration/apis.h"
#include "features/administration/controllers.h"
#include "protocol/begin_quorum_epoch.h"
#include "protocol/end_quorum_epoch.h"
#include "protocol/fetch.h"
#include "protocol/fetch_snapshot.h"
#include "protocol/update_raft_voter.h"
#include "protocol/vote.h"
#include "server/api_row.h"

namespace ottla::server {

namespace {

constexpr RowPermission kClusterAction =
    kHandlerChecks<security::Operation::cluster_action, security::ResourceType::cluster>;
constexpr RowPermission kAlterCluster =
    kHandlerChecks<security::Operation::alter, security::ResourceType::cluster>;

/// A request that a broker or a controller sends for itself.
template <class Request>
constexpr ApiHandler node_row(int16_t min_version, int16_t max_version) {
    return {Request::kApiKey, min_version,    max_version,      min_version,
            Flow::pipelined,  kClusterAction, pass_on<Request>, Listeners::controller};
}

/// A request of the metadata quorum.
template <class Request>
constexpr ApiHandler quorum_row(int16_t min_version,
                                int16_t max_version,
                                Flow flow = Flow::pipelined,
                                RowPermission needs = kClusterAction) {
    return {Request::kApiKey,        min_version,          max_version, min_version, flow, needs,
            pass_to_quorum<Request>, Listeners::controller};
}

}  // namespace

std::span<const ApiHandler> controller_apis() {
    static constexpr ApiHandler kRows[] = {
        quorum_row<protocol::FetchRequest>(12, 18, Flow::one_at_a_time),
        quorum_row<protocol::VoteRequest>(0, 2),
        quorum_row<protocol::BeginQuorumEpochRequest>(0, 1),
        quorum_row<protocol::EndQuorumEpochRequest>(0, 1),
        {protocol::ApiKey::envelope, 0, 0, 0, Flow::pipelined, kClusterAction, serve_envelope,
         Listeners::controller},
        quorum_row<protocol::FetchSnapshotRequest>(0, 1),
        row<handle_describe_cluster>(
            0, 2, Flow::pipelined,
            kTableChecks<security::Operation::alter, security::ResourceType::cluster>,
            Listeners::controller),
        node_row<protocol::AlterPartitionRequest>(2, 3),
        node_row<protocol::BrokerRegistrationRequest>(0, 4),
        {protocol::ApiKey::broker_heartbeat, 0, 2, 0, Flow::pipelined, kClusterAction,
         serve_broker_heartbeat, Listeners::controller},
        node_row<protocol::AllocateProducerIdsRequest>(0, 0),
        node_row<protocol::ControllerRegistrationRequest>(0, 0),
        node_row<protocol::AssignReplicasToDirsRequest>(0, 0),
        quorum_row<protocol::AddRaftVoterRequest>(0, 1, Flow::pipelined, kAlterCluster),
        quorum_row<protocol::RemoveRaftVoterRequest>(0, 0, Flow::pipelined, kAlterCluster),
        quorum_row<protocol::UpdateRaftVoterRequest>(0, 0),
    };
    return kRows;
}

}  // namespace ottla::server

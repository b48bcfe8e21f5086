// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/api_table.h"

#include "protocol/begin_quorum_epoch.h"
#include "protocol/end_quorum_epoch.h"
#include "protocol/fetch_snapshot.h"
#include "protocol/update_raft_voter.h"
#include "protocol/vote.h"
#include "server/handlers/controllers.h"
#include "server/handlers/handlers.h"

namespace ottla::server {

namespace {

using protocol::ApiKey;
using enum Flow;
using enum security::ResourceType;
// One by one: both have an `any`.
using security::Operation::alter;
using security::Operation::alter_configs;
using security::Operation::cluster_action;
using security::Operation::create;
using security::Operation::describe;
using security::Operation::describe_configs;
using security::Operation::idempotent_write;
using security::Operation::read;
using security::Operation::remove;
using security::Operation::write;
using security::kNoPermission;

template <class Handler>
struct RequestOf;
template <class Response, class Request>
struct RequestOf<Task<Response> (*)(Context, Request)> {
    using Type = Request;
};

template <auto Handler>
constexpr ApiHandler row(int16_t min_version,
                         int16_t max_version,
                         Flow flow,
                         security::Permission needs) {
    using Request = typename RequestOf<decltype(Handler)>::Type;
    return {Request::kApiKey, min_version, max_version,          min_version,
            flow,             needs,       handle<Request, Handler>};
}

constexpr ApiHandler free_of_quota(ApiHandler api) {
    api.is_charged = false;
    return api;
}

// clang-format off
constexpr ApiHandler kRows[] = {
    {ApiKey::produce, 3, 13, 0, pipelined, {write, topic}, serve_produce},
    {ApiKey::fetch, 4, 18, 4, one_at_a_time, {read, topic}, serve_fetch},
    row<handle_list_offsets>(1, 11, pipelined, {describe, topic}),
    // Alone: behind a produce that waits for a dead follower its answer would be out of date when it is sent.
    row<handle_metadata>(0, 13, alone, {describe, topic}),
    row<handle_offset_commit>(2, 10, pipelined, {read, group}),
    row<handle_offset_fetch>(1, 10, pipelined, {describe, group}),
    row<handle_find_coordinator>(0, 6, pipelined, {describe, any}),
    row<handle_join_group>(0, 9, pipelined, {read, group}),
    row<handle_heartbeat>(0, 4, pipelined, {read, group}),
    row<handle_leave_group>(0, 5, pipelined, {read, group}),
    row<handle_sync_group>(0, 5, pipelined, {read, group}),
    row<handle_describe_groups>(0, 6, pipelined, {describe, group}),
    row<handle_list_groups>(0, 5, pipelined, {describe, group}),
    free_of_quota({ApiKey::sasl_handshake, 0, 1, 0, alone, kNoPermission, serve_sasl_handshake}),
    {ApiKey::api_versions, 0, 5, 0, pipelined, kNoPermission, serve_api_versions},
    row<handle_create_topics>(2, 7, alone, {create, topic}),
    row<handle_delete_topics>(1, 6, alone, {remove, topic}),
    row<handle_delete_records>(0, 2, alone, {remove, topic}),
    row<handle_init_producer_id>(0, 5, alone, {idempotent_write, any}),
    row<handle_offset_for_leader_epoch>(2, 4, pipelined, {describe, topic}),
    row<handle_add_partitions_to_txn>(0, 5, pipelined, {write, transactional_id}),
    row<handle_add_offsets_to_txn>(0, 4, pipelined, {write, transactional_id}),
    row<handle_end_txn>(0, 5, pipelined, {write, transactional_id}),
    row<handle_write_txn_markers>(1, 2, pipelined, {cluster_action, any}),
    row<handle_txn_offset_commit>(0, 6, pipelined, {write, transactional_id}),
    row<handle_describe_acls>(1, 3, pipelined, {describe, cluster}),
    row<handle_create_acls>(1, 3, alone, {alter, cluster}),
    row<handle_delete_acls>(1, 3, alone, {alter, cluster}),
    row<handle_describe_configs>(1, 4, pipelined, {describe_configs, any}),
    row<handle_alter_configs>(0, 2, alone, {alter_configs, any}),
    row<handle_alter_replica_log_dirs>(1, 2, alone, {alter, cluster}),
    row<handle_describe_log_dirs>(1, 5, pipelined, {describe, cluster}),
    free_of_quota({ApiKey::sasl_authenticate, 0, 2, 0, alone, kNoPermission, serve_sasl_authenticate}),
    row<handle_create_partitions>(0, 3, alone, {alter, topic}),
    row<handle_create_delegation_token>(1, 3, alone, kNoPermission),
    row<handle_renew_delegation_token>(1, 2, alone, kNoPermission),
    row<handle_expire_delegation_token>(1, 2, alone, kNoPermission),
    row<handle_describe_delegation_token>(1, 3, pipelined, kNoPermission),
    row<handle_delete_groups>(0, 3, pipelined, {remove, group}),
    row<handle_elect_leaders>(0, 2, alone, {alter, cluster}),
    row<handle_incremental_alter_configs>(0, 1, alone, {alter_configs, any}),
    row<handle_alter_partition_reassignments>(0, 1, alone, {alter, cluster}),
    row<handle_list_partition_reassignments>(0, 0, pipelined, {describe, cluster}),
    row<handle_offset_delete>(0, 0, pipelined, {remove, group}),
    row<handle_describe_client_quotas>(0, 1, pipelined, {describe_configs, cluster}),
    row<handle_alter_client_quotas>(0, 1, alone, {alter_configs, cluster}),
    row<handle_describe_user_scram_credentials>(0, 0, pipelined, {describe, cluster}),
    row<handle_alter_user_scram_credentials>(0, 0, alone, {alter, cluster}),
    row<handle_describe_quorum>(0, 2, pipelined, {describe, cluster}),
    row<handle_update_features>(0, 2, alone, {alter, cluster}),
    row<handle_describe_cluster>(0, 2, pipelined, kNoPermission),
    row<handle_describe_producers>(0, 0, pipelined, {read, topic}),
    row<handle_unregister_broker>(0, 0, alone, {alter, cluster}),
    row<handle_describe_transactions>(0, 0, pipelined, {describe, transactional_id}),
    row<handle_list_transactions>(0, 2, pipelined, {describe, transactional_id}),
    row<handle_consumer_group_heartbeat>(0, 1, pipelined, {read, group}),
    row<handle_consumer_group_describe>(0, 1, pipelined, {describe, group}),
    row<handle_list_config_resources>(0, 1, pipelined, {describe_configs, cluster}),
    row<handle_describe_topic_partitions>(0, 0, pipelined, {describe, topic}),
    row<handle_add_raft_voter>(0, 1, pipelined, {alter, cluster}),
    row<handle_remove_raft_voter>(0, 0, pipelined, {alter, cluster}),
};

/// Clients may ask a controller for it too.
constexpr ApiHandler as_on_brokers(ApiKey key) {
    return *std::ranges::find(kRows, key, &ApiHandler::key);
}

/// A broker asks for itself, or a controller does.
template <class Request>
constexpr ApiHandler of_nodes(int16_t min_version, int16_t max_version) {
    return {Request::kApiKey, min_version,  max_version, min_version, pipelined,
            {cluster_action, cluster}, pass_on<Request>};
}

/// Of the metadata quorum.
template <class Request>
constexpr ApiHandler of_quorum(int16_t min_version,
                               int16_t max_version,
                               Flow flow = pipelined,
                               security::Operation needs = cluster_action) {
    return {Request::kApiKey, min_version, max_version, min_version, flow, {needs, cluster},
            pass_to_quorum<Request>};
}

constexpr ApiHandler kControllerRows[] = {
    of_quorum<protocol::FetchRequest>(12, 18, one_at_a_time),
    as_on_brokers(ApiKey::sasl_handshake),
    as_on_brokers(ApiKey::api_versions),
    as_on_brokers(ApiKey::create_topics),
    as_on_brokers(ApiKey::delete_topics),
    as_on_brokers(ApiKey::describe_acls),
    as_on_brokers(ApiKey::create_acls),
    as_on_brokers(ApiKey::delete_acls),
    as_on_brokers(ApiKey::describe_configs),
    as_on_brokers(ApiKey::alter_configs),
    as_on_brokers(ApiKey::sasl_authenticate),
    as_on_brokers(ApiKey::create_partitions),
    as_on_brokers(ApiKey::create_delegation_token),
    as_on_brokers(ApiKey::renew_delegation_token),
    as_on_brokers(ApiKey::expire_delegation_token),
    as_on_brokers(ApiKey::describe_delegation_token),
    as_on_brokers(ApiKey::elect_leaders),
    as_on_brokers(ApiKey::incremental_alter_configs),
    as_on_brokers(ApiKey::alter_partition_reassignments),
    as_on_brokers(ApiKey::list_partition_reassignments),
    as_on_brokers(ApiKey::alter_client_quotas),
    as_on_brokers(ApiKey::describe_user_scram_credentials),
    as_on_brokers(ApiKey::alter_user_scram_credentials),
    of_quorum<protocol::VoteRequest>(0, 2),
    of_quorum<protocol::BeginQuorumEpochRequest>(0, 1),
    of_quorum<protocol::EndQuorumEpochRequest>(0, 1),
    as_on_brokers(ApiKey::describe_quorum),
    as_on_brokers(ApiKey::update_features),
    {ApiKey::envelope, 0, 0, 0, pipelined, {cluster_action, cluster}, serve_envelope},
    of_quorum<protocol::FetchSnapshotRequest>(0, 1),
    row<handle_describe_cluster>(0, 2, pipelined, {alter, cluster}),
    of_nodes<protocol::AlterPartitionRequest>(2, 3),
    of_nodes<protocol::BrokerRegistrationRequest>(0, 4),
    {ApiKey::broker_heartbeat, 0, 2, 0, pipelined, {cluster_action, cluster}, serve_broker_heartbeat},
    as_on_brokers(ApiKey::unregister_broker),
    of_nodes<protocol::AllocateProducerIdsRequest>(0, 0),
    of_nodes<protocol::ControllerRegistrationRequest>(0, 0),
    of_nodes<protocol::AssignReplicasToDirsRequest>(0, 0),
    of_quorum<protocol::AddRaftVoterRequest>(0, 1, pipelined, alter),
    of_quorum<protocol::RemoveRaftVoterRequest>(0, 0, pipelined, alter),
    of_quorum<protocol::UpdateRaftVoterRequest>(0, 0),
};
// clang-format on

}  // namespace

const ApiHandler& raw_token_handler() {
    static constexpr ApiHandler kToken = {
        ApiKey::sasl_authenticate, 0, 0, 0, alone, kNoPermission, serve_raw_token,
        /*is_charged=*/false};
    return kToken;
}

std::span<const ApiHandler> api_handlers() { return kRows; }

std::span<const ApiHandler> controller_api_handlers() { return kControllerRows; }

const ApiHandler* find_handler(int16_t key, std::span<const ApiHandler> among) {
    for (const ApiHandler& row : among) {
        if (static_cast<int16_t>(row.key) == key) return &row;
    }
    return nullptr;
}

}  // namespace ottla::server

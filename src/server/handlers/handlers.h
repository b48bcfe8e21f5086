// SPDX-License-Identifier: Apache-2.0
// Every handler, by API family. Each has the same shape, Task<Response>(Context, Request), is
// started in request order and must have placed what is ordered before its first suspension
// (server/request.h). Codes in responses are wire codes; a refusal that a person should know about is
// logged by the handler.
#pragma once

#include "protocol/add_offsets_to_txn.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/add_raft_voter.h"
#include "protocol/alter_client_quotas.h"
#include "protocol/alter_configs.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/api_versions.h"
#include "protocol/consumer_group_describe.h"
#include "protocol/consumer_group_heartbeat.h"
#include "protocol/create_acls.h"
#include "protocol/create_delegation_token.h"
#include "protocol/create_partitions.h"
#include "protocol/create_topics.h"
#include "protocol/delete_acls.h"
#include "protocol/delete_groups.h"
#include "protocol/delete_records.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_acls.h"
#include "protocol/describe_client_quotas.h"
#include "protocol/describe_delegation_token.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_configs.h"
#include "protocol/describe_groups.h"
#include "protocol/describe_log_dirs.h"
#include "protocol/describe_producers.h"
#include "protocol/describe_quorum.h"
#include "protocol/describe_topic_partitions.h"
#include "protocol/describe_transactions.h"
#include "protocol/describe_user_scram_credentials.h"
#include "protocol/elect_leaders.h"
#include "protocol/end_txn.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/renew_delegation_token.h"
#include "protocol/fetch.h"
#include "protocol/find_coordinator.h"
#include "protocol/heartbeat.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/init_producer_id.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/list_config_resources.h"
#include "protocol/list_groups.h"
#include "protocol/list_offsets.h"
#include "protocol/list_partition_reassignments.h"
#include "protocol/list_transactions.h"
#include "protocol/metadata.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"
#include "protocol/offset_for_leader_epoch.h"
#include "protocol/produce.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/sasl_authenticate.h"
#include "protocol/sasl_handshake.h"
#include "protocol/sync_group.h"
#include "protocol/txn_offset_commit.h"
#include "protocol/unregister_broker.h"
#include "protocol/update_features.h"
#include "protocol/write_txn_markers.h"
#include "server/context.h"

namespace ottla::server {

// api_versions.cc
/// A row of its own: an unknown version is answered in version 0 without a look at the body (trap
/// 2).
Task<Answer> serve_api_versions(Context context, Buffer body);
Task<protocol::ApiVersionsResponse> handle_api_versions(Context context,
                                                        protocol::ApiVersionsRequest request);
// metadata.cc
Task<protocol::MetadataResponse> handle_metadata(Context context,
                                                 protocol::MetadataRequest request);
// cluster.cc
Task<protocol::DescribeClusterResponse> handle_describe_cluster(
    Context context, protocol::DescribeClusterRequest request);
Task<protocol::DescribeQuorumResponse> handle_describe_quorum(
    Context context, protocol::DescribeQuorumRequest request);
Task<protocol::AddRaftVoterResponse> handle_add_raft_voter(Context context,
                                                           protocol::AddRaftVoterRequest request);
Task<protocol::RemoveRaftVoterResponse> handle_remove_raft_voter(
    Context context, protocol::RemoveRaftVoterRequest request);
Task<protocol::UnregisterBrokerResponse> handle_unregister_broker(
    Context context, protocol::UnregisterBrokerRequest request);
Task<protocol::UpdateFeaturesResponse> handle_update_features(
    Context context, protocol::UpdateFeaturesRequest request);
// produce.cc
/// A row of its own: acks=0 is not answered, its error closes the connection (trap 11).
Task<Answer> serve_produce(Context context, Buffer body);
Task<protocol::ProduceResponse> handle_produce(Context context, protocol::ProduceRequest request);
// fetch.cc
/// Takes the body as it came: most fetches repeat the one before, and are not decoded.
Task<Answer> serve_fetch(Context context, Buffer body);
// delete_records.cc
Task<protocol::DeleteRecordsResponse> handle_delete_records(Context context,
                                                            protocol::DeleteRecordsRequest request);
// list_offsets.cc
Task<protocol::ListOffsetsResponse> handle_list_offsets(Context context,
                                                        protocol::ListOffsetsRequest request);
// topics.cc
Task<protocol::CreateTopicsResponse> handle_create_topics(Context context,
                                                          protocol::CreateTopicsRequest request);
Task<protocol::DeleteTopicsResponse> handle_delete_topics(Context context,
                                                          protocol::DeleteTopicsRequest request);
// describe_topics.cc
Task<protocol::DescribeTopicPartitionsResponse> handle_describe_topic_partitions(
    Context context, protocol::DescribeTopicPartitionsRequest request);
// partitions.cc
Task<protocol::CreatePartitionsResponse> handle_create_partitions(
    Context context, protocol::CreatePartitionsRequest request);
Task<protocol::ElectLeadersResponse> handle_elect_leaders(Context context,
                                                          protocol::ElectLeadersRequest request);
Task<protocol::AlterPartitionReassignmentsResponse> handle_alter_partition_reassignments(
    Context context, protocol::AlterPartitionReassignmentsRequest request);
Task<protocol::ListPartitionReassignmentsResponse> handle_list_partition_reassignments(
    Context context, protocol::ListPartitionReassignmentsRequest request);
// leader_epochs.cc
Task<protocol::OffsetForLeaderEpochResponse> handle_offset_for_leader_epoch(
    Context context, protocol::OffsetForLeaderEpochRequest request);
// producer_ids.cc
Task<protocol::InitProducerIdResponse> handle_init_producer_id(
    Context context, protocol::InitProducerIdRequest request);
// transactions.cc
Task<protocol::AddPartitionsToTxnResponse> handle_add_partitions_to_txn(
    Context context, protocol::AddPartitionsToTxnRequest request);
Task<protocol::AddOffsetsToTxnResponse> handle_add_offsets_to_txn(
    Context context, protocol::AddOffsetsToTxnRequest request);
Task<protocol::EndTxnResponse> handle_end_txn(Context context, protocol::EndTxnRequest request);
// transaction_offsets.cc
Task<protocol::TxnOffsetCommitResponse> handle_txn_offset_commit(
    Context context, protocol::TxnOffsetCommitRequest request);
// transaction_admin.cc
Task<protocol::WriteTxnMarkersResponse> handle_write_txn_markers(
    Context context, protocol::WriteTxnMarkersRequest request);
Task<protocol::DescribeProducersResponse> handle_describe_producers(
    Context context, protocol::DescribeProducersRequest request);
Task<protocol::DescribeTransactionsResponse> handle_describe_transactions(
    Context context, protocol::DescribeTransactionsRequest request);
Task<protocol::ListTransactionsResponse> handle_list_transactions(
    Context context, protocol::ListTransactionsRequest request);
// coordinators.cc
Task<protocol::FindCoordinatorResponse> handle_find_coordinator(
    Context context, protocol::FindCoordinatorRequest request);
// groups.cc
Task<protocol::JoinGroupResponse> handle_join_group(Context context,
                                                    protocol::JoinGroupRequest request);
Task<protocol::SyncGroupResponse> handle_sync_group(Context context,
                                                    protocol::SyncGroupRequest request);
Task<protocol::HeartbeatResponse> handle_heartbeat(Context context,
                                                   protocol::HeartbeatRequest request);
Task<protocol::LeaveGroupResponse> handle_leave_group(Context context,
                                                      protocol::LeaveGroupRequest request);
// consumer_groups.cc
Task<protocol::ConsumerGroupHeartbeatResponse> handle_consumer_group_heartbeat(
    Context context, protocol::ConsumerGroupHeartbeatRequest request);
Task<protocol::ConsumerGroupDescribeResponse> handle_consumer_group_describe(
    Context context, protocol::ConsumerGroupDescribeRequest request);
// group_offsets.cc
Task<protocol::OffsetCommitResponse> handle_offset_commit(Context context,
                                                          protocol::OffsetCommitRequest request);
Task<protocol::OffsetFetchResponse> handle_offset_fetch(Context context,
                                                        protocol::OffsetFetchRequest request);
Task<protocol::OffsetDeleteResponse> handle_offset_delete(Context context,
                                                          protocol::OffsetDeleteRequest request);
// group_admin.cc
Task<protocol::ListGroupsResponse> handle_list_groups(Context context,
                                                      protocol::ListGroupsRequest request);
Task<protocol::DescribeGroupsResponse> handle_describe_groups(
    Context context, protocol::DescribeGroupsRequest request);
Task<protocol::DeleteGroupsResponse> handle_delete_groups(Context context,
                                                          protocol::DeleteGroupsRequest request);
// log_dirs.cc
Task<protocol::AlterReplicaLogDirsResponse> handle_alter_replica_log_dirs(
    Context context, protocol::AlterReplicaLogDirsRequest request);
Task<protocol::DescribeLogDirsResponse> handle_describe_log_dirs(
    Context context, protocol::DescribeLogDirsRequest request);
// configs.cc
Task<protocol::DescribeConfigsResponse> handle_describe_configs(
    Context context, protocol::DescribeConfigsRequest request);
// alter_configs.cc
Task<protocol::IncrementalAlterConfigsResponse> handle_incremental_alter_configs(
    Context context, protocol::IncrementalAlterConfigsRequest request);
Task<protocol::AlterConfigsResponse> handle_alter_configs(Context context,
                                                          protocol::AlterConfigsRequest request);
Task<protocol::ListConfigResourcesResponse> handle_list_config_resources(
    Context context, protocol::ListConfigResourcesRequest request);
// access.cc
Task<protocol::DescribeAclsResponse> handle_describe_acls(Context context,
                                                          protocol::DescribeAclsRequest request);
Task<protocol::CreateAclsResponse> handle_create_acls(Context context,
                                                      protocol::CreateAclsRequest request);
Task<protocol::DeleteAclsResponse> handle_delete_acls(Context context,
                                                      protocol::DeleteAclsRequest request);
Task<protocol::DescribeUserScramCredentialsResponse> handle_describe_user_scram_credentials(
    Context context, protocol::DescribeUserScramCredentialsRequest request);
Task<protocol::AlterUserScramCredentialsResponse> handle_alter_user_scram_credentials(
    Context context, protocol::AlterUserScramCredentialsRequest request);
// tokens.cc
Task<protocol::CreateDelegationTokenResponse> handle_create_delegation_token(
    Context context, protocol::CreateDelegationTokenRequest request);
Task<protocol::RenewDelegationTokenResponse> handle_renew_delegation_token(
    Context context, protocol::RenewDelegationTokenRequest request);
Task<protocol::ExpireDelegationTokenResponse> handle_expire_delegation_token(
    Context context, protocol::ExpireDelegationTokenRequest request);
Task<protocol::DescribeDelegationTokenResponse> handle_describe_delegation_token(
    Context context, protocol::DescribeDelegationTokenRequest request);
// sasl.cc
/// A row of its own: a failed handshake closes the connection behind the response (trap 13).
Task<Answer> serve_sasl_handshake(Context context, Buffer body);
/// A row of its own: a wrong credential closes the connection behind the answer (trap 13).
Task<Answer> serve_sasl_authenticate(Context context, Buffer body);
/// A token without a header, and an answer without one.
Task<Answer> serve_raw_token(Context context, Buffer token);
// quotas.cc
Task<protocol::DescribeClientQuotasResponse> handle_describe_client_quotas(
    Context context, protocol::DescribeClientQuotasRequest request);
Task<protocol::AlterClientQuotasResponse> handle_alter_client_quotas(
    Context context, protocol::AlterClientQuotasRequest request);

}  // namespace ottla::server

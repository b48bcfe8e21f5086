// SPDX-License-Identifier: Apache-2.0
// The APIs that describe and change the cluster: metadata, topics, configs, ACLs, quotas, tokens and log
// directories.
#pragma once

#include <span>

#include "protocol/add_raft_voter.h"
#include "protocol/alter_client_quotas.h"
#include "protocol/alter_configs.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/create_acls.h"
#include "protocol/create_delegation_token.h"
#include "protocol/create_partitions.h"
#include "protocol/create_topics.h"
#include "protocol/delete_acls.h"
#include "protocol/delete_records.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_acls.h"
#include "protocol/describe_client_quotas.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_configs.h"
#include "protocol/describe_delegation_token.h"
#include "protocol/describe_log_dirs.h"
#include "protocol/describe_quorum.h"
#include "protocol/describe_topic_partitions.h"
#include "protocol/describe_user_scram_credentials.h"
#include "protocol/elect_leaders.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/find_coordinator.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/list_config_resources.h"
#include "protocol/list_partition_reassignments.h"
#include "protocol/metadata.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/renew_delegation_token.h"
#include "protocol/unregister_broker.h"
#include "protocol/unregister_controller.h"
#include "protocol/update_features.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::broker {
class Administration;
}  // namespace ottla::broker

namespace ottla::server {

using AdminContext = FeatureContext<broker::Administration>;

std::span<const ApiHandler> administration_apis();
std::span<const ApiHandler> controller_apis();

Task<protocol::MetadataResponse> handle_metadata(AdminContext context,
                                                 protocol::MetadataRequest request);
Task<protocol::FindCoordinatorResponse> handle_find_coordinator(
    Context context, protocol::FindCoordinatorRequest request);
Task<protocol::CreateTopicsResponse> handle_create_topics(Context context,
                                                          protocol::CreateTopicsRequest request);
Task<protocol::DeleteTopicsResponse> handle_delete_topics(Context context,
                                                          protocol::DeleteTopicsRequest request);
Task<protocol::DeleteRecordsResponse> handle_delete_records(AdminContext context,
                                                            protocol::DeleteRecordsRequest request);
Task<protocol::DescribeAclsResponse> handle_describe_acls(Context context,
                                                          protocol::DescribeAclsRequest request);
Task<protocol::CreateAclsResponse> handle_create_acls(Context context,
                                                      protocol::CreateAclsRequest request);
Task<protocol::DeleteAclsResponse> handle_delete_acls(Context context,
                                                      protocol::DeleteAclsRequest request);
Task<protocol::DescribeConfigsResponse> handle_describe_configs(
    Context context, protocol::DescribeConfigsRequest request);
Task<protocol::AlterConfigsResponse> handle_alter_configs(AdminContext context,
                                                          protocol::AlterConfigsRequest request);
Task<protocol::AlterReplicaLogDirsResponse> handle_alter_replica_log_dirs(
    AdminContext context, protocol::AlterReplicaLogDirsRequest request);
Task<protocol::DescribeLogDirsResponse> handle_describe_log_dirs(
    AdminContext context, protocol::DescribeLogDirsRequest request);
Task<protocol::CreatePartitionsResponse> handle_create_partitions(
    Context context, protocol::CreatePartitionsRequest request);
Task<protocol::CreateDelegationTokenResponse> handle_create_delegation_token(
    Context context, protocol::CreateDelegationTokenRequest request);
Task<protocol::RenewDelegationTokenResponse> handle_renew_delegation_token(
    Context context, protocol::RenewDelegationTokenRequest request);
Task<protocol::ExpireDelegationTokenResponse> handle_expire_delegation_token(
    Context context, protocol::ExpireDelegationTokenRequest request);
Task<protocol::DescribeDelegationTokenResponse> handle_describe_delegation_token(
    Context context, protocol::DescribeDelegationTokenRequest request);
Task<protocol::ElectLeadersResponse> handle_elect_leaders(Context context,
                                                          protocol::ElectLeadersRequest request);
Task<protocol::IncrementalAlterConfigsResponse> handle_incremental_alter_configs(
    AdminContext context, protocol::IncrementalAlterConfigsRequest request);
Task<protocol::AlterPartitionReassignmentsResponse> handle_alter_partition_reassignments(
    Context context, protocol::AlterPartitionReassignmentsRequest request);
Task<protocol::ListPartitionReassignmentsResponse> handle_list_partition_reassignments(
    Context context, protocol::ListPartitionReassignmentsRequest request);
Task<protocol::DescribeClientQuotasResponse> handle_describe_client_quotas(
    Context context, protocol::DescribeClientQuotasRequest request);
Task<protocol::AlterClientQuotasResponse> handle_alter_client_quotas(
    Context context, protocol::AlterClientQuotasRequest request);
Task<protocol::DescribeUserScramCredentialsResponse> handle_describe_user_scram_credentials(
    Context context, protocol::DescribeUserScramCredentialsRequest request);
Task<protocol::AlterUserScramCredentialsResponse> handle_alter_user_scram_credentials(
    Context context, protocol::AlterUserScramCredentialsRequest request);
Task<protocol::DescribeQuorumResponse> handle_describe_quorum(
    Context context, protocol::DescribeQuorumRequest request);
Task<protocol::UpdateFeaturesResponse> handle_update_features(
    Context context, protocol::UpdateFeaturesRequest request);
Task<protocol::DescribeClusterResponse> handle_describe_cluster(
    Context context, protocol::DescribeClusterRequest request);
Task<protocol::UnregisterBrokerResponse> handle_unregister_broker(
    Context context, protocol::UnregisterBrokerRequest request);
Task<protocol::UnregisterControllerResponse> handle_unregister_controller(
    Context context, protocol::UnregisterControllerRequest request);
Task<protocol::ListConfigResourcesResponse> handle_list_config_resources(
    Context context, protocol::ListConfigResourcesRequest request);
Task<protocol::DescribeTopicPartitionsResponse> handle_describe_topic_partitions(
    Context context, protocol::DescribeTopicPartitionsRequest request);
Task<protocol::AddRaftVoterResponse> handle_add_raft_voter(Context context,
                                                           protocol::AddRaftVoterRequest request);
Task<protocol::RemoveRaftVoterResponse> handle_remove_raft_voter(
    Context context, protocol::RemoveRaftVoterRequest request);

}  // namespace ottla::server

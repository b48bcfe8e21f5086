// SPDX-License-Identifier: Apache-2.0
// refuse(request, why): the answer to a request of which nothing is done, with the error in every place that its
// schema has for one. pure
#pragma once

#include "ottla/result.h"
#include "protocol/alter_client_quotas.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/codec.h"
#include "protocol/create_acls.h"
#include "protocol/create_partitions.h"
#include "protocol/create_topics.h"
#include "protocol/delete_acls.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_user_scram_credentials.h"
#include "protocol/elect_leaders.h"
#include "protocol/list_partition_reassignments.h"
#include "protocol/write_txn_markers.h"

namespace ottla::controller {

/// Requests whose answer has one error for all of it.
template <protocol::RequestMessage M>
    requires requires(typename M::Response response) { response.error_code; }
typename M::Response refuse(const M&, const Error& why) {
    typename M::Response response;
    response.error_code = wire_code(why.code);
    if constexpr (requires { response.error_message; }) response.error_message = why.detail;
    return response;
}

protocol::CreateTopicsResponse refuse(const protocol::CreateTopicsRequest& request, const Error& why);
protocol::DeleteTopicsResponse refuse(const protocol::DeleteTopicsRequest& request, const Error& why);
protocol::CreatePartitionsResponse refuse(const protocol::CreatePartitionsRequest& request,
                                          const Error& why);
/// Version 0 has no error of the whole answer.
protocol::ElectLeadersResponse refuse(const protocol::ElectLeadersRequest& request, const Error& why);
protocol::DescribeUserScramCredentialsResponse refuse(
    const protocol::DescribeUserScramCredentialsRequest& request, const Error& why);
protocol::AlterPartitionReassignmentsResponse refuse(
    const protocol::AlterPartitionReassignmentsRequest& request, const Error& why);
protocol::ListPartitionReassignmentsResponse refuse(
    const protocol::ListPartitionReassignmentsRequest& request, const Error& why);
protocol::CreateAclsResponse refuse(const protocol::CreateAclsRequest& request, const Error& why);
protocol::DeleteAclsResponse refuse(const protocol::DeleteAclsRequest& request, const Error& why);
protocol::AlterClientQuotasResponse refuse(const protocol::AlterClientQuotasRequest& request,
                                           const Error& why);
protocol::AlterUserScramCredentialsResponse refuse(
    const protocol::AlterUserScramCredentialsRequest& request, const Error& why);
protocol::AlterReplicaLogDirsResponse refuse(const protocol::AlterReplicaLogDirsRequest& request,
                                             const Error& why);
protocol::WriteTxnMarkersResponse refuse(const protocol::WriteTxnMarkersRequest& request,
                                         const Error& why);

}  // namespace ottla::controller

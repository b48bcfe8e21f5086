// SPDX-License-Identifier: Apache-2.0
// The APIs of groups and their committed offsets.
#pragma once

#include <span>

#include "protocol/consumer_group_describe.h"
#include "protocol/consumer_group_heartbeat.h"
#include "protocol/delete_groups.h"
#include "protocol/describe_groups.h"
#include "protocol/heartbeat.h"
#include "protocol/join_group.h"
#include "protocol/leave_group.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"
#include "protocol/sync_group.h"
#include "protocol/txn_offset_commit.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::broker {
class GroupCoordinators;
}  // namespace ottla::broker

namespace ottla::server {

using GroupContext = FeatureContext<broker::GroupCoordinators>;

std::span<const ApiHandler> group_apis();
/// The heartbeats and descriptions of share groups and streams groups.
std::span<const ApiHandler> heartbeat_group_apis();
std::span<const ApiHandler> share_offset_apis();

/// unsupported_version unless the cluster has finalized that feature.
Status check_finalized(const Context& context, std::string_view feature);
/// Has the share coordinators initialize the subscribed partitions. A later heartbeat retries a failure.
Task<> initialize_share_state(GroupContext context, std::string group);
/// Deletes all that the share coordinators have of an empty share group.
Task<Status> delete_share_state(GroupContext context, std::string group);

Task<protocol::OffsetCommitResponse> handle_offset_commit(GroupContext context,
                                                          protocol::OffsetCommitRequest request);
Task<protocol::OffsetFetchResponse> handle_offset_fetch(GroupContext context,
                                                        protocol::OffsetFetchRequest request);
Task<protocol::JoinGroupResponse> handle_join_group(GroupContext context,
                                                    protocol::JoinGroupRequest request);
Task<protocol::HeartbeatResponse> handle_heartbeat(GroupContext context,
                                                   protocol::HeartbeatRequest request);
Task<protocol::LeaveGroupResponse> handle_leave_group(GroupContext context,
                                                      protocol::LeaveGroupRequest request);
Task<protocol::SyncGroupResponse> handle_sync_group(GroupContext context,
                                                    protocol::SyncGroupRequest request);
Task<protocol::DescribeGroupsResponse> handle_describe_groups(
    GroupContext context, protocol::DescribeGroupsRequest request);
Task<protocol::ListGroupsResponse> handle_list_groups(GroupContext context,
                                                      protocol::ListGroupsRequest request);
Task<protocol::TxnOffsetCommitResponse> handle_txn_offset_commit(
    GroupContext context, protocol::TxnOffsetCommitRequest request);
Task<protocol::DeleteGroupsResponse> handle_delete_groups(GroupContext context,
                                                          protocol::DeleteGroupsRequest request);
Task<protocol::OffsetDeleteResponse> handle_offset_delete(GroupContext context,
                                                          protocol::OffsetDeleteRequest request);
Task<protocol::ConsumerGroupHeartbeatResponse> handle_consumer_group_heartbeat(
    GroupContext context, protocol::ConsumerGroupHeartbeatRequest request);
Task<protocol::ConsumerGroupDescribeResponse> handle_consumer_group_describe(
    GroupContext context, protocol::ConsumerGroupDescribeRequest request);

}  // namespace ottla::server

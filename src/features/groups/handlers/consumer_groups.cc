// SPDX-License-Identifier: Apache-2.0
// Groups of the consumer protocol (KIP-848): the heartbeat that does everything, and how they are described. Both
// are there from the first start on and refused until the cluster has finalized group.version 1, as in
// Apache Kafka: clients then choose the classic protocol.
#include <algorithm>

#include "base/settings/groups.h"
#include "controller/refusal.h"
#include "coordinator/gather.h"
#include "features/groups/handlers/apis.h"
#include "features/groups/handlers/coordinator_call.h"
#include "server/common.h"
#include "server/repeats.h"

namespace ottla::server {

using coordinator::Groups;
using coordinator::Ticket;
using coordinator::Turn;
using protocol::ConsumerGroupDescribeResponse;
using protocol::ConsumerGroupHeartbeatResponse;

namespace {

using DescribedGroup = ConsumerGroupDescribeResponse::DescribedGroup;

bool serves_consumer_protocol(const GroupContext& context) {
    const auto served = context.settings().list(setting::kGroupCoordinatorRebalanceProtocols);
    return context.image().feature("group.version") >= 1 &&
           std::ranges::find(served, "consumer") != served.end();
}

/// Nobody learns by a subscription which topics there are.
bool may_subscribe(const GroupContext& context,
                   const protocol::ConsumerGroupHeartbeatRequest& request) {
    if (!request.subscribed_topic_names) return true;
    return std::ranges::all_of(*request.subscribed_topic_names, [&](const std::string& topic) {
        return context.may(security::Operation::describe, security::ResourceType::topic, topic);
    });
}

bool may_see_assignments(const GroupContext& context, const DescribedGroup& group) {
    const auto may_see = [&context](const auto& topic) {
        return context.may(security::Operation::describe, security::ResourceType::topic,
                           topic.topic_name, Audited::if_denied);
    };
    return std::ranges::all_of(group.members, [&may_see](const auto& member) {
        return std::ranges::all_of(member.assignment.topic_partitions, may_see) &&
               std::ranges::all_of(member.target_assignment.topic_partitions, may_see);
    });
}

Task<DescribedGroup> describe_one(GroupContext context, std::string group) {
    DescribedGroup refused;
    refused.group_id = group;
    const Error hidden = controller::not_authorized(security::ResourceType::group);
    refused.error_code = to_wire(hidden.code);
    refused.error_message = hidden.detail;
    const bool allowed =
        context.may(security::Operation::describe, security::ResourceType::group, group);
    if (!allowed) co_return refused;
    if (group.empty()) {
        refused.error_code = to_wire(ErrorCode::invalid_group_id);
        refused.error_message = "The group id is empty.";
        co_return refused;
    }
    auto decide = [group](Groups& groups, Ticket ticket, Turn turn) {
        groups.describe_consumer(ticket, group, turn);
    };
    auto asking = ask_group<DescribedGroup>(context, group, decide);
    Result<DescribedGroup> described = co_await std::move(asking);
    if (described && !may_see_assignments(context, *described)) {
        described = fail(ErrorCode::topic_authorization_failed,
                         "The group has topics that the client is not authorized to describe.");
    }
    if (described) co_return *std::move(described);
    refused.error_code = to_wire(described.error().code);
    refused.error_message = described.error().detail;
    co_return refused;
}

}  // namespace

Task<ConsumerGroupHeartbeatResponse> handle_consumer_group_heartbeat(
    GroupContext context, protocol::ConsumerGroupHeartbeatRequest request) {
    if (!serves_consumer_protocol(context)) {
        co_return ConsumerGroupHeartbeatResponse{.error_code =
                                                     to_wire(ErrorCode::unsupported_version)};
    }
    if (!may_subscribe(context, request)) {
        co_return coordinator::error_answer(
            controller::not_authorized(security::ResourceType::topic));
    }
    const Status valid =
        coordinator::refusal(context.feature().settings(), context.version(), request);
    if (!valid) co_return coordinator::error_answer(valid.error());
    auto decide = [who = joining_client(context), request](coordinator::HostedGroups& groups,
                                                           Ticket ticket, Turn turn) {
        groups.on_heartbeat(ticket, who, request, turn);
    };
    auto asking = ask_group<ConsumerGroupHeartbeatResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(response.error());
    co_return *std::move(response);
}

Task<ConsumerGroupDescribeResponse> handle_consumer_group_describe(
    GroupContext context, protocol::ConsumerGroupDescribeRequest request) {
    ConsumerGroupDescribeResponse response;
    if (!serves_consumer_protocol(context)) {
        for (const std::string& group : request.group_ids) {
            DescribedGroup& refused = response.groups.emplace_back();
            refused.group_id = group;
            refused.error_code = to_wire(ErrorCode::unsupported_version);
        }
        co_return response;
    }
    Repeats<std::string>().thin_out(request.group_ids);
    auto all = coordinator::gather<DescribedGroup>(
        context.runtime(), std::move(request.group_ids),
        [context](std::string one) { return describe_one(context, std::move(one)); });
    response.groups = co_await std::move(all);
    for (DescribedGroup& group : response.groups) {
        const bool tells = request.include_authorized_operations && group.error_code == 0;
        if (tells) {
            group.authorized_operations =
                context.operations(security::ResourceType::group, group.group_id);
        }
    }
    co_return response;
}

}  // namespace ottla::server

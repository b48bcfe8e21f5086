// SPDX-License-Identifier: Apache-2.0
// ListGroups, DescribeGroups, DeleteGroups. A list is made of what every shard of this broker
// coordinates; clients ask all brokers.
#include <fmt/format.h>

#include "coordinator/complete_list.h"
#include "coordinator/gather.h"
#include "features/groups/handlers/apis.h"
#include "features/groups/handlers/coordinator_call.h"
#include "server/common.h"
#include "server/repeats.h"

namespace ottla::server {

using coordinator::Groups;
using coordinator::Ticket;
using coordinator::Turn;
using protocol::DeleteGroupsResponse;
using protocol::DescribeGroupsResponse;
using protocol::ListGroupsRequest;
using protocol::ListGroupsResponse;

namespace {

using Listed = std::vector<ListGroupsResponse::ListedGroup>;
using Described = std::vector<DescribeGroupsResponse::DescribedGroup>;
using Deleted = std::vector<DeleteGroupsResponse::DeletableGroupResult>;

bool may(const GroupContext& context, security::Operation operation, std::string_view group) {
    return context.may(operation, security::ResourceType::group, group);
}

Task<DescribeGroupsResponse::DescribedGroup> describe_one(GroupContext context, std::string group) {
    DescribeGroupsResponse::DescribedGroup refused;
    refused.group_id = group;
    refused.error_code = to_wire(ErrorCode::group_authorization_failed);
    if (!may(context, security::Operation::describe, group)) co_return refused;
    auto decide = [version = context.version(), group](Groups& groups, Ticket ticket, Turn turn) {
        groups.describe(ticket, version, {group}, turn);
    };
    auto asking = ask_group<Described>(context, group, decide);
    Result<Described> described = co_await std::move(asking);
    if (described) co_return std::move(described->front());
    refused.error_code = to_wire(described.error().code);
    co_return refused;
}

Task<DeleteGroupsResponse::DeletableGroupResult> delete_one(GroupContext context,
                                                            std::string group) {
    if (!may(context, security::Operation::remove, group)) {
        co_return DeleteGroupsResponse::DeletableGroupResult{
            .group_id = group, .error_code = to_wire(ErrorCode::group_authorization_failed)};
    }
    auto decide = [group](Groups& groups, Ticket ticket, Turn turn) {
        groups.delete_groups(ticket, {group}, turn);
    };
    auto asking = ask_group<Deleted>(context, group, decide);
    Result<Deleted> deleted = co_await std::move(asking);
    if (deleted && deleted->front().error_code == to_wire(ErrorCode::coordinator_not_available)) {
        // It is a share group, whose share state has to go first.
        const Status cleared = co_await delete_share_state(context, group);
        if (cleared) {
            deleted = co_await ask_group<Deleted>(context, group, decide);
        } else {
            deleted = std::unexpected(cleared.error());
        }
    }
    if (deleted) co_return std::move(deleted->front());
    co_return DeleteGroupsResponse::DeletableGroupResult{
        .group_id = group, .error_code = to_wire(deleted.error().code)};
}

}  // namespace

Task<ListGroupsResponse> handle_list_groups(GroupContext context, ListGroupsRequest request) {
    std::vector<Task<Result<broker::ShardList<Listed>>>> lists;
    for (uint32_t index = 0; index < context.router().count(); ++index) {
        auto work = [request](broker::GroupCoordinators& there) {
            return broker::list_shard<Listed>(there, request);
        };
        lists.push_back(context.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(context.runtime(), std::move(lists));
    const auto answers = co_await std::move(all);
    ListGroupsResponse response;
    for (const auto& some : answers) {
        if (!some) {
            // A list with holes would be taken for the whole truth.
            response.error_code = to_wire(coordinator::coordinator_error(some.error().code));
            response.groups.clear();
            co_return response;
        }
        response.groups.insert(response.groups.end(), some->entries.begin(), some->entries.end());
        std::ranges::copy(some->failed_partitions,
                          std::back_inserter(response.ottla_failed_partitions));
    }
    if (context.may_cluster(security::Operation::describe, Audited::if_allowed)) co_return response;
    // Trap 26: who may not see all is shown his own, without an error.
    std::erase_if(response.groups, [&context](const auto& group) {
        return !context.may(security::Operation::describe, security::ResourceType::group,
                            group.group_id, Audited::never);
    });
    co_return response;
}

Task<DescribeGroupsResponse> handle_describe_groups(GroupContext context,
                                                    protocol::DescribeGroupsRequest request) {
    Repeats<std::string>().thin_out(request.groups);
    auto all = coordinator::gather<DescribeGroupsResponse::DescribedGroup>(
        context.runtime(), std::move(request.groups),
        [context](std::string one) { return describe_one(context, std::move(one)); });
    DescribeGroupsResponse response;
    response.groups = co_await std::move(all);
    for (auto& group : response.groups) {
        const bool tells = request.include_authorized_operations && group.error_code == 0;
        if (tells) {
            group.authorized_operations =
                context.operations(security::ResourceType::group, group.group_id);
        }
    }
    co_return response;
}

Task<DeleteGroupsResponse> handle_delete_groups(GroupContext context,
                                                protocol::DeleteGroupsRequest request) {
    const std::set<std::string> names(request.groups_names.begin(), request.groups_names.end());
    auto all = coordinator::gather<DeleteGroupsResponse::DeletableGroupResult>(
        context.runtime(), std::vector(names.begin(), names.end()),
        [context](std::string one) { return delete_one(context, std::move(one)); });
    DeleteGroupsResponse response;
    response.results = co_await std::move(all);
    co_return response;
}

}  // namespace ottla::server

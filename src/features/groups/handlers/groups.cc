// SPDX-License-Identifier: Apache-2.0
// Members of classic groups: join, sync, heartbeat, leave. What is decided where: group_requests.h says
// what needs no coordinator, groups.h the rest.
#include "features/groups/handlers/apis.h"
#include "features/groups/handlers/coordinator_call.h"
#include "server/common.h"

namespace ottla::server {

using coordinator::Groups;
using coordinator::Ticket;
using coordinator::Turn;

Task<protocol::JoinGroupResponse> handle_join_group(GroupContext context,
                                                    protocol::JoinGroupRequest request) {
    coordinator::normalize(context.version(), request);
    const ErrorCode code = coordinator::refusal(context.feature().settings(), request);
    if (code != ErrorCode::none) co_return coordinator::error_answer(request, code);
    auto decide = [who = joining_client(context), request](Groups& groups, Ticket ticket,
                                                           Turn turn) {
        groups.join(ticket, who, request, turn);
    };
    auto asking = ask_group<protocol::JoinGroupResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(request, response.error().code);
    co_return *std::move(response);
}

Task<protocol::SyncGroupResponse> handle_sync_group(GroupContext context,
                                                    protocol::SyncGroupRequest request) {
    const ErrorCode code = coordinator::refusal(context.version(), request);
    if (code != ErrorCode::none) co_return coordinator::error_answer(request, code);
    auto decide = [request](Groups& groups, Ticket ticket, Turn turn) {
        groups.sync(ticket, request, turn);
    };
    auto asking = ask_group<protocol::SyncGroupResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(request, response.error().code);
    co_return *std::move(response);
}

Task<protocol::HeartbeatResponse> handle_heartbeat(GroupContext context,
                                                   protocol::HeartbeatRequest request) {
    const ErrorCode code = coordinator::refusal(request);
    if (code != ErrorCode::none) co_return coordinator::error_answer(request, code);
    auto decide = [request](Groups& groups, Ticket ticket, Turn turn) {
        groups.heartbeat(ticket, request, turn);
    };
    auto asking = ask_group<protocol::HeartbeatResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(request, response.error().code);
    co_return *std::move(response);
}

Task<protocol::LeaveGroupResponse> handle_leave_group(GroupContext context,
                                                      protocol::LeaveGroupRequest request) {
    coordinator::normalize(context.version(), request);
    const ErrorCode code = coordinator::refusal(request);
    if (code != ErrorCode::none) co_return coordinator::error_answer(request, code);
    auto decide = [request](Groups& groups, Ticket ticket, Turn turn) {
        groups.leave(ticket, request, turn);
    };
    auto asking = ask_group<protocol::LeaveGroupResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(request, response.error().code);
    coordinator::fit_version(context.version(), *response);
    co_return *std::move(response);
}

}  // namespace ottla::server

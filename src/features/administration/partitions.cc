// SPDX-License-Identifier: Apache-2.0
// What administrators do with partitions: more of them, other leaders, other brokers. The active controller decides
// (controller/partitions.h, reassignments.h); the answer comes when it is committed and this node has applied it.
#include <fmt/format.h>

#include "base/printable.h"
#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;
using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

}  // namespace

Task<CreatePartitionsResponse> handle_create_partitions(Context context,
                                                        CreatePartitionsRequest request) {
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    CreatePartitionsResponse response = answer ? *answer : controller::refuse(request, answer.error());
    for (const auto& result : response.results) {
        if (result.error_code == 0) continue;
        context.log(LogLevel::info, fmt::format("CreatePartitions for topic {} from {} failed: {} "
                                                "{}",
                                                in_quotes(result.name), client_of(context),
                                                name_of(static_cast<ErrorCode>(result.error_code)),
                                                result.error_message.value_or("")));
    }
    co_return response;
}

Task<ElectLeadersResponse> handle_elect_leaders(Context context, ElectLeadersRequest request) {
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    co_return answer ? *answer : controller::refuse(request, answer.error());
}

Task<AlterPartitionReassignmentsResponse> handle_alter_partition_reassignments(
    Context context, AlterPartitionReassignmentsRequest request) {
    auto asking = context.ask_controller(std::move(request));
    co_return or_refusal(co_await std::move(asking));
}

Task<ListPartitionReassignmentsResponse> handle_list_partition_reassignments(
    Context context, ListPartitionReassignmentsRequest request) {
    auto asking = context.ask_controller(std::move(request));
    co_return or_refusal(co_await std::move(asking));
}

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
#include "client/group_kinds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "client/moving_leaders.h"
#include "protocol/alter_share_group_offsets.h"
#include "protocol/delete_share_group_offsets.h"
#include "protocol/describe_share_group_offsets.h"
#include "protocol/share_group_describe.h"
#include "protocol/streams_group_describe.h"

namespace ottla::client {

namespace {

using protocol::StreamsGroupDescribeResponse;

constexpr Duration kDeliveryTimeout = std::chrono::seconds(2);

std::unexpected<Error> mismatched_groups() {
    return fail(ErrorCode::malformed, "the response does not match the requested groups");
}

void add_details(const protocol::ShareGroupDescribeResponse::DescribedGroup& from,
                 DescribedGroup& group) {
    group.kind = GroupKind::share;
    group.assignor = from.assignor_name;
    for (size_t i = 0; i < from.members.size(); ++i) {
        for (const auto& topic : from.members[i].assignment.topic_partitions) {
            for (const int32_t index : topic.partitions)
                group.members[i].assigned.push_back({topic.topic_name, PartitionIndex{index}});
        }
    }
}

std::string tasks_text(const StreamsGroupDescribeResponse::Assignment& tasks,
                       std::string_view prefix) {
    std::string text;
    for (const auto& [role, list] :
         {std::pair("ACTIVE", &tasks.active_tasks), std::pair("STANDBY", &tasks.standby_tasks),
          std::pair("WARMUP", &tasks.warmup_tasks)}) {
        if (!list->empty()) text += fmt::format("{}{}: ", prefix, role);
        for (const auto& ids : *list)
            text += fmt::format("{}:[{}]; ", ids.subtopology_id, fmt::join(ids.partitions, ","));
    }
    return text;
}

void add_details(const StreamsGroupDescribeResponse::DescribedGroup& from, DescribedGroup& group) {
    group.kind = GroupKind::streams;
    group.assignor = from.assignor_name.value_or("");
    std::map<std::string, std::vector<std::string>> inputs;
    if (from.topology && from.topology->subtopologies) {
        group.topology_epoch = from.topology->epoch;
        std::set<std::string> internal;
        for (const auto& one : *from.topology->subtopologies) {
            inputs[one.subtopology_id] = one.source_topics;
            for (const auto& topic : one.state_changelog_topics) internal.insert(topic.name);
            for (const auto& topic : one.repartition_source_topics) {
                inputs[one.subtopology_id].push_back(topic.name);
                internal.insert(topic.name);
            }
            // A table's source topic may serve as its changelog.
            for (const std::string& topic : one.source_topics) internal.erase(topic);
        }
        group.internal_topics.assign(internal.begin(), internal.end());
    }
    for (size_t i = 0; i < from.members.size(); ++i) {
        DescribedGroup::Member& member = group.members[i];
        member.instance_id = from.members[i].instance_id;
        member.process = from.members[i].process_id;
        member.tasks = tasks_text(from.members[i].assignment, "");
        member.target_tasks = tasks_text(from.members[i].target_assignment, "TARGET-");
        for (const auto& ids : from.members[i].assignment.active_tasks) {
            for (const std::string& topic : inputs[ids.subtopology_id]) {
                for (const int32_t index : ids.partitions)
                    member.assigned.push_back({topic, PartitionIndex{index}});
            }
        }
    }
}

template <class Request>
Task<Result<DescribedGroup>> describe_group_once(Client& client, std::string id, Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::group, id, deadline));
    if (!coordinator.connection->version_of(Request::kApiKey)) {
        co_return fail(ErrorCode::unsupported_version,
                       "the broker does not support this kind of group");
    }
    Request request;
    request.group_ids = {id};
    CO_TRY(const auto response,
           co_await coordinator.connection->call(std::move(request), deadline));
    if (response.groups.size() != 1) co_return mismatched_groups();
    const auto& from = response.groups.front();
    CO_TRY_STATUS(check_group(id, from.error_code, from.error_message));
    DescribedGroup group{.id = id,
                         .state = from.group_state,
                         .coordinator = coordinator.id,
                         .endpoint = coordinator.endpoint,
                         .epoch = from.group_epoch,
                         .target_epoch = from.assignment_epoch,
                         .rebalance_causes = from.rebalance_causes};
    for (const auto& member : from.members) {
        group.members.push_back({.id = member.member_id,
                                 .client_id = member.client_id,
                                 .host = member.client_host,
                                 .epoch = member.member_epoch});
    }
    add_details(from, group);
    for (auto& member : group.members) std::ranges::sort(member.assigned);
    co_return group;
}

template <class Request>
Task<Result<DescribedGroup>> describe_with(Client& client, std::string id, Instant deadline) {
    auto attempt = [&] { return describe_group_once<Request>(client, id, deadline); };
    co_return co_await retry_while_moving(client, deadline, attempt);
}

Task<Result<DescribedGroup>> describe_kind(
    Client& client, Groups& groups, const std::string& id, GroupKind kind, Instant deadline) {
    if (kind == GroupKind::consumer) return groups.describe(id, deadline);
    if (kind == GroupKind::share)
        return describe_with<protocol::ShareGroupDescribeRequest>(client, id, deadline);
    return describe_with<protocol::StreamsGroupDescribeRequest>(client, id, deadline);
}

Task<Result<ShareOffsets>> read_share_offsets(Connection& connection,
                                              std::string group,
                                              bool of_delivery,
                                              Instant deadline) {
    protocol::DescribeShareGroupOffsetsRequest request;
    request.groups.push_back({group, std::nullopt});
    request.ottla_delivery = of_delivery;
    CO_TRY(const auto response, co_await connection.call(std::move(request), deadline));
    if (response.groups.size() != 1) co_return mismatched_groups();
    const auto& described = response.groups.front();
    ShareOffsets offsets;
    CO_TRY_STATUS(check_group(group, described.error_code, described.error_message));
    for (const auto& topic : described.topics) {
        for (const auto& one : topic.partitions) {
            CO_TRY_STATUS(check_group(group, one.error_code, one.error_message));
            offsets[{topic.topic_name, PartitionIndex{one.partition_index}}] = {
                one.start_offset,
                one.leader_epoch,
                one.lag,
                one.ottla_in_flight,
                one.ottla_redeliveries,
                {one.ottla_waiting_retry, one.ottla_waiting_delay, one.ottla_waiting_key}};
        }
    }
    co_return offsets;
}

Task<Result<ShareOffsets>> stored_share_offsets(Client& client,
                                                std::string group,
                                                Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::group, group, deadline));
    co_return co_await read_share_offsets(*coordinator.connection, group, false, deadline);
}

}  // namespace

std::string_view kind_name(GroupKind kind) {
    if (kind == GroupKind::consumer) return "consumer";
    return kind == GroupKind::share ? "share" : "streams";
}

Task<Result<DescribedGroup>> describe_group(Client& client,
                                            std::string group,
                                            std::optional<GroupKind> kind,
                                            Instant deadline) {
    Groups groups(client);
    auto first =
        co_await describe_kind(client, groups, group, kind.value_or(GroupKind::consumer), deadline);
    if (kind || first || first.error().code != ErrorCode::group_id_not_found) co_return first;
    for (const GroupKind other : {GroupKind::share, GroupKind::streams}) {
        auto result = co_await describe_kind(client, groups, group, other, deadline);
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        if (code != ErrorCode::group_id_not_found && code != ErrorCode::unsupported_version)
            co_return result;
    }
    co_return first;
}

Task<Result<ShareOffsets>> share_offsets(Client& client, std::string group, Instant deadline) {
    auto attempt = [&] { return stored_share_offsets(client, group, deadline); };
    CO_TRY(ShareOffsets offsets, co_await retry_while_moving(client, deadline, attempt));
    CO_TRY(const auto brokers, co_await client.brokers(deadline));
    for (const BrokerId broker : brokers) {
        const Instant soon = std::min(deadline, client.runtime().now() + kDeliveryTimeout);
        const auto connection = co_await client.broker(broker, soon);
        if (!connection) continue;
        const auto led = co_await read_share_offsets(**connection, group, true, soon);
        for (const auto& [partition, live] : led.value_or(ShareOffsets())) {
            const auto known = offsets.find(partition);
            if (known == offsets.end() || live.in_flight < 0) continue;
            known->second.in_flight = live.in_flight;
            known->second.redeliveries = live.redeliveries;
            known->second.waiting = live.waiting;
        }
    }
    co_return offsets;
}

Task<Status> alter_share_offsets(Client& client,
                                 std::string group,
                                 GroupOffsets offsets,
                                 Instant deadline) {
    protocol::AlterShareGroupOffsetsRequest request;
    request.group_id = group;
    for (const auto& [where, offset] : offsets) {
        if (request.topics.empty() || request.topics.back().topic_name != where.topic)
            request.topics.push_back({where.topic, {}});
        request.topics.back().partitions.push_back({where.partition.value(), offset.value()});
    }
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::group, group, deadline));
    CO_TRY(const auto response,
           co_await coordinator.connection->call(std::move(request), deadline));
    for (const auto& topic : response.responses) {
        for (const auto& one : topic.partitions)
            CO_TRY_STATUS(check_group(group, one.error_code,
                                      fmt::format("{}-{}", topic.topic_name, one.partition_index)));
    }
    co_return check_group(group, response.error_code, response.error_message);
}

Task<Result<std::map<std::string, ErrorCode>>> delete_share_offsets(Client& client,
                                                                    std::string group,
                                                                    std::vector<std::string> topics,
                                                                    Instant deadline) {
    protocol::DeleteShareGroupOffsetsRequest request;
    request.group_id = group;
    for (const std::string& topic : topics) request.topics.push_back({topic});
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::group, group, deadline));
    CO_TRY(const auto response,
           co_await coordinator.connection->call(std::move(request), deadline));
    CO_TRY_STATUS(check_group(group, response.error_code, response.error_message));
    std::map<std::string, ErrorCode> results;
    for (const auto& topic : response.responses)
        results[topic.topic_name] = static_cast<ErrorCode>(topic.error_code);
    co_return results;
}

}  // namespace ottla::client

// SPDX-License-Identifier: Apache-2.0
#include "client/groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/classic_protocol.h"
#include "client/coordinator_leaders.h"
#include "client/moving_leaders.h"
#include "protocol/consumer_group_describe.h"
#include "protocol/delete_groups.h"
#include "protocol/describe_groups.h"
#include "protocol/list_groups.h"
#include "protocol/offset_commit.h"
#include "protocol/offset_delete.h"
#include "protocol/offset_fetch.h"

namespace ottla::client {

namespace {

/// From 10 on offsets are asked for by topic id; names do for an administrator.
constexpr int16_t kLastWithNames = 9;
constexpr auto kNotFound = static_cast<int16_t>(ErrorCode::group_id_not_found);

}  // namespace

Status check_group(const std::string& group, int16_t wire, const std::optional<std::string>& why) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("group {}: {}{}{}", group, name_of(code), why ? ": " : "",
                                  why.value_or("")));
}

namespace {

std::vector<TopicPartition> partitions_of(
    const protocol::ConsumerGroupDescribeResponse::Assignment& assignment) {
    std::vector<TopicPartition> partitions;
    for (const auto& topic : assignment.topic_partitions) {
        for (const int32_t index : topic.partitions) {
            partitions.push_back({topic.topic_name, PartitionIndex{index}});
        }
    }
    std::ranges::sort(partitions);
    return partitions;
}

/// topic -> partitions, as requests have them.
std::map<std::string, std::vector<int32_t>> by_topic(
    const std::vector<TopicPartition>& partitions) {
    std::map<std::string, std::vector<int32_t>> topics;
    for (const TopicPartition& one : partitions) {
        topics[one.topic].push_back(one.partition.value());
    }
    return topics;
}

Task<Result<GroupOffsets>> committed_once(Client& client,
                                          std::string group,
                                          Instant deadline,
                                          CommitDetails* details) {
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::group, group, deadline));
    protocol::OffsetFetchRequest request;
    request.group_id = group;
    request.topics = std::nullopt;
    request.groups.emplace_back().group_id = group;
    request.groups.front().topics = std::nullopt;
    CO_TRY(const auto answer,
           co_await coordinator.connection->call(std::move(request), deadline, kLastWithNames));
    GroupOffsets offsets;
    const auto take = [&](const auto& topics) -> Status {
        for (const auto& topic : topics) {
            for (const auto& partition : topic.partitions) {
                TRY_STATUS(check_group(group, partition.error_code));
                if (partition.committed_offset < 0) continue;
                const TopicPartition where{topic.name, PartitionIndex{partition.partition_index}};
                offsets[where] = Offset{partition.committed_offset};
                if (details == nullptr) continue;
                details->metadata[where] = partition.metadata.value_or("");
                if (partition.committed_leader_epoch >= 0)
                    details->epochs[where] = partition.committed_leader_epoch;
            }
        }
        return {};
    };
    CO_TRY_STATUS(check_group(group, answer.error_code));
    CO_TRY_STATUS(take(answer.topics));
    for (const auto& one : answer.groups) {
        CO_TRY_STATUS(check_group(group, one.error_code));
        CO_TRY_STATUS(take(one.topics));
    }
    co_return offsets;
}

}  // namespace

bool ListedGroup::is_of_consumers() const {
    const bool reads = protocol_type.empty() || protocol_type == kConsumerProtocol;
    return reads && type != "share" && type != "streams";
}

Task<Result<std::vector<ListedGroup>>> Groups::list(Instant deadline, Status* completeness) {
    CoordinatorLeaders leaders(client_, Coordinated::group, deadline);
    CO_TRY(const auto responses,
           co_await leaders.list_all(protocol::ListGroupsRequest{}, completeness));
    std::vector<ListedGroup> groups;
    for (const auto& [broker, response] : responses) {
        for (const auto& group : response.groups) {
            groups.push_back({.id = group.group_id,
                              .protocol_type = group.protocol_type,
                              .type = group.group_type,
                              .state = group.group_state});
        }
    }
    std::ranges::sort(groups);
    groups.erase(std::ranges::unique(groups, {}, &ListedGroup::id).begin(), groups.end());
    co_return groups;
}

Task<Result<DescribedGroup>> Groups::describe(std::string group, Instant deadline) {
    auto as_new_kind = [&] { return describe_new_kind(group, deadline); };
    CO_TRY(auto found, co_await retry_while_moving(client_, deadline, as_new_kind));
    if (found) co_return *std::move(found);
    auto as_classic = [&] { return describe_classic(group, deadline); };
    co_return co_await retry_while_moving(client_, deadline, as_classic);
}

/// Nothing when the broker does not know the new protocol, or the group is none of its.
Task<Result<std::optional<DescribedGroup>>> Groups::describe_new_kind(std::string group,
                                                                      Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group, deadline));
    if (!coordinator.connection->version_of(protocol::ApiKey::consumer_group_describe))
        co_return std::nullopt;
    protocol::ConsumerGroupDescribeRequest request;
    request.group_ids = {group};
    CO_TRY(const auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    if (answer.groups.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the ConsumerGroupDescribe response does not match the requested groups");
    }
    const auto& told = answer.groups.front();
    const auto code = static_cast<ErrorCode>(told.error_code);
    if (code == ErrorCode::group_id_not_found || code == ErrorCode::unsupported_version) {
        co_return std::nullopt;
    }
    CO_TRY_STATUS(check_group(group, told.error_code, told.error_message));
    DescribedGroup described{.id = group,
                             .state = told.group_state,
                             .assignor = told.assignor_name,
                             .coordinator = coordinator.id,
                             .endpoint = coordinator.endpoint,
                             .epoch = told.group_epoch,
                             .target_epoch = told.assignment_epoch,
                             .members = {},
                             .rebalance_causes = told.rebalance_causes};
    for (const auto& member : told.members) {
        described.members.push_back(
            {.id = member.member_id,
             .instance_id = member.instance_id,
             .client_id = member.client_id,
             .host = member.client_host,
             .assigned = partitions_of(member.assignment),
             .target = partitions_of(member.target_assignment),
             .epoch = member.member_epoch,
             .is_of_new_kind =
                 member.member_type < 0 ? std::nullopt : std::optional(member.member_type == 1)});
    }
    co_return described;
}

Task<Result<DescribedGroup>> Groups::describe_classic(std::string group, Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group, deadline));
    protocol::DescribeGroupsRequest request;
    request.groups = {group};
    CO_TRY(const auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    if (answer.groups.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the DescribeGroups response does not match the requested groups");
    }
    const auto& told = answer.groups.front();
    CO_TRY_STATUS(check_group(group, told.error_code, told.error_message));
    // Older brokers have no error for it.
    if (told.group_state == "Dead") {
        co_return std::unexpected(check_group(group, kNotFound, std::nullopt).error());
    }
    DescribedGroup described{.id = group,
                             .state = told.group_state,
                             .assignor = told.protocol_data,
                             .coordinator = coordinator.id,
                             .endpoint = coordinator.endpoint,
                             .epoch = {},
                             .target_epoch = {},
                             .members = {},
                             .rebalance_causes = told.rebalance_causes};
    for (const auto& member : told.members) {
        described.members.push_back({.id = member.member_id,
                                     .instance_id = member.group_instance_id,
                                     .client_id = member.client_id,
                                     .host = member.client_host,
                                     .assigned = read_assignment(member.member_assignment),
                                     .target = {},
                                     .epoch = {},
                                     .is_of_new_kind = {}});
    }
    co_return described;
}

Task<Result<GroupOffsets>> Groups::committed(std::string group,
                                             Instant deadline,
                                             CommitDetails* details) {
    auto attempt = [&] { return committed_once(client_, group, deadline, details); };
    co_return co_await retry_while_moving(client_, deadline, attempt);
}

Task<Status> Groups::commit(std::string group,
                            GroupOffsets offsets,
                            Instant deadline,
                            CommitAs as) {
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group, deadline));
    protocol::OffsetCommitRequest request;
    request.group_id = group;
    request.member_id = as.member_id;
    request.generation_id_or_member_epoch = as.generation;
    for (const auto& [partition, offset] : offsets) {
        if (request.topics.empty() || request.topics.back().name != partition.topic) {
            request.topics.emplace_back().name = partition.topic;
        }
        request.topics.back().partitions.push_back({.partition_index = partition.partition.value(),
                                                    .committed_offset = offset.value(),
                                                    .committed_metadata = as.metadata});
    }
    CO_TRY(const auto answer,
           co_await coordinator.connection->call(std::move(request), deadline, kLastWithNames));
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            CO_TRY_STATUS(check_group(group, partition.error_code,
                                      fmt::format("{}-{}", topic.name, partition.partition_index)));
        }
    }
    co_return Status{};
}

Task<Status> Groups::remove(std::string group, Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group, deadline));
    protocol::DeleteGroupsRequest request;
    request.groups_names = {group};
    CO_TRY(const auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    for (const auto& result : answer.results) {
        CO_TRY_STATUS(check_group(group, result.error_code, result.error_message));
    }
    co_return Status{};
}

Task<Result<std::map<TopicPartition, ErrorCode>>> Groups::forget_offsets(
    std::string group, std::vector<TopicPartition> which, Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client_.coordinator(Coordinated::group, group, deadline));
    protocol::OffsetDeleteRequest request;
    request.group_id = group;
    for (const auto& [name, indexes] : by_topic(which)) {
        auto& topic = request.topics.emplace_back();
        topic.name = name;
        for (const int32_t index : indexes) topic.partitions.push_back({.partition_index = index});
    }
    CO_TRY(const auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    CO_TRY_STATUS(check_group(group, answer.error_code));
    std::map<TopicPartition, ErrorCode> results;
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            results[{topic.name, PartitionIndex{partition.partition_index}}] =
                static_cast<ErrorCode>(partition.error_code);
        }
    }
    co_return results;
}

}  // namespace ottla::client

// SPDX-License-Identifier: Apache-2.0
#include "features/groups/group_requests.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/groups/group_settings.h"
#include "features/groups/membership.h"

namespace ottla::coordinator {

void normalize(int16_t version, protocol::JoinGroupRequest& request) {
    // Version 0 knew one timeout for both.
    if (version == 0) request.rebalance_timeout_ms = request.session_timeout_ms;
}

void normalize(int16_t version, protocol::LeaveGroupRequest& request) {
    if (version <= 2) request.members = {{.member_id = request.member_id}};
}

ErrorCode refusal(const GroupSettings& settings, const protocol::JoinGroupRequest& request) {
    if (request.group_id.empty()) return ErrorCode::invalid_group_id;
    if (request.session_timeout_ms < settings.min_session_timeout_ms ||
        request.session_timeout_ms > settings.max_session_timeout_ms) {
        return ErrorCode::invalid_session_timeout;
    }
    return ErrorCode::none;
}

ErrorCode refusal(int16_t version, const protocol::SyncGroupRequest& request) {
    if (version >= 5 && (!request.protocol_type || !request.protocol_name)) {
        return ErrorCode::inconsistent_group_protocol;
    }
    return request.group_id.empty() ? ErrorCode::invalid_group_id : ErrorCode::none;
}

ErrorCode refusal(const protocol::HeartbeatRequest& request) {
    return request.group_id.empty() ? ErrorCode::invalid_group_id : ErrorCode::none;
}

ErrorCode refusal(const protocol::LeaveGroupRequest& request) {
    return request.group_id.empty() ? ErrorCode::invalid_group_id : ErrorCode::none;
}

namespace {

bool is_blank(const std::optional<std::string>& text) {
    return text && text->find_first_not_of(" \t\r\n") == std::string::npos;
}

Status invalid(std::string_view why) { return fail(ErrorCode::invalid_request, std::string(why)); }

Status check_ids(int16_t version, const protocol::ConsumerGroupHeartbeatRequest& request) {
    // Since KIP-1082 the client makes its own id; before, it did not have one when it joined.
    const bool has_id =
        version >= 1 || request.member_epoch > 0 || request.member_epoch == kLeaveEpoch;
    if (has_id && is_blank(request.member_id)) return invalid("MemberId can't be empty.");
    if (is_blank(request.group_id)) return invalid("GroupId can't be empty.");
    if (is_blank(request.instance_id)) return invalid("InstanceId can't be empty.");
    if (is_blank(request.rack_id)) return invalid("RackId can't be empty.");
    return {};
}

Status check_joining(const protocol::ConsumerGroupHeartbeatRequest& request) {
    if (request.rebalance_timeout_ms == -1) {
        return invalid("RebalanceTimeoutMs must be provided in first request.");
    }
    if (!request.topic_partitions || !request.topic_partitions->empty()) {
        return invalid("TopicPartitions must be empty when (re-)joining.");
    }
    if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
        return invalid(
            "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when "
            "(re-)joining.");
    }
    return {};
}

}  // namespace

Status refusal(const GroupSettings& settings,
               int16_t version,
               const protocol::ConsumerGroupHeartbeatRequest& request) {
    TRY_STATUS(check_ids(version, request));
    if (request.member_epoch == 0) TRY_STATUS(check_joining(request));
    if (request.member_epoch == kAwayEpoch && !request.instance_id) {
        return invalid("InstanceId can't be null.");
    }
    if (request.member_epoch < kAwayEpoch) return invalid("MemberEpoch is invalid.");
    const std::vector<std::string>& known = settings.consumer.assignors;
    const auto& wanted = request.server_assignor;
    if (!wanted || std::ranges::find(known, *wanted) != known.end()) return {};
    return fail(ErrorCode::unsupported_assignor,
                fmt::format("ServerAssignor {} is not supported. Supported assignors: {}.", *wanted,
                            fmt::join(known, ", ")));
}

protocol::ConsumerGroupHeartbeatResponse error_answer(const Error& why) {
    return {.error_code = wire_code(why.code), .error_message = why.detail};
}

protocol::JoinGroupResponse error_answer(const protocol::JoinGroupRequest& request,
                                         ErrorCode code) {
    protocol::JoinGroupResponse response;
    response.error_code = wire_code(code);
    response.member_id = request.member_id;
    return response;
}

protocol::SyncGroupResponse error_answer(const protocol::SyncGroupRequest&, ErrorCode code) {
    return {.error_code = wire_code(code)};
}

protocol::HeartbeatResponse error_answer(const protocol::HeartbeatRequest&, ErrorCode code) {
    if (code == ErrorCode::coordinator_load_in_progress) return {};
    return {.error_code = wire_code(code)};
}

protocol::LeaveGroupResponse error_answer(const protocol::LeaveGroupRequest&, ErrorCode code) {
    return {.error_code = wire_code(code)};
}

namespace {

/// Every partition of the request with the same code.
template <class Response, class Request>
void fail_partitions(Response& response, const Request& request, ErrorCode code) {
    for (const auto& topic : request.topics) {
        auto& answer = response.topics.emplace_back();
        answer.name = topic.name;
        if constexpr (requires { topic.topic_id; }) answer.topic_id = topic.topic_id;
        for (const auto& partition : topic.partitions) {
            answer.partitions.push_back({partition.partition_index, wire_code(code)});
        }
    }
}

}  // namespace

protocol::OffsetCommitResponse error_answer(const protocol::OffsetCommitRequest& request,
                                            ErrorCode code) {
    protocol::OffsetCommitResponse response;
    fail_partitions(response, request, code);
    return response;
}

protocol::TxnOffsetCommitResponse error_answer(const protocol::TxnOffsetCommitRequest& request,
                                               ErrorCode code) {
    protocol::TxnOffsetCommitResponse response;
    fail_partitions(response, request, code);
    return response;
}

protocol::OffsetDeleteResponse error_answer(const protocol::OffsetDeleteRequest&, ErrorCode code) {
    return {.error_code = wire_code(code)};
}

void fit_version(int16_t version, protocol::LeaveGroupResponse& response) {
    if (version > 2 || response.members.empty()) return;
    if (response.error_code == 0) response.error_code = response.members.front().error_code;
}

}  // namespace ottla::coordinator

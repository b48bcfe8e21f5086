// SPDX-License-Identifier: Apache-2.0
// The heartbeat and describe APIs of share groups and streams groups. As in Kafka they are always
// advertised, and respond with UNSUPPORTED_VERSION until their feature is finalized.
#include <fmt/format.h>

#include "base/settings/groups.h"
#include "config/topic_config.h"
#include "features/groups/handlers/coordinator_call.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/streams/internal_topic_creator.h"
#include "protocol/share_group_describe.h"
#include "protocol/streams_group_describe.h"
#include "protocol/streams_group_topology_description_update.h"
#include "server/api_row.h"
#include "server/common.h"
#include "server/repeats.h"

namespace ottla::server {

namespace {

using coordinator::error_response;
using coordinator::Groups;
using coordinator::Ticket;
using coordinator::Turn;
using ShareDescription = protocol::ShareGroupDescribeResponse::DescribedGroup;
using StreamsDescription = protocol::StreamsGroupDescribeResponse::DescribedGroup;

/// The topology_description_status for a group without a stored description (KIP-1331).
constexpr int8_t kDescriptionNotStored = 1;

Status check_streams_enabled(const Context& context) {
    const auto protocols = context.settings().list(setting::kGroupCoordinatorRebalanceProtocols);
    if (std::ranges::count(protocols, "streams") != 0)
        return check_finalized(context, "streams.version");
    return fail(ErrorCode::unsupported_version,
                "group.coordinator.rebalance.protocols does not include streams.");
}

Status check_may_describe(const Context& context,
                          const std::set<std::string>& topics,
                          Audited audited) {
    for (const std::string& topic : topics) {
        if (!context.may(security::Operation::describe, security::ResourceType::topic, topic,
                         audited))
            return std::unexpected(controller::not_authorized(security::ResourceType::topic));
    }
    return {};
}

Status check_heartbeat(const Context& context,
                       const protocol::ShareGroupHeartbeatRequest& request) {
    TRY_STATUS(check_finalized(context, "share.version"));
    if (const auto& names = request.subscribed_topic_names) {
        const std::set<std::string> topics(names->begin(), names->end());
        TRY_STATUS(check_may_describe(context, topics, Audited::always));
    }
    return coordinator::validate_heartbeat(request);
}

Status check_heartbeat(const Context& context,
                       const protocol::StreamsGroupHeartbeatRequest& request) {
    TRY_STATUS(check_streams_enabled(context));
    if (request.topology) {
        const std::set<std::string> topics =
            coordinator::all_topics(request.topology->subtopologies);
        for (const std::string& topic : topics) {
            if (is_valid_topic_name(topic) && !broker::is_internal_topic(topic)) continue;
            return fail(ErrorCode::streams_invalid_topology,
                        fmt::format("A topology cannot use the topic name '{:.300}'.", topic));
        }
        TRY_STATUS(check_may_describe(context, topics, Audited::always));
    }
    return coordinator::validate_heartbeat(request);
}

template <class Outcome, class Request>
Task<Result<Outcome>> heartbeat(GroupContext context, Request request) {
    CO_TRY_STATUS(check_heartbeat(context, request));
    std::string group = request.group_id;
    auto decide = [caller = joining_client(context), held = std::move(request)](
                      coordinator::HostedGroups& groups, Ticket ticket, Turn step) {
        groups.on_heartbeat(ticket, caller, held, step);
    };
    co_return co_await ask_group<Outcome>(context, std::move(group), std::move(decide));
}

Task<protocol::ShareGroupHeartbeatResponse> handle_share_heartbeat(
    GroupContext context, protocol::ShareGroupHeartbeatRequest request) {
    using Response = protocol::ShareGroupHeartbeatResponse;
    auto result = co_await heartbeat<coordinator::ShareHeartbeatResult>(context, request);
    if (!result) co_return error_response<Response>(result.error());
    if (result->should_initialize) co_await initialize_share_state(context, request.group_id);
    co_return static_cast<Response&&>(*result);
}

Task<protocol::StreamsGroupHeartbeatResponse> handle_streams_heartbeat(
    GroupContext context, protocol::StreamsGroupHeartbeatRequest request) {
    using Response = protocol::StreamsGroupHeartbeatResponse;
    auto result = co_await heartbeat<coordinator::StreamsHeartbeatResult>(context, request);
    if (!result) co_return error_response<Response>(result.error());
    if (auto& statuses = result->status; statuses && !result->missing_topics.empty()) {
        const std::string failure = context.feature().internal_topics().create(
            context, request.group_id, result->missing_topics);
        constexpr auto kMissing =
            static_cast<int8_t>(coordinator::StreamsStatus::missing_internal_topics);
        for (auto& status : *statuses) {
            if (status.status_code == kMissing && !failure.empty())
                status.status_detail += "; " + failure;
        }
    }
    co_return static_cast<Response&&>(*result);
}

std::set<std::string> topics_in(const ShareDescription& group) {
    std::set<std::string> topics;
    for (const auto& member : group.members) {
        for (const auto& topic : member.assignment.topic_partitions)
            topics.insert(topic.topic_name);
    }
    return topics;
}

std::set<std::string> topics_in(const StreamsDescription& group) {
    if (!group.topology || !group.topology->subtopologies) return {};
    return coordinator::all_topics(*group.topology->subtopologies);
}

Status check_describe(const Context& context, const std::string& group, bool is_share) {
    TRY_STATUS(is_share ? check_finalized(context, "share.version")
                        : check_streams_enabled(context));
    if (!context.may(security::Operation::describe, security::ResourceType::group, group))
        return std::unexpected(controller::not_authorized(security::ResourceType::group));
    if (group.empty()) return fail(ErrorCode::invalid_group_id, "The group id is empty.");
    return {};
}

template <class Request>
Task<typename Request::Response> handle_describe(GroupContext context, Request request) {
    using Description = Request::Response::DescribedGroup;
    constexpr bool kIsShare = std::is_same_v<Description, ShareDescription>;
    typename Request::Response response;
    Repeats<std::string>().thin_out(request.group_ids);
    for (const std::string& id : request.group_ids) {
        auto decide = [id](Groups& groups, Ticket ticket, Turn step) {
            if constexpr (kIsShare) {
                groups.describe_share(ticket, id, step);
            } else {
                groups.describe_streams(ticket, id, step);
            }
        };
        Description& group = response.groups.emplace_back();
        Status status = check_describe(context, id, kIsShare);
        if (status) {
            auto result = co_await ask_group<Description>(context, id, decide);
            group = result ? *std::move(result) : error_response<Description>(result.error());
            status = check_may_describe(context, topics_in(group), Audited::if_denied);
        }
        if (!status) group = error_response<Description>(status.error());
        group.group_id = id;
        if (group.error_code != 0) continue;
        if (request.include_authorized_operations)
            group.authorized_operations = context.operations(security::ResourceType::group, id);
        if constexpr (!kIsShare) {
            if (request.include_topology_description)
                group.topology_description_status = kDescriptionNotStored;
        }
    }
    co_return response;
}

using DescriptionUpdate = protocol::StreamsGroupTopologyDescriptionUpdateRequest;

/// Kafka responds the same unless a plugin stores the descriptions. No heartbeat requests one.
Task<DescriptionUpdate::Response> handle_description_update(GroupContext /*context*/,
                                                            DescriptionUpdate /*request*/) {
    co_return error_response<DescriptionUpdate::Response>(
        {ErrorCode::unsupported_version, "This broker does not store topology descriptions."});
}

}  // namespace

Status check_finalized(const Context& context, std::string_view feature) {
    if (context.image().feature(feature) >= 1) return {};
    return fail(ErrorCode::unsupported_version,
                fmt::format("The cluster has not enabled {}; see `ottla feature`.", feature));
}

std::span<const ApiHandler> heartbeat_group_apis() {
    constexpr auto kRead = kTableChecks<security::Operation::read, security::ResourceType::group>;
    constexpr auto kDescribe =
        kHandlerChecks<security::Operation::describe, security::ResourceType::group>;
    static constexpr ApiHandler kRows[] = {
        row<handle_share_heartbeat>(1, 1, Flow::pipelined, kRead),
        row<handle_describe<protocol::ShareGroupDescribeRequest>>(1, 1, Flow::pipelined, kDescribe),
        row<handle_streams_heartbeat>(0, 1, Flow::pipelined, kRead),
        row<handle_describe<protocol::StreamsGroupDescribeRequest>>(0, 1, Flow::pipelined,
                                                                    kDescribe),
        row<handle_description_update>(0, 0, Flow::pipelined, kRead),
    };
    return kRows;
}

}  // namespace ottla::server

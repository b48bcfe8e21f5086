// SPDX-License-Identifier: Apache-2.0
// ShareFetch and ShareAcknowledge: between their wire formats and a ShareRequest.
#include "features/share/handlers/share_request.h"
#include "protocol/share_acknowledge.h"
#include "protocol/share_fetch.h"
#include "server/api_row.h"
#include "server/charge.h"
#include "server/connection_memory.h"
#include "server/leader_hints.h"

namespace ottla::share {

namespace {

using protocol::ShareAcknowledgeRequest;
using protocol::ShareAcknowledgeResponse;
using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;

constexpr int8_t kRecordLimitMode = 1;
/// A parked fetch holds request memory. One that starts while that is short waits at most this long.
constexpr int32_t kCrowdedMaxWaitMs = 500;

template <class Request>
SessionRequest session_of(const Request& request) {
    return {.member = {request.group_id.value_or(""), request.member_id.value_or("")},
            .epoch = request.share_session_epoch,
            .is_fetch = Request::kApiKey == protocol::ApiKey::share_fetch};
}

template <class Request>
Status read_partitions(const Request& request, ShareRequest& steps) {
    TRY_STATUS(steps.check_member());
    for (const auto& topic : request.topics) {
        for (const auto& named : topic.partitions) {
            TRY(PartitionWork* const one,
                steps.add({topic.topic_id, PartitionIndex{named.partition_index}}));
            one->is_named = true;
            for (const auto& batch : named.acknowledgement_batches) {
                if (!one->acknowledged) break;
                one->acknowledged = append_acknowledgements(
                    one->acknowledgements, Offset{batch.first_offset}, Offset{batch.last_offset},
                    batch.acknowledge_types, request.is_renew_ack);
            }
            if (!one->acknowledged) one->acknowledgements.clear();
        }
    }
    return {};
}

Status read_fetch(const ShareFetchRequest& request, ShareRequest& steps) {
    TRY_STATUS(read_partitions(request, steps));
    const bool wants_records = request.max_bytes != 0 || request.min_bytes != 0 ||
                               request.max_records != 0 || request.max_wait_ms != 0;
    if (request.is_renew_ack && wants_records) {
        return fail(ErrorCode::invalid_request,
                    "a request that renews locks must have 0 for MaxBytes, MinBytes, MaxRecords "
                    "and MaxWaitMs");
    }
    if (request.share_acquire_mode != 0 && request.share_acquire_mode != kRecordLimitMode) {
        return fail(ErrorCode::invalid_request, "the acquire mode is unknown");
    }
    for (const auto& topic : request.forgotten_topics_data) {
        for (const int32_t index : topic.partitions) {
            TRY(PartitionWork* const one, steps.add({topic.topic_id, PartitionIndex{index}}));
            one->is_forgotten = request.share_session_epoch != kOpeningEpoch;
        }
    }
    return {};
}

broker::FetchLimits limits_of(const ShareContext& context, const ShareFetchRequest& request) {
    const bool is_crowded =
        context.frontend().memory().requests(broker::RequestClass::fetch).is_crowded();
    const int32_t wait_ms =
        std::clamp(request.max_wait_ms, 0, is_crowded ? kCrowdedMaxWaitMs : INT32_MAX);
    return {.min_bytes = static_cast<size_t>(std::max(request.min_bytes, 0)),
            .max_bytes = std::min(static_cast<size_t>(std::max(request.max_bytes, 1)),
                                  context.feature().max_response_bytes()),
            .deadline = context.runtime().now() + std::chrono::milliseconds(wait_ms)};
}

FetchBudget budget_of(const ShareFetchRequest& request) {
    FetchBudget budget{.records = request.max_records,
                       .is_exact = request.share_acquire_mode == kRecordLimitMode};
    if (!budget.is_exact) budget.range_size = request.batch_size;
    return budget;
}

/// Appends the entry of a partition, whose error is `status`.
template <class Response>
auto& add_result(const ShareContext& context,
                 const PartitionKey& key,
                 const Status& status,
                 Response& response) {
    if (response.responses.empty() || response.responses.back().topic_id != key.topic_id) {
        response.responses.emplace_back().topic_id = key.topic_id;
    }
    auto& result = response.responses.back().partitions.emplace_back();
    result.partition_index = key.index.value();
    if (status) return result;
    result.error_code = wire_code(status.error().code);
    result.error_message = status.error().detail;
    if (status.error().code == ErrorCode::not_leader_or_follower) {
        result.current_leader = {kNoBroker.value(), kNoLeaderEpoch.value()};
        server::add_leader_hint(context, context.image().topic(key.topic_id), key.index, result,
                                response);
    }
    return result;
}

void add_fetch_results(const ShareContext& context,
                       ShareRequest& steps,
                       ShareFetchResponse& response) {
    for (auto& [key, one] : steps.partitions()) {
        const bool has_fetch_result =
            (one.is_named && one.is_fetched) || !one.fetched || !one.records.empty();
        if (!has_fetch_result && !one.acknowledges()) continue;
        auto& result = add_result(context, key, one.fetched, response);
        if (!one.acknowledged) {
            result.acknowledge_error_code = wire_code(one.acknowledged.error().code);
            result.acknowledge_error_message = one.acknowledged.error().detail;
        }
        result.records = std::move(one.records);
        for (const AcquiredRange& range : one.taken.ranges) {
            result.acquired_records.push_back(
                {range.first.value(), range.end.value() - 1, range.deliveries});
        }
    }
}

Task<ShareFetchResponse> handle_share_fetch(ShareContext context, ShareFetchRequest request) {
    ShareRequest steps(context, session_of(request));
    const broker::FetchLimits limits = limits_of(context, request);
    const bool fetches = request.share_session_epoch != kClosingEpoch && request.max_records > 0 &&
                         request.max_bytes > 0;
    Status begun = read_fetch(request, steps);
    if (begun) begun = co_await steps.begin(fetches);
    if (!begun) {
        // Clients retry this error at once, so it is delayed.
        if (begun.error().code == ErrorCode::share_session_limit_reached &&
            !context.session.is_gone) {
            auto gone = context.session.gone.wait();
            (void)co_await with_deadline(context.runtime(), gone, limits.deadline);
        }
        co_return controller::refuse(request, begun.error());
    }
    co_await steps.acknowledge();
    const Duration throttle = co_await steps.fetch(limits, budget_of(request));
    ShareFetchResponse response;
    response.throttle_time_ms = server::to_milliseconds(throttle);
    response.acquisition_lock_timeout_ms = steps.lock_timeout_ms();
    add_fetch_results(context, steps, response);
    co_return response;
}

Task<ShareAcknowledgeResponse> handle_share_acknowledge(ShareContext context,
                                                        ShareAcknowledgeRequest request) {
    ShareRequest steps(context, session_of(request));
    Status begun = read_partitions(request, steps);
    if (begun) begun = co_await steps.begin(/*fetches=*/false);
    if (!begun) co_return controller::refuse(request, begun.error());
    co_await steps.acknowledge();
    ShareAcknowledgeResponse response;
    response.acquisition_lock_timeout_ms = steps.lock_timeout_ms();
    for (const auto& [key, one] : steps.partitions()) {
        if (one.acknowledges()) add_result(context, key, one.acknowledged, response);
    }
    co_return response;
}

}  // namespace

std::span<const server::ApiHandler> share_delivery_apis() {
    // Their group id may be null, so ShareRequest validates and authorizes it.
    constexpr auto kRead =
        server::kHandlerChecks<security::Operation::read, security::ResourceType::group>;
    static constexpr server::ApiHandler kRows[] = {
        server::row<handle_share_fetch>(1, 2, server::Flow::one_at_a_time, kRead),
        server::row<handle_share_acknowledge>(1, 2, server::Flow::one_at_a_time, kRead),
    };
    return kRows;
}

}  // namespace ottla::share

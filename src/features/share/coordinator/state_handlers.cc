// SPDX-License-Identifier: Apache-2.0
// The APIs of the share coordinator. They have one shape: a group, its partitions, a result for each.
#include "features/share/coordinator/share_coordinators.h"
#include "protocol/delete_share_group_state.h"
#include "protocol/initialize_share_group_state.h"
#include "protocol/read_share_group_state.h"
#include "protocol/read_share_group_state_summary.h"
#include "protocol/write_share_group_state.h"
#include "server/api_row.h"

namespace ottla::share {

namespace {

using StateContext = server::FeatureContext<ShareCoordinators>;
using StateResults = std::vector<Result<StoredState>>;

/// Of one request. The rest waits, so that its size does not decide how many coroutines run.
constexpr size_t kMaxConcurrentKeys = 1000;

/// `requests` lack their group.
Task<StateResults> serve_all(StateContext context,
                             std::string group,
                             std::vector<StateRequest> requests) {
    if (!context.may_cluster(security::Operation::cluster_action)) {
        co_return StateResults(
            requests.size(),
            std::unexpected(controller::not_authorized(security::ResourceType::cluster)));
    }
    context.exempt_from_request_quota();
    StateResults results;
    while (results.size() < requests.size()) {
        std::vector<Task<Result<StoredState>>> calls;
        for (size_t i = results.size(); i < requests.size() && calls.size() < kMaxConcurrentKeys;
             ++i) {
            requests[i].key.group = group;
            calls.push_back(context.feature().serve(std::move(requests[i])));
        }
        StateResults some = co_await when_all(context.runtime(), std::move(calls));
        for (Result<StoredState>& one : some) results.push_back(std::move(one));
    }
    co_return results;
}

template <class Request, StateOperation Operation>
Task<typename Request::Response> handle_state(StateContext context, Request request) {
    typename Request::Response response;
    std::vector<StateRequest> requests;
    for (const auto& topic : request.topics) {
        // Kafka gives an empty response to a request with an empty part.
        if (topic.partitions.empty() || request.group_id.empty()) co_return response;
        for (const auto& one : topic.partitions) {
            requests.push_back({Operation,
                                {{}, {topic.topic_id, PartitionIndex{one.partition}}},
                                state_from(one)});
        }
    }
    const StateResults results = co_await serve_all(context, request.group_id, std::move(requests));
    auto next = results.begin();
    for (const auto& topic : request.topics) {
        response.results.emplace_back().topic_id = topic.topic_id;
        for (const auto& one : topic.partitions) {
            auto& out = response.results.back().partitions.emplace_back();
            out.partition = one.partition;
            const Result<StoredState>& result = *next++;
            if (result) {
                copy_state(*result, out);
            } else {
                out.error_code = wire_code(result.error().code);
                out.error_message = result.error().detail;
            }
        }
    }
    co_return response;
}

/// The handler authorizes, because the error belongs to each partition.
template <class Request, StateOperation Operation>
constexpr server::ApiHandler state_row(int16_t max_version) {
    return server::row<handle_state<Request, Operation>>(
        0, max_version, server::Flow::pipelined,
        server::kHandlerChecks<security::Operation::cluster_action,
                               security::ResourceType::cluster>);
}

}  // namespace

std::span<const server::ApiHandler> share_state_apis() {
    static constexpr server::ApiHandler kRows[] = {
        state_row<protocol::InitializeShareGroupStateRequest, StateOperation::initialize>(0),
        state_row<protocol::ReadShareGroupStateRequest, StateOperation::read>(0),
        state_row<protocol::WriteShareGroupStateRequest, StateOperation::write>(1),
        state_row<protocol::DeleteShareGroupStateRequest, StateOperation::remove>(0),
        state_row<protocol::ReadShareGroupStateSummaryRequest, StateOperation::read_summary>(1),
    };
    return kRows;
}

}  // namespace ottla::share

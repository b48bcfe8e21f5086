// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/loopback.h"
#include "base/printable.h"
#include "client/mirrors.h"
#include "contracts/console_calls.h"
#include "contracts/health_report.h"
#include "features/administration/administration.h"
#include "features/administration/apis.h"
#include "features/administration/clients.h"
#include "server/common.h"
#include "shard/controller_client.h"
#include "web/forwarded_calls.h"

namespace ottla::server {

namespace {
constexpr int8_t kBrokers = 1;
constexpr int8_t kControllers = 2;

void list_brokers(const Context& context,
                  bool with_fenced,
                  protocol::DescribeClusterResponse& response) {
    response.controller_id = some_live_broker(context);
    for (const auto& [id, broker] : context.image().brokers) {
        if (broker->fenced && !with_fenced) continue;
        const auto endpoint = endpoint_for(context, *broker);
        if (!endpoint) continue;
        response.brokers.push_back(
            {id.value(), endpoint->host, endpoint->port, broker->rack, broker->fenced});
    }
}

/// Whoever asks a controller speaks to the active one from then on.
void list_controllers(const Context& context, protocol::DescribeClusterResponse& response) {
    response.controller_id = context.office->active_controller().value();
    for (const auto& [id, controller] : context.image().controllers) {
        for (const metadata::ListenerEndpoint& at : controller->endpoints) {
            if (at.listener != context.session.listener) continue;
            const bool dialled = id == context.node().id && context.node().auto_advertise &&
                                 context.image().controllers.size() == 1;
            const Endpoint endpoint = dialled ? context.session.local : Endpoint{at.host, at.port};
            response.brokers.push_back({id.value(), endpoint.host, endpoint.port, {}, false});
        }
    }
}

/// By their inter-broker addresses. Their loopback addresses mean nothing on this machine.
std::vector<int32_t> brokers_on_other_machines(const Context& context) {
    const std::string listener = broker::peer_listeners(context.node().settings).broker;
    const metadata::Broker* const self = context.image().broker(context.node().id);
    const metadata::ListenerEndpoint* const own = self ? self->endpoint(listener) : nullptr;
    std::vector<int32_t> ids;
    for (const auto& [id, broker] : context.image().brokers) {
        const metadata::ListenerEndpoint* const other = broker->endpoint(listener);
        if (own == nullptr || other == nullptr) continue;
        if (other->host != own->host && !is_loopback_host(other->host)) ids.push_back(id.value());
    }
    return ids;
}

bool may_see_faults(const Context& context) {
    return context.may_cluster(security::Operation::describe, Audited::never) ||
           context.may_cluster(security::Operation::cluster_action, Audited::never);
}

void add_own_view(const Context& context,
                  broker::NodeReport report,
                  protocol::DescribeClusterResponse& response) {
    response.ottla_node_id = context.node().id.value();
    response.ottla_active_controller = report.active_controller.value();
    response.ottla_quorum_epoch = report.quorum_epoch.value();
    response.ottla_metadata_end = report.metadata_end.value();
    const std::string& peer = context.session.peer.host;
    if (is_loopback_host(peer) || peer == context.session.local.host) {
        response.ottla_remote_brokers = brokers_on_other_machines(context);
    }
    if (!may_see_faults(context)) return;
    response.ottla_problems = std::move(report.problems);
    std::vector<int32_t> hidden;
    for (const auto& [id, broker] : context.image().brokers) {
        if (!broker->fenced && !endpoint_for(context, *broker)) hidden.push_back(id.value());
    }
    if (context.office == nullptr && !hidden.empty()) {
        response.ottla_problems.push_back(
            fmt::format("clients of listener {} cannot reach the brokers that do not have it: {}",
                        context.session.listener, fmt::join(hidden, ", ")));
    }
    for (const broker::NodeReport::Voter& voter : report.voters) {
        response.ottla_voters.push_back(
            {voter.id.value(), voter.address.host, voter.address.port, voter.directory});
    }
}

/// Unlike the other calls, these come from clients.
Task<broker::ConsoleResult> serve_mirror_command(Context context, broker::ConsoleCall call) {
    const bool alters = call.name == client::kAlterMirrors;
    if (!context.may_cluster(alters ? security::Operation::alter : security::Operation::describe))
        co_return web::forwarded_result(
            fail(ErrorCode::cluster_authorization_failed,
                 fmt::format("this needs {} on the cluster", alters ? "Alter" : "Describe")));
    call.user = context.session.principal;
    call.client_host = context.session.peer.host;
    co_return co_await AdminContext(context).feature().console().serve_forwarded(std::move(call));
}

template <class Response>
void log_voter_change(const Context& context,
                      int32_t voter,
                      std::string_view done,
                      const Response& response) {
    const bool is_done = response.error_code == 0;
    context.log(LogLevel::info,
                fmt::format("node {} {}{} the voters of the metadata quorum, requested by {}{}",
                            voter, is_done ? "" : "not ", done, client_of(context),
                            is_done ? "" : ": " + response.error_message.value_or("")));
}

}  // namespace

Task<protocol::DescribeClusterResponse> handle_describe_cluster(
    Context context, protocol::DescribeClusterRequest request) {
    protocol::DescribeClusterResponse response;
    if (!request.console_call.name.empty()) {
        const std::string& name = request.console_call.name;
        if (context.office == nullptr &&
            (name == client::kAlterMirrors || name == client::kDescribeMirrors)) {
            response.console_result =
                co_await serve_mirror_command(context, std::move(request.console_call));
        } else if (context.office == nullptr && context.session.is_on_node_listener &&
                   context.may_cluster(security::Operation::cluster_action)) {
            broker::ConsoleCallServer& console = AdminContext(context).feature().console();
            response.console_result =
                co_await console.serve_forwarded(std::move(request.console_call));
        } else {
            response.error_code = to_wire(ErrorCode::cluster_authorization_failed);
        }
        co_return response;
    }
    const int8_t described = context.office != nullptr ? kControllers : kBrokers;
    if (request.endpoint_type != described) {
        const bool known =
            request.endpoint_type == kBrokers || request.endpoint_type == kControllers;
        response.error_code = to_wire(known ? ErrorCode::mismatched_endpoint_type
                                            : ErrorCode::unsupported_endpoint_type);
        response.error_message =
            fmt::format("This listener describes {}, but the request is for endpoint type {}.",
                        context.office != nullptr ? "controllers (type 2)" : "brokers (type 1)",
                        request.endpoint_type);
        co_return response;
    }
    if (request.ottla_max_clients > 0 && context.office == nullptr)
        response = or_refusal(co_await describe_clients(context, request.ottla_clients_of,
                                                        request.ottla_max_clients));
    response.endpoint_type = described;
    response.cluster_id = context.node().cluster_id;
    if (context.office != nullptr) {
        list_controllers(context, response);
    } else {
        list_brokers(context, request.include_fenced_brokers, response);
    }
    if (request.include_cluster_authorized_operations) {
        response.cluster_authorized_operations = cluster_operations(context);
    }
    if (request.ottla_include_view) {
        broker::NodeReport report = co_await context.services().controller.report();
        add_own_view(context, std::move(report), response);
        if (may_see_faults(context))
            response.ottla_conditions =
                co_await AdminContext(context).feature().health().conditions();
    }
    co_return response;
}

Task<protocol::DescribeQuorumResponse> handle_describe_quorum(
    Context context, protocol::DescribeQuorumRequest request) {
    auto asking = context.ask_controller(std::move(request));
    co_return or_refusal(co_await std::move(asking));
}

Task<protocol::AddRaftVoterResponse> handle_add_raft_voter(Context context,
                                                           protocol::AddRaftVoterRequest request) {
    auto asking = context.ask_controller(request);
    protocol::AddRaftVoterResponse response = or_refusal(co_await std::move(asking));
    log_voter_change(context, request.voter_id, "added to", response);
    co_return response;
}

Task<protocol::RemoveRaftVoterResponse> handle_remove_raft_voter(
    Context context, protocol::RemoveRaftVoterRequest request) {
    auto asking = context.ask_controller(request);
    protocol::RemoveRaftVoterResponse response = or_refusal(co_await std::move(asking));
    log_voter_change(context, request.voter_id, "removed from", response);
    co_return response;
}

Task<protocol::UnregisterBrokerResponse> handle_unregister_broker(
    Context context, protocol::UnregisterBrokerRequest request) {
    auto asking = context.ask_controller(request);
    protocol::UnregisterBrokerResponse response = or_refusal(co_await std::move(asking));
    const std::string outcome = response.error_code == 0
                                    ? "unregistered"
                                    : "not unregistered: " + response.error_message.value_or("");
    context.log(LogLevel::info, fmt::format("broker {0} {2}, requested by {1}", request.broker_id,
                                            client_of(context), outcome));
    co_return response;
}

Task<protocol::UnregisterControllerResponse> handle_unregister_controller(
    Context context, protocol::UnregisterControllerRequest request) {
    protocol::UnregisterControllerResponse response =
        or_refusal(co_await context.ask_controller(request));
    if (response.error_code == 0) {
        context.log(LogLevel::info, fmt::format("controller {} unregistered, requested by {}",
                                                request.controller_id, client_of(context)));
    }
    co_return response;
}

Task<protocol::UpdateFeaturesResponse> handle_update_features(
    Context context, protocol::UpdateFeaturesRequest request) {
    auto asking = context.ask_controller(request);
    protocol::UpdateFeaturesResponse response = or_refusal(co_await std::move(asking));
    if (request.validate_only) co_return response;
    std::string wanted;
    for (const auto& update : request.feature_updates) {
        wanted += fmt::format("{}{}={}", wanted.empty() ? "" : ", ", update.feature,
                              update.max_version_level);
    }
    const std::string outcome = response.error_code == 0 ? "finalized" : "not finalized";
    context.log(LogLevel::info, fmt::format("feature levels {}, requested by {}: {}", outcome,
                                            client_of(context), in_quotes(wanted)));
    co_return response;
}

}  // namespace ottla::server

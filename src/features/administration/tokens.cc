// SPDX-License-Identifier: Apache-2.0
// Delegation tokens (KIP-48): made, renewed and ended by the controller (controller/delegation_tokens.h), shown to whom they
// concern. Whoever is here by a token may not make more of them, and neither may who has proved nothing.
#include <algorithm>

#include "controller/delegation_tokens.h"
#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "protocol/metadata_records.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using protocol::DescribeDelegationTokenRequest;
using protocol::DescribeDelegationTokenResponse;
using security::Operation;
using security::ResourceType;

bool may_have_tokens(const Context& context) {
    const Session& session = context.session;
    if (session.is_by_token) return false;
    return session.authentication != nullptr ||
           (session.has_tls && session.principal != "ANONYMOUS");
}

template <class Request>
Task<typename Request::Response> ask_for_token(Context context, Request request) {
    if (!may_have_tokens(context)) {
        co_return controller::refuse(request,
                                     {ErrorCode::delegation_token_request_not_allowed, {}});
    }
    auto asking = context.ask_controller(request);
    const auto answer = co_await std::move(asking);
    co_return answer ? *answer : controller::refuse(request, answer.error());
}

bool names_principal(const protocol::DelegationTokenRecord& token, const std::string& who) {
    return token.owner == who || token.requester == who ||
           std::ranges::find(token.renewers, who) != token.renewers.end();
}

bool concerns(const Context& context, const protocol::DelegationTokenRecord& token) {
    return names_principal(token, context.session.identity) ||
           (context.access().authorizer() != nullptr &&
            (context.may(Operation::describe, ResourceType::delegation_token, token.token_id,
                         Audited::if_allowed) ||
             context.may(Operation::describe_tokens, ResourceType::user, token.owner,
                         Audited::if_allowed)));
}

/// As in Kafka, `owners` matches requesters and renewers too.
bool is_wanted(const DescribeDelegationTokenRequest& request,
               const protocol::DelegationTokenRecord& token) {
    return !request.owners || std::ranges::any_of(*request.owners, [&token](const auto& one) {
        return names_principal(token, one.principal_type + ":" + one.principal_name);
    });
}

}  // namespace

Task<protocol::CreateDelegationTokenResponse> handle_create_delegation_token(
    Context context, protocol::CreateDelegationTokenRequest request) {
    return ask_for_token(context, std::move(request));
}

Task<protocol::RenewDelegationTokenResponse> handle_renew_delegation_token(
    Context context, protocol::RenewDelegationTokenRequest request) {
    return ask_for_token(context, std::move(request));
}

Task<protocol::ExpireDelegationTokenResponse> handle_expire_delegation_token(
    Context context, protocol::ExpireDelegationTokenRequest request) {
    return ask_for_token(context, std::move(request));
}

Task<DescribeDelegationTokenResponse> handle_describe_delegation_token(
    Context context, DescribeDelegationTokenRequest request) {
    DescribeDelegationTokenResponse response;
    const std::string master = controller::token_master(context.node().settings);
    if (!may_have_tokens(context)) {
        response.error_code = to_wire(ErrorCode::delegation_token_request_not_allowed);
        co_return response;
    }
    if (master.empty()) {
        response.error_code = to_wire(ErrorCode::delegation_token_auth_disabled);
        co_return response;
    }
    for (const auto& [id, token] : context.image().delegation_tokens) {
        if (!is_wanted(request, *token) || !concerns(context, *token)) continue;
        response.tokens.push_back(controller::described(*token, master));
    }
    co_return response;
}

}  // namespace ottla::server

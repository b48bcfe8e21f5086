// SPDX-License-Identifier: Apache-2.0
#include "client/tokens.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "protocol/create_delegation_token.h"
#include "protocol/describe_delegation_token.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/renew_delegation_token.h"
#include "security/acl.h"
#include "security/crypto.h"

namespace ottla::client {

namespace {

/// These responses have no message.
std::string_view explain(ErrorCode code) {
    switch (code) {
        case ErrorCode::delegation_token_auth_disabled:
            return "delegation.token.secret.key is not set on the cluster";
        case ErrorCode::delegation_token_request_not_allowed:
            return "not allowed on this connection: authenticate with SASL or a client "
                   "certificate, not with a delegation token";
        case ErrorCode::delegation_token_not_found: return "the token does not exist";
        case ErrorCode::delegation_token_owner_mismatch:
            return "only the owner and the renewers of a token may renew or expire it";
        case ErrorCode::delegation_token_expired: return "the token has expired";
        default: return name_of(code);
    }
}

template <class Request>
Task<Result<typename Request::Response>> ask(Client& client, Request request, Instant deadline) {
    CO_TRY(Connection * connection, co_await client.any(deadline));
    CO_TRY(auto answer, co_await connection->call(std::move(request), deadline));
    const auto code = static_cast<ErrorCode>(answer.error_code);
    if (code != ErrorCode::none)
        co_return fail(code, fmt::format("delegation tokens: {}", explain(code)));
    co_return answer;
}

template <class Text>
Status split(const std::string& principal, Text& type, Text& name) {
    const auto parts = security::split_principal(principal);
    if (!parts)
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{}: a principal must be TYPE:NAME", principal));
    type = std::string(parts->first);
    name = std::string(parts->second);
    return {};
}

template <class Wire>
Status split_all(const std::vector<std::string>& principals, std::vector<Wire>& into) {
    for (const std::string& principal : principals) {
        Wire& wire = into.emplace_back();
        TRY_STATUS(split(principal, wire.principal_type, wire.principal_name));
    }
    return {};
}

template <class Wire>
DelegationToken token_of(const Wire& wire, int64_t issued, int64_t expires, int64_t max_expires) {
    return {.id = wire.token_id,
            .hmac = to_base64(wire.hmac.text()),
            .owner = wire.principal_type + ":" + wire.principal_name,
            .requester =
                wire.token_requester_principal_type + ":" + wire.token_requester_principal_name,
            .issued = WallTime{issued},
            .expires = WallTime{expires},
            .max_expires = WallTime{max_expires}};
}

template <class Request>
Task<Result<WallTime>> move_expiry(Client& client,
                                   std::string hmac,
                                   Request request,
                                   Instant deadline) {
    const auto bytes = from_base64(hmac);
    if (!bytes)
        co_return fail(ErrorCode::invalid_argument, "the token HMAC must be base64-encoded");
    request.hmac = Buffer::copy_of(*bytes);
    CO_TRY(const auto answer, co_await ask(client, std::move(request), deadline));
    co_return WallTime{answer.expiry_timestamp_ms};
}

}  // namespace

Task<Result<DelegationToken>> DelegationTokens::create(NewToken wanted, Instant deadline) {
    protocol::CreateDelegationTokenRequest request;
    request.max_lifetime_ms = wanted.max_lifetime_ms;
    if (wanted.owner)
        CO_TRY_STATUS(
            split(*wanted.owner, request.owner_principal_type, request.owner_principal_name));
    CO_TRY_STATUS(split_all(wanted.renewers, request.renewers));
    CO_TRY(const auto made, co_await ask(client_, std::move(request), deadline));
    DelegationToken token =
        token_of(made, made.issue_timestamp_ms, made.expiry_timestamp_ms, made.max_timestamp_ms);
    token.renewers = std::move(wanted.renewers);
    co_return token;
}

Task<Result<std::vector<DelegationToken>>> DelegationTokens::list(std::vector<std::string> owners,
                                                                  Instant deadline) {
    protocol::DescribeDelegationTokenRequest request{.owners = std::nullopt};
    if (!owners.empty()) CO_TRY_STATUS(split_all(owners, request.owners.emplace()));
    CO_TRY(const auto answer, co_await ask(client_, std::move(request), deadline));
    std::vector<DelegationToken> tokens;
    for (const auto& one : answer.tokens) {
        tokens.push_back(
            token_of(one, one.issue_timestamp, one.expiry_timestamp, one.max_timestamp));
        for (const auto& renewer : one.renewers) {
            tokens.back().renewers.push_back(renewer.principal_type + ":" + renewer.principal_name);
        }
    }
    co_return tokens;
}

Task<Result<WallTime>> DelegationTokens::renew(std::string hmac,
                                               int64_t period_ms,
                                               Instant deadline) {
    const protocol::RenewDelegationTokenRequest request{.renew_period_ms = period_ms};
    return move_expiry(client_, std::move(hmac), request, deadline);
}

Task<Result<WallTime>> DelegationTokens::expire(std::string hmac,
                                                int64_t period_ms,
                                                Instant deadline) {
    const protocol::ExpireDelegationTokenRequest request{.expiry_time_period_ms = period_ms};
    return move_expiry(client_, std::move(hmac), request, deadline);
}

}  // namespace ottla::client

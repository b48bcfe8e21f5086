// SPDX-License-Identifier: Apache-2.0
#include "controller/delegation_tokens.h"

#include <algorithm>

#include "base/settings/sasl.h"
#include "base/uuid.h"
#include "controller/refusal.h"
#include "protocol/create_delegation_token.h"
#include "protocol/expire_delegation_token.h"
#include "protocol/renew_delegation_token.h"
#include "security/acl.h"
#include "security/crypto.h"

namespace ottla::controller {

namespace {

using protocol::ApiKey;
using protocol::CreateDelegationTokenRequest;
using protocol::DelegationTokenRecord;
using protocol::ExpireDelegationTokenRequest;
using protocol::RenewDelegationTokenRequest;

constexpr int16_t kFirstWithTokens = 14;
constexpr size_t kMostRemoved = 1000;

struct Circumstances {
    const metadata::MetadataImage& image;
    const Settings& settings;
    std::string master;
    std::string asker;  // User:alice
    const Uuid& fresh;
    WallTime now;
};

Buffer bytes_of(std::string_view text) { return Buffer::copy_of(text); }

/// Never beyond the end of time.
int64_t later(WallTime now, int64_t span) {
    return span > INT64_MAX - now.value() ? INT64_MAX : now.value() + span;
}

Result<std::vector<std::string>> renewers_of(const CreateDelegationTokenRequest& request) {
    std::vector<std::string> renewers;
    for (const auto& one : request.renewers) {
        if (one.principal_type != "User") return fail(ErrorCode::invalid_principal_type);
        renewers.push_back(one.principal_type + ":" + one.principal_name);
    }
    return renewers;
}

Decision<protocol::CreateDelegationTokenResponse> decide_request(
    const CreateDelegationTokenRequest& request, const Circumstances& at) {
    auto renewers = renewers_of(request);
    if (!renewers) return {{}, refuse(request, renewers.error())};
    DelegationTokenRecord token;
    token.requester = at.asker;
    const std::string owner = request.owner_principal_name.value_or("");
    token.owner =
        owner.empty() ? at.asker : request.owner_principal_type.value_or("User") + ":" + owner;
    token.renewers = *std::move(renewers);
    token.issue_timestamp = at.now.value();
    const int64_t longest = at.settings.number(setting::kDelegationTokenMaxLifetimeMs);
    const int64_t wanted = request.max_lifetime_ms > 0 ? request.max_lifetime_ms : longest;
    token.max_timestamp = later(at.now, std::min(longest, wanted));
    token.expiration_timestamp =
        std::min(token.max_timestamp,
                 later(at.now, at.settings.number(setting::kDelegationTokenExpiryTimeMs)));
    token.token_id = to_string(at.fresh);

    Decision<protocol::CreateDelegationTokenResponse> decision;
    const auto told = described(token, at.master);
    decision.response.principal_type = told.principal_type;
    decision.response.principal_name = told.principal_name;
    decision.response.token_requester_principal_type = told.token_requester_principal_type;
    decision.response.token_requester_principal_name = told.token_requester_principal_name;
    decision.response.issue_timestamp_ms = token.issue_timestamp;
    decision.response.expiry_timestamp_ms = token.expiration_timestamp;
    decision.response.max_timestamp_ms = token.max_timestamp;
    decision.response.token_id = token.token_id;
    decision.response.hmac = told.hmac;
    decision.records.emplace_back(std::move(token));
    return decision;
}

/// By its secret, which only who may touch it knows.
Result<DelegationTokenRecord> find(const Buffer& hmac, const Circumstances& at) {
    const std::string_view wanted = as_text(hmac.span());
    for (const auto& [id, token] : at.image.delegation_tokens) {
        if (!security::equal_in_constant_time(token_hmac(at.master, id), wanted)) continue;
        const bool may = token->owner == at.asker || token->requester == at.asker ||
                         std::ranges::find(token->renewers, at.asker) != token->renewers.end();
        if (!may) return fail(ErrorCode::delegation_token_owner_mismatch);
        if (token->expiration_timestamp < at.now.value())
            return fail(ErrorCode::delegation_token_expired);
        return *token;
    }
    return fail(ErrorCode::delegation_token_not_found);
}

template <class Request>
Decision<typename Request::Response> move_end(const Request& request,
                                              Result<DelegationTokenRecord> token,
                                              int64_t span,
                                              const Circumstances& at) {
    if (!token) return {{}, refuse(request, token.error())};
    token->expiration_timestamp = std::min(token->max_timestamp, later(at.now, span));
    Decision<typename Request::Response> decision;
    decision.response.expiry_timestamp_ms = token->expiration_timestamp;
    decision.records.emplace_back(*std::move(token));
    return decision;
}

Decision<protocol::RenewDelegationTokenResponse> decide_request(
    const RenewDelegationTokenRequest& request, const Circumstances& at) {
    const int64_t usual = at.settings.number(setting::kDelegationTokenExpiryTimeMs);
    const int64_t span =
        request.renew_period_ms <= 0 ? usual : std::min(usual, request.renew_period_ms);
    return move_end(request, find(request.hmac, at), span, at);
}

Decision<protocol::ExpireDelegationTokenResponse> decide_request(
    const ExpireDelegationTokenRequest& request, const Circumstances& at) {
    const auto token = find(request.hmac, at);
    if (request.expiry_time_period_ms >= 0 || !token) {
        return move_end(request, token, request.expiry_time_period_ms, at);
    }
    Decision<protocol::ExpireDelegationTokenResponse> decision;
    decision.response.expiry_timestamp_ms = at.now.value();
    decision.records.emplace_back(protocol::RemoveDelegationTokenRecord{token->token_id});
    return decision;
}

void remove_old(const Circumstances& at, std::vector<protocol::MetadataRecord>& records) {
    size_t removed = 0;
    for (const auto& [id, token] : at.image.delegation_tokens) {
        if (token->expiration_timestamp >= at.now.value()) continue;
        records.emplace_back(protocol::RemoveDelegationTokenRecord{id});
        if (++removed == kMostRemoved) return;
    }
}

template <class Request>
Result<EncodedDecision> answer(const ControllerAsk& ask, const Circumstances& at) {
    TRY(const Request request, protocol::decode<Request>(ask.body, ask.version));
    Decision<typename Request::Response> decision;
    if (at.master.empty()) {
        decision.response = refuse(request, {ErrorCode::delegation_token_auth_disabled, {}});
    } else if (at.image.metadata_version() < kFirstWithTokens) {
        decision.response = refuse(request, {ErrorCode::unsupported_version, {}});
    } else {
        decision = decide_request(request, at);
        if (!decision.records.empty()) remove_old(at, decision.records);
    }
    return EncodedDecision{{.records = std::move(decision.records)},
                           protocol::encode(ask.version, decision.response).flatten()};
}

}  // namespace

std::string token_master(const Settings& settings) {
    return settings.find(setting::kDelegationTokenSecretKey).value_or("");
}

std::string token_hmac(std::string_view master, std::string_view id) {
    return security::hmac(security::Hash::sha512, master, id);
}

bool is_about_tokens(ApiKey key) {
    return key == ApiKey::create_delegation_token || key == ApiKey::renew_delegation_token ||
           key == ApiKey::expire_delegation_token;
}

Result<EncodedDecision> decide_token(const Controller& controller,
                                     const ControllerAsk& ask,
                                     const Uuid& fresh,
                                     WallTime now) {
    const Circumstances at{controller.image(),
                           controller.settings(),
                           token_master(controller.settings()),
                           ask.asker.principal_type + ":" + ask.asker.principal,
                           fresh,
                           now};
    if (ask.key == ApiKey::create_delegation_token)
        return answer<CreateDelegationTokenRequest>(ask, at);
    if (ask.key == ApiKey::renew_delegation_token)
        return answer<RenewDelegationTokenRequest>(ask, at);
    return answer<ExpireDelegationTokenRequest>(ask, at);
}

protocol::DescribeDelegationTokenResponse::DescribedDelegationToken described(
    const DelegationTokenRecord& token, std::string_view master) {
    const auto parts = [](const std::string& principal) {
        const auto split = security::split_principal(principal);
        return split ? std::pair(std::string(split->first), std::string(split->second))
                     : std::pair(std::string("User"), principal);
    };
    protocol::DescribeDelegationTokenResponse::DescribedDelegationToken told;
    std::tie(told.principal_type, told.principal_name) = parts(token.owner);
    std::tie(told.token_requester_principal_type, told.token_requester_principal_name) =
        parts(token.requester);
    told.issue_timestamp = token.issue_timestamp;
    told.expiry_timestamp = token.expiration_timestamp;
    told.max_timestamp = token.max_timestamp;
    told.token_id = token.token_id;
    told.hmac = bytes_of(token_hmac(master, token.token_id));
    for (const std::string& renewer : token.renewers) {
        const auto [type, name] = parts(renewer);
        told.renewers.push_back({type, name});
    }
    return told;
}

}  // namespace ottla::controller

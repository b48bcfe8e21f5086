// SPDX-License-Identifier: Apache-2.0
#include "client/sasl_login.h"

#include <fmt/format.h>

#include "client/issuer.h"
#include "ottla/workers.h"
#include "security/bearer_login.h"
#include "security/msk_iam.h"

namespace ottla::client {

namespace {

using security::AccessToken;
using security::BearerLogin;

/// While there is a token, a shard asks the issuer no more often.
constexpr int64_t kRetryMs = 2000;

AccessToken& cached_token(BearerLogin& login, const Runtime& runtime) {
    return login.token_by_shard.at(runtime.shard().value());
}

Task<Result<AccessToken>> fetch_token(Ports ports,
                                      ExternalAuth* external,
                                      const BearerLogin& login,
                                      Instant deadline) {
    const WebForm form{security::token_authorization(login), security::token_form(login)};
    auto asking = call_issuer(ports, external, {login.url, login.tls_options, form}, deadline);
    CO_TRY(const std::string body, co_await std::move(asking));
    if (security::scheme_of(login.url) == security::UrlScheme::file) {
        co_return security::parse_token_file(body);
    }
    co_return security::parse_token_response(body, ports.runtime.wall_time());
}

Task<Result<std::string>> access_token(Ports ports,
                                       ExternalAuth* external,
                                       BearerLogin& login,
                                       Instant deadline) {
    const WallTime now = ports.runtime.wall_time();
    if (login.url.empty()) co_return security::unsecured_token(login, now).text;
    AccessToken& kept = cached_token(login, ports.runtime);
    if (now < std::min(kept.refresh_at, kept.expires)) co_return kept.text;
    kept.refresh_at = WallTime{now.value() + kRetryMs};
    // An issuer that hangs leaves time to log in with the old token.
    if (now < kept.expires) deadline = ports.runtime.now() + (deadline - ports.runtime.now()) / 2;
    const Result<AccessToken> fresh = co_await fetch_token(ports, external, login, deadline);
    if (fresh) kept = *fresh;
    if (fresh || ports.runtime.wall_time() < kept.expires) co_return kept.text;
    co_return fail(
        ErrorCode::sasl_authentication_failed,
        fmt::format("cannot get an OAuth token from {}: {}", login.url, fresh.error().detail));
}

Task<Result<std::unique_ptr<security::SaslClient>>> iam_client(
    Runtime& runtime, const security::SaslIdentity& identity, std::string host, Instant deadline) {
    AwsIdentity aws = identity.bearer->aws.value_or(AwsIdentity());
    if (std::string region = security::region_of_msk_host(host); !region.empty())
        aws.region = std::move(region);
    if (aws.region.empty() || identity.external == nullptr)
        co_return fail(ErrorCode::sasl_authentication_failed,
                       fmt::format("the name {} has no AWS region: set AWS_REGION", host));
    const Result<AwsKeys> keys = co_await identity.external->aws_keys(runtime.shard(), aws, deadline);
    if (!keys)
        co_return fail(ErrorCode::sasl_authentication_failed,
                       "cannot get AWS credentials: " + keys.error().detail);
    if (identity.mechanism == security::kMskIam)
        co_return std::make_unique<security::MskIamClient>(*keys, aws.region, host, runtime.wall_time());
    co_return std::make_unique<security::BearerClient>(
        *identity.bearer, security::msk_bearer_token(*keys, aws.region, runtime.wall_time()));
}

}  // namespace

Task<Result<std::string>> SaslLogin::begin(std::string host, Instant deadline) {
    if (identity_.mechanism == security::kGssapi && identity_.external != nullptr) {
        gssapi_ = identity_.external->initiate(ports_.runtime.shard(), identity_.kerberos,
                                               std::move(host));
        CO_TRY(GssapiStep first, co_await gssapi_->step("", deadline));
        co_return std::move(first.token);
    }
    if (identity_.bearer && identity_.bearer->aws) {
        CO_TRY(mechanism_, co_await iam_client(ports_.runtime, identity_, std::move(host), deadline));
    } else if (identity_.bearer) {
        auto fetching = access_token(ports_, identity_.external, *identity_.bearer, deadline);
        CO_TRY(const std::string token, co_await std::move(fetching));
        mechanism_ = std::make_unique<security::BearerClient>(*identity_.bearer, token);
    } else {
        const uint64_t high = ports_.runtime.random();
        const uint64_t low = ports_.runtime.random();
        mechanism_ =
            security::make_sasl_client(identity_, fmt::format("{:016x}{:016x}", high, low));
    }
    if (mechanism_) co_return mechanism_->step("");
    co_return fail(ErrorCode::unsupported_sasl_mechanism,
                   fmt::format("the SASL mechanism {} is not supported", identity_.mechanism));
}

Task<Result<std::optional<std::string>>> SaslLogin::answer(std::string token, Instant deadline) {
    if (mechanism_) {
        auto step = [this, &token] { return mechanism_->step(token); };  // SCRAM derives a key.
        CO_TRY(std::string next, co_await run_on_worker(ports_.runtime, step));
        if (mechanism_->is_done()) co_return std::nullopt;
        co_return std::move(next);
    }
    if (is_gssapi_done_) co_return std::nullopt;
    CO_TRY(GssapiStep step, co_await gssapi_->step(std::move(token), deadline));
    is_gssapi_done_ = step.is_done;
    co_return std::move(step.token);
}

void SaslLogin::rejected() {
    if (!identity_.bearer) return;
    WallTime& refresh_at = cached_token(*identity_.bearer, ports_.runtime).refresh_at;
    refresh_at = std::min(refresh_at, WallTime{ports_.runtime.wall_time().value() + kRetryMs});
}

}  // namespace ottla::client

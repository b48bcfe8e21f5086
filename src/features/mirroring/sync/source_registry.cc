// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/sync/source_registry.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/base64.h"
#include "base/interval.h"
#include "base/numbers.h"
#include "base/tls_profile.h"
#include "client/issuer.h"
#include "config/node_facts.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

/// While there is a token, the issuer is asked no more often.
constexpr Duration kMinTokenAge = 2s;

/// A token that is no JWT does not say when it expires.
Duration lifetime_of(const security::AccessToken& token, std::string_view response, WallTime now) {
    constexpr int64_t kDefaultSeconds = 300;
    if (const auto seconds = Json::parse(response).value_or(Json()).integer("expires_in");
        seconds || token.expires == WallTime{0})
        return interval_of<std::chrono::seconds>(seconds.value_or(kDefaultSeconds));
    return interval_of(std::max(token.expires, now).value() - now.value());
}

}  // namespace

bool has_status(const Error& error, int status) {
    return error.code == ErrorCode::network_exception &&
           error.detail.contains(fmt::format("HTTP status {}", status));
}

SourceRegistry::SourceRegistry(const broker::Services& services,
                               const std::string& urls,
                               const Source& source)
    : services_(services),
      urls_(split_list(urls)),
      source_(source),
      login_(source.login()),
      stopped_(services.ports.runtime) {
    for (std::string& one : urls_) one.erase(one.find_last_not_of('/') + 1);
    if (urls_.empty()) urls_.emplace_back();
}

void SourceRegistry::stop() {
    is_stopped_ = true;
    stopped_.notify_all();
}

WebRequest SourceRegistry::request_for(const std::string& target) const {
    const client::RegistryLogin& own = login_.registry;
    WebRequest request{.url = url() + target, .proxy = own.proxy};
    if (!own.user.empty()) request.form = {"Basic " + to_base64(own.user), {}};
    if (const std::string& token = own.oauth ? token_ : own.token; !token.empty())
        request.form = {"Bearer " + token, {}};
    for (const auto& [name, value] : own.headers)
        request.headers.push_back(fmt::format("{}: {}", name, value));
    const broker::MirrorKeys keys = source_.current_keys();
    if (const TlsProfilePtr& tls = keys.registry ? keys.registry : keys.source) {
        request.trusted = tls->trusted;
        request.client_certificates = tls->certificates;
        request.client_key = tls->key;
    }
    if (!own.tls) return request;
    const auto allows = [&protocols = own.tls->protocols](std::string_view protocol) {
        return protocols.empty() || std::ranges::count(protocols, protocol) > 0;
    };
    request.checks_host = own.tls->checks_host;
    request.allows_tls_1_2 = allows("TLSv1.2");
    request.allows_tls_1_3 = allows("TLSv1.3");
    return request;
}

Task<Status> SourceRegistry::renew_token() {
    Runtime& runtime = services_.ports.runtime;
    const security::BearerLogin& oauth = *login_.registry.oauth;
    requested_at_ = runtime.now();
    client::IssuerRequest request{
        oauth.url, oauth.tls_options,
        WebForm{security::token_authorization(oauth), security::token_form(oauth)}, &stopped_};
    // An issuer that was given the registry's stores gets their renewals too.
    if (const TlsProfilePtr& first = login_.registry.tls;
        first && oauth.tls_options == client::issuer_tls_options(*first))
        request.tls_options = client::issuer_tls_options(*source_.current_keys().registry);
    const Result<std::string> body =
        co_await client::call_issuer(services_.ports, services_.node.external_auth,
                                     std::move(request), requested_at_ + login_.registry.timeout);
    Result<security::AccessToken> token =
        body ? security::parse_token_response(*body, runtime.wall_time())
             : std::unexpected(body.error());
    if (token) {
        const Duration lifetime = lifetime_of(*token, *body, runtime.wall_time());
        const Duration buffer = login_.registry.expiry_buffer;
        token_ = std::move(token->text);
        expires_at_ = requested_at_ + lifetime;
        renew_at_ = requested_at_ + (buffer < lifetime ? lifetime - buffer : lifetime * 3 / 4);
        co_return Status();
    }
    renew_at_ = std::min(expires_at_, runtime.now() + kMinTokenAge);
    if (runtime.now() < expires_at_) co_return Status();
    co_return fail(
        ErrorCode::sasl_authentication_failed,
        fmt::format("cannot get an OAuth token from {}: {}", oauth.url, token.error().detail));
}

Task<Result<std::string>> SourceRegistry::get_once(std::string target) {
    Runtime& runtime = services_.ports.runtime;
    if (login_.registry.oauth && runtime.now() >= renew_at_) CO_TRY_STATUS(co_await renew_token());
    if (is_stopped_) co_return fail(ErrorCode::cancelled, "the mirror is stopping on this broker");
    Result<std::string> body = co_await services_.node.external_auth->fetch(
        runtime.shard(), request_for(target), runtime.now() + login_.registry.timeout, &stopped_);
    if (body) co_return body;
    const std::string& proxy = login_.registry.proxy;
    co_return fail(
        ErrorCode::network_exception,
        fmt::format("{}{}: {}", url(), proxy.empty() ? "" : " through the proxy " + proxy,
                    body.error().detail));
}

Task<Result<std::string>> SourceRegistry::get(std::string target) {
    constexpr int kMaxThrottles = 5;
    if (!login_.registry.error.empty())
        co_return fail(ErrorCode::invalid_config, login_.registry.error);
    Runtime& runtime = services_.ports.runtime;
    Backoff backoff(runtime, {1s, 16s});
    size_t untried = urls_.size() - 1;
    bool may_renew = login_.registry.oauth != nullptr;
    for (int throttles = 0; !is_stopped_ && services_.node.external_auth != nullptr;) {
        Result<std::string> body = co_await get_once(target);
        if (body || body.error().code != ErrorCode::network_exception) co_return body;
        // The token may have been revoked, or have expired on the way.
        if (has_status(body.error(), 401) && std::exchange(may_renew, false) &&
            runtime.now() >= std::min(expires_at_, requested_at_ + kMinTokenAge)) {
            renew_at_ = expires_at_ = runtime.now();
            continue;
        }
        const std::string& why = body.error().detail;
        if (untried > 0 && !why.contains("HTTP status 4") && !why.contains(" large")) {
            --untried;
            std::ranges::rotate(urls_, urls_.begin() + 1);
            continue;
        }
        const size_t header = why.find(kRetryAfter);
        if ((header == std::string::npos && !has_status(body.error(), 429)) ||
            throttles == kMaxThrottles || is_stopped_)
            co_return body;
        const auto seconds = header == std::string::npos
                                 ? std::nullopt
                                 : whole_number<uint16_t>(why.substr(header + kRetryAfter.size()));
        auto stopped = stopped_.wait();
        const Duration pause = seconds ? Duration(*seconds * 1s) : backoff.next();
        (void)co_await with_deadline(runtime, stopped, runtime.now() + pause);
        ++throttles;
    }
    co_return fail(ErrorCode::cancelled, "the mirror is stopping on this broker");
}

}  // namespace ottla::mirroring

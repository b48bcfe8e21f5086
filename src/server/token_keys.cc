// SPDX-License-Identifier: Apache-2.0
#include "server/token_keys.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "client/issuer.h"
#include "config/node_facts.h"
#include "ottla/log.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

/// However many tokens are refused, an issuer is asked this rarely.
constexpr Duration kBetweenFetches = 10s;
/// The same for sasl.oauthbearer.jwks.endpoint.refresh.ms, and for the backoff after a failure.
constexpr Duration kMinRefresh = 1s;
constexpr Duration kMinBackoff = 10ms;
constexpr Duration kFetchTimeout = 20s;
/// Less than the time that a connection has for its login.
constexpr Duration kLoginTimeout = 25s;

}  // namespace

TokenKeys::TokenKeys(const broker::Services& services,
                     std::string listener,
                     const broker::BearerRules& rules)
    : runtime_(services.ports.runtime),
      files_(services.ports.files),
      transport_(services.ports.transport),
      log_(services.log),
      external_auth_(services.node.external_auth),
      listener_(std::move(listener)),
      rules_(rules),
      changed_(services.ports.runtime),
      stops_(services.ports.runtime),
      inside_(services.ports.runtime) {}

Task<> TokenKeys::stop() {
    stopping_ = true;
    stops_.notify_all();
    changed_.notify_all();
    co_await inside_.close();
}

Task<Status> TokenKeys::wait_for_first() {
    const Instant deadline = runtime_.now() + kLoginTimeout;
    while (!keys_ && !stopping_ && runtime_.now() < deadline) {
        auto over = runtime_.sleep_until(deadline);
        auto changed = changed_.wait();
        (void)co_await when_any(over, changed);
    }
    if (keys_) co_return Status();
    co_return fail(ErrorCode::broker_not_available, "the issuer's keys have not been fetched yet");
}

void TokenKeys::doubt() {
    in_doubt_ = true;
    changed_.notify_all();
}

Task<> TokenKeys::watch() {
    const Gate::Pass pass = inside_.enter();
    const Duration refresh = std::max(rules_.keys_refresh, kMinRefresh);
    const Duration first = std::max(rules_.retry_backoff, kMinBackoff);
    Backoff backoff(runtime_, {first, std::max(first, rules_.max_retry_backoff)});
    while (pass && !stopping_) {
        in_doubt_ = false;
        const Status fetched = co_await fetch();
        if (fetched) {
            backoff.reset();
            co_await rest(std::min(refresh, kBetweenFetches), false);
            co_await rest(refresh - kBetweenFetches, true);
        } else if (!stopping_) {
            log_.write(LogLevel::warning, fmt::format("listener {}: failed to fetch the token "
                                                      "signing keys from "
                                                      "sasl.oauthbearer.jwks.endpoint.url: {}; {}",
                                                      listener_, fetched.error().detail,
                                                      keys_ ? "still using the previous ones"
                                                            : "OAUTHBEARER logins wait"));
            co_await backoff.sleep_unless(stops_);
        }
    }
}

/// `wakes`: a doubt ends it.
Task<> TokenKeys::rest(Duration span, bool wakes) {
    const Instant end = runtime_.now() + span;
    while (!stopping_ && runtime_.now() < end && !(wakes && in_doubt_)) {
        auto over = runtime_.sleep_until(end);
        auto changed = changed_.wait();
        (void)co_await when_any(over, changed);
    }
}

Task<Status> TokenKeys::fetch() {
    const Ports ports{runtime_, files_, transport_};
    auto fetching = client::call_issuer(
        ports, external_auth_,
        {.url = rules_.keys_url, .tls_options = rules_.tls_options, .stop = &stops_},
        runtime_.now() + kFetchTimeout);
    CO_TRY(const std::string text, co_await std::move(fetching));
    CO_TRY(security::WebKeys keys, security::WebKeys::parse(text));
    keys_ = std::make_shared<const security::WebKeys>(std::move(keys));
    changed_.notify_all();
    co_return Status();
}

}  // namespace ottla::server

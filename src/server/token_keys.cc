// SPDX-License-Identifier: Apache-2.0
#include "server/token_keys.h"

#include <fmt/format.h>

#include "client/web_page.h"
#include "ottla/log.h"
#include "storage/segment/atomic_file.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

/// However many tokens are refused, an issuer is asked this rarely.
constexpr Duration kBetweenFetches = 10s;
constexpr Duration kPatience = 5s;
constexpr uint64_t kMostBytes = 1024ULL * 1024;
constexpr std::string_view kFile = "file://";

}  // namespace

TokenKeys::TokenKeys(const broker::Services& services,
                     std::string listener,
                     const broker::BearerRules& rules)
    : runtime_(services.ports.runtime),
      files_(services.ports.files),
      transport_(services.ports.transport),
      log_(services.log),
      listener_(std::move(listener)),
      rules_(rules),
      tls_(std::make_shared<const TlsProfile>()),
      changed_(services.ports.runtime),
      inside_(services.ports.runtime) {}

Task<> TokenKeys::stop() {
    stopping_ = true;
    changed_.notify_all();
    co_await inside_.close();
}

void TokenKeys::doubt() {
    in_doubt_ = true;
    changed_.notify_all();
}

Task<> TokenKeys::watch() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !stopping_) {
        in_doubt_ = false;
        auto fetching = fetch();
        const Result<std::string> text = co_await std::move(fetching);
        auto keys = text ? security::WebKeys::parse(*text) : std::unexpected(text.error());
        if (keys) {
            keys_ = std::make_shared<const security::WebKeys>(*std::move(keys));
        } else if (!stopping_) {
            log_.write(
                LogLevel::warning,
                fmt::format(
                    "listener {}: no keys for tokens from sasl.oauthbearer.jwks.endpoint.url: {}",
                    listener_, keys.error().detail));
        }
        auto pausing = rest(kBetweenFetches, false);
        co_await std::move(pausing);
        if (!keys_) continue;
        auto waiting = rest(rules_.keys_refresh - kBetweenFetches, true);
        co_await std::move(waiting);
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

Task<Result<std::string>> TokenKeys::fetch() {
    const std::string& url = rules_.keys_url;
    if (!url.starts_with(kFile)) {
        const Instant deadline = runtime_.now() + kPatience;
        auto fetching = client::fetch_page({runtime_, files_, transport_}, url, tls_, deadline);
        co_return co_await std::move(fetching);
    }
    auto reading = storage::read_file(files_, url.substr(kFile.size()), kMostBytes);
    CO_TRY(const Buffer content, co_await std::move(reading));
    co_return std::string(as_text(content.span()));
}

}  // namespace ottla::server

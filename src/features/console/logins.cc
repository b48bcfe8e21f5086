// SPDX-License-Identifier: Apache-2.0
#include "features/console/logins.h"

#include "base/settings/admin.h"

namespace ottla::console {

namespace {

constexpr size_t kMaxWaitingLogins = 8;
constexpr Duration kSessionLifetime = std::chrono::hours(8);

}  // namespace

Logins::Logins(server::Frontend& frontend, const broker::NodeView& node_view)
    : frontend_(frontend),
      credentials_(
          frontend,
          node_view,
          {"console", setting::kOttlaConsoleLoginListeners, kSessionLifetime, LogLevel::info}),
      lock_(frontend.runtime(), 1) {}

Task<Result<std::string>> Logins::log_in(const http::Request& request) {
    if (waiting_ >= kMaxWaitingLogins) {
        co_return fail(ErrorCode::throttling_quota_exceeded,
                       "too many logins are waiting; try again");
    }
    ++waiting_;
    (void)co_await lock_.take(1);
    const Instant began = frontend_.runtime().now();
    std::string token;
    std::optional<web::Login> login = co_await credentials_.check(request);
    if (login) {
        token = web::random_token(frontend_.runtime());
        sessions_.open(token, *std::move(login));
    } else if (!credentials_.is_closed()) {
        (void)co_await frontend_.runtime().sleep_until(began + web::kLoginFailureDelay);
    }
    lock_.give_back(1);
    --waiting_;
    if (token.empty())
        co_return fail(ErrorCode::sasl_authentication_failed, "the credentials are not valid");
    co_return token;
}

void Logins::log_out(const http::Request& request) {
    sessions_.close(http::bearer_token(request).value_or(""));
}

std::optional<std::string> Logins::user_of(const http::Request& request) const {
    const std::optional<std::string> token = http::bearer_token(request);
    if (!token) return certificate_user(request);
    const auto* session = sessions_.find(*token, frontend_.runtime().now());
    if (session == nullptr || !web::is_current(frontend_.services(), *session)) return std::nullopt;
    return session->user;
}

std::optional<std::string> Logins::certificate_user(const http::Request& request) const {
    return web::certificate_user(frontend_.services().node, setting::kHttpsListenerName, request);
}

}  // namespace ottla::console

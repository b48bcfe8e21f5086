// SPDX-License-Identifier: Apache-2.0
#include "web/authenticator.h"

#include <cstdint>
#include <utility>

#include "base/settings/registry.h"
#include "security/crypto.h"
#include "shard/limit_log.h"

namespace ottla::web {

namespace {

constexpr Duration kLoginLifetime = std::chrono::minutes(5);
constexpr Duration kRequirementLifetime = std::chrono::seconds(1);
constexpr size_t kMaxLogins = 10'000;
constexpr size_t kMaxAttempts = 1024;
constexpr size_t kMaxAttemptsPerClaim = 8;
constexpr int64_t kParallelPasswordChecks = 2;

}  // namespace

Authenticator::Authenticator(server::Frontend& frontend,
                             const broker::NodeView& node_view,
                             std::string_view listener,
                             bool allows_anonymous)
    : Sharded(frontend.router()),
      services_(frontend.services()),
      node_view_(node_view),
      listener_(listener),
      allows_anonymous_(allows_anonymous),
      credentials_(frontend,
                   node_view,
                   {listener, setting::kOttlaHttpLoginListeners, kLoginLifetime, LogLevel::debug}),
      password_checks_(runtime(), kParallelPasswordChecks) {}

Task<bool> Authenticator::check_required() const {
    co_return requires_login(services_, node_view_);
}

const Login* Authenticator::find(const std::string& key) const {
    const auto found = logins_.find(key);
    const bool is_valid = found != logins_.end() && runtime().now() < found->second.expires &&
                          is_current(services_, found->second);
    return is_valid ? &found->second : nullptr;
}

void Authenticator::remember(const std::string& key, const Login& login) {
    const auto next = std::next(logins_.insert_or_assign(key, login).first);
    // The keys are hashes, so this forgets a random one.
    if (logins_.size() > kMaxLogins) logins_.erase(next == logins_.end() ? logins_.begin() : next);
}

Task<ApiResult<std::string>> Authenticator::user_of(const http::Request& request) {
    if (required_until_ < runtime().now()) {
        auto work = [](Authenticator& first) { return first.check_required(); };
        is_required_ = co_await on(ShardIndex{0}, work);
        required_until_ = runtime().now() + kRequirementLifetime;
    }
    if (!is_required_) co_return std::string();
    const auto header = request.header("authorization");
    if (!header) {
        if (auto user = certificate_user(services_.node, listener_, request))
            co_return *std::move(user);
        if (allows_anonymous_ && request.peer.certificate_subject.empty()) co_return std::string();
        co_return api_error(
            401, "Unauthorized: this cluster requires a password, a token or a client certificate");
    }
    // Some listeners accept a password only together with a certificate.
    const std::string key = security::digest(security::Hash::sha256, *header) +
                            (request.peer.certificate_subject.empty() ? "" : "c");
    if (const Login* const known = find(key)) co_return known->user;
    auto work = [&](Authenticator& first) { return first.log_in(key, request); };
    CO_TRY(const Login login, co_await on(ShardIndex{0}, work));
    remember(key, login);
    co_return login.user;
}

Task<ApiResult<Login>> Authenticator::log_in(const std::string& key, const http::Request& request) {
    if (const Login* const known = find(key)) co_return *known;
    if (const auto running = attempts_.find(key); running != attempts_.end()) {
        const std::shared_ptr<Attempt> attempt = running->second;
        (void)co_await attempt->done.wait();
        co_return attempt->result;
    }
    const auto password = http::basic_credentials(request);
    const std::string claim = request.peer.address + " " + (password ? password->user : key);
    if (attempts_.size() >= kMaxAttempts || claims_.count(claim) >= kMaxAttemptsPerClaim) {
        services_.limits.reached(broker::Limit::http_logins);
        co_return api_error(429, "Too many logins are waiting; try again");
    }
    const auto attempt = std::make_shared<Attempt>(runtime());
    attempts_[key] = attempt;
    const auto counted = claims_.insert(claim);
    attempt->result = co_await check(request, password.has_value());
    if (attempt->result) remember(key, *attempt->result);
    claims_.erase(counted);
    attempts_.erase(key);
    attempt->done.notify_all();
    co_return attempt->result;
}

Task<ApiResult<Login>> Authenticator::check(const http::Request& request, bool has_password) {
    if (has_password) (void)co_await password_checks_.take(1);
    const Instant began = runtime().now();
    std::optional<Login> login = co_await credentials_.check(request);
    if (has_password) password_checks_.give_back(1);
    if (login) co_return *std::move(login);
    if (credentials_.is_closed()) co_return api_error(503, "The broker is stopping");
    (void)co_await runtime().sleep_until(began + kLoginFailureDelay);
    co_return api_error(401, "Unauthorized: the credentials are not valid");
}

}  // namespace ottla::web

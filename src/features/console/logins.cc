// SPDX-License-Identifier: Apache-2.0
#include "features/console/logins.h"

#include <fmt/format.h>

#include "audit/queue.h"
#include "base/printable.h"
#include "base/settings/admin.h"
#include "base/tls_profile.h"
#include "config/node_facts.h"
#include "ottla/log.h"
#include "protocol/metadata_records.h"
#include "server/authentication.h"
#include "server/request_counters.h"
#include "shard/metadata_view.h"

namespace ottla::console {

namespace {

constexpr size_t kMaxWaitingLogins = 8;
constexpr Duration kFailureDelay = std::chrono::milliseconds(300);
constexpr Duration kSessionLifetime = std::chrono::hours(8);
constexpr size_t kMaxLoggedUserBytes = 256;

bool is_login_listener(const Settings& settings, const std::string& listener) {
    const std::vector<std::string> chosen = settings.list(setting::kOttlaConsoleLoginListeners);
    for (const std::string& name : chosen) {
        if (broker::listener_name(name) == listener) return true;
    }
    return chosen.empty();
}

}  // namespace

Logins::Logins(server::Frontend& frontend, const broker::NodeView& node_view)
    : frontend_(frontend),
      services_(frontend.services()),
      node_view_(node_view),
      lock_(frontend.runtime(), 1) {}

Task<> Logins::close() {
    is_closed_ = true;
    for (auto& [protection, keys] : token_keys_) co_await keys->stop();
}

std::vector<Logins::Method> Logins::methods_for(const http::Request& request) const {
    std::vector<Method> found;
    for (const auto& [name, listener] : node_view_.protections()) {
        // A password alone must not be enough where the listener also requires a certificate.
        const bool lacks_certificate =
            listener->tls && request.peer.certificate_subject.empty() &&
            listener->tls->client_certificate == ClientCertificate::required;
        if (lacks_certificate || !is_login_listener(services_.node.settings, name)) continue;
        for (const std::string& mechanism : listener->sasl.mechanisms) {
            const bool is_unsecured =
                mechanism == security::kBearer && listener->sasl.bearer->tokens.is_unsecured;
            if (mechanism != security::kGssapi && !is_unsecured)
                found.push_back({name, listener, mechanism});
        }
    }
    return found;
}

LoginMethods Logins::methods(const http::Request& request) const {
    LoginMethods methods;
    for (const Method& method : methods_for(request)) {
        (method.mechanism == security::kBearer ? methods.token : methods.password) = true;
    }
    return methods;
}

std::string Logins::random_token() {
    std::string token;
    for (int i = 0; i < 4; ++i) token += fmt::format("{:016x}", frontend_.runtime().random());
    return token;
}

std::string Logins::credential_of(const std::string& user, const std::string& mechanism) const {
    const auto scram = security::scram_mechanism_named(mechanism);
    const auto* const record = scram ? services_.metadata.image().scram_credentials.find(
                                           metadata::ScramUser{user, static_cast<int8_t>(*scram)})
                                     : nullptr;
    return record == nullptr ? mechanism
                             : mechanism + " " + std::string((*record)->stored_key.text());
}

server::TokenKeys* Logins::keys_of(const Method& method) {
    if (method.mechanism != security::kBearer) return nullptr;
    for (const auto& [protection, keys] : token_keys_) {
        if (protection == method.protection) return keys.get();
    }
    auto keys = std::make_unique<server::TokenKeys>(services_, method.listener,
                                                    *method.protection->sasl.bearer);
    keys->start();
    return token_keys_.emplace_back(method.protection, std::move(keys)).second.get();
}

Task<Result<http::Sessions::Session>> Logins::authenticate(const Method& method,
                                                           const http::Request& request) {
    const auto password = http::basic_credentials(request);
    const auto bearer = http::bearer_token(request);
    const bool is_bearer = method.mechanism == security::kBearer;
    if (is_closed_ || (is_bearer ? !bearer : !password))
        co_return security::wrong_credentials(method.mechanism);
    std::unique_ptr<security::SaslClient> client;
    std::string message = is_bearer ? "n,,\1auth=Bearer " + *bearer + "\1\1" : "";
    if (!is_bearer) {
        client = security::make_sasl_client({method.mechanism, password->user, password->password},
                                            random_token());
        CO_TRY(message, client->step(""));
    }
    server::Authentication exchange(services_, method.protection, keys_of(method));
    CO_TRY_STATUS(co_await exchange.wait_until_ready(method.mechanism));
    CO_TRY_STATUS(exchange.choose(method.mechanism, false));
    CO_TRY(auto step, co_await exchange.step(message, true));
    if (!step.is_done && client) {
        CO_TRY(message, client->step(step.token));
        CO_TRY(step, co_await exchange.step(message, true));
    }
    if (!step.is_done) co_return security::wrong_credentials(method.mechanism);
    const Duration lifetime =
        step.session > Duration() ? std::min(step.session, kSessionLifetime) : kSessionLifetime;
    co_return http::Sessions::Session{step.user, credential_of(step.user, method.mechanism),
                                      frontend_.runtime().now() + lifetime};
}

void Logins::record(const http::Request& request,
                    const std::string& user,
                    const std::string& mechanism,
                    bool allowed) {
    if (frontend_.audit() != nullptr) {
        const audit::Login login{.user = user,
                                 .host = request.peer.address,
                                 .listener = "console",
                                 .mechanism = mechanism,
                                 .allowed = allowed,
                                 .reason = allowed ? "" : "invalid credentials"};
        frontend_.audit()->record(login, frontend_.runtime().wall_time());
    }
    if (!allowed) frontend_.counters().count_failed_login("console", mechanism);
    services_.log.write(
        allowed ? LogLevel::info : LogLevel::warning,
        fmt::format("console authentication {} for user {} from {}",
                    allowed ? "succeeded" : "failed", in_quotes(user), request.peer.address));
}

Task<Result<std::string>> Logins::log_in(const http::Request& request) {
    if (waiting_ >= kMaxWaitingLogins) {
        co_return fail(ErrorCode::throttling_quota_exceeded,
                       "too many logins are waiting; try again");
    }
    ++waiting_;
    (void)co_await lock_.take(1);
    const Instant began = frontend_.runtime().now();
    std::string token;
    for (const Method& method : methods_for(request)) {
        Result<http::Sessions::Session> session = co_await authenticate(method, request);
        co_await frontend_.runtime().yield();
        if (!session) continue;
        record(request, session->user, method.mechanism, true);
        token = random_token();
        sessions_.open(token, *std::move(session));
        break;
    }
    if (token.empty()) {
        const auto claimed = http::basic_credentials(request);
        record(request, claimed ? claimed->user.substr(0, kMaxLoggedUserBytes) : "",
               claimed ? "password" : "token", false);
        if (!is_closed_) (void)co_await frontend_.runtime().sleep_until(began + kFailureDelay);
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
    const auto* session =
        sessions_.find(http::bearer_token(request).value_or(""), frontend_.runtime().now());
    if (session != nullptr) {
        const std::string mechanism = session->credential.substr(0, session->credential.find(' '));
        if (session->credential == credential_of(session->user, mechanism)) return session->user;
    }
    const auto https = services_.node.protections.find(setting::kHttpsListenerName);
    if (request.peer.certificate_subject.empty() || https == services_.node.protections.end())
        return std::nullopt;
    Result<std::string> user = https->second->principals.apply(request.peer.certificate_subject);
    return user ? std::optional(*std::move(user)) : std::nullopt;
}

}  // namespace ottla::console

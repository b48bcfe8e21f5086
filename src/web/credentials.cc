// SPDX-License-Identifier: Apache-2.0
#include "web/credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "audit/queue.h"
#include "base/printable.h"
#include "base/settings/admin.h"
#include "base/settings/network.h"
#include "base/tls_profile.h"
#include "config/node_facts.h"
#include "ottla/workers.h"
#include "protocol/metadata_records.h"
#include "server/authentication.h"
#include "server/request_counters.h"
#include "shard/metadata_view.h"

namespace ottla::web {

namespace {

constexpr size_t kMaxLoggedUserBytes = 256;

bool has_sasl_endpoint(const std::vector<metadata::ListenerEndpoint>& endpoints) {
    for (const metadata::ListenerEndpoint& endpoint : endpoints) {
        if (broker::name_of(endpoint.protocol).starts_with("SASL")) return true;
    }
    return false;
}

bool is_login_listener(const std::vector<std::string>& chosen, const std::string& listener) {
    for (const std::string& name : chosen) {
        if (broker::listener_name(name) == listener) return true;
    }
    return chosen.empty();
}

/// The mechanism, and for SCRAM the user's stored key.
std::string credential_of(const broker::Services& services,
                          const std::string& user,
                          const std::string& mechanism) {
    const auto scram = security::scram_mechanism_named(mechanism);
    const auto* const record = scram ? services.metadata.image().scram_credentials.find(
                                           metadata::ScramUser{user, static_cast<int8_t>(*scram)})
                                     : nullptr;
    return record == nullptr ? mechanism
                             : mechanism + " " + std::string((*record)->stored_key.text());
}

}  // namespace

bool requires_login(const broker::Services& services, const broker::NodeView& node_view) {
    for (const auto& [name, listener] : node_view.protections()) {
        if (listener->has_sasl()) return true;
        if (listener->tls && listener->tls->client_certificate != ClientCertificate::none)
            return true;
    }
    for (const auto& [id, node] : services.metadata.image().brokers) {
        if (has_sasl_endpoint(node->endpoints)) return true;
    }
    for (const auto& [id, node] : services.metadata.image().controllers) {
        if (has_sasl_endpoint(node->endpoints)) return true;
    }
    return false;
}

std::vector<std::string> known_hosts(const broker::NodeFacts& node) {
    std::vector<std::string> names = node.settings.list(setting::kOttlaConsoleHosts);
    names.push_back(node.host_name);
    for (const broker::ListenerConfig& listener : node.advertised) names.push_back(listener.host);
    for (const TextKey key : {setting::kAdminListener, setting::kOttlaHttpsListener}) {
        const std::string address = node.settings.text(key);
        names.push_back(address.substr(0, address.rfind(':')));
    }
    std::erase(names, "");
    return names;
}

bool is_current(const broker::Services& services, const Login& login) {
    const std::string mechanism = login.credential.substr(0, login.credential.find(' '));
    return login.credential == credential_of(services, login.user, mechanism);
}

std::optional<std::string> certificate_user(const broker::NodeFacts& node,
                                            std::string_view listener,
                                            const http::Request& request) {
    const auto https = node.protections.find(listener);
    if (request.peer.certificate_subject.empty() || https == node.protections.end())
        return std::nullopt;
    Result<std::string> user = https->second->principals.apply(request.peer.certificate_subject);
    return user ? std::optional(*std::move(user)) : std::nullopt;
}

std::string random_token(Runtime& runtime) {
    std::string token;
    for (int i = 0; i < 4; ++i) token += fmt::format("{:016x}", runtime.random());
    return token;
}

Task<> Credentials::close() {
    is_closed_ = true;
    for (auto& [protection, keys] : token_keys_) co_await keys->stop();
}

std::vector<Credentials::Method> Credentials::methods_for(const http::Request& request) const {
    std::vector<Method> found;
    for (const auto& [name, listener] : node_view_.protections()) {
        // A password alone must not be enough where the listener also requires a certificate.
        const bool lacks_certificate =
            listener->tls && request.peer.certificate_subject.empty() &&
            listener->tls->client_certificate == ClientCertificate::required;
        if (lacks_certificate ||
            !is_login_listener(services_.node.settings.list(options_.listeners), name))
            continue;
        for (const std::string& mechanism : listener->sasl.mechanisms) {
            const bool is_unsecured =
                mechanism == security::kBearer && listener->sasl.bearer->tokens.is_unsecured;
            if (mechanism != security::kGssapi && !is_unsecured)
                found.push_back({name, listener, mechanism});
        }
    }
    return found;
}

LoginMethods Credentials::methods(const http::Request& request) const {
    LoginMethods methods;
    for (const Method& method : methods_for(request)) {
        (method.mechanism == security::kBearer ? methods.token : methods.password) = true;
    }
    return methods;
}

server::TokenKeys* Credentials::keys_of(const Method& method) {
    if (method.mechanism != security::kBearer) return nullptr;
    for (const auto& [protection, keys] : token_keys_) {
        if (protection == method.protection) return keys.get();
    }
    auto keys = std::make_unique<server::TokenKeys>(services_, method.listener,
                                                    *method.protection->sasl.bearer);
    keys->start();
    return token_keys_.emplace_back(method.protection, std::move(keys)).second.get();
}

Task<Result<Login>> Credentials::authenticate(const Method& method, const http::Request& request) {
    const auto password = http::basic_credentials(request);
    const auto bearer = http::bearer_token(request);
    const bool is_bearer = method.mechanism == security::kBearer;
    if (is_closed_ || (is_bearer ? !bearer : !password))
        co_return security::wrong_credentials(method.mechanism);
    std::unique_ptr<security::SaslClient> client;
    std::string message = is_bearer ? "n,,\1auth=Bearer " + *bearer + "\1\1" : "";
    if (!is_bearer) {
        client = security::make_sasl_client({method.mechanism, password->user, password->password},
                                            random_token(frontend_.runtime()));
        CO_TRY(message, client->step(""));
    }
    server::Authentication exchange(services_, method.protection, keys_of(method));
    CO_TRY_STATUS(co_await exchange.wait_until_ready(method.mechanism));
    CO_TRY_STATUS(exchange.choose(method.mechanism, false));
    std::string credential =
        credential_of(services_, password ? password->user : "", method.mechanism);
    CO_TRY(auto step, co_await exchange.step(message, true));
    if (!step.is_done && client) {
        auto prove = [&] { return client->step(step.token); };
        CO_TRY(message, co_await run_on_worker(frontend_.runtime(), prove));
        CO_TRY(step, co_await exchange.step(message, true));
    }
    if (!step.is_done) co_return security::wrong_credentials(method.mechanism);
    const Duration lifetime =
        step.session > Duration() ? std::min(step.session, options_.lifetime) : options_.lifetime;
    co_return Login{step.user, std::move(credential), frontend_.runtime().now() + lifetime};
}

void Credentials::record(const http::Request& request,
                         const std::string& user,
                         const std::string& mechanism,
                         bool allowed) {
    if (frontend_.audit() != nullptr) {
        const audit::Login login{.user = user,
                                 .host = request.peer.address,
                                 .listener = options_.name,
                                 .mechanism = mechanism,
                                 .allowed = allowed,
                                 .reason = allowed ? "" : "invalid credentials"};
        frontend_.audit()->record(login, frontend_.runtime().wall_time());
    }
    if (!allowed) frontend_.counters().count_failed_login(std::string(options_.name), mechanism);
    services_.log.write(
        allowed ? options_.success_level : LogLevel::warning,
        fmt::format("{} authentication {} for user {} from {}", options_.name,
                    allowed ? "succeeded" : "failed", in_quotes(user), request.peer.address));
}

Task<std::optional<Login>> Credentials::check(const http::Request& request) {
    for (const Method& method : methods_for(request)) {
        Result<Login> login = co_await authenticate(method, request);
        co_await frontend_.runtime().yield();
        if (!login) continue;
        record(request, login->user, method.mechanism, true);
        co_return *std::move(login);
    }
    const auto claimed = http::basic_credentials(request);
    record(request, claimed ? claimed->user.substr(0, kMaxLoggedUserBytes) : "",
           claimed ? "password" : "token", false);
    co_return std::nullopt;
}

}  // namespace ottla::web

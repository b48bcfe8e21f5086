// SPDX-License-Identifier: Apache-2.0
#include "features/console/console.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "base/settings/admin.h"
#include "base/version.h"
#include "features/console/assets.h"
#include "http/origin.h"

namespace ottla::console {

namespace {

constexpr size_t kMaxBodyBytes = 256UZ * 1024;
/// With the waiting logins, fewer than the server's connections: health checks always find one.
constexpr size_t kMaxRunningCalls = 20;
constexpr Duration kConnectTimeout = std::chrono::seconds(3);
constexpr Duration kForwardTimeout = std::chrono::seconds(10);

/// Scripts and styles come only from this server, and Trusted Types forbid every way to turn text into markup.
constexpr std::string_view kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

http::Response secured(http::Response response) {
    response.headers = {{"Content-Security-Policy", std::string(kContentSecurityPolicy)},
                        {"X-Content-Type-Options", "nosniff"},
                        {"Referrer-Policy", "same-origin"},
                        {"Cross-Origin-Resource-Policy", "same-origin"},
                        {"Cache-Control", "no-store"}};
    return response;
}

int http_status(ErrorCode code) {
    switch (code) {
        case ErrorCode::invalid_request: return 400;
        case ErrorCode::sasl_authentication_failed: return 401;
        case ErrorCode::policy_violation:
        case ErrorCode::cluster_authorization_failed:
        case ErrorCode::group_authorization_failed:
        case ErrorCode::topic_authorization_failed: return 403;
        case ErrorCode::not_found:
        case ErrorCode::unknown_topic_or_partition: return 404;
        case ErrorCode::throttling_quota_exceeded: return 429;
        default: return 503;
    }
}

http::Response json_response(const Result<std::string>& result) {
    if (result) return secured(http::make_response(200, *result, http::kJson));
    JsonWriter out;
    out.open('{').key("error").text(name_of(result.error().code));
    out.key("message").text(result.error().detail).close('}');
    return secured(http::make_response(http_status(result.error().code), out.take(), http::kJson));
}

/// A text that is no JSON object does not become one.
std::string marked_as_remote(std::string params) {
    const size_t open = params.find('{');
    const size_t next = params.find_first_not_of(" \t\r\n", open + 1);
    if (open == std::string::npos || next == std::string::npos) return params;
    return params.insert(
        next, fmt::format("\"{}\":true{}", kIsRemoteParameter, params[next] == '}' ? "" : ","));
}

}  // namespace

Console::Console(const broker::Services& services, Calls& calls, const broker::NodeView& node_view)
    : Feature(services),
      calls_(calls),
      services_(services),
      node_view_(node_view),
      logins_(calls.frontend(), node_view),
      peers_(services_.ports,
             {.client_id = "ottla-console",
              .tls = services_.node.to_brokers.tls,
              .sasl = services_.node.to_brokers.sasl}) {}

void Console::add_routes(http::Router& router) {
    if (!services_.node.settings.flag(setting::kOttlaConsoleEnable)) return;
    router.add<&Console::serve_asset>(*this, "GET", "/");
    router.add<&Console::serve_asset>(*this, "GET", "/assets/{}");
    router.add<&Console::serve_api>(*this, "POST", "/api/{}", kMaxBodyBytes);
    router.add<&Console::serve_api>(*this, "POST", "/api/calls/{}", kMaxBodyBytes);
}

void Console::on_serving() {
    if (services_.node.is_broker && services_.node.settings.flag(setting::kOttlaConsoleEnable)) {
        calls_.history().start();
        calls_.recorder().start();
    }
}

Task<> Console::close_routes() {
    co_await peers_.close();
    co_await logins_.close();
    co_await calls_.recorder().stop();
    co_await calls_.history().stop();
}

std::optional<http::Response> Console::check_request(const http::Request& request) const {
    if (!http::is_known_host(request, web::known_hosts(services_.node))) {
        return secured(http::make_response(
            421, fmt::format(
                     "The console is not served under the host name {}, to prevent DNS rebinding. "
                     "If that name is yours, add it to ottla.console.hosts.\n",
                     in_quotes(http::host_name(request)))));
    }
    const std::string https = services_.node.settings.text(setting::kOttlaHttpsListener);
    if (https.empty() || request.peer.has_tls) return std::nullopt;
    return secured(
        http::make_response(403, fmt::format("The console is served only over HTTPS, on port {}.\n",
                                             https.substr(https.rfind(':') + 1))));
}

Task<http::Response> Console::serve_asset(http::Request request) {
    if (auto rejection = check_request(request)) co_return *std::move(rejection);
    const std::string name = request.captures.empty() ? "index.html" : request.captures.front();
    for (const Asset& asset : assets()) {
        if (asset.name == name)
            co_return secured(http::make_response(200, asset.content, asset.type));
    }
    co_return secured(http::make_response(404, "not found\n"));
}

Task<http::Response> Console::serve_api(http::Request request) {
    if (auto rejection = check_request(request)) co_return *std::move(rejection);
    if (!http::is_same_origin(request, services_.node.settings.list(setting::kOttlaConsoleHosts))) {
        co_return json_response(
            fail(ErrorCode::policy_violation, "cross-site requests are not allowed"));
    }
    // A form cannot send this type, and a script of another origin needs a preflight, which is never granted.
    std::string_view type = request.header("content-type").value_or("");
    if (http::take_until(type, ';') != http::kJson) {
        co_return secured(http::make_response(415, "the Content-Type must be application/json\n"));
    }
    const Result<std::string> result = co_await respond(request);
    co_return json_response(result);
}

JsonTask Console::respond(const http::Request& request) {
    if (request.path == "/api/session") co_return describe_session(request);
    if (request.path == "/api/logout") {
        logins_.log_out(request);
        co_return "{}";
    }
    if (request.path == "/api/login") {
        CO_TRY(const std::string token, co_await logins_.log_in(request));
        co_return JsonWriter().open('{').key("token").text(token).close('}').take();
    }
    if (!request.path.starts_with("/api/calls/"))
        co_return fail(ErrorCode::not_found, "no such route");
    if (running_calls_ >= kMaxRunningCalls) {
        co_return fail(ErrorCode::throttling_quota_exceeded, "too many console calls are running");
    }
    ++running_calls_;
    Result<std::string> result = co_await run_call(request);
    --running_calls_;
    co_return result;
}

Status Console::check_call(const http::Request& request, Reach reach, bool is_authenticated) const {
    if (!is_authenticated && web::requires_login(services_, node_view_)) {
        return fail(ErrorCode::sasl_authentication_failed, "a login is required");
    }
    TRY_STATUS(check_node_access(services_, node_view_, reach, is_authenticated));
    if (is_authenticated || reach == Reach::describe || http::is_from_loopback(request) ||
        services_.node.settings.flag(setting::kOttlaConsoleAllowRemote)) {
        return {};
    }
    return fail(
        ErrorCode::policy_violation,
        "this cluster has no authentication, so records, settings and changes are available only "
        "from the node's own machine; use an SSH tunnel, or set ottla.console.allow.remote=true");
}

std::string Console::describe_session(const http::Request& request) const {
    const std::optional<std::string> user = logins_.user_of(request);
    const web::LoginMethods methods = logins_.methods(request);
    JsonWriter out;
    out.open('{').key("version").text(version()).key("user").text(user.value_or(""));
    out.key("certificateUser").text(logins_.certificate_user(request).value_or(""));
    out.key("nodeId").number(services_.node.id.value());
    out.key("needsLogin").flag(!user && web::requires_login(services_, node_view_));
    out.key("passwordLogin").flag(methods.password).key("tokenLogin").flag(methods.token);
    out.key("mayWrite").flag(check_call(request, Reach::write, user.has_value()).has_value());
    // For the errors that come without a message.
    constexpr int16_t kMaxKafkaError = 150;
    out.key("errorNames").open('[');
    for (int16_t code = 0; code <= kMaxKafkaError; ++code) out.text(name_of(ErrorCode{code}));
    return out.close(']').close('}').take();
}

JsonTask Console::run_call(const http::Request& request) {
    const std::optional<Reach> reach = reach_of(request.captures.front());
    if (!reach) co_return fail(ErrorCode::not_found, "no such call");
    const std::optional<std::string> user = logins_.user_of(request);
    // The browser may present another certificate by now, or the node may no longer ask for a login.
    if (const auto shown = request.header("ottla-user"); shown && from_base64(*shown) != user)
        co_return fail(ErrorCode::sasl_authentication_failed, "the page shows another user");
    CO_TRY_STATUS(check_call(request, *reach, user.has_value()));
    broker::ConsoleCall call;
    call.name = request.captures.front();
    const bool may_read = check_call(request, Reach::read, user.has_value()).has_value();
    const std::string params = may_read ? request.body : marked_as_remote(request.body);
    call.params = Buffer::copy_of(std::string_view(params));
    call.user = user.value_or("");
    call.is_authenticated = user.has_value();
    call.client_host = request.peer.address;
    call.client_port = request.peer.port;
    const auto parameter = request.parameter("node");
    const auto node = parameter ? whole_number<int32_t>(*parameter) : services_.node.id.value();
    if (!node) co_return fail(ErrorCode::invalid_request, "node must be a node id");
    JsonTask running = BrokerId{*node} == services_.node.id
                           ? calls_.run(std::move(call))
                           : forward(BrokerId{*node}, std::move(call));
    co_return co_await std::move(running);
}

JsonTask Console::forward(BrokerId node, broker::ConsoleCall call) {
    const metadata::Broker* const known = services_.metadata.image().broker(node);
    const std::string listener = broker::peer_listeners(services_.node.settings).broker;
    const metadata::ListenerEndpoint* const at =
        known == nullptr ? nullptr : known->endpoint(listener);
    if (at == nullptr) {
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("broker {} is not registered with the listener {}", node.value(),
                                   listener));
    }
    const Endpoint address{at->host, at->port};
    Runtime& runtime = services_.ports.runtime;
    const auto connection = co_await peers_.to(address, runtime.now() + kConnectTimeout);
    // With this code, the page knows that a change was not made.
    if (!connection) co_return fail(ErrorCode::broker_not_available, connection.error().detail);
    protocol::DescribeClusterRequest request;
    request.console_call = std::move(call);
    CO_TRY(const auto response,
           co_await (*connection)->call(std::move(request), runtime.now() + kForwardTimeout));
    const broker::ConsoleResult& result = response.console_result;
    if (response.error_code != 0) {
        co_return fail(
            ErrorCode::broker_not_available,
            "it does not accept this node as a broker of its cluster, which needs CLUSTER_ACTION");
    }
    if (!result.is_present) {
        co_return fail(ErrorCode::unsupported_version,
                       "it runs Apache Kafka, or an Ottla without the console");
    }
    std::string body(result.body.text());
    if (result.code != 0) co_return fail(static_cast<ErrorCode>(result.code), std::move(body));
    co_return body;
}

}  // namespace ottla::console

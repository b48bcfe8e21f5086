// SPDX-License-Identifier: Apache-2.0
#include "app/cli/registry_connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "app/cli/client_file.h"
#include "app/cli/requests.h"
#include "app/common/java_web_options.h"
#include "base/backoff.h"
#include "base/base64.h"
#include "base/java_text.h"
#include "base/settings/registry.h"
#include "base/tls_profile.h"
#include "client/configs.h"
#include "io/backend.h"
#include "io/curl_client.h"
#include "ottla/settings.h"
#include "protocol/metadata.h"

namespace ottla::app {

namespace {

constexpr std::string_view kPropertyPrefix = "schema.registry.";
constexpr size_t kMaxRegistryResponseBytes = size_t{64} << 20;

std::string without_credentials(std::string url) {
    const size_t start = url.find("://") + 3;
    return url.contains('@') ? url.erase(start, url.rfind('@') + 1 - start) : url;
}

std::string_view truststore_hint(const Error& error) {
    if (!error.detail.contains("certificate")) return {};
    return "; trusted certificates come from schema.registry.ssl.truststore.location in the "
           "file of --command-config";
}

class HttpSchemaClient final : public client::SchemaClient {
public:
    HttpSchemaClient(Session session,
                     std::unique_ptr<HttpClient> http,
                     std::vector<std::string> urls,
                     HttpRequest common)
        : SchemaClient(session.client.runtime()),
          session_(session),
          http_(std::move(http)),
          urls_(std::move(urls)),
          common_(std::move(common)) {}

private:
    /// A registry that has responded before gets until the timeout to come back or elect a leader.
    Task<Result<Response>> send(std::string method, std::string target, std::string body) override {
        Runtime& runtime = session_.client.runtime();
        const Instant deadline = session_.deadline();
        HttpRequest request = common_;
        request.method = std::move(method);
        request.limits_only_stalls = true;
        request.body = Buffer::copy_of(std::string_view(body));
        Backoff backoff(runtime, kDefaultBackoff);
        for (size_t attempt = 1;; ++attempt) {
            request.url = urls_.front() + target;
            const auto response =
                co_await http_->send(request, runtime.now() + session_.timeout / std::ssize(urls_));
            has_responded_ = has_responded_ || response.has_value();
            const bool is_last =
                attempt >= urls_.size() && (!has_responded_ || runtime.now() >= deadline);
            if (response && response->status == 401) {
                co_return fail(ErrorCode::network_exception,
                               "the schema registry requires a valid login: set "
                               "basic.auth.user.info=USER:PASSWORD or bearer.auth.token in the "
                               "file of --command-config");
            }
            if (response && (is_last || (response->status < 500 && response->status != 429))) {
                co_return Response{response->status, std::string(response->body.text())};
            }
            if (is_last) {
                co_return fail(
                    ErrorCode::network_exception,
                    fmt::format("cannot reach the schema registry at {}: {}{}",
                                without_credentials(urls_.front()), response.error().detail,
                                truststore_hint(response.error())));
            }
            std::ranges::rotate(urls_, urls_.begin() + 1);
            if (attempt >= urls_.size()) (void)co_await backoff.sleep();
        }
    }

    Session session_;
    std::unique_ptr<HttpClient> http_;
    std::vector<std::string> urls_;
    HttpRequest common_;
    bool has_responded_ = false;
};

/// The advertised hosts of up to three brokers, with the scheme and the port of their listeners.
Task<Result<std::vector<std::string>>> discover_registry(Session session) {
    protocol::MetadataRequest request;
    request.topics.emplace();
    CO_TRY(const auto metadata, co_await call_any(session, request));
    CO_TRY_STATUS(co_await session.client.brokers(session.deadline()));
    std::vector<std::string> urls;
    std::string why = "no broker has schema.registry.listener";
    for (const auto& node : metadata.brokers) {
        const Instant deadline = session.client.runtime().now() +
                                 std::min<Duration>(session.timeout, std::chrono::seconds(3));
        const auto entries = co_await client::describe_configs(
            session.client, client::ConfigOf::broker, std::to_string(node.node_id), deadline);
        if (!entries)
            why = fmt::format("cannot read the brokers' schema.registry.listener ({})",
                              error_text(entries.error()));
        for (const client::ConfigEntry& entry :
             entries.value_or(std::vector<client::ConfigEntry>())) {
            const std::string listener = entry.value.value_or("");
            if (entry.name != setting::kSchemaRegistryListener.name || !listener.contains(':'))
                continue;
            urls.push_back(fmt::format("{}://{}{}",
                                       listener.starts_with("https:") ? "https" : "http",
                                       node.host.contains(':') ? '[' + node.host + ']' : node.host,
                                       listener.substr(listener.rfind(':'))));
        }
        if (urls.size() == 3) break;
    }
    if (urls.empty())
        co_return fail(ErrorCode::invalid_config,
                       why + "; name a registry with --schema-registry URL");
    co_return urls;
}

Result<std::vector<std::string>> parse_urls(std::string_view text) {
    std::vector<std::string> urls = split_list(text);
    for (std::string& url : urls) {
        while (url.ends_with('/')) url.pop_back();
        if (!url.starts_with("http://") && !url.starts_with("https://"))
            return usage_error("the URL of a schema registry must begin with http:// or https://");
    }
    return urls;
}

/// Without their prefix, which the properties for logins may lack.
KeyValues registry_properties(const KeyValues& properties) {
    KeyValues own;
    for (const auto& [key, value] : properties) {
        if (key.starts_with("basic.auth.") || key.starts_with("bearer.auth."))
            own.emplace_back(key, value);
        if (key.starts_with(kPropertyPrefix))
            own.emplace_back(key.substr(kPropertyPrefix.size()), value);
    }
    return own;
}

std::string authorization_header(const KeyValues& own,
                                 const security::SaslIdentity& sasl,
                                 bool inherits) {
    if (const std::string token = trimmed_property(own, "bearer.auth.token"); !token.empty())
        return "Bearer " + token;
    if (const std::string user = trimmed_property(own, "basic.auth.user.info"); !user.empty())
        return "Basic " + to_base64(user);
    inherits = inherits || ascii_upper(trimmed_property(own, "basic.auth.credentials.source")) ==
                               "SASL_INHERIT";
    return inherits && !sasl.password.empty()
               ? "Basic " + to_base64(sasl.user + ':' + sasl.password)
               : "";
}

}  // namespace

Task<Result<std::unique_ptr<client::SchemaClient>>> connect_registry(
    Session session, std::optional<std::string> urls) {
    const SessionOptions& options = *session.options;
    KeyValues own = registry_properties(options.properties);
    CO_TRY(const auto configured, parse_urls(trimmed_property(own, "url")));
    CO_TRY(auto addresses, urls ? parse_urls(*urls) : configured);
    if (urls && addresses.empty()) co_return usage_error("--schema-registry is empty");
    // The credentials of one registry must not go to another.
    for (const std::string& url : addresses) {
        if (!configured.empty() && std::ranges::count(configured, url) == 0) own.clear();
    }
    // The cluster's own registry has the brokers' users, but a password is not sent unencrypted by default.
    bool inherits = false;
    if (addresses.empty()) {
        CO_TRY(addresses, co_await discover_registry(session));
        inherits = std::ranges::all_of(
            addresses, [](const std::string& url) { return url.starts_with("https:"); });
    }
    TlsProfilePtr tls = inherits ? options.connection.tls : nullptr;
    if (std::ranges::any_of(own,
                            [](const auto& entry) { return entry.first.starts_with("ssl."); })) {
        own.emplace_back("security.protocol", "SSL");
        CO_TRY(const client::ConnectionOptions secured,
               connection_options(options.command_config, own));
        tls = secured.tls;
    }
    HttpRequest common;
    common.max_response_bytes = kMaxRegistryResponseBytes;
    common.headers["Content-Type"] = "application/vnd.schemaregistry.v1+json";
    if (std::string header = authorization_header(own, options.connection.sasl, inherits);
        !header.empty())
        common.headers["Authorization"] = std::move(header);
    common.tls = tls;
    CO_TRY(auto http, io::make_curl_client(*session.backend->data_shard_homes().front(),
                                           java_web_options(), 1));
    co_return std::make_unique<HttpSchemaClient>(session, std::move(http), std::move(addresses),
                                                 std::move(common));
}

}  // namespace ottla::app

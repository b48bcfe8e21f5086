// SPDX-License-Identifier: Apache-2.0
#include "web/api_listener.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/background.h"
#include "base/java_text.h"
#include "base/printable.h"
#include "base/settings/admin.h"
#include "config/descriptors.h"
#include "http/origin.h"
#include "http/server.h"
#include "ottla/workers.h"
#include "records/codec.h"
#include "server/connection_quota.h"
#include "shard/limit_log.h"
#include "web/authenticator.h"

namespace ottla::web {

namespace {

constexpr Duration kDrainTimeout = std::chrono::seconds(1);

http::Limits listener_limits(const broker::NodeFacts& node) {
    const broker::Descriptors descriptors =
        broker::share_descriptors(node.settings, node.shard_count);
    return {.connections = descriptors.http_connections,
            .reserved_connections = descriptors.reserved_http_connections,
            .head_bytes = 16UZ * 1024,
            .body_memory = node.memory.http_bytes / 2,
            .backlog = descriptors.http_backlog,
            .linger = std::chrono::milliseconds(250)};
}

/// Programs use any name that leads here, so only browsers are held to the known ones.
ApiResult<void> check_browser(const broker::NodeFacts& node,
                              const http::Request& request,
                              bool is_authenticated) {
    const bool is_browser = request.header("origin") || request.header("sec-fetch-site") ||
                            request.header("user-agent").value_or("").starts_with("Mozilla/");
    if (!is_browser) return {};
    if (!http::is_same_origin(request, node.settings.list(setting::kOttlaConsoleHosts)))
        return api_error(kForbidden, "Cross-site requests are not allowed");
    if (is_authenticated || http::is_known_host(request, known_hosts(node))) return {};
    return api_error(421,
                     fmt::format("Browsers are not served under the host name {}, to prevent DNS "
                                 "rebinding. If that name is yours, add it to ottla.console.hosts",
                                 in_quotes(http::host_name(request))));
}

/// Other values are ignored: some clients name their character set in this header.
ApiResult<bool> is_gzip(const http::Request& request) {
    if (request.body.empty()) return false;
    const std::string encoding = ascii_lower(request.header("content-encoding").value_or(""));
    for (const char* const other : {"br", "compress", "deflate", "snappy", "zstd"}) {
        if (encoding == other) return api_error(415, "The only supported Content-Encoding is gzip");
    }
    return encoding == "gzip" || encoding == "x-gzip";
}

ApiResult<void> decompress_body(std::string& body) {
    GrowingBuffer plain;
    const Status done = Codecs().decompress(Codec::gzip, as_bytes(body), kMaxBodyBytes, plain);
    if (!done && done.error().code == ErrorCode::message_too_large)
        return api_error(
            413, fmt::format("The decompressed body has more than {} bytes", kMaxBodyBytes));
    if (!done) return api_error(400, "Cannot read the body: " + done.error().detail);
    body = as_text(plain.span());
    return {};
}

Task<bool> lend(server::Frontend& first) { co_return first.connection_quota()->lend_descriptor(); }

Task<Status> take_back(server::Frontend& first) {
    first.connection_quota()->return_descriptor();
    co_return Status();
}

class ApiListener final : public broker::Feature, private http::Handler {
public:
    ApiListener(server::Frontend& frontend,
                const broker::NodeView& node_view,
                const broker::HttpListenerKey& key,
                Api& api);

    Task<Status> listen() override;
    void on_serving() override { background_.spawn(on_each_shard(&ApiListener::serve_here)); }
    Task<> drain() override { return on_each_shard(&ApiListener::drain_here); }
    Task<> close_routes() override {
        co_await background_.close();
        co_await authenticator_.close();
        co_await on_each_shard(&ApiListener::close_here);
    }

private:
    Task<> on_each_shard(Task<Status> (ApiListener::*step)());
    Task<Result<Endpoint>> bind_here(Endpoint address, TlsProfilePtr tls) {
        co_return server_.bind(address, std::move(tls));
    }
    Task<Status> serve_here() {
        server_.serve();
        co_return Status();
    }
    Task<Status> drain_here() {
        co_await server_.drain(runtime().now() + kDrainTimeout);
        co_return Status();
    }
    Task<Status> close_here() {
        co_await server_.close();
        co_return Status();
    }
    Task<ApiResult<http::Response>> admit(http::Request request);
    Task<ApiResult<http::Response>> serve_compressed(http::Request request, std::string user);
    void count(const http::Response& response) {
        (response.status < 400   ? successes_
         : response.status < 500 ? client_errors_
                                 : server_errors_)
            .add();
    }
    Counter& response_counter(std::string_view status) {
        return services_.metrics.counter("ottla_http_responses_total",
                                         "Responses of the HTTP listeners for applications.",
                                         fmt::format("{},status=\"{}\"", label_, status));
    }

    Task<http::Response> serve(http::Request request) override;
    [[nodiscard]] size_t max_body_bytes() const override { return kMaxBodyBytes; }
    void format_error(http::Response& error) override;
    void on_limit(Resource resource) override;
    void on_connections(size_t open) override { connections_.set(static_cast<int64_t>(open)); }
    Task<bool> borrow_descriptor() override { return frontend_.on(ShardIndex{0}, &lend); }
    Task<> return_descriptor() override { (void)co_await frontend_.on(ShardIndex{0}, &take_back); }

    server::Frontend& frontend_;
    const broker::Services& services_;
    const broker::HttpListenerKey key_;
    Api& api_;
    const http::Limits limits_;
    const std::string label_;
    Gauge& connections_;
    Histogram& durations_;
    Counter& successes_ = response_counter("2xx");
    Counter& client_errors_ = response_counter("4xx");
    Counter& server_errors_ = response_counter("5xx");
    /// The server counts only the compressed size of a body.
    Budget decompressed_bytes_{runtime(), static_cast<int64_t>(limits_.body_memory / 2)};
    Budget decompressing_{runtime(), 1};
    Authenticator authenticator_;
    http::Server server_;
    Background background_;
};

ApiListener::ApiListener(server::Frontend& frontend,
                         const broker::NodeView& node_view,
                         const broker::HttpListenerKey& key,
                         Api& api)
    : Feature(frontend.services()),
      frontend_(frontend),
      services_(frontend.services()),
      key_(key),
      api_(api),
      limits_(listener_limits(services_.node)),
      label_(fmt::format("listener=\"{}\"", key.name)),
      connections_(
          services_.metrics.gauge("ottla_http_connections",
                                  "Open connections of the HTTP listeners for applications.",
                                  label_)),
      durations_(
          services_.metrics.histogram("ottla_http_request_duration_seconds",
                                      "HTTP request latency, including the time spent waiting.",
                                      label_)),
      authenticator_(frontend, node_view, key.name, api.allows_anonymous()),
      server_(services_.ports, *this, limits_),
      background_(runtime()) {}

Task<> ApiListener::on_each_shard(Task<Status> (ApiListener::*step)()) {
    std::vector<Task<Status>> steps;
    steps.reserve(router().count());
    for (uint32_t shard = 0; shard < router().count(); ++shard)
        steps.push_back(
            on(ShardIndex{shard}, [step](ApiListener& there) { return (there.*step)(); }));
    (void)co_await when_all(runtime(), std::move(steps));
}

Task<Status> ApiListener::listen() {
    const Settings& settings = services_.node.settings;
    CO_TRY(const broker::ListenerConfig config, parse_http_listener(settings, key_));
    Endpoint address{config.host, config.port};
    const TlsProfilePtr tls = uses_tls(settings, key_)
                                  ? services_.node.protections.at(std::string(key_.name))->tls
                                  : nullptr;
    for (uint32_t shard = 0; shard < router().count(); ++shard) {
        auto work = [&](ApiListener& there) { return there.bind_here(address, tls); };
        const Result<Endpoint> bound = co_await on(ShardIndex{shard}, work);
        if (!bound)
            co_return fail(bound.error().code,
                           fmt::format("{}={}: {}", key_.address.name, settings.text(key_.address),
                                       bound.error().detail));
        address.port = bound->port;
    }
    services_.log.write(LogLevel::info,
                        fmt::format("{} is {}://{}, for up to {} connections", key_.address.name,
                                    ascii_lower(config.name), to_string(address),
                                    limits_.connections * router().count()));
    co_return Status();
}

Task<ApiResult<http::Response>> ApiListener::admit(http::Request request) {
    CO_TRY(std::string user, co_await authenticator_.user_of(request));
    CO_TRY_STATUS(check_browser(services_.node, request, !user.empty()));
    if (user.empty()) user = "ANONYMOUS";
    if (request.method == "HEAD") request.method = "GET";
    if (request.path.size() > 1 && request.path.ends_with('/')) request.path.pop_back();
    // A client whose base URL ends in a slash doubles it.
    if (request.path.starts_with("//")) request.path.erase(0, 1);
    CO_TRY(const bool is_compressed, is_gzip(request));
    if (is_compressed) co_return co_await serve_compressed(std::move(request), std::move(user));
    co_return co_await api_.serve(std::move(request), std::move(user));
}

Task<ApiResult<http::Response>> ApiListener::serve_compressed(http::Request request,
                                                              std::string user) {
    // The size is only known afterwards, so one body at a time is outside the budget.
    (void)co_await decompressing_.take(1);
    auto decompress = [&] { return decompress_body(request.body); };
    const ApiResult<void> decompressed = co_await run_on_worker(runtime(), decompress);
    const int64_t bytes = std::ssize(request.body);
    if (decompressed) (void)co_await decompressed_bytes_.take(bytes);
    decompressing_.give_back(1);
    CO_TRY_STATUS(decompressed);
    ApiResult<http::Response> response = co_await api_.serve(std::move(request), std::move(user));
    decompressed_bytes_.give_back(bytes);
    co_return response;
}

Task<http::Response> ApiListener::serve(http::Request request) {
    const Instant began = runtime().now();
    ApiResult<http::Response> result = co_await admit(std::move(request));
    http::Response response = result
                                  ? *std::move(result)
                                  : http::make_response(result.error().status(),
                                                        result.error().body(), api_.error_type());
    if (response.status == 401)
        response.headers.emplace_back("WWW-Authenticate",
                                      R"(Basic realm="ottla", charset="UTF-8")");
    durations_.observe(runtime().now() - began);
    count(response);
    co_return response;
}

void ApiListener::format_error(http::Response& error) {
    const ApiError described{error.status, std::string(java_trim(error.body.flatten().text()))};
    error.body = Buffer::copy_of(std::string_view(described.body()));
    error.type = api_.error_type();
    count(error);
}

void ApiListener::on_limit(Resource resource) {
    if (resource == Resource::memory) {
        services_.limits.reached(broker::Limit::http_memory, limits_.body_memory);
    } else {
        services_.limits.reached(broker::Limit::http_connections, limits_.connections);
    }
}

}  // namespace

std::unique_ptr<broker::Feature> make_listener(server::Frontend& frontend,
                                               const broker::NodeView& node_view,
                                               const broker::HttpListenerKey& key,
                                               Api& api) {
    return std::make_unique<ApiListener>(frontend, node_view, key, api);
}

}  // namespace ottla::web

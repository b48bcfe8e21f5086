// SPDX-License-Identifier: Apache-2.0
#include "features/rest/rest.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "features/rest/call.h"
#include "web/routes.h"

namespace ottla::rest {

namespace {

using security::Operation;

constexpr std::string_view kPlainTypes[] = {"application/vnd.kafka.v2+json",
                                            "application/vnd.kafka+json", http::kJson};
/// The memory of a parsed body, for each of its bytes.
constexpr size_t kParsedSizeFactor = 16;

BodyTask get_root(Call& /*call*/) { co_return "{}"; }

struct Route {
    std::string_view method;
    std::string_view path;
    BodyTask (*handler)(Call& call);
    /// What the user needs for the topic in the path.
    Operation operation = Operation::describe;
};

constexpr Route kRoutes[] = {
    {"POST", "/topics/{}", produce_records, Operation::write},
    {"POST", "/topics/{}/partitions/{}", produce_records, Operation::write},
    {"GET", "/topics/{}/partitions/{}/records", read_records, Operation::read},
    {"GET", "/topics/{}/partitions/{}/offsets", get_offsets},
    {"GET", "/topics/{}/partitions/{}", get_partitions},
    {"GET", "/topics/{}/partitions", get_partitions},
    {"GET", "/topics/{}", get_topic},
    {"GET", "/topics", list_topics},
    {"GET", "/brokers", list_brokers},
    {"GET", "/", get_root},
};

/// Sets the format of the call, and returns the type of the response.
ApiResult<std::string_view> negotiate(Call& call, const Route& route) {
    if (route.operation == Operation::write) {
        const std::optional<Format> format = format_of(call.request.media_type());
        // With plain application/json, a string that happens to be base64 would be stored as other bytes.
        if (!format || call.request.media_type() == http::kJson)
            return api_error(415,
                             "The Content-Type must be application/vnd.kafka.FORMAT.v2+json, with "
                             "binary, json, avro, jsonschema or protobuf");
        call.format = *format;
    }
    auto type =
        route.operation == Operation::read ? std::nullopt : call.request.preferred(kPlainTypes);
    if (!type) type = call.request.preferred(kRecordTypes);
    if (!type)
        return api_error(route.operation == Operation::read ? kFormatNotAcceptable : 406,
                         "Accept allows no type of this API");
    if (route.operation == Operation::read) call.format = *format_of(*type);
    return *type;
}

class Rest final : public broker::Feature, public web::Api {
public:
    Rest(server::Frontend& frontend,
         broker::SchemaRegistry& registry,
         web::ForwardedCalls& forwarded,
         size_t memory)
        : Feature(frontend.services()),
          shared_{frontend,
                  registry,
                  Leaders(frontend, forwarded),
                  Background(runtime()),
                  Budget(runtime(), static_cast<int64_t>(memory / kParsedSizeFactor)),
                  Budget(runtime(), static_cast<int64_t>(1 + memory / 2 / web::kMaxBodyBytes))} {}

    void on_metadata(const metadata::MetadataImage& /*image*/) override {
        shared_.leaders.abort_fenced();
    }
    Task<> close_routes() override {
        if (!has_listener(shared_.frontend.services().node.settings, broker::kRestListener))
            co_return;
        auto work = [](Rest& there) { return there.end_calls(); };
        for (uint32_t shard = 0; shard < router().count(); ++shard)
            (void)co_await on(ShardIndex{shard}, work);
    }

    Task<ApiResult<http::Response>> serve(http::Request request, std::string user) override;
    [[nodiscard]] std::string_view error_type() const override { return kPlainTypes[0]; }

private:
    Task<Status> end_calls() {
        shared_.background.stop();
        co_await shared_.leaders.close();
        co_await shared_.background.close();
        co_return Status();
    }

    Shared shared_;
};

Task<ApiResult<http::Response>> Rest::serve(http::Request request, std::string user) {
    CO_TRY(const Route* const route,
           web::find_route<Route>(kRoutes, request.method, request.path, request.captures));
    Call call{shared_, request, {}};
    call.user.user = std::move(user);
    call.user.client_host = request.peer.address;
    call.user.client_port = request.peer.port;
    CO_TRY(const std::string_view type, negotiate(call, *route));
    if (!request.captures.empty()) CO_TRY_STATUS(call.open_topic(route->operation));
    CO_TRY(const std::string body, co_await route->handler(call));
    http::Response response = http::make_response(call.status, body, type);
    response.delay = call.throttle;
    co_return response;
}

}  // namespace

RestFeature make_rest(server::Frontend& frontend,
                      broker::SchemaRegistry& registry,
                      web::ForwardedCalls& forwarded) {
    auto feature = std::make_unique<Rest>(frontend, registry, forwarded,
                                          frontend.services().node.memory.http_bytes);
    Rest& rest = *feature;
    return {std::move(feature), rest};
}

}  // namespace ottla::rest

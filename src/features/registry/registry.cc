// SPDX-License-Identifier: Apache-2.0
#include "features/registry/registry.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "features/registry/validator.h"

namespace ottla::registry {

namespace {

constexpr std::string_view kMediaTypes[] = {"application/vnd.schemaregistry.v1+json",
                                            "application/vnd.schemaregistry+json", http::kJson};

class Registry final : public broker::Feature, public web::Api, public broker::ConsoleCallServer {
public:
    Registry(server::Frontend& frontend, broker::GroupReporter& groups)
        : Feature(frontend.services()),
          services_(frontend.services()),
          background_(runtime()),
          store_(services_, background_),
          external_(services_, groups),
          writer_(services_, store_, external_),
          changes_(services_, background_, writer_),
          calls_(frontend, store_, changes_),
          validator_(services_, store_, changes_, calls_, external_) {}

    [[nodiscard]] Calls& calls() { return calls_; }
    [[nodiscard]] Validator& validator() { return validator_; }

    void on_serving() override {
        if (services_.node.is_broker &&
            has_listener(services_.node.settings, broker::kRegistryListener))
            store_.start_catching_up();
    }
    void on_metadata(const metadata::MetadataImage& /*image*/) override {
        store_.on_metadata();
        changes_.on_metadata();
    }
    Task<> drain() override { co_return background_.stop(); }
    Task<> stop() override {
        background_.stop();
        co_await changes_.close();
        co_await external_.close();
        co_await store_.close();
        co_await background_.close();
    }

    Task<ApiResult<http::Response>> serve(http::Request request, std::string user) override;
    [[nodiscard]] std::string_view error_type() const override { return kMediaTypes[0]; }
    [[nodiscard]] bool allows_anonymous() const override {
        return services_.node.settings.flag(setting::kSchemaRegistryAllowAnonymous);
    }

    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override {
        const Result<Buffer> result = co_await write_forwarded(call.params);
        co_return web::forwarded_result(result);
    }

private:
    Task<Result<Buffer>> write_forwarded(const Buffer& bytes) {
        CO_TRY(const Changes changes, decode_changes(bytes));
        CO_TRY(const Responses responses, co_await writer_.write(changes));
        co_return encode_responses(responses);
    }

    const broker::Services& services_;
    Background background_;
    Store store_;
    ExternalRegistry external_;
    Writer writer_;
    ChangeQueue changes_;
    Calls calls_;
    Validator validator_;
};

Task<ApiResult<http::Response>> Registry::serve(http::Request request, std::string user) {
    const std::string sent = request.body.empty() ? "" : request.media_type();
    if (!sent.empty() && sent != "application/octet-stream" &&
        std::ranges::count(kMediaTypes, sent) == 0)
        co_return api_error(
            415, "HTTP 415 Unsupported Media Type: the Content-Type must be application/json");
    const std::optional<std::string_view> type = request.preferred(kMediaTypes);
    if (!type) co_return api_error(406, "HTTP 406 Not Acceptable");
    if (!request.query.empty()) request.path.append("?").append(request.query);
    broker::RegistryCall call{std::move(request.method), std::move(request.path),
                              std::move(request.body), "User:" + user,
                              std::move(request.peer.address)};
    const broker::RegistryResponse response = co_await calls_.call(std::move(call));
    co_return http::make_response(response.status, response.body, *type);
}

}  // namespace

RegistryFeature make_registry(server::Frontend& frontend,
                              broker::GroupReporter& groups,
                              web::ForwardedCalls& forwarded) {
    auto feature = std::make_unique<Registry>(frontend, groups);
    Registry& registry = *feature;
    forwarded.add(kForwardedChanges, registry);
    return {std::move(feature), registry.calls(), registry.validator(), registry};
}

}  // namespace ottla::registry

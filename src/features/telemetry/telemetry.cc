// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/telemetry.h"

#include "base/settings/admin.h"
#include "base/uuid.h"
#include "features/telemetry/client_table.h"
#include "features/telemetry/otlp.h"
#include "features/telemetry/subscriptions.h"
#include "ottla/workers.h"
#include "protocol/get_telemetry_subscriptions.h"
#include "protocol/push_telemetry.h"
#include "records/codec.h"
#include "server/api_row.h"
#include "shard/limit_log.h"

namespace ottla::telemetry {
namespace {

constexpr size_t kMaxClients = 16'384;
/// A push may decompress to this many times telemetry.max.bytes.
constexpr size_t kMaxExpansion = 4;
/// A larger push is parsed on a worker thread.
constexpr size_t kMaxInlinePushBytes = 16UZ * 1024;

class Telemetry final : public broker::Feature, public broker::ClientMetricsReporter {
public:
    Telemetry(const broker::Services& services, size_t max_bytes)
        : Feature(services),
          limits_(services.limits),
          clients_(kMaxClients, max_bytes),
          parse_lock_(runtime(), 1) {}

    void on_metadata(const metadata::MetadataImage& image) override {
        subscriptions_.update(image);
    }
    [[nodiscard]] const Subscriptions& subscriptions() const { return subscriptions_; }
    /// A shard holds one decompressed push at a time.
    [[nodiscard]] Budget& parse_lock() { return parse_lock_; }

    std::vector<std::shared_ptr<const broker::ClientMetrics>> report() override {
        return clients_.report(runtime().now());
    }

    Task<ErrorCode> admit(ClientCall call) {
        const uint64_t evictions = clients_.evictions();
        const ErrorCode error = clients_.admit(call, runtime().now());
        if (clients_.evictions() != evictions) limits_.reached(broker::Limit::telemetry_clients);
        co_return error;
    }

    /// A push that does not fit is no error of the client's.
    Task<ErrorCode> store(Uuid instance, broker::ClientMetrics metrics) {
        const bool is_truncated = metrics.is_truncated;
        if (!clients_.store(instance, std::move(metrics)) || is_truncated) {
            limits_.reached(broker::Limit::telemetry_memory);
        }
        co_return ErrorCode::none;
    }

private:
    broker::LimitLog& limits_;
    Subscriptions subscriptions_;
    ClientTable clients_;
    Budget parse_lock_;
};

using TelemetryContext = server::FeatureContext<Telemetry>;

Subscription subscription_of(const TelemetryContext& context, const Uuid& instance) {
    const server::Session& session = context.session;
    return context.feature().subscriptions().match({
        {"client_instance_id", to_string(instance)},
        {"client_id", std::string(context.client_id())},
        {"client_software_name", session.software_name},
        {"client_software_version", session.software_version},
        {"client_source_address", session.peer.host},
        {"client_source_port", std::to_string(session.peer.port)},
    });
}

size_t max_push_bytes(const TelemetryContext& context) {
    return static_cast<size_t>(context.settings().number(setting::kTelemetryMaxBytes));
}

Task<ErrorCode> admit_call(const TelemetryContext& context, const ClientCall& call) {
    return context.feature().on(ShardIndex{0},
                                [call](Telemetry& there) { return there.admit(call); });
}

Task<protocol::GetTelemetrySubscriptionsResponse> handle_get_subscriptions(
    TelemetryContext context, protocol::GetTelemetrySubscriptionsRequest request) {
    Uuid instance = request.client_instance_id;
    if (instance == Uuid()) {
        const uint64_t high = context.runtime().random();
        instance = make_uuid(high, context.runtime().random());
    }
    Subscription subscription = subscription_of(context, instance);
    protocol::GetTelemetrySubscriptionsResponse response;
    if (!subscription.metrics.empty()) {
        const ClientCall call{instance, subscription.id, subscription.interval};
        const ErrorCode error = co_await admit_call(context, call);
        response.error_code = wire_code(error);
        if (error != ErrorCode::none) co_return response;
    }
    response.client_instance_id = instance;
    response.subscription_id = subscription.id;
    for (const Codec codec : {Codec::zstd, Codec::lz4, Codec::gzip, Codec::snappy}) {
        response.accepted_compression_types.push_back(static_cast<int8_t>(codec));
    }
    response.push_interval_ms =
        static_cast<int32_t>(subscription.interval / std::chrono::milliseconds(1));
    response.telemetry_max_bytes = static_cast<int32_t>(max_push_bytes(context));
    // Prometheus expects cumulative counters, which also survive a change of the broker.
    response.delta_temporality = false;
    response.requested_metrics = std::move(subscription.metrics);
    co_return response;
}

ErrorCode check_push(const TelemetryContext& context,
                     const protocol::PushTelemetryRequest& request,
                     const Subscription& subscription) {
    if (request.subscription_id != subscription.id) return ErrorCode::unknown_subscription_id;
    if (request.compression_type < 0 ||
        request.compression_type > static_cast<int8_t>(Codec::zstd)) {
        return ErrorCode::unsupported_compression_type;
    }
    if (request.metrics.size() > max_push_bytes(context)) return ErrorCode::telemetry_too_large;
    return ErrorCode::none;
}

Task<Result<broker::ClientMetrics>> read_push(const TelemetryContext& context,
                                              const protocol::PushTelemetryRequest& request,
                                              const Subscription& subscription) {
    GrowingBuffer plain;
    const Status unpacked = context.services().codecs.decompress(
        static_cast<Codec>(request.compression_type), request.metrics.span(),
        kMaxExpansion * max_push_bytes(context), plain);
    if (!unpacked) {
        const bool is_large = unpacked.error().code == ErrorCode::message_too_large;
        co_return fail(is_large ? ErrorCode::telemetry_too_large : ErrorCode::invalid_record);
    }
    const std::string instance = to_string(request.client_instance_id);
    const Labels identity{{"client_id", context.client_id()}, {"client_instance_id", instance}};
    const auto max_bytes =
        static_cast<size_t>(context.settings().number(setting::kOttlaClientMetricsMaxBytes) / 2);
    auto parse = [&] {
        return parse_otlp(as_text(plain.span()), subscription.metrics, identity, max_bytes);
    };
    co_return co_await run_on_worker(context.runtime(), parse,
                                     plain.span().size() > kMaxInlinePushBytes);
}

Task<ErrorCode> accept_push(TelemetryContext context, protocol::PushTelemetryRequest request) {
    const Uuid instance = request.client_instance_id;
    if (instance == Uuid()) co_return ErrorCode::invalid_request;
    const Subscription subscription = subscription_of(context, instance);
    const ClientCall call{
        instance, subscription.id, subscription.interval,
        request.terminating ? ClientCall::Kind::last_push : ClientCall::Kind::push,
        check_push(context, request, subscription)};
    if (subscription.metrics.empty()) co_return call.error;
    const ErrorCode error = co_await admit_call(context, call);
    if (error != ErrorCode::none || request.metrics.empty()) co_return error;
    (void)co_await context.feature().parse_lock().take(1);
    Result<broker::ClientMetrics> metrics = co_await read_push(context, request, subscription);
    context.feature().parse_lock().give_back(1);
    if (!metrics) co_return metrics.error().code;
    auto work = [instance, pushed = *std::move(metrics)](Telemetry& there) mutable {
        return there.store(instance, std::move(pushed));
    };
    co_return co_await context.feature().on(ShardIndex{0}, std::move(work));
}

Task<protocol::PushTelemetryResponse> handle_push(TelemetryContext context,
                                                  protocol::PushTelemetryRequest request) {
    const ErrorCode error = co_await accept_push(context, std::move(request));
    if (error == ErrorCode::telemetry_too_large)
        context.services().limits.reached(broker::Limit::telemetry_size, max_push_bytes(context));
    co_return protocol::PushTelemetryResponse{.error_code = wire_code(error)};
}

constexpr server::ApiHandler kTelemetryApis[] = {
    server::row<handle_get_subscriptions>(0, 0, server::Flow::pipelined, server::kNeedsNoAcl),
    server::row<handle_push>(0, 0, server::Flow::pipelined, server::kNeedsNoAcl),
};

}  // namespace

TelemetryFeature make_telemetry(const broker::Services& services, server::Frontend& frontend) {
    const int64_t max_bytes =
        services.metadata.settings().number(setting::kOttlaClientMetricsMaxBytes);
    auto feature = std::make_unique<Telemetry>(services, static_cast<size_t>(max_bytes));
    if (max_bytes > 0) frontend.add_apis(*feature, kTelemetryApis);
    broker::ClientMetricsReporter& reporter = *feature;
    return {std::move(feature), reporter};
}

}  // namespace ottla::telemetry

// SPDX-License-Identifier: Apache-2.0
#include "server/dispatch.h"

#include <fmt/format.h>

#include "client/client_work.h"
#include "server/charge.h"
#include "server/classify.h"
#include "server/client_activity.h"
#include "server/connection_apis.h"
#include "server/request_counters.h"
#include "server/request_order.h"
#include "server/request_quota.h"

namespace ottla::server {

namespace {

/// For the list of clients: the work of a request beyond its fixed cost and its records.
void count_other_work(const Context& context,
                      bool is_new_connection,
                      size_t request_bytes,
                      size_t response_bytes) {
    const Session& session = context.session;
    const protocol::ApiKey api = context.api.key;
    // Without its records, the response to a fetch is about as large as the request.
    if (api == protocol::ApiKey::fetch || api == protocol::ApiKey::share_fetch)
        response_bytes = request_bytes;
    const size_t bytes = api == protocol::ApiKey::produce ? 0 : request_bytes + response_bytes;
    uint64_t work = bytes * client::kMessageByteNs;
    if (is_new_connection)
        work += session.has_tls ? client::kTlsConnectionNs : client::kConnectionNs;
    if (work == 0 || !ClientActivity::is_hash(session.activity_hash)) return;
    context.frontend().clients().count_work(
        ClientActivity::key_of(session.activity_hash, context.client_id()), work,
        context.runtime().now());
}

}  // namespace

Result<Request> Dispatch::admit(const Session& session, Buffer frame) {
    Request request;
    if (session.authentication && session.authentication->expects_raw_token()) {
        request.api = &raw_token_handler();
        request.flow = request.api->flow;
        request.body = std::move(frame);
        return request;
    }
    protocol::Reader reader(frame);
    TRY(request.header, protocol::decode_request_header(reader));
    request.api = apis_.find(request.header.request_api_key);
    const int16_t version = request.header.request_api_version;
    if (request.api == nullptr) {
        return fail(ErrorCode::unsupported_version,
                    fmt::format("{} is not supported {}",
                                protocol::find_api(request.header.request_api_key)->name,
                                office_ ? "on a controller listener" : "by this broker"));
    }
    const bool known = request.api->min_version <= version && version <= request.api->max_version;
    if (!known && request.api->key != protocol::ApiKey::api_versions) {
        return fail(ErrorCode::unsupported_version,
                    fmt::format("{} v{} is not supported, only v{} to v{}",
                                protocol::find_api(request.header.request_api_key)->name, version,
                                request.api->min_version, request.api->max_version));
    }
    if (session.authentication) {
        TRY_STATUS(session.authentication->admit(request.api->key));
    }
    request.body = frame.slice(reader.position(), reader.remaining());
    request.request_class = class_of(session, request.api->key, version, request.body.span());
    set_order(request, office_ != nullptr);
    request.is_metered = request.pipeline != Pipeline::other &&
                         !frontend_.services().metadata.image().client_quotas.empty();
    return request;
}

broker::RequestClass Dispatch::class_of(const Session& session,
                                        protocol::ApiKey key,
                                        int16_t version,
                                        std::span<const std::byte> body) const {
    const broker::RequestClass claimed =
        office_ != nullptr ? claimed_controller_class(key) : claimed_class(key, version, body);
    const bool is_pretender =
        is_between_nodes(claimed) && !may_be_node(session, frontend_.services().metadata.access());
    return is_pretender ? client_class(key) : claimed;
}

broker::RequestClass Dispatch::classify(const Session& session, std::span<const std::byte> head) {
    if (head.size() < 2 * sizeof(int16_t)) return broker::RequestClass::general;
    protocol::Reader reader(head);
    const auto key = static_cast<protocol::ApiKey>(reader.int16());
    return class_of(session, key, reader.int16(), {});
}

/// Only pipelined requests need this. For the others, the response comes before the next request starts.
Task<Duration> Dispatch::charge(Session& session, const Request& request) {
    const Context context(frontend_, session, request.header, *request.api, office_);
    Duration pause{};
    auto bytes = quota_of(context, metadata::QuotaType::produced_bytes);
    if (bytes && request.api->key == protocol::ApiKey::produce) {
        pause =
            co_await server::charge(context, metadata::QuotaType::produced_bytes, *std::move(bytes),
                                    static_cast<double>(request.body.size()));
    }
    // Its own time is not known yet, but a client that is over the quota gets no whole pipeline for each pause.
    auto time = request_quota_of(context);
    if (time && request.pipeline != Pipeline::produce_without_acks) {
        const Duration owed = co_await server::charge(context, metadata::QuotaType::request_time,
                                                      *std::move(time), 0);
        pause = std::max(pause, owed);
    }
    co_return pause;
}

Task<Answer> Dispatch::serve(Session& session, Request request) {
    name_activity(request.api->name);
    Context context(frontend_, session, request.header, *request.api, office_);
    context.runs_alone = request.flow == Flow::alone;
    const bool is_client =
        office_ == nullptr && !is_between_nodes(request.request_class) && !is_internal(context);
    const bool is_new_connection = !ClientActivity::is_hash(session.activity_hash);
    if (is_client) context.count_request();
    const Instant began = frontend_.runtime().now();
    const size_t asked = request.body.size();
    auto quota = is_between_nodes(request.request_class) ? std::nullopt : request_quota_of(context);
    auto answering = quota ? serve_within_quota(context, *request.api, std::move(request.body),
                                                *std::move(quota))
                           : request.api->serve(context, std::move(request.body));
    Answer answer = co_await std::move(answering);
    throttle(answer, request.api->key, context.version(), request.throttle);
    traffic_.answered(*request.api, frontend_.runtime().now() - began, asked, answer.frame.size());
    if (answer.pause > Duration()) context.count_throttling(answer.pause);
    if (is_client) count_other_work(context, is_new_connection, asked, answer.frame.size());
    co_return answer;
}

void Dispatch::handshake_failed(const Session& session) {
    frontend_.counters().count_failed_login(session.listener, "TLS");
}

void Dispatch::left(const Session& session) {
    if (session.broker == kNoBroker) return;
    office_->heartbeats_lost(session.broker, session.broker_epoch, session.since);
}

Task<> Dispatch::forget(Session& session) {
    if (session.idle_fetch) co_await session.idle_fetch->end();
    if (session.kept_watches) co_await session.kept_watches->end();
}

}  // namespace ottla::server

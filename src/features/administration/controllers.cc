// SPDX-License-Identifier: Apache-2.0
#include "features/administration/controllers.h"

#include <fmt/format.h>

#include "base/ip_address.h"
#include "protocol/envelope.h"
#include "protocol/principal.h"
#include "server/api_row.h"

namespace ottla::server {

namespace {

using protocol::EnvelopeRequest;

constexpr int16_t kPrincipalVersion = 0;

Result<controller::Asker> read_asker(const EnvelopeRequest& envelope,
                                     const protocol::RequestHeader& header) {
    controller::Asker asker;
    asker.client_id = header.client_id.value_or("");
    asker.host = ip_address_text(envelope.client_host_address.span());
    if (asker.host.empty())
        return fail(ErrorCode::invalid_request,
                    "the Envelope request has no valid client host address");
    if (!envelope.request_principal) return asker;
    protocol::Reader in(*envelope.request_principal);
    const int16_t version = in.int16();
    if (version != kPrincipalVersion) {
        return fail(ErrorCode::malformed, fmt::format("unsupported principal version {}", version));
    }
    protocol::DefaultPrincipalData principal;
    TRY_STATUS(protocol::decode(in, version, principal));
    asker.principal_type = principal.type;
    asker.principal = principal.name;
    return asker;
}

/// The request inside, ready for the controller. invalid_request for one that brokers do not pass on.
Result<controller::ControllerAsk> open_envelope(const ApiTable& apis,
                                                const EnvelopeRequest& envelope,
                                                protocol::RequestHeader& header) {
    protocol::Reader in(envelope.request_data);
    TRY(header, protocol::decode_request_header(in));
    const auto key = static_cast<protocol::ApiKey>(header.request_api_key);
    const ApiHandler* const api = apis.find(header.request_api_key);
    if (api == nullptr || !peers::is_forwarded(key)) {
        return fail(ErrorCode::invalid_request,
                    "this request type cannot be forwarded in an Envelope");
    }
    const int16_t version = header.request_api_version;
    if (version < api->min_version || version > api->max_version) {
        return fail(ErrorCode::unsupported_version,
                    "the version of the forwarded request is not supported");
    }
    TRY(controller::Asker asker, read_asker(envelope, header));
    return controller::ControllerAsk{
        key, version, envelope.request_data.slice(in.position(), in.remaining()), std::move(asker)};
}

Buffer with_header(const protocol::RequestHeader& header, const Buffer& body) {
    protocol::Writer out;
    protocol::encode_response_header(out, static_cast<protocol::ApiKey>(header.request_api_key),
                                     header.request_api_version, header.correlation_id);
    out.splice(body);
    return out.finish().flatten();
}

Task<protocol::EnvelopeResponse> answer_envelope(Context context, EnvelopeRequest envelope) {
    protocol::EnvelopeResponse response;
    protocol::RequestHeader header;
    Result<controller::ControllerAsk> ask =
        open_envelope(context.frontend().apis(/*is_controller_listener=*/false), envelope, header);
    if (!ask) {
        response.error_code = to_wire(ask.error().code);
        co_return response;
    }
    auto asking = context.office->answer_here(*std::move(ask));
    const Result<Buffer> answer = co_await std::move(asking);
    if (answer) {
        response.response_data = with_header(header, *answer);
    } else {
        response.error_code = to_wire(answer.error().code);
    }
    co_return response;
}

}  // namespace

Answer answer_of(const Context& context, protocol::ApiKey key, const Buffer& body) {
    protocol::Writer out;
    protocol::Writer::Hole length = out.hole();
    protocol::encode_response_header(out, key, context.version(), context.header.correlation_id);
    out.splice(body);
    length.fill(static_cast<int32_t>(out.size() - 4));
    return Answer{.frame = out.finish()};
}

Task<Answer> serve_broker_heartbeat(Context context, Buffer body) {
    const auto beat = decode_body<protocol::BrokerHeartbeatRequest>(body, context.version());
    if (!beat) co_return Answer::closing(beat.error().detail);
    if (context.may_cluster(security::Operation::cluster_action, Audited::never)) {
        context.session.broker = BrokerId{beat->broker_id};
        context.session.broker_epoch = BrokerEpoch{beat->broker_epoch};
    }
    auto passing = pass_on<protocol::BrokerHeartbeatRequest>(context, std::move(body));
    co_return co_await std::move(passing);
}

Task<Answer> serve_envelope(Context context, Buffer body) {
    using Check = TableChecks<security::Operation::cluster_action, security::ResourceType::cluster>;
    auto answering = handle<answer_envelope, Check>(context, std::move(body));
    co_return co_await std::move(answering);
}

}  // namespace ottla::server

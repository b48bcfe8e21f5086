// SPDX-License-Identifier: Apache-2.0
// What is served on a controller listener only: requests of other nodes, handed to the controller of this process as
// their bytes. It answers not_controller unless it is the active one; the asker looks for another one then.
#pragma once

#include "protocol/allocate_producer_ids.h"
#include "protocol/alter_partition.h"
#include "protocol/assign_replicas_to_dirs.h"
#include "protocol/broker_heartbeat.h"
#include "protocol/broker_registration.h"
#include "protocol/controller_registration.h"
#include "server/api_table.h"
#include "server/common.h"

namespace ottla::server {

/// A whole answer around a body that is encoded already.
Answer answer_of(const Context& context, protocol::ApiKey key, const Buffer& body);

/// What a node asks for itself.
template <class Request>
Task<Answer> pass_on(Context context, Buffer body) {
    auto asking = context.office->answer_here(
        {Request::kApiKey, context.version(), std::move(body), context.asker()});
    const Result<Buffer> answer = co_await std::move(asking);
    if (answer) co_return answer_of(context, Request::kApiKey, *answer);
    if (answer.error().code == ErrorCode::malformed)
        co_return Answer::closing(answer.error().detail);
    typename Request::Response refusal;
    refusal.error_code = to_wire(answer.error().code);
    co_return Answer{.frame = protocol::response_frame(context.header.correlation_id,
                                                       context.version(), refusal)};
}

/// What controllers, and nodes that read the metadata log, ask each other: refusals are answers too. Nobody else judges
/// these: access rules count once this node has read them, super users from the start.
template <class Request>
Task<Answer> pass_to_quorum(Context context, Buffer body) {
    if (!context.may_cluster(context.api.needs.operation)) {
        typename Request::Response refusal;
        refusal.error_code = to_wire(ErrorCode::cluster_authorization_failed);
        co_return Answer{.frame = protocol::response_frame(context.header.correlation_id,
                                                           context.version(), refusal)};
    }
    auto asking = context.office->answer_quorum(Request::kApiKey, context.version(),
                                                std::move(body), context.session.listener);
    const Result<Buffer> answer = co_await std::move(asking);
    if (!answer) co_return Answer::closing(answer.error().detail);
    co_return answer_of(context, Request::kApiKey, *answer);
}

/// Passed on, and as long as the connection stands it is a sign of life of that broker.
Task<Answer> serve_broker_heartbeat(Context context, Buffer body);
/// A client's request, which a broker passes on with the principal that made it (KIP-590).
Task<Answer> serve_envelope(Context context, Buffer body);

}  // namespace ottla::server

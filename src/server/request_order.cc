// SPDX-License-Identifier: Apache-2.0
#include "server/request_order.h"

#include "protocol/wire.h"
#include "server/api_table.h"

namespace ottla::server {

namespace {

/// `acks` follows the transactional id. A body that ends before it fails in the handler.
bool has_acks_zero(const Request& produce) {
    constexpr int16_t kFirstFlexible = 9;
    const bool is_flexible = produce.header.request_api_version >= kFirstFlexible;
    protocol::Reader body(produce.body.span());
    body.nullable_string(is_flexible ? protocol::Lengths::compact : protocol::Lengths::classic);
    return body.int16() == 0;
}

}  // namespace

void set_order(Request& request, bool is_on_controller_listener) {
    request.flow = request.api->flow;
    if (is_on_controller_listener || is_between_nodes(request.request_class)) return;
    if (request.api->key == protocol::ApiKey::produce) {
        request.pipeline =
            has_acks_zero(request) ? Pipeline::produce_without_acks : Pipeline::produce;
    } else if (request.api->key == protocol::ApiKey::offset_commit) {
        request.pipeline = Pipeline::offset_commit;
    } else {
        request.flow = Flow::alone;
    }
}

bool RunningRequests::allows(Flow flow, Pipeline pipeline) const {
    if (counts_ == decltype(counts_){}) return true;
    if (flow == Flow::alone || has_one_alone() || pipeline != pipeline_) return false;
    return flow == Flow::pipelined || count(Flow::one_at_a_time) == 0;
}

void RunningRequests::start(Flow flow, Pipeline pipeline) {
    CHECK(allows(flow, pipeline), "a request starts only when the running ones allow it");
    pipeline_ = pipeline;
    ++counts_[std::to_underlying(flow)];
}

void RunningRequests::finish(Flow flow) { --counts_[std::to_underlying(flow)]; }

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// Which requests of one connection may be served at the same time (server/request.h has the terms).
//
// Kafka reads a request only after it has responded to the one before, so every request sees the
// effects of all earlier ones. Requests of a client therefore overlap only where the results are the
// same: Produce behind Produce, and OffsetCommit behind OffsetCommit, whose appends keep their
// order. Other nodes do not depend on the order, and their requests go by server/api_table.cc.
#pragma once

#include "server/request.h"

namespace ottla::server {

/// Sets `flow` and `pipeline` of a request whose other fields are set.
void set_order(Request& request, bool is_on_controller_listener);

/// The requests of one connection that are being served.
class RunningRequests {
public:
    [[nodiscard]] bool allows(Flow flow, Pipeline pipeline) const;
    [[nodiscard]] bool has_one_alone() const { return count(Flow::alone) != 0; }
    void start(Flow flow, Pipeline pipeline);
    void finish(Flow flow);

private:
    [[nodiscard]] size_t count(Flow flow) const { return counts_[std::to_underlying(flow)]; }

    std::array<size_t, 3> counts_{};
    Pipeline pipeline_ = Pipeline::other;  // of all that run
};

}  // namespace ottla::server

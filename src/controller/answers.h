// SPDX-License-Identifier: Apache-2.0
// From the bytes of a request to the controller's decision and the bytes of its answer: one row in
// answers.cc for everything the controller is asked. A new request for it needs its schema, its
// decision in Controller, that row, and a row in the server's table of handlers.
// pure
#pragma once

#include <optional>
#include <vector>

#include "controller/ask.h"
#include "controller/controller.h"
#include "controller/mutation_quotas.h"

namespace ottla::controller {

/// Random ids for what is new in the cluster.
class IdSource {
public:
    virtual Uuid next_id() = 0;

protected:
    ~IdSource() = default;
};

struct EncodedDecision : Changes {
    Buffer answer{};
    bool atomic = true;
    std::string warning{};
    /// If set, the records are valid only at this offset.
    std::optional<Offset> base{};
    /// If set, it gives the response instead of `answer`, once the requested handovers have ended.
    std::move_only_function<Buffer(const metadata::MetadataImage&)> conclude{};
};

/// Whether only brokers and controllers send this request, for themselves.
bool is_from_nodes(protocol::ApiKey key);
/// If not, `decide` only reads the controller's image and settings.
bool uses_sessions(protocol::ApiKey key);

/// What `decide` tells the sessions about the heartbeat of a registered broker.
void note_heard(BrokerSessions& sessions,
                const protocol::BrokerHeartbeatRequest& request,
                const Asker& caller);

/// `next_offset`: where the first record will stand. `quotas`: what clients may change now. What a heartbeat says of
/// its broker is kept in the controller's sessions. Errors: unsupported_version for what the controller is not asked,
/// malformed.
Result<EncodedDecision> decide(Controller& controller,
                               const ControllerAsk& ask,
                               Offset next_offset,
                               IdSource& ids,
                               MutationQuotas& quotas,
                               Instant now,
                               WallTime wall_time);

}  // namespace ottla::controller

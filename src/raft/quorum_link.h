// SPDX-License-Identifier: Apache-2.0
// QuorumLink: how the metadata quorum reaches the controller listeners of other nodes. A port of its own, because
// the client that speaks to them stands above this module.
#pragma once

#include <optional>

#include "base/round_trip.h"
#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/transport.h"
#include "protocol/api_key.h"

namespace ottla::raft {

class QuorumLink {
public:
    /// One request to the controller listener at `to`; the body of the answer, in the version that was asked in (the
    /// implementation speaks the newest version that both know and re-encodes; a Vote goes as it is, or not at all:
    /// unsupported_version). A Fetch may wait there for half a
    /// second: other requests to the same node must not wait behind it, and its connection stays open, because one
    /// that closes is how a dead leader is noticed at once. Errors: those of client::Connection; connection_refused is
    /// taken as evidence that the process is gone.
    virtual Task<Result<Buffer>> ask(
        Endpoint to, protocol::ApiKey key, int16_t version, Buffer body, Instant deadline) = 0;

    [[nodiscard]] virtual HandshakeCost handshake_cost() const { return {}; }

    /// When the response to a Fetch or FetchSnapshot that is in flight last made progress.
    [[nodiscard]] virtual std::optional<Instant> fetch_progressed_at() const { return std::nullopt; }

    /// The driver closes: whatever it has asked ends now, with `cancelled`.
    virtual void hang_up() {}

protected:
    ~QuorumLink() = default;
};

}  // namespace ottla::raft

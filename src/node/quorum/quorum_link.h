// SPDX-License-Identifier: Apache-2.0
// The QuorumLink of a node (raft/quorum_link.h): the metadata quorum's requests travel over connections of their own.
// Those that wait for news at the leader (Fetch, FetchSnapshot) have one for each address, everything else another,
// so that a vote never stands behind a long poll. Belongs to the control shard;
// close it before it dies (simulation excepted).
#pragma once

#include <memory>

#include "client/connections.h"
#include "raft/quorum_link.h"

namespace ottla::node {

class WireQuorumLink final : public raft::QuorumLink {
public:
    /// `options`: what this node shows to other controllers.
    WireQuorumLink(Ports ports, const client::ConnectionOptions& options);

    Task<Result<Buffer>> ask(
        Endpoint to, protocol::ApiKey key, int16_t version, Buffer body, Instant deadline) override;
    [[nodiscard]] HandshakeCost handshake_cost() const override { return handshake_; }
    [[nodiscard]] std::optional<Instant> fetch_progressed_at() const override;
    void hang_up() override;
    /// Returns when no connection is left.
    Task<> close();

private:
    /// A request that nobody may wait for any more.
    struct Call {
        explicit Call(Runtime& runtime) : answered(runtime) {}
        Event answered;
        std::optional<Result<Buffer>> answer;
    };
    Task<> carry_out(std::shared_ptr<Call> call,
                     Endpoint to,
                     protocol::ApiKey key,
                     int16_t version,
                     Buffer body,
                     Instant deadline);
    Task<Result<Buffer>> exchange(
        Endpoint to, protocol::ApiKey key, int16_t version, Buffer body, Instant deadline);

    Runtime& runtime_;
    const HandshakeCost handshake_;
    client::Connections polls_;
    /// Those of `polls_`, once for each request in flight.
    std::vector<const client::Connection*> polling_;
    /// DescribeQuorum waits for an active controller, and so for votes and fetches: none may stand behind it.
    client::Connections questions_;
    client::Connections others_;
    bool hung_up_ = false;
    Event hangs_up_;
    Gate inside_;
};

}  // namespace ottla::node

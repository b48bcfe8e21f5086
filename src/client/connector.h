// SPDX-License-Identifier: Apache-2.0
// Connector: opens connections within the setup timeout of their options, and lets its owner abandon the attempts at
// any point, so that neither a hung DNS lookup nor a silent peer delays a stop.
//
// As in Kafka (KIP-601), the timeout for an endpoint doubles with each attempt that times out, up to the maximum.
// Belongs to one shard and has to outlive its calls of `open`.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "base/round_trip.h"
#include "client/connection.h"

namespace ottla::client {

/// Transport::connect, but it fails with `cancelled` as soon as `cancelled` is notified.
Task<Result<std::unique_ptr<Stream>>> connect_unless(
    Ports ports, Endpoint endpoint, Instant deadline, TlsProfilePtr tls, Event& cancelled);

/// An upper bound for a connection with these options.
HandshakeCost handshake_cost(const ConnectionOptions& options);

class Connector {
public:
    Connector(Ports ports, ConnectionOptions options)
        : ports_(ports), options_(std::move(options)), cancelled_(ports.runtime) {}

    /// The errors of Connection::open, and `cancelled`. The setup timeout applies if it ends before `deadline`.
    Task<Result<std::unique_ptr<Connection>>> open(Endpoint endpoint, Instant deadline = kNever);
    /// Fails the attempts that are in progress; later ones are not affected.
    void cancel();
    [[nodiscard]] const ConnectionOptions& options() const { return options_; }

private:
    Task<Result<std::unique_ptr<Connection>>> attempt(Endpoint endpoint, Instant deadline);

    Ports ports_;
    ConnectionOptions options_;
    /// For the endpoints whose last attempt timed out.
    std::map<Endpoint, Duration> next_timeouts_;
    std::vector<Connection*> in_handshake_;
    uint64_t cancellations_ = 0;
    Event cancelled_;
};

}  // namespace ottla::client

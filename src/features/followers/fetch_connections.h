// SPDX-License-Identifier: Apache-2.0
// FetchConnections: the two connections of a ReplicaFetcher to its leader (docs/adr/0103).
//
// A broker serves one fetch of a connection at a time, so a follower that gets a new partition cannot send anything
// behind its long poll. It continues on the spare connection instead. The abandoned poll ends by itself, its response
// is dropped, and its connection becomes the spare. This needs nothing of the leader but fetch sessions (KIP-227).
//
// Connections are opened in the background. Belongs to the shard; close it before it dies.
#pragma once

#include <memory>
#include <optional>

#include "client/connector.h"
#include "protocol/fetch.h"

namespace ottla::broker {

class FetchConnections {
public:
    /// One fetch. It outlives its caller's interest if it is abandoned.
    struct Call {
        std::optional<Result<protocol::FetchResponse>> response;
    };

    /// `changed` is notified when a response arrives, and when the result of a query below changes.
    FetchConnections(Ports ports, client::ConnectionOptions options, Event& changed);

    /// Starts to connect, unless that is done or in progress.
    void connect(const Endpoint& leader);
    /// Why the last attempt of `connect` failed; reported once.
    std::optional<Error> take_error() { return std::exchange(error_, std::nullopt); }
    /// Null while there is none. Valid until the caller waits for something else than a call on it.
    [[nodiscard]] client::Connection* active() const;
    /// True if `switch_to_spare` is possible now.
    [[nodiscard]] bool has_spare() const;
    /// True if the spare is being opened or still has an abandoned poll. A long poll could not be interrupted then.
    [[nodiscard]] bool expects_spare() const;

    /// On the active connection.
    std::shared_ptr<Call> fetch(protocol::FetchRequest request, Instant deadline);
    /// Abandons the fetch in progress. The spare is expected back by `expected`.
    void switch_to_spare(Instant expected);
    /// Closes both connections and abandons attempts to open them. A fetch in progress fails.
    void disconnect();
    Task<> close();

private:
    struct Pair;

    Task<> maintain(std::shared_ptr<Pair> pair);
    Task<> open_spare(Pair& pair);
    Task<> watch_spare(Pair& pair);
    Task<> run_fetch(std::shared_ptr<Pair> pair,
                     std::shared_ptr<Call> call,
                     protocol::FetchRequest request,
                     Instant deadline);

    Runtime& runtime_;
    client::Connector connector_;
    Event& changed_;
    /// Null while disconnected.
    std::shared_ptr<Pair> pair_;
    std::optional<Error> error_;
    Gate inside_;
};

}  // namespace ottla::broker

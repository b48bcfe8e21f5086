// SPDX-License-Identifier: Apache-2.0
// Peers: this node's connections to the other nodes of the cluster. Who is where is learned from the
// metadata and from the quorum; a connection is opened when somebody needs it, and shared by all who talk to that
// node. Belongs to one shard. Close it before it dies (simulation excepted).
#pragma once

#include <map>

#include "client/connections.h"
#include "metadata/image.h"
#include "ottla/check.h"

namespace ottla::peers {

enum class PeerRole : uint8_t { broker, controller };

/// A process that is both has two listeners, and is two peers.
struct PeerKey {
    PeerRole role = PeerRole::broker;
    BrokerId id = kNoBroker;
    auto operator<=>(const PeerKey&) const = default;
};

/// Each has its own connection. Responses come in order and a timeout closes the connection, so a broker's own
/// requests must not share one with those that it forwards for clients.
enum class Traffic : uint8_t { own, forwarded };

class Peers {
public:
    Peers(Ports ports, client::ConnectionOptions options)
        : connections_(ports, options), forwarding_(ports, std::move(options)) {}

    void learn(PeerKey peer, Endpoint endpoint) {
        CHECK(peer.id != kNoBroker, "a peer address needs a valid node id");
        known_[peer] = std::move(endpoint);
    }
    /// Of every registered node that is on that listener; others keep what was learned before.
    void learn(const metadata::MetadataImage& image,
               std::string_view broker_listener,
               std::string_view controller_listener);

    /// broker_not_available for one that nobody told us of, else the errors of Connection::open.
    Task<Result<client::Connection*>> reach(PeerKey peer,
                                            Instant deadline,
                                            Traffic traffic = Traffic::own);
    Task<> close();

private:
    std::map<PeerKey, Endpoint> known_;
    client::Connections connections_;
    client::Connections forwarding_;
};

}  // namespace ottla::peers

// SPDX-License-Identifier: Apache-2.0
#include "peers/peers.h"

#include <fmt/format.h>

namespace ottla::peers {

void Peers::learn(const metadata::MetadataImage& image,
                  std::string_view broker_listener,
                  std::string_view controller_listener) {
    for (const auto& [id, broker] : image.brokers) {
        const metadata::ListenerEndpoint* const at = broker->endpoint(broker_listener);
        if (at != nullptr) learn({PeerRole::broker, id}, {at->host, at->port});
    }
    for (const auto& [id, controller] : image.controllers) {
        for (const metadata::ListenerEndpoint& at : controller->endpoints) {
            if (at.listener != controller_listener) continue;
            learn({PeerRole::controller, id}, {at.host, at.port});
        }
    }
}

Task<Result<client::Connection*>> Peers::reach(PeerKey peer, Instant deadline, Traffic traffic) {
    const auto found = known_.find(peer);
    if (found == known_.end()) {
        const bool is_broker = peer.role == PeerRole::broker;
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("{} {} has no known address",
                                   is_broker ? "broker" : "controller", peer.id.value()));
    }
    client::Connections& connections = traffic == Traffic::own ? connections_ : forwarding_;
    co_return co_await connections.to(found->second, deadline);
}

Task<> Peers::close() {
    co_await connections_.close();
    co_await forwarding_.close();
}

}  // namespace ottla::peers

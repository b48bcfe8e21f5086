// SPDX-License-Identifier: Apache-2.0
#include "shard/broker_links.h"

#include <fmt/format.h>

#include "config/peer_options.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

namespace {

client::ConnectionOptions link_options(const NodeFacts& node) {
    client::ConnectionOptions options = peer_options(node.to_brokers, node.settings);
    options.client_id = kInternalClientId;
    return options;
}

}  // namespace

BrokerLinks::BrokerLinks(const Services& services)
    : services_(services),
      listener_(peer_listeners(services.node.settings).broker),
      connections_(services.ports, link_options(services.node)) {}

Task<Result<client::Connection*>> BrokerLinks::to(BrokerId id, Instant deadline) {
    const metadata::MetadataImage& image = services_.metadata.image();
    const auto* const at = image.is_alive(id) ? image.broker(id)->endpoint(listener_) : nullptr;
    if (at == nullptr) {
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("the partition has no leader with listener {}", listener_));
    }
    const Endpoint& endpoint = used_[id] = {at->host, at->port};
    co_return co_await connections_.to(endpoint, deadline);
}

void BrokerLinks::abort_fenced() {
    for (const auto& [id, endpoint] : std::exchange(used_, {})) {
        if (services_.metadata.image().is_alive(id)) {
            used_[id] = endpoint;
        } else {
            connections_.abort(endpoint);
        }
    }
}

}  // namespace ottla::broker

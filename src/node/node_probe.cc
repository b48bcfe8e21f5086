// SPDX-License-Identifier: Apache-2.0
// How a controller tells a broker whose process has ended from one whose connection broke (ADR 97).
#include "base/settings/network.h"
#include "client/connector.h"
#include "node/node.h"

namespace ottla::node {
namespace {

using namespace std::chrono_literals;

/// A listener that accepts connections for this long belongs to a live process.
constexpr Duration kLongestProbe = 200ms;
/// Of one attempt, which needs a round trip and perhaps a DNS lookup.
constexpr Duration kConnectTimeout = 1s;
constexpr Duration kProbeBackoff = 2ms;

/// A process that ends closes its listeners last: a connection that is taken says nothing until it stays open.
Task<bool> refuses_connections(Ports ports, Endpoint listener, Event& stop) {
    const Instant deadline = ports.runtime.now() + kLongestProbe;
    for (Duration pause = kProbeBackoff; ports.runtime.now() < deadline; pause *= 2) {
        const Instant limit = ports.runtime.now() + kConnectTimeout;
        auto stream = co_await client::connect_unless(ports, listener, limit, nullptr, stop);
        if (!stream && stream.error().code == ErrorCode::connection_refused) co_return true;
        if (!stream && stream.error().code == ErrorCode::cancelled) break;
        if (stream) {
            auto end = (*stream)->read();
            (void)co_await with_deadline(ports.runtime, end, deadline);
            (*stream)->close();
        }
        (void)co_await ports.runtime.sleep_for(pause);
    }
    co_return false;
}

}  // namespace

void Node::heartbeats_lost(BrokerId broker, BrokerEpoch epoch, Instant connected) {
    if (leaving_) return;
    quorum_->broker_disconnected(broker, epoch, connected);
    // A mere controller that was not told which listener is for nodes might try one that it can never reach.
    if (!facts_.is_broker && !facts_.settings.is_set(setting::kInterBrokerListenerName)) return;
    const metadata::Broker* const known = quorum_->image()->broker(broker);
    if (known == nullptr || known->epoch != epoch || known->fenced) return;
    if (const metadata::ListenerEndpoint* const at = known->endpoint(peer_listeners_.broker)) {
        ports_.runtime.spawn(probe({at->host, at->port}, broker, epoch, connected));
    }
}

Task<> Node::probe(Endpoint listener, BrokerId broker, BrokerEpoch epoch, Instant connected) {
    const Gate::Pass pass = background_.enter();
    const bool has_ended = co_await refuses_connections(ports_, std::move(listener), failed_);
    if (has_ended && !leaving_) quorum_->broker_ended(broker, epoch, connected);
}

}  // namespace ottla::node

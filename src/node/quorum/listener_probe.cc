// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/listener_probe.h"

#include "base/backoff.h"
#include "client/connector.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

/// A listener that accepts connections for this long belongs to a live process.
constexpr Duration kLongestProbe = 200ms;
/// Of one attempt, which needs a round trip and perhaps a DNS lookup.
constexpr Duration kConnectTimeout = 1s;

}  // namespace

/// A process that ends closes its listeners last: a connection that is taken says nothing until it stays open.
Task<bool> refuses_connections(Ports ports, Endpoint listener, Event& stop) {
    const Instant deadline = ports.runtime.now() + kLongestProbe;
    for (Backoff backoff(ports.runtime, kPeerBackoff); ports.runtime.now() < deadline;) {
        const Instant limit = ports.runtime.now() + kConnectTimeout;
        auto stream = co_await client::connect_unless(ports, listener, limit, nullptr, stop);
        if (!stream && stream.error().code == ErrorCode::connection_refused) co_return true;
        if (!stream && stream.error().code == ErrorCode::cancelled) break;
        if (stream) {
            auto end = (*stream)->read();
            (void)co_await with_deadline(ports.runtime, end, deadline);
            (*stream)->close();
        }
        (void)co_await backoff.sleep();
    }
    co_return false;
}

}  // namespace ottla::node

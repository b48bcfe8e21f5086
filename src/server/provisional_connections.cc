// SPDX-License-Identifier: Apache-2.0
// Connections to the inter-broker listener that found no slot, and may be another broker's (server.h).
#include <algorithm>

#include "base/backoff.h"
#include "base/ip_address.h"
#include "server/server.h"

namespace ottla::server {

namespace {

using namespace std::chrono_literals;

/// A provisional connection that is silent for this long makes room for a newer one. A broker's
/// handshake pauses for less, also with TLS and a round trip of 150 ms.
constexpr Duration kHandshakeSilence = 500ms;
/// The same for one that has turned out to be a client's.
constexpr Duration kClientSilence = 100ms;
constexpr BackoffPolicy kSlotBackoff{5ms, 20ms};

}  // namespace

bool ShardServer::expects_brokers(std::string_view listener) const {
    return !is_for_controllers_ && metadata_.image().brokers.size() > 1 &&
           is_node_listener(listener);
}

/// A broker that is registered under a name may have any address.
bool ShardServer::may_be_broker_address(const std::string& address) const {
    const std::string listener = broker::peer_listeners(node_.settings).broker;
    const std::optional<IpAddress> from = parse_ip_address(address);
    for (const auto& [id, broker] : metadata_.image().brokers) {
        const metadata::ListenerEndpoint* const endpoint = broker->endpoint(listener);
        if (id == node_.id || endpoint == nullptr) continue;
        const std::optional<IpAddress> literal = parse_ip_address(endpoint->host);
        if (!literal || literal == from) return true;
    }
    return false;
}

Task<> ShardServer::make_provisional_room() {
    Backoff backoff(runtime_, kSlotBackoff);
    while (provisional_.size() >= descriptors_.provisional && !stopping_) {
        const Instant now = runtime_.now();
        const auto replaced = std::ranges::find_if(provisional_, [this, now](const auto& entry) {
            const Connection& connection = *connections_.at(entry.first).connection;
            const Duration silence = entry.second.is_client ? kClientSilence : kHandshakeSilence;
            return !connection.is_node() && now - connection.heard_at() >= silence;
        });
        if (replaced == provisional_.end()) {
            (void)co_await backoff.sleep();
            continue;
        }
        frontend_.services().limits.reached(broker::Limit::provisional_connections,
                                            descriptors_.provisional);
        connections_.at(replaced->first).connection->close();
        provisional_.erase(replaced);
    }
}

Task<Status> ShardServer::enter(uint64_t id, Session& session, bool is_node) {
    const auto provisional = provisional_.find(id);
    if (provisional == provisional_.end())
        co_return fail(ErrorCode::cancelled, "the connection was closed to admit a newer one");
    provisional->second.is_client = !is_node;
    const Slot kind = is_node ? Slot(Guests::peers) : provisional->second.slot;
    std::optional<Error> error = is_node ? std::nullopt : provisional->second.refusal;
    Backoff backoff(runtime_, kSlotBackoff);
    while (!error && !session.is_gone) {
        auto admitting = ask_for_place(session.peer.host, kind, Attempt::retry);
        const Result<Duration> admitted = co_await std::move(admitting);
        if (admitted) {
            connections_.at(id).slot = kind;
            provisional_.erase(id);
            co_return Status();
        }
        if (admitted.error().code != ErrorCode::would_block) {
            error = admitted.error();
        } else if (!session.is_gone) {
            co_await backoff.sleep_unless(session.gone);
        }
    }
    if (error) log_refusal(session.peer.host, *error);
    co_return fail(ErrorCode::cancelled, "no connection slot is available");
}

}  // namespace ottla::server

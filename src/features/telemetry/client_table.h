// SPDX-License-Identifier: Apache-2.0
// ClientTable: the client instances that have a subscription, with the time of their last requests
// and the metrics that they pushed last. It throttles a client that does not keep its interval.
//
// Invariants: it holds at most `max_clients` clients and `max_bytes` of metrics. A client is
// forgotten, with its metrics, after three intervals without a request, or a minute if that is more.
// pure
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "contracts/client_metrics.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::telemetry {

/// A request of a client, with the subscription that applies to it now.
struct ClientCall {
    Uuid instance;
    int32_t subscription_id = 0;
    Duration interval{};
    enum class Kind : uint8_t { get_subscription, push, last_push } kind = Kind::get_subscription;
    /// What is wrong with a push, apart from its time.
    ErrorCode error = ErrorCode::none;
};

class ClientTable {
public:
    ClientTable(size_t max_clients, size_t max_bytes)
        : max_clients_(max_clients), max_bytes_(max_bytes) {}

    /// Returns the error of the response.
    ErrorCode admit(const ClientCall& call, Instant now);
    /// Replaces the client's metrics. False if they do not fit; the client then has none.
    bool store(const Uuid& instance, broker::ClientMetrics metrics);
    std::vector<std::shared_ptr<const broker::ClientMetrics>> report(Instant now);

    /// Clients that were forgotten early because the table was full.
    [[nodiscard]] uint64_t evictions() const { return evictions_; }

private:
    struct Client {
        Instant expiry;
        std::optional<int32_t> subscription_id;
        Instant next_get;
        Instant next_push;
        bool has_terminated = false;
        std::shared_ptr<const broker::ClientMetrics> metrics;
    };

    Client& touch(const ClientCall& call, Instant now);
    void expire(Instant now);
    void forget_first();
    void drop_metrics(Client& client);

    const size_t max_clients_;
    const size_t max_bytes_;
    std::map<Uuid, Client> clients_;
    std::set<std::pair<Instant, Uuid>> by_expiry_;
    size_t bytes_ = 0;
    uint64_t evictions_ = 0;
};

}  // namespace ottla::telemetry

// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/client_table.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::telemetry {

ErrorCode ClientTable::admit(const ClientCall& call, Instant now) {
    Client& client = touch(call, now);
    if (std::exchange(client.subscription_id, call.subscription_id) != call.subscription_id) {
        client.next_get = client.next_push = now;
    }
    if (call.kind == ClientCall::Kind::get_subscription) {
        if (now < client.next_get) return ErrorCode::throttling_quota_exceeded;
        client.next_get = now + call.interval;
        // Clients spread their first push over the interval.
        client.next_push = now;
        return ErrorCode::none;
    }
    if (client.has_terminated) return ErrorCode::invalid_request;
    client.has_terminated = call.kind == ClientCall::Kind::last_push;
    if (now < client.next_push && !client.has_terminated) {
        return ErrorCode::throttling_quota_exceeded;
    }
    client.next_push = now + call.interval;
    const bool needs_subscription = call.error == ErrorCode::unknown_subscription_id ||
                                    call.error == ErrorCode::unsupported_compression_type;
    client.next_get = needs_subscription ? now : client.next_push;
    return call.error;
}

bool ClientTable::store(const Uuid& instance, broker::ClientMetrics metrics) {
    const auto found = clients_.find(instance);
    if (found == clients_.end()) return true;
    drop_metrics(found->second);
    if (bytes_ + metrics.bytes > max_bytes_) return false;
    bytes_ += metrics.bytes;
    found->second.metrics = std::make_shared<const broker::ClientMetrics>(std::move(metrics));
    return true;
}

std::vector<std::shared_ptr<const broker::ClientMetrics>> ClientTable::report(Instant now) {
    expire(now);
    std::vector<std::shared_ptr<const broker::ClientMetrics>> all;
    for (const auto& [instance, client] : clients_) {
        if (client.metrics) all.push_back(client.metrics);
    }
    return all;
}

ClientTable::Client& ClientTable::touch(const ClientCall& call, Instant now) {
    expire(now);
    if (clients_.size() >= max_clients_ && !clients_.contains(call.instance)) {
        forget_first();
        ++evictions_;
    }
    Client& client = clients_[call.instance];
    by_expiry_.erase({client.expiry, call.instance});
    client.expiry = now + std::max<Duration>(3 * call.interval, std::chrono::minutes(1));
    by_expiry_.insert({client.expiry, call.instance});
    CHECK(by_expiry_.size() == clients_.size(), "every client has one expiry");
    return client;
}

void ClientTable::expire(Instant now) {
    while (!by_expiry_.empty() && by_expiry_.begin()->first <= now) forget_first();
}

void ClientTable::forget_first() {
    const auto found = clients_.find(by_expiry_.begin()->second);
    drop_metrics(found->second);
    clients_.erase(found);
    by_expiry_.erase(by_expiry_.begin());
}

void ClientTable::drop_metrics(Client& client) {
    if (client.metrics) bytes_ -= client.metrics->bytes;
    client.metrics.reset();
}

}  // namespace ottla::telemetry

// SPDX-License-Identifier: Apache-2.0
#include "client/connector.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::client {
namespace {

using namespace std::chrono_literals;

constexpr size_t kMaxEndpoints = 1024;

struct PendingConnect {
    explicit PendingConnect(Runtime& runtime) : done(runtime) {}
    std::optional<Result<std::unique_ptr<Stream>>> result;
    bool is_abandoned = false;
    Event done;
};

/// Uses only the transport, which outlives every root, so nobody has to wait for its end.
Task<> connect_into(std::shared_ptr<PendingConnect> pending,
                    Ports ports,
                    Endpoint endpoint,
                    Instant deadline,
                    TlsProfilePtr tls) {
    auto connecting = ports.transport.connect(std::move(endpoint), deadline, std::move(tls));
    Result<std::unique_ptr<Stream>> stream = co_await std::move(connecting);
    if (stream && pending->is_abandoned) (*stream)->close();
    pending->result = std::move(stream);
    pending->done.notify_all();
}

std::unexpected<Error> abandoned() {
    return fail(ErrorCode::cancelled, "the connection attempt was abandoned");
}

}  // namespace

Task<Result<std::unique_ptr<Stream>>> connect_unless(
    Ports ports, Endpoint endpoint, Instant deadline, TlsProfilePtr tls, Event& cancelled) {
    const auto pending = std::make_shared<PendingConnect>(ports.runtime);
    ports.runtime.spawn(
        connect_into(pending, ports, std::move(endpoint), deadline, std::move(tls)));
    if (!pending->result) {
        auto done = pending->done.wait();
        auto cancel = cancelled.wait();
        (void)co_await when_any(done, cancel);
    }
    if (pending->result) co_return *std::move(pending->result);
    pending->is_abandoned = true;
    co_return abandoned();
}

HandshakeCost handshake_cost(const ConnectionOptions& options) {
    HandshakeCost cost;
    if (options.tls) {
        cost.round_trips += 2;  // TLS 1.2; version 1.3 needs one.
        cost.computation += 25ms;
    }
    if (!options.sasl.mechanism.empty()) {
        cost.round_trips += 4;  // SaslHandshake, and the three steps of GSSAPI.
        cost.computation += 50ms;
    }
    return cost;
}

Task<Result<std::unique_ptr<Connection>>> Connector::open(Endpoint endpoint, Instant deadline) {
    if (!options_.setup) co_return co_await attempt(std::move(endpoint), deadline);
    const auto longer = next_timeouts_.find(endpoint);
    const Duration timeout =
        longer == next_timeouts_.end() ? options_.setup->first : longer->second;
    const Instant limit = ports_.runtime.now() + timeout;
    auto attempting = attempt(endpoint, std::min(deadline, limit));
    Result<std::unique_ptr<Connection>> opened = co_await std::move(attempting);
    if (opened || opened.error().code != ErrorCode::request_timed_out || deadline < limit) {
        next_timeouts_.erase(endpoint);
        co_return opened;
    }
    if (next_timeouts_.size() == kMaxEndpoints) next_timeouts_.clear();
    next_timeouts_[endpoint] = std::max(timeout, std::min(2 * timeout, options_.setup->max));
    co_return fail(ErrorCode::request_timed_out,
                   fmt::format("could not connect to {} within {} ms "
                               "(socket.connection.setup.timeout.ms): {}",
                               to_string(endpoint), timeout / 1ms, opened.error().detail));
}

Task<Result<std::unique_ptr<Connection>>> Connector::attempt(Endpoint endpoint, Instant deadline) {
    const uint64_t cancellations = cancellations_;
    auto connecting = connect_unless(ports_, endpoint, deadline, options_.tls, cancelled_);
    CO_TRY(auto stream, co_await std::move(connecting));
    auto connection = std::make_unique<Connection>(ports_, std::move(stream), options_);
    Status ready;
    if (cancellations == cancellations_) {
        in_handshake_.push_back(connection.get());
        ready = co_await connection->handshake(endpoint.host, deadline);
        std::erase(in_handshake_, connection.get());
    }
    if (cancellations != cancellations_) ready = abandoned();
    if (ready) co_return connection;
    co_await connection->close();
    co_return std::unexpected(ready.error());
}

void Connector::cancel() {
    ++cancellations_;
    cancelled_.notify_all();
    for (Connection* const connection : in_handshake_) connection->abort();
}

}  // namespace ottla::client

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/sim_transport.h"

#include <algorithm>

namespace ottla::sim {

// ---- streams

void SimStream::start(ReadOp& op) {
    op.begin(*this);
    connection_->start_read(side_, op, false);
}

void SimStream::start(FillOp& op) {
    op.begin(*this);
    connection_->start_read(side_, op, true);
}

void SimStream::start(WriteOp& op) {
    op.begin(*this);
    connection_->start_write(side_, op);
}

std::unique_ptr<DetachedStream> SimStream::detach() {
    class Detached final : public DetachedStream {
    public:
        Detached(const std::shared_ptr<Connection>& connection, size_t side)
            : side_(connection->side(side)),
              stream_(std::make_unique<SimStream>(connection, side)) {}
        std::unique_ptr<Stream> attach(Transport& here) override {
            if (!side_.closed) side_.owner = &static_cast<SimTransport&>(here);
            return std::move(stream_);
        }

    private:
        Connection::Side& side_;
        std::unique_ptr<SimStream> stream_;
    };
    const Connection::Side& side = connection_->side(side_);
    CHECK(side.reader.empty() && side.writer.empty(), "a stream moves between operations");
    if (side.closed) return nullptr;
    is_detached_ = true;
    return std::make_unique<Detached>(connection_, side_);
}

void SimStream::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    connection_->side(side_).owner->runtime().ready(op);
}

// ---- listeners

void SimListener::start(AcceptOp& op) {
    op.begin(*this);
    if (transport_.is_dead()) return;
    if (closed_) {
        op.set_error({ErrorCode::cancelled, {}});
        transport_.runtime().ready(op);
        return;
    }
    if (waiting_.empty()) {
        acceptor_.push_back(op);
        return;
    }
    op.stream = std::move(waiting_.front());
    waiting_.pop_front();
    transport_.runtime().ready(op);
}

void SimListener::take(std::unique_ptr<SimStream> stream) {
    if (acceptor_.empty()) {
        waiting_.push_back(std::move(stream));
        return;
    }
    auto& op = static_cast<AcceptOp&>(acceptor_.pop_front());
    op.stream = std::move(stream);
    transport_.runtime().ready(op);
}

void SimListener::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    transport_.runtime().ready(op);
}

void SimListener::close() {
    if (closed_) return;
    closed_ = true;
    transport_.network().unbind(transport_.host(), endpoint_.port, *this);
    if (!acceptor_.empty()) cancel(acceptor_.front());
    waiting_.clear();
}

// ---- transport

Result<std::unique_ptr<Listener>> SimTransport::listen(const Endpoint& endpoint,
                                                       int backlog,
                                                       TlsProfilePtr tls) {
    CHECK(tls == nullptr, "nobody listens in on a simulated network");
    auto listener = std::make_unique<SimListener>(*this, endpoint, std::max(backlog, 1));
    const uint16_t port = network_.bind(host_, endpoint.port, *listener);
    if (port == 0) {
        listener->forget_port();
        return fail(ErrorCode::already_exists, "port taken: " + to_string(endpoint));
    }
    listener->bound_to(port);
    return listener;
}

Task<Result<std::unique_ptr<Stream>>> SimTransport::connect(Endpoint endpoint,
                                                            Instant deadline,
                                                            TlsProfilePtr tls) {
    CHECK(tls == nullptr, "nobody listens in on a simulated network");
    const bool is_literal = endpoint.host == "localhost" || endpoint.host == "127.0.0.1";
    auto connecting = is_literal ? connect_address(endpoint, endpoint.host, deadline, nullptr)
                                 : dialer_.connect(endpoint, deadline, nullptr);
    co_return co_await std::move(connecting);
}

Task<Dialer::Connected> SimTransport::connect_address(Endpoint endpoint,
                                                      std::string address,
                                                      Instant deadline,
                                                      TlsProfilePtr) {
    ConnectOp op(*this, {std::move(address), endpoint.port}, deadline);
    co_return co_await op;
}

void SimTransport::start_lookup(const std::string& name) {
    const auto [result, delay] = network_.look_up(host_, name);
    if (delay == Duration{}) return deliver_lookup(name, result);
    runtime_.world().schedule_in(delay, EventKind::network,
                                 [this, name, result] { deliver_lookup(name, result); });
}

void SimTransport::deliver_lookup(const std::string& name, const Result<Addresses>& result) {
    if (is_dead()) return;
    for (const auto& shard : shards_) shard->dialer_.resolved(name, result);
}

void SimTransport::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    runtime_.ready(op);
}

void SimTransport::start_connect(ConnectOp& op) {
    op.begin(*this);
    if (is_dead()) return;
    auto pending = std::make_shared<PendingConnect>();
    pending->op.push_back(op);
    World& world = runtime_.world();
    const Duration there = network_.latency(host_, op.endpoint.host, 0);
    const Duration back = network_.latency(op.endpoint.host, host_, 0);
    world.schedule_in(there + back, EventKind::network, [this, pending] { attempt(pending); });
    if (op.deadline == kNever) return;
    const Duration left = op.deadline - runtime_.now();
    world.schedule_in(left, EventKind::network, [this, pending] { give_up(*pending); });
}

void SimTransport::give_up(PendingConnect& pending) {
    if (pending.op.empty()) return;
    Op& op = pending.op.pop_front();
    op.set_error({ErrorCode::request_timed_out, "no answer to the connection attempt"});
    runtime_.ready(op);
}

void SimTransport::attempt(const std::shared_ptr<PendingConnect>& pending) {
    if (pending->op.empty()) return;
    auto& op = static_cast<ConnectOp&>(pending->op.front());
    const bool own = op.endpoint.host == "localhost" || op.endpoint.host == "127.0.0.1";
    const std::string& to = own ? host_ : op.endpoint.host;
    const bool silent =
        network_.knows(to) && (!network_.has_power(to) || network_.is_blocked(host_, to) ||
                               network_.is_blocked(to, host_));
    if (silent && op.deadline != kNever) {
        // TCP sends its SYN again until the deadline ends it.
        runtime_.world().schedule_in(std::chrono::seconds(1), EventKind::network,
                                     [this, pending] { attempt(pending); });
        return;
    }
    op.unlink();
    sim::Network::Port* port = network_.port(to, op.endpoint.port);
    SimListener* listener = nullptr;
    for (size_t tried = 0; port != nullptr && !silent && tried < port->listeners.size(); ++tried) {
        SimListener* next = port->listeners[port->next++ % port->listeners.size()];
        if (next->is_full()) continue;
        listener = next;
        break;
    }
    if (listener == nullptr) {
        const ErrorCode code =
            network_.knows(to) ? ErrorCode::connection_refused : ErrorCode::not_found;
        op.set_error({code, "connect " + to_string(op.endpoint)});
        runtime_.ready(op);
        return;
    }
    auto connection = network_.make_connection();
    Connection::Side& mine = connection->side(0);
    Connection::Side& theirs = connection->side(1);
    mine.owner = this;
    mine.host = host_;
    theirs.owner = &listener->transport();
    theirs.host = to;
    mine.peer = theirs.local = op.endpoint;
    mine.local = {.host = network_.address_of(host_), .port = network_.ephemeral_port()};
    theirs.peer = mine.local;
    op.stream = std::make_unique<SimStream>(connection, 0);
    runtime_.ready(op);
    listener->take(std::make_unique<SimStream>(connection, 1));
}

}  // namespace ottla::sim

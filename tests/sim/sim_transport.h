// SPDX-License-Identifier: Apache-2.0
// SimTransport: one shard's way into the simulated network; its streams and listeners.
// All shards of a process that listen on one endpoint share a port, and take its connections in
// turn. Names go through the same Dialer as in production; the address of a simulated host is its name.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "base/dialer.h"
#include "ottla/transport.h"
#include "tests/sim/network.h"
#include "tests/sim/sim_runtime.h"

namespace ottla::sim {

class SimTransport final : public Transport, public OpOwner, private Dialer::Network {
public:
    using Shards = std::vector<std::unique_ptr<SimTransport>>;
    /// `shards` are the transports of this process, this one included; they share the results of lookups.
    SimTransport(SimRuntime& runtime, sim::Network& network, std::string host, const Shards& shards)
        : runtime_(runtime),
          network_(network),
          host_(std::move(host)),
          shards_(shards),
          dialer_(runtime, *this) {}

    Result<std::unique_ptr<Listener>> listen(const Endpoint& endpoint,
                                             int backlog,
                                             TlsProfilePtr tls) override;
    Task<Result<std::unique_ptr<Stream>>> connect(Endpoint endpoint,
                                                  Instant deadline,
                                                  TlsProfilePtr tls) override;
    void cancel(Op& op) noexcept override;

    [[nodiscard]] SimRuntime& runtime() const { return runtime_; }
    [[nodiscard]] sim::Network& network() const { return network_; }
    [[nodiscard]] const std::string& host() const { return host_; }
    [[nodiscard]] bool is_dead() const { return runtime_.is_dead(); }

private:
    friend class ConnectOp;
    struct PendingConnect {
        OpList op;
    };
    void start_connect(class ConnectOp& op);
    void start_lookup(const std::string& name) override;
    void deliver_lookup(const std::string& name, const Result<Addresses>& result);
    Task<Dialer::Connected> connect_address(Endpoint endpoint,
                                            std::string address,
                                            Instant deadline,
                                            TlsProfilePtr tls) override;
    void attempt(const std::shared_ptr<PendingConnect>& pending);
    void give_up(PendingConnect& pending);

    SimRuntime& runtime_;
    sim::Network& network_;
    const std::string host_;
    const Shards& shards_;
    Dialer dialer_;
};

class ConnectOp final : public Awaitable<ConnectOp> {
public:
    ConnectOp(SimTransport& transport, Endpoint to, Instant until)
        : endpoint(std::move(to)), deadline(until), transport_(transport) {}
    void start() { transport_.start_connect(*this); }
    Result<std::unique_ptr<Stream>> result() {
        if (failed()) return std::unexpected(error());
        return std::move(stream);
    }
    const Endpoint endpoint;
    const Instant deadline;
    std::unique_ptr<Stream> stream;

private:
    SimTransport& transport_;
};

class SimStream final : public Stream, public OpOwner {
public:
    SimStream(std::shared_ptr<Connection> connection, size_t side)
        : connection_(std::move(connection)), side_(side) {}
    ~SimStream() override { close(); }

    void start(ReadOp& op) override;
    void start(FillOp& op) override;
    void start(WriteOp& op) override;
    void close() override {
        if (!is_detached_) connection_->close(side_);
    }
    std::unique_ptr<DetachedStream> detach() override;
    const Endpoint& local() const override { return connection_->side(side_).local; }
    const Endpoint& peer() const override { return connection_->side(side_).peer; }
    void cancel(Op& op) noexcept override;

private:
    std::shared_ptr<Connection> connection_;
    const size_t side_;
    bool is_detached_ = false;
};

class SimListener final : public Listener, public OpOwner {
public:
    SimListener(SimTransport& transport, Endpoint endpoint, int backlog)
        : transport_(transport), endpoint_(std::move(endpoint)), backlog_(backlog) {}
    ~SimListener() override { close(); }

    void start(AcceptOp& op) override;
    void close() override;
    const Endpoint& local() const override { return endpoint_; }
    void cancel(Op& op) noexcept override;

    void bound_to(uint16_t port) { endpoint_.port = port; }
    [[nodiscard]] bool is_full() const { return waiting_.size() >= static_cast<size_t>(backlog_); }
    [[nodiscard]] SimTransport& transport() const { return transport_; }
    void take(std::unique_ptr<SimStream> stream);
    void forget_port() { closed_ = true; }

private:
    SimTransport& transport_;
    Endpoint endpoint_;
    const int backlog_;
    bool closed_ = false;
    OpList acceptor_;
    std::deque<std::unique_ptr<SimStream>> waiting_;
};

}  // namespace ottla::sim

// SPDX-License-Identifier: Apache-2.0
// TcpTransport: one shard's Transport. `listen` resolves a name on the spot (it happens at start-up);
// `connect` leaves names that are not literal addresses to a Dialer.
#pragma once

#include "base/dialer.h"
#include "io/name_threads.h"
#include "io/net_address.h"
#include "io/socket.h"
#include "io/tcp_listener.h"

namespace ottla::io {

class TcpTransport final : public Transport, private Dialer::Network {
public:
    TcpTransport(ShardNetwork& network,
                 Acceptors& acceptors,
                 TlsContexts& contexts,
                 NameThreads& names,
                 IoHome& home,
                 std::function<void(const std::string&)> warn);
    Result<std::unique_ptr<Listener>> listen(const Endpoint& endpoint,
                                             int backlog,
                                             TlsProfilePtr tls) override;
    Task<Result<std::unique_ptr<Stream>>> connect(Endpoint endpoint,
                                                  Instant deadline,
                                                  TlsProfilePtr tls) override;
    /// Every connect, pending or later, fails with `cancelled`: abandoned attempts must not delay the exit.
    void shut_down();
    [[nodiscard]] ShardNetwork& network() const { return network_; }

private:
    void start_lookup(const std::string& name) override { names_.start(name); }
    Task<Dialer::Connected> connect_address(Endpoint endpoint,
                                            std::string address,
                                            Instant deadline,
                                            TlsProfilePtr tls) override;
    Task<Status> connect_socket(Socket& socket, SocketAddress address, Instant deadline);
    Task<Status> shake_hands(TlsSession& session, Socket& socket, Instant deadline);
    Task<Status> complete(SocketOp& operation, Instant deadline);

    ShardNetwork& network_;
    Acceptors& acceptors_;
    TlsContexts& contexts_;
    NameThreads& names_;
    Dialer dialer_;
    bool is_shut_down_ = false;
    Event shutting_down_;
};

}  // namespace ottla::io

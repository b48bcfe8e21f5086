// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_transport.h"

#include <sys/socket.h>
#include <unistd.h>

#include <fmt/format.h>

#include "io/posix_error.h"
#include "io/shard_ports.h"
#include "ottla/sync.h"
#include "ottla/workers.h"

namespace ottla::io {

namespace {

/// The kernel doubles its pause between SYNs. A new socket this often finds a peer soon after it is reachable again.
constexpr Duration kSocketLifetime = std::chrono::seconds(2);

}  // namespace

TcpTransport::TcpTransport(ShardNetwork& network,
                           Acceptors& acceptors,
                           TlsContexts& contexts,
                           NameThreads& names,
                           IoHome& home,
                           std::function<void(const std::string&)> warn)
    : network_(network),
      acceptors_(acceptors),
      contexts_(contexts),
      names_(names),
      dialer_(network.runtime, *this),
      shutting_down_(network.runtime) {
    names.subscribe(home, [this, tell = std::move(warn)](const auto& name, const auto& result) {
        if (!dialer_.resolved(name, result) || !tell) return;
        tell("DNS lookup failed, still using the last known addresses: " + result.error().detail);
    });
}

Result<std::unique_ptr<Listener>> TcpTransport::listen(const Endpoint& endpoint,
                                                       int backlog,
                                                       TlsProfilePtr tls) {
    TRY(TlsContextPtr context, contexts_.of(tls, TlsSide::server));
    return acceptors_.listen(network_, endpoint, backlog, std::move(context));
}

Task<Result<std::unique_ptr<Stream>>> TcpTransport::connect(Endpoint endpoint,
                                                            Instant deadline,
                                                            TlsProfilePtr tls) {
    CO_TRY_STATUS(contexts_.of(tls, TlsSide::client));
    auto connecting = parse_literal(endpoint)
                          ? connect_address(endpoint, endpoint.host, deadline, std::move(tls))
                          : dialer_.connect(endpoint, deadline, std::move(tls));
    Dialer::Connected stream = co_await std::move(connecting);
    if (stream) co_return stream;
    co_return fail(stream.error().code,
                   fmt::format("connect to {}: {}", to_string(endpoint), stream.error().detail));
}

void TcpTransport::shut_down() {
    is_shut_down_ = true;
    shutting_down_.notify_all();
    dialer_.shut_down();
}

Task<Status> TcpTransport::complete(SocketOp& operation, Instant deadline) {
    if (!is_shut_down_) {
        auto timer = network_.runtime.sleep_until(deadline);
        auto shutting_down = shutting_down_.wait();
        (void)co_await when_any(operation, timer, shutting_down);
        const AsioError error = operation.result();
        if (!error) co_return Status();
        if (!operation.failed()) co_return std::unexpected(socket_error("connect", error.value()));
    }
    if (is_shut_down_) co_return fail(ErrorCode::cancelled, "the process is stopping");
    co_return fail(ErrorCode::request_timed_out, "the operation timed out");
}

/// Before there is a stream: who opens a connection speaks first, and has to know to whom.
Task<Status> TcpTransport::shake_hands(TlsSession& session, Socket& socket, Instant deadline) {
    auto advance = [&session] { return session.shake_hands(); };
    while (true) {
        const TlsOutcome outcome = co_await run_on_worker(network_.runtime, advance);
        if (outcome.end == TlsOutcome::End::done) co_return Status();
        const bool reads = outcome.end == TlsOutcome::End::wants_read;
        if (!reads && outcome.end != TlsOutcome::End::wants_write) {
            co_return fail(ErrorCode::connection_reset,
                           outcome.why.empty() ? "the peer closed the connection during the TLS "
                                                 "handshake"
                                               : outcome.why);
        }
        auto wait = wait_for_socket(network_.runtime, socket,
                                    reads ? Socket::wait_read : Socket::wait_write);
        CO_TRY_STATUS(co_await complete(wait, deadline));
    }
}

/// Gives `socket` a new descriptor and connects it.
Task<Status> TcpTransport::connect_socket(Socket& socket, SocketAddress address, Instant deadline) {
    const Runtime& here = network_.runtime;
    AsioError error;
    socket.close(error);
    CO_TRY(const int descriptor, open_socket_of(here.shard(), here.shard_count(), address));
    set_socket_buffer(descriptor, SO_RCVBUF, network_.buffers.outgoing_receive);
    const Tcp::endpoint peer = to_asio(address);
    socket.assign(peer.protocol(), descriptor, error);
    if (error) {
        ::close(descriptor);
        co_return std::unexpected(socket_error("connect", error.value()));
    }
    SocketOp connecting(network_.runtime, [&socket, peer](SocketOp::Handler handler) {
        socket.async_connect(peer, std::move(handler));
    });
    co_return co_await complete(connecting, deadline);
}

Task<Dialer::Connected> TcpTransport::connect_address(Endpoint endpoint,
                                                      std::string address,
                                                      Instant deadline,
                                                      TlsProfilePtr tls) {
    CO_TRY(const TlsContextPtr context, contexts_.of(tls, TlsSide::client));
    CO_TRY(const SocketAddress target, parse_literal({std::move(address), endpoint.port}));
    Socket socket(network_.runtime.reactor().context());
    while (true) {
        const Instant until = std::min(deadline, network_.runtime.now() + kSocketLifetime);
        const Status connected = co_await connect_socket(socket, target, until);
        if (connected) break;
        if (connected.error().code != ErrorCode::request_timed_out || until == deadline) {
            co_return std::unexpected(connected.error());
        }
    }
    const int descriptor = socket.native_handle();
    std::unique_ptr<TlsSession> session;
    if (context) {
        CO_TRY(session, TlsSession::make(context, descriptor, endpoint.host, tls->checks_host));
        CO_TRY_STATUS(co_await shake_hands(*session, socket, deadline));
    }
    socket.release();
    network_.add_connection(nullptr);
    co_return make_tcp_stream(network_, descriptor, std::move(session));
}

}  // namespace ottla::io

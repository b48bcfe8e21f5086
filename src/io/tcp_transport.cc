// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_transport.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "io/blocking_call.h"
#include "io/posix_error.h"
#include "io/shard_ports.h"
#include "io/socket_wait.h"
#include "ottla/sync.h"

namespace ottla::io {

Result<std::unique_ptr<Listener>> TcpTransport::listen(const Endpoint& endpoint,
                                                       int backlog,
                                                       TlsProfilePtr tls) {
    TRY(TlsContextPtr context, contexts_.of(tls, TlsSide::server));
    return acceptors_.listen(network_, endpoint, backlog, std::move(context));
}

Task<Result<std::unique_ptr<Stream>>> TcpTransport::connect(Endpoint endpoint,
                                                            Instant deadline,
                                                            TlsProfilePtr tls) {
    CO_TRY(const TlsContextPtr context, contexts_.of(tls, TlsSide::client));
    const std::string host = tls && tls->checks_host ? endpoint.host : "";
    std::vector<SocketAddress> addresses;
    if (auto literal = parse_literal(endpoint); literal) {
        addresses.push_back(*literal);
    } else {
        BlockingCall<std::vector<SocketAddress>> look_up(threads_.names(), home_,
                                                         [endpoint] { return resolve(endpoint); });
        CO_TRY(addresses, co_await with_deadline(network_.runtime, look_up, deadline));
    }
    Error last;
    for (const SocketAddress& address : addresses) {
        auto connecting = connect_to(address, deadline, context, host);
        auto stream = co_await std::move(connecting);
        if (stream) co_return stream;
        last = std::move(stream).error();
        if (network_.runtime.now() >= deadline) break;
    }
    last.detail = fmt::format("connect to {}: {}", to_string(endpoint), last.detail);
    co_return std::unexpected(std::move(last));
}

/// Before there is a stream: who opens a connection speaks first, and has to know to whom.
Task<Status> TcpTransport::shake_hands(TlsSession& session, Socket& socket, Instant deadline) {
    while (true) {
        const TlsOutcome outcome = session.shake_hands();
        if (outcome.end == TlsOutcome::End::done) co_return Status();
        const bool reads = outcome.end == TlsOutcome::End::wants_read;
        if (!reads && outcome.end != TlsOutcome::End::wants_write) {
            co_return fail(ErrorCode::connection_reset,
                           outcome.why.empty() ? "the peer ended the TLS handshake" : outcome.why);
        }
        SocketWait wait(network_.runtime, socket, reads ? Socket::wait_read : Socket::wait_write);
        CO_TRY_STATUS(co_await with_deadline(network_.runtime, wait, deadline));
    }
}

Task<Result<std::unique_ptr<Stream>>> TcpTransport::connect_to(SocketAddress address,
                                                               Instant deadline,
                                                               TlsContextPtr tls,
                                                               std::string host) {
    const Runtime& here = network_.runtime;
    CO_TRY(const int descriptor, open_socket_of(here.shard(), here.shard_count(), address));
    Socket socket(network_.runtime.context());
    asio_error error;
    socket.assign(asio::ip::tcp::v4(), descriptor, error);
    CHECK(!error, "epoll takes a fresh descriptor");
    if (::connect(descriptor, address.get(), address.size) != 0) {
        if (errno != EINPROGRESS) co_return std::unexpected(socket_error("connect", errno));
        SocketWait wait(network_.runtime, socket, Socket::wait_write);
        CO_TRY_STATUS(co_await with_deadline(network_.runtime, wait, deadline));
        int failure = 0;
        socklen_t size = sizeof(failure);
        ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size);
        if (failure != 0) co_return std::unexpected(socket_error("connect", failure));
    }
    std::unique_ptr<TlsSession> session;
    if (tls) {
        session = std::make_unique<TlsSession>(tls, descriptor, host);
        CO_TRY_STATUS(co_await shake_hands(*session, socket, deadline));
    }
    socket.release(error);
    network_.connections.fetch_add(1, std::memory_order_relaxed);
    co_return make_tcp_stream(network_, descriptor, std::move(session));
}

}  // namespace ottla::io

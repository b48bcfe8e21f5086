// SPDX-License-Identifier: Apache-2.0
// Server: serves a Router on one address, with or without TLS, one request at a time on each connection.
//
// What clients can make it hold is bounded: the number of connections, the size of a request, the time that it takes
// to arrive, and the time that a response takes to be read. At the connection limit, a new connection replaces the
// oldest idle one, or else the oldest that the server is waiting for. So slow clients cannot keep a health check out.
//
// Belongs to one shard. Close it before it is destroyed (simulation excepted).
#pragma once

#include <map>
#include <memory>

#include "http/request_parser.h"
#include "http/router.h"
#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::http {

struct Limits {
    size_t connections = 32;
    /// Between two requests of a connection.
    Duration idle_timeout = std::chrono::minutes(5);
    /// For a whole request to arrive, and for each 256 KiB of a response to be read.
    Duration transfer_timeout = std::chrono::seconds(10);
};

class Server {
public:
    Server(Ports ports, const Router& router, Limits limits = {});
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Returns the address with its real port.
    Result<Endpoint> listen(const Endpoint& at, TlsProfilePtr tls = {});
    /// Returns when no handler runs any more.
    Task<> close();

private:
    /// In the order in which connections are closed to admit a new one; the last two never are.
    enum class State : uint8_t { idle, receiving, sending, handling, closing };
    struct Connection {
        std::unique_ptr<Stream> stream;
        State state = State::receiving;

        void enter(State next) { state = state == State::closing ? state : next; }
    };

    Task<> accept_loop();
    /// False: every connection has a running handler.
    bool make_capacity();
    Task<> run_connection(uint64_t id);
    Task<Status> serve_requests(Connection& connection);
    /// After a malformed request, it sends the error and fails.
    Task<Result<Request>> receive(Connection& connection, RequestParser& parser);
    Task<Status> send(Stream& stream, std::string head, Chain body);

    Ports ports_;
    const Router& router_;
    const Limits limits_;
    std::unique_ptr<Listener> listener_;
    bool has_tls_ = false;
    std::map<uint64_t, Connection> connections_;  // oldest first
    uint64_t next_id_ = 0;
    bool is_closing_ = false;
    Gate inside_;
};

}  // namespace ottla::http

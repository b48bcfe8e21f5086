// SPDX-License-Identifier: Apache-2.0
// Server: serves a Handler on one address, with or without TLS, one request at a time on each connection.
//
// What clients can make it hold is bounded: the number of connections, the size of a request, the time that its head
// takes to arrive, and the time that a body or a response may stall. At the connection limit, a new connection replaces
// the oldest idle one, or else the oldest that the server is waiting for. So slow clients cannot keep a health check out.
//
// A large body is read only when there is memory for all of it. A large response to a GET becomes a 503 while unread
// responses fill theirs. Small requests and responses never wait for either.
//
// Belongs to one shard. Close it before it is destroyed (simulation excepted).
#pragma once

#include <algorithm>
#include <map>
#include <memory>

#include "http/request_parser.h"
#include "http/router.h"
#include "ottla/ports.h"
#include "ottla/sync.h"

namespace ottla::http {

struct Limits {
    size_t connections = 32;
    /// The others each need a descriptor from the handler.
    size_t reserved_connections = SIZE_MAX;
    /// Between two requests of a connection.
    Duration idle_timeout = std::chrono::minutes(5);
    /// For the head of a request to arrive, and for its body or the response to make progress.
    Duration transfer_timeout = std::chrono::seconds(10);
    size_t head_bytes = RequestParser::kMaxHeadBytes;
    /// For the large bodies of requests, and as much for those of responses. One alone always fits.
    size_t body_memory = INT64_MAX;
    int backlog = 16;
    /// After a rejected request, input is dropped until it pauses for so long. Closing with unread input would reset
    /// the connection before the client has read the error.
    Duration linger{};
};

class Server {
public:
    Server(Ports ports, Handler& handler, Limits limits = {});
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Returns the address with its real port.
    Result<Endpoint> listen(const Endpoint& at, TlsProfilePtr tls = {});
    /// The two steps of `listen`.
    Result<Endpoint> bind(const Endpoint& at, TlsProfilePtr tls);
    void serve() { ports_.runtime.spawn(accept_loop()); }
    /// Takes no more requests. Returns when the running ones have their responses, or at the deadline.
    Task<> drain(Instant deadline);
    /// Returns when no handler runs any more.
    Task<> close();

private:
    /// In the order in which connections are closed to admit a new one; the last two never are.
    enum class State : uint8_t { idle, receiving, sending, handling, closing };
    struct Connection {
        std::unique_ptr<Stream> stream;
        State state = State::receiving;
        /// Of `request_memory_`.
        int64_t reserved = 0;

        void enter(State next) { state = state == State::closing ? state : next; }
    };

    Task<> accept_loop();
    [[nodiscard]] size_t capacity() const {
        return std::min(limits_.connections, limits_.reserved_connections) + borrowed_;
    }
    /// False: every connection has a running handler.
    bool make_capacity();
    Task<> run_connection(uint64_t id);
    Task<Status> serve_requests(Connection& connection);
    /// After a malformed request, it sends the error and fails.
    Task<Result<Request>> receive(Connection& connection, RequestParser& parser);
    Task<bool> reserve(Connection& connection, size_t bytes);
    Task<> reject_request(Stream& stream, Response error);
    Task<Status> respond(Connection& connection, Request request);
    Task<Status> send(Stream& stream, std::string head, Chain body);

    Ports ports_;
    Handler& handler_;
    const Limits limits_;
    std::unique_ptr<Listener> listener_;
    bool has_tls_ = false;
    std::map<uint64_t, Connection> connections_;  // oldest first
    size_t borrowed_ = 0;
    uint64_t next_id_ = 0;
    bool is_closing_ = false;
    Budget request_memory_;
    size_t waiting_for_memory_ = 0;
    size_t response_bytes_ = 0;
    Event closing_;
    Event connection_ended_;
    Gate inside_;
};

}  // namespace ottla::http

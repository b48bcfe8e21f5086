// SPDX-License-Identifier: Apache-2.0
#include "http/server.h"

#include "base/backoff.h"
#include "base/send_progress.h"

namespace ottla::http {

namespace {

constexpr size_t kWriteBytes = 256UZ * 1024;
constexpr size_t kSmallBodyBytes = 16UZ * 1024;
/// What a request that waits for memory is assumed to hold: its first read.
constexpr size_t kWaitingBytes = 64UZ * 1024;
/// What counts as progress of a body, and what does while other requests wait for its memory.
constexpr size_t kMinBodyProgress = 1024;
constexpr size_t kMinContendedProgress = 128UZ * 1024;

Response busy_response() {
    Response response = make_response(503, "too many large requests are in progress; try again\n");
    response.headers.emplace_back("Retry-After", "1");
    return response;
}

}  // namespace

Server::Server(Ports ports, Handler& handler, Limits limits)
    : ports_(ports),
      handler_(handler),
      limits_(limits),
      request_memory_(ports.runtime, static_cast<int64_t>(limits.body_memory)),
      closing_(ports.runtime),
      connection_ended_(ports.runtime),
      inside_(ports.runtime) {}

Result<Endpoint> Server::listen(const Endpoint& at, TlsProfilePtr tls) {
    TRY(Endpoint bound, bind(at, std::move(tls)));
    serve();
    return bound;
}

Result<Endpoint> Server::bind(const Endpoint& at, TlsProfilePtr tls) {
    has_tls_ = tls != nullptr;
    TRY(listener_, ports_.transport.listen(at, limits_.backlog, std::move(tls)));
    return listener_->local();
}

Task<> Server::drain(Instant deadline) {
    is_closing_ = true;
    closing_.notify_all();
    if (listener_) listener_->close();
    for (auto& [id, connection] : connections_) {
        if (connection.state < State::sending) connection.stream->close();
    }
    while (!connections_.empty() && ports_.runtime.now() < deadline) {
        auto ended = connection_ended_.wait();
        auto timed = with_deadline(ports_.runtime, ended, deadline);
        (void)co_await timed;
    }
}

Task<> Server::close() {
    is_closing_ = true;
    closing_.notify_all();
    if (listener_) listener_->close();
    for (auto& [id, connection] : connections_) connection.stream->close();
    co_await inside_.close();
}

Task<> Server::accept_loop() {
    const Gate::Pass pass = inside_.enter();
    for (Backoff backoff(ports_.runtime, kDefaultBackoff); pass && !is_closing_;) {
        auto accept = listener_->accept();
        Result<std::unique_ptr<Stream>> stream = co_await accept;
        if (stream && connections_.size() >= capacity() && capacity() < limits_.connections) {
            const bool is_granted = co_await handler_.borrow_descriptor();
            if (is_granted) ++borrowed_;
        }
        if (!stream) {
            if (stream.error().code == ErrorCode::cancelled) co_return;
            (void)co_await backoff.sleep();
        } else if (is_closing_ || !make_capacity()) {
            (*stream)->close();
        } else {
            const uint64_t id = next_id_++;
            connections_[id].stream = *std::move(stream);
            handler_.on_connections(connections_.size());
            ports_.runtime.spawn(run_connection(id));
        }
    }
}

bool Server::make_capacity() {
    if (connections_.size() < capacity()) return true;
    size_t open = 0;
    Connection* first = nullptr;
    for (auto& [id, connection] : connections_) {
        if (connection.state == State::closing) continue;
        ++open;
        if (first == nullptr || connection.state < first->state) first = &connection;
    }
    if (open < capacity()) return true;
    handler_.on_limit(Handler::Resource::connections);
    if (first == nullptr || first->state == State::handling) return false;
    first->state = State::closing;
    first->stream->close();
    return true;
}

Task<> Server::run_connection(uint64_t id) {
    const Gate::Pass pass = inside_.enter();
    Connection& connection = connections_.at(id);
    (void)co_await serve_requests(connection);
    connection.stream->close();
    request_memory_.give_back(connection.reserved);
    connections_.erase(id);
    handler_.on_connections(connections_.size());
    connection_ended_.notify_all();
    while (borrowed_ > 0 && connections_.size() < capacity()) {
        --borrowed_;
        co_await handler_.return_descriptor();
    }
}

Task<Status> Server::serve_requests(Connection& connection) {
    Stream& stream = *connection.stream;
    RequestParser parser(handler_.max_body_bytes(), limits_.head_bytes);
    while (!is_closing_ && connection.state != State::closing) {
        CO_TRY(Request request, co_await receive(connection, parser));
        request.peer = {stream.peer().host, stream.peer().port, has_tls_, stream.peer_principal()};
        const bool keep_alive = request.keep_alive;
        CO_TRY_STATUS(co_await respond(connection, std::move(request)));
        if (!keep_alive) break;
        connection.enter(State::idle);
        co_await ports_.runtime.yield();  // Pipelined requests must not keep the shard busy.
    }
    co_return Status();
}

Task<Status> Server::respond(Connection& connection, Request request) {
    const bool keep_alive = request.keep_alive;
    const bool is_head = request.method == "HEAD";
    const bool is_get = request.method == "GET";
    connection.enter(State::handling);
    Response response = co_await handler_.serve(std::move(request));
    connection.enter(State::sending);
    if (is_get && response.body.size() > kSmallBodyBytes &&
        response_bytes_ >= limits_.body_memory) {
        handler_.on_limit(Handler::Resource::memory);
        response = busy_response();
        handler_.format_error(response);
    }
    std::string head = response_head(response, keep_alive && !is_closing_);
    if (is_head) response.body = Chain();
    const size_t held = response.body.size();
    // Any other request has had its effect, so a 503 would mislead. It ends as if the network had failed.
    if (held > kSmallBodyBytes && response_bytes_ / 2 >= limits_.body_memory)
        co_return fail(ErrorCode::would_block);
    response_bytes_ += held;
    if (response.delay > Duration() && !is_closing_) {
        request_memory_.give_back(std::exchange(connection.reserved, 0));
        auto closing = closing_.wait();
        auto timed = with_deadline(ports_.runtime, closing, ports_.runtime.now() + response.delay);
        (void)co_await timed;
    }
    Status sent = co_await send(*connection.stream, std::move(head), std::move(response.body));
    response_bytes_ -= held;
    request_memory_.give_back(std::exchange(connection.reserved, 0));
    co_return sent;
}

/// If it fails, it has sent the error.
Task<bool> Server::reserve(Connection& connection, size_t bytes) {
    const auto amount = static_cast<int64_t>(bytes);
    connection.enter(State::receiving);
    bool is_granted = request_memory_.try_take(amount);
    if (!is_granted) handler_.on_limit(Handler::Resource::memory);
    if (!is_granted && waiting_for_memory_ * kWaitingBytes < limits_.body_memory) {
        ++waiting_for_memory_;
        auto take = request_memory_.take(amount);
        auto timed = with_deadline(ports_.runtime, take,
                                   ports_.runtime.now() + 2 * limits_.transfer_timeout);
        const Status taken = co_await timed;
        is_granted = taken.has_value();
        --waiting_for_memory_;
    }
    connection.reserved = is_granted ? amount : 0;
    if (!is_granted) co_await reject_request(*connection.stream, busy_response());
    co_return is_granted;
}

Task<> Server::reject_request(Stream& stream, Response error) {
    Runtime& runtime = ports_.runtime;
    handler_.format_error(error);
    (void)co_await send(stream, response_head(error, false), error.body);
    const Instant deadline = runtime.now() + limits_.transfer_timeout;
    while (limits_.linger > Duration() && runtime.now() < deadline) {
        auto read = stream.read();
        auto timed = with_deadline(runtime, read, runtime.now() + limits_.linger);
        const Result<Buffer> dropped = co_await timed;
        if (!dropped) break;
        co_await runtime.yield();
    }
}

Task<Result<Request>> Server::receive(Connection& connection, RequestParser& parser) {
    Runtime& runtime = ports_.runtime;
    Stream& stream = *connection.stream;
    const bool is_first = connection.state == State::receiving;
    Instant deadline = runtime.now() + (is_first ? limits_.transfer_timeout : limits_.idle_timeout);
    size_t progress = 0;
    while (true) {
        auto parsed = parser.next();
        if (!parsed) {
            co_await reject_request(stream, std::move(parsed).error());
            co_return fail(ErrorCode::malformed);
        }
        const size_t body_bytes =
            *parsed ? (*parsed)->body.size() : parser.expected_body_bytes(kSmallBodyBytes);
        if (body_bytes > kSmallBodyBytes && connection.reserved == 0) {
            const bool has_memory = co_await reserve(connection, body_bytes);
            if (!has_memory) co_return fail(ErrorCode::would_block);
            deadline = runtime.now() + limits_.transfer_timeout;
        }
        if (*parsed) co_return **std::move(parsed);
        if (!parser.is_idle()) {
            connection.enter(State::receiving);
            deadline = std::min(deadline, runtime.now() + limits_.transfer_timeout);
        }
        if (parser.take_continue()) {
            CO_TRY_STATUS(co_await send(stream, "HTTP/1.1 100 Continue\r\n\r\n", Chain()));
        }
        auto read = stream.read();
        auto timed = with_deadline(runtime, read, deadline);
        CO_TRY(const Buffer bytes, co_await timed);
        if (parser.is_in_body()) progress += bytes.size();
        const bool is_contended = connection.reserved != 0 && waiting_for_memory_ != 0;
        if (progress >= (is_contended ? kMinContendedProgress : kMinBodyProgress)) {
            progress = 0;
            deadline = runtime.now() + limits_.transfer_timeout;
        }
        parser.append(bytes.text());
    }
}

Task<Status> Server::send(Stream& stream, std::string head, Chain body) {
    std::vector<Chain> parts;
    parts.emplace_back(Buffer::copy_of(std::string_view(head)));
    for (const Buffer& piece : body.pieces()) {
        for (size_t at = 0; at < piece.size(); at += kWriteBytes) {
            if (parts.back().size() >= kWriteBytes) parts.emplace_back();
            parts.back().append(piece.slice(at, std::min(kWriteBytes, piece.size() - at)));
        }
    }
    body = Chain();
    for (Chain& part : parts) {
        auto writing =
            write_unless_stalled(ports_.runtime, stream, std::move(part), limits_.transfer_timeout);
        CO_TRY_STATUS(co_await std::move(writing));
        if (parts.size() > 1) co_await ports_.runtime.yield();
    }
    co_return Status();
}

}  // namespace ottla::http

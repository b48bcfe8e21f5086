// SPDX-License-Identifier: Apache-2.0
#include "http/server.h"

namespace ottla::http {

namespace {

constexpr int kBacklog = 16;
constexpr Duration kAcceptPause = std::chrono::milliseconds(100);
constexpr size_t kWriteBytes = 256UZ * 1024;

}  // namespace

Server::Server(Ports ports, const Router& router, Limits limits)
    : ports_(ports), router_(router), limits_(limits), inside_(ports.runtime) {}

Result<Endpoint> Server::listen(const Endpoint& at, TlsProfilePtr tls) {
    has_tls_ = tls != nullptr;
    TRY(listener_, ports_.transport.listen(at, kBacklog, std::move(tls)));
    ports_.runtime.spawn(accept_loop());
    return listener_->local();
}

Task<> Server::close() {
    is_closing_ = true;
    if (listener_) listener_->close();
    for (auto& [id, connection] : connections_) connection.stream->close();
    co_await inside_.close();
}

Task<> Server::accept_loop() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !is_closing_) {
        auto accept = listener_->accept();
        Result<std::unique_ptr<Stream>> stream = co_await accept;
        if (!stream) {
            if (stream.error().code == ErrorCode::cancelled) co_return;
            (void)co_await ports_.runtime.sleep_for(kAcceptPause);
        } else if (is_closing_ || !make_capacity()) {
            (*stream)->close();
        } else {
            const uint64_t id = next_id_++;
            connections_[id].stream = *std::move(stream);
            ports_.runtime.spawn(run_connection(id));
        }
    }
}

bool Server::make_capacity() {
    size_t open = 0;
    Connection* first = nullptr;
    for (auto& [id, connection] : connections_) {
        if (connection.state == State::closing) continue;
        ++open;
        if (first == nullptr || connection.state < first->state) first = &connection;
    }
    if (open < limits_.connections) return true;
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
    connections_.erase(id);
}

Task<Status> Server::serve_requests(Connection& connection) {
    Stream& stream = *connection.stream;
    RequestParser parser(router_.max_body_bytes());
    while (!is_closing_ && connection.state != State::closing) {
        CO_TRY(Request request, co_await receive(connection, parser));
        request.peer = {stream.peer().host, stream.peer().port, has_tls_, stream.peer_principal()};
        const bool keep_alive = request.keep_alive;
        const bool is_head = request.method == "HEAD";
        connection.enter(State::handling);
        auto handling = router_.serve(std::move(request));
        Response response = co_await std::move(handling);
        connection.enter(State::sending);
        std::string head = response_head(response, keep_alive);
        if (is_head) response.body = Chain();
        CO_TRY_STATUS(co_await send(stream, std::move(head), std::move(response.body)));
        if (!keep_alive) break;
        connection.enter(State::idle);
        co_await ports_.runtime.yield();  // Pipelined requests must not keep the shard busy.
    }
    co_return Status();
}

Task<Result<Request>> Server::receive(Connection& connection, RequestParser& parser) {
    Runtime& runtime = ports_.runtime;
    Stream& stream = *connection.stream;
    const bool is_first = connection.state == State::receiving;
    Instant deadline = runtime.now() + (is_first ? limits_.transfer_timeout : limits_.idle_timeout);
    while (true) {
        auto parsed = parser.next();
        if (!parsed) {
            (void)co_await send(stream, response_head(parsed.error(), false), parsed.error().body);
            co_return fail(ErrorCode::malformed);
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
        auto write = stream.write(std::move(part));
        const Instant deadline = ports_.runtime.now() + limits_.transfer_timeout;
        auto timed = with_deadline(ports_.runtime, write, deadline);
        CO_TRY_STATUS(co_await timed);
        if (parts.size() > 1) co_await ports_.runtime.yield();
    }
    co_return Status();
}

}  // namespace ottla::http

// SPDX-License-Identifier: Apache-2.0
#include "http/http_server.h"

#include <algorithm>

namespace ottla::admin {

namespace {

constexpr int kBacklog = 16;
constexpr Duration kAcceptPause = std::chrono::milliseconds(100);

}  // namespace

HttpServer::HttpServer(Ports ports, HttpPages& pages, HttpLimits limits)
    : ports_(ports), pages_(pages), limits_(limits), inside_(ports.runtime) {}

Result<Endpoint> HttpServer::listen(const Endpoint& at) {
    TRY(listener_, ports_.transport.listen(at, kBacklog));
    ports_.runtime.spawn(accept_loop());
    return listener_->local();
}

Task<> HttpServer::close() {
    closing_ = true;
    if (listener_) listener_->close();
    for (auto& [id, guest] : guests_) guest.stream->close();
    co_await inside_.close();
}

Task<> HttpServer::accept_loop() {
    const Gate::Pass pass = inside_.enter();
    while (pass && !closing_) {
        auto accept = listener_->accept();
        Result<std::unique_ptr<Stream>> stream = co_await accept;
        if (!stream) {
            if (stream.error().code == ErrorCode::cancelled) co_return;
            (void)co_await ports_.runtime.sleep_for(kAcceptPause);
        } else if (closing_ || !make_room()) {
            (*stream)->close();
        } else {
            const uint64_t id = next_id_++;
            guests_[id].stream = *std::move(stream);
            ports_.runtime.spawn(serve(id));
        }
    }
}

/// False: everybody here is being served.
bool HttpServer::make_room() {
    const auto stays = [](const auto& guest) { return !guest.second.is_leaving; };
    const auto staying = static_cast<size_t>(std::ranges::count_if(guests_, stays));
    if (staying < limits_.connections) return true;
    const auto silent = std::ranges::find_if(
        guests_, [&stays](const auto& guest) { return stays(guest) && guest.second.is_silent; });
    if (silent == guests_.end()) return false;
    silent->second.is_leaving = true;
    silent->second.stream->close();
    return true;
}

Task<> HttpServer::serve(uint64_t id) {
    const Gate::Pass pass = inside_.enter();
    Guest& guest = guests_.at(id);
    (void)co_await answer_all(guest);
    guest.stream->close();
    guests_.erase(id);
}

Task<Status> HttpServer::answer_all(Guest& guest) {
    Stream& stream = *guest.stream;
    HttpReader reader;
    Instant deadline = ports_.runtime.now() + limits_.patience;
    while (!closing_) {
        auto request = reader.next();
        if (!request) {
            const HttpRequest last{.method = "GET", .path = {}, .keeps_open = false};
            co_return co_await write(stream, to_bytes(request.error(), last));
        }
        if (!*request) {
            CO_TRY_STATUS(co_await read_more(guest, reader, deadline));
            // Whoever has begun a request is to end it soon.
            deadline = std::min(deadline, ports_.runtime.now() + limits_.patience);
            continue;
        }
        const HttpRequest asked = **request;
        guest.is_silent = false;  // It may have come together with the one before.
        auto answering = pages_.page(asked);
        const HttpResponse response = co_await std::move(answering);
        CO_TRY_STATUS(co_await write(stream, to_bytes(response, asked)));
        if (!asked.keeps_open) co_return Status();
        deadline = ports_.runtime.now() + limits_.idle;
        guest.is_silent = true;
    }
    co_return Status();
}

Task<Status> HttpServer::read_more(Guest& guest, HttpReader& reader, Instant deadline) {
    auto read = guest.stream->read();
    auto timed = with_deadline(ports_.runtime, read, deadline);
    CO_TRY(const Buffer bytes, co_await timed);
    reader.feed(bytes.text());
    guest.is_silent = false;
    co_return Status();
}

Task<Status> HttpServer::write(Stream& stream, std::string bytes) {
    const Instant deadline = ports_.runtime.now() + limits_.patience;
    auto sending = stream.write(Chain(Buffer::copy_of(std::string_view(bytes))));
    auto timed = with_deadline(ports_.runtime, sending, deadline);
    co_return co_await timed;
}

}  // namespace ottla::admin

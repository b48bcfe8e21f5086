// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_listener.h"

#include <sys/socket.h>

#include <boost/asio/ip/v6_only.hpp>

#include <cerrno>

#include "base/backoff.h"
#include "io/net_address.h"
#include "io/posix_error.h"
#include "io/shard_ports.h"

namespace ottla::io {

namespace {

constexpr int kAcceptsPerTurn = 64;
/// A shard that is asked for may have so many connections more than the one with the fewest.
constexpr size_t kMostAhead = 16;
constexpr Duration kFullPause = std::chrono::milliseconds(10);
constexpr Duration kWarningInterval = std::chrono::seconds(1);

/// A connection on its way to its shard; the message owns itself.
class Handover final : public Message {
public:
    Handover(std::shared_ptr<ListenQueue> queue, int descriptor)
        : queue_(std::move(queue)), descriptor_(descriptor) {}
    void run(Runtime&) override {
        queue_->deliver(descriptor_);
        delete this;
    }

private:
    std::shared_ptr<ListenQueue> queue_;
    int descriptor_;
};

class StartServing final : public Message {
public:
    StartServing(std::shared_ptr<Acceptor> acceptor, RuntimeLoop& home, const Warn& warn)
        : acceptor_(std::move(acceptor)), home_(home), warn_(warn) {}
    void run(Runtime& here) override {
        here.spawn(Acceptor::serve(std::move(acceptor_), home_, warn_));
        delete this;
    }

private:
    std::shared_ptr<Acceptor> acceptor_;
    RuntimeLoop& home_;
    const Warn& warn_;
};

Result<ListeningSocket> open_listening(const SocketAddress& address,
                                       int backlog,
                                       const ShardNetwork& network,
                                       const std::string& name) {
    const Tcp::endpoint endpoint = to_asio(address);
    ListeningSocket socket(network.runtime.reactor().context());
    AsioError error;
    socket.open(endpoint.protocol(), error);
    if (!error) {
        AsioError ignored;
        socket.set_option(Socket::reuse_address(true), ignored);
        // "::" takes IPv4 too, as a Java server socket does.
        if (endpoint.address().is_v6()) socket.set_option(asio::ip::v6_only(false), ignored);
        // Accepted sockets inherit them. The receive window is agreed on before accept returns.
        set_socket_buffer(socket.native_handle(), SO_SNDBUF, network.buffers.accepted_send);
        set_socket_buffer(socket.native_handle(), SO_RCVBUF, network.buffers.accepted_receive);
        socket.non_blocking(true, error);
    }
    if (!error) socket.bind(endpoint, error);
    if (!error) socket.listen(backlog, error);
    if (error) return std::unexpected(socket_error("listen on " + name, error.value()));
    return socket;
}

Result<ListeningSocket> open_listening(const Endpoint& endpoint,
                                       int backlog,
                                       const ShardNetwork& network) {
    TRY(const auto addresses, resolve(endpoint));
    const std::string name = to_string(endpoint);
    if (to_endpoint(addresses.front()).host == "0.0.0.0" && !endpoint.host.contains(':')) {
        // Java binds this address as "::", so Kafka accepts IPv6 on it too.
        TRY(const auto both, parse_literal({"::", endpoint.port}));
        if (auto dual_stack = open_listening(both, backlog, network, name)) return dual_stack;
    }
    auto opened = open_listening(addresses.front(), backlog, network, name);
    const bool any_address = endpoint.host.empty() || endpoint.host == "::";
    if (opened || !any_address || opened.error().code != ErrorCode::invalid_argument) return opened;
    TRY(const auto v4, parse_literal({"0.0.0.0", endpoint.port}));  // A machine without IPv6.
    return open_listening(v4, backlog, network, name);
}

}  // namespace

// ---- ListenQueue ------------------------------------------------------------------------------

void ListenQueue::start(AcceptOp& op) {
    CHECK(pending_ == nullptr, "one accept is pending on a listener");
    op.begin(*this);
    if (closed_) {
        op.set_error({ErrorCode::cancelled, "the listener is closed"});
        op.complete_inline();
    } else if (streams_.empty()) {
        pending_ = &op;
    } else {
        op.stream = std::move(streams_.front());
        streams_.pop_front();
        expected_.fetch_sub(1);
        op.complete_inline();
    }
}

void ListenQueue::cancel(Op& op) noexcept {
    pending_ = nullptr;
    op.set_error({ErrorCode::cancelled, {}});
    network_.runtime.ready(op);
}

void ListenQueue::deliver(int descriptor) {
    auto session = tls_ ? TlsSession::make(tls_, descriptor, "").value_or(nullptr) : nullptr;
    const bool lacks_session = tls_ && !session;
    auto stream = make_tcp_stream(network_, descriptor, std::move(session), load_);
    if (lacks_session) {
        expected_.fetch_sub(1);
        return;  // The connection closes, and the client tries again.
    }
    if (closed_) return;
    if (pending_ == nullptr) {
        streams_.push_back(std::move(stream));
        return;
    }
    pending_->stream = std::move(stream);
    expected_.fetch_sub(1);
    network_.runtime.ready(*std::exchange(pending_, nullptr));
}

void ListenQueue::close() {
    closed_ = true;
    streams_.clear();
    if (pending_ != nullptr) cancel(*pending_);
}

// ---- Acceptor ---------------------------------------------------------------------------------

std::shared_ptr<ListenQueue> Acceptor::join(ShardNetwork& network, int backlog, TlsContextPtr tls) {
    const std::lock_guard lock(mutex_);
    if (closing_) return nullptr;
    for (const auto& seat : seats_) {
        if (&seat->network() == &network) return nullptr;
    }
    const size_t shards = network.runtime.shard_count() + 1;  // With the control shard.
    if (!load_) load_ = std::make_shared<ListenerLoad::element_type>(shards);
    return seats_.emplace_back(
        std::make_shared<ListenQueue>(network, load_, backlog, local_, std::move(tls)));
}

void Acceptor::leave(const ListenQueue& queue) {
    const std::lock_guard lock(mutex_);
    std::erase_if(seats_, [&queue](const auto& seat) { return seat.get() == &queue; });
    if (!seats_.empty() || closing_) return;
    closing_ = true;
    ::shutdown(descriptor_, SHUT_RDWR);  // Frees the port now; `serve` wakes and closes.
}

bool Acceptor::is_closing() {
    const std::lock_guard lock(mutex_);
    return closing_;
}

std::shared_ptr<ListenQueue> Acceptor::pick() {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<ListenQueue> best;
    size_t fewest = SIZE_MAX;
    ++turn_;
    for (size_t i = 0; i < seats_.size(); ++i) {
        const auto& seat = seats_[(turn_ + i) % seats_.size()];
        const size_t load = seat->connections();
        if (!seat->is_full() && load < fewest) {
            best = seat;
            fewest = load;
        }
    }
    return best;
}

std::shared_ptr<ListenQueue> Acceptor::seat_for(uint16_t source_port,
                                                std::shared_ptr<ListenQueue> emptiest) {
    const auto asked = shard_named_by(source_port, emptiest->network().runtime.shard_count());
    const std::lock_guard lock(mutex_);
    for (const auto& seat : seats_) {
        if (seat->network().runtime.shard() != asked || seat->is_full()) continue;
        if (seat->connections() < emptiest->connections() + kMostAhead) return seat;
    }
    return emptiest;
}

Acceptor::Burst Acceptor::accept_burst(std::string& problem) {
    for (int i = 0; i < kAcceptsPerTurn; ++i) {
        auto seat = pick();
        if (!seat) return Burst::all_full;
        // Asio's accept would register the connection here, before its shard is known.
        SocketAddress peer;
        const int descriptor =
            ::accept4(descriptor_, peer.get(), &peer.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (descriptor >= 0) {
            seat = seat_for(to_endpoint(peer).port, std::move(seat));
            seat->expect_one();
            RuntimeLoop& target = seat->network().runtime;
            target.deliver(*new Handover(std::move(seat), descriptor));
            continue;
        }
        switch (errno) {
            case EAGAIN: return Burst::drained;
            case EMFILE:
            case ENFILE:
            case ENOBUFS:
            case ENOMEM:
                problem = socket_error("accept on " + to_string(local_), errno).detail;
                return Burst::out_of_resources;
            default: break;  // That one connection failed, or the socket was shut down.
        }
        if (is_closing()) return Burst::drained;
    }
    return Burst::go_on;
}

Task<> Acceptor::serve(std::shared_ptr<Acceptor> self, RuntimeLoop& home, const Warn& warn) {
    // The socket has to be closed on its own shard, and any shard may drop `self` last.
    ListeningSocket socket = std::move(self->socket_);
    Backoff backoff(home, kDefaultBackoff);
    Instant next_warning = home.now();
    while (!self->is_closing()) {
        std::string problem;
        const Burst burst = self->accept_burst(problem);
        if (burst != Burst::out_of_resources) backoff.reset();
        if (burst == Burst::drained) {
            auto wait = wait_for_socket(home, socket, Socket::wait_read);
            (void)co_await wait;
        } else if (burst == Burst::go_on) {
            co_await home.yield();
        } else if (burst == Burst::all_full) {
            (void)co_await home.sleep_for(kFullPause);
        } else {
            if (warn && home.now() >= next_warning) {
                warn(problem);
                next_warning = home.now() + kWarningInterval;
            }
            (void)co_await backoff.sleep();
        }
    }
}

// ---- Acceptors --------------------------------------------------------------------------------

Result<std::unique_ptr<Listener>> Acceptors::listen(ShardNetwork& network,
                                                    const Endpoint& endpoint,
                                                    int backlog,
                                                    TlsContextPtr tls) {
    CHECK(backlog > 0, "the listen backlog must be positive");
    const std::lock_guard lock(mutex_);
    std::erase_if(open_, [](const auto& acceptor) { return acceptor->is_closing(); });
    for (const auto& acceptor : open_) {
        if (!acceptor->answers_to(endpoint)) continue;
        if (auto queue = acceptor->join(network, backlog, tls); queue) {
            return std::make_unique<TcpListener>(acceptor, std::move(queue));
        }
    }
    TRY(ListeningSocket socket, open_listening(endpoint, backlog, network));
    const Endpoint bound = local_endpoint(socket.native_handle());
    const Endpoint local{endpoint.host.empty() ? bound.host : endpoint.host, bound.port};
    auto acceptor = std::make_shared<Acceptor>(std::move(socket), endpoint, local);
    auto queue = acceptor->join(network, backlog, std::move(tls));
    open_.push_back(acceptor);
    network.runtime.deliver(*new StartServing(acceptor, network.runtime, warn_));
    return std::make_unique<TcpListener>(std::move(acceptor), std::move(queue));
}

void TcpListener::close() {
    queue_->close();
    acceptor_->leave(*queue_);
}

}  // namespace ottla::io

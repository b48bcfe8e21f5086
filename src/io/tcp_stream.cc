// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_stream.h"

#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "io/net_address.h"
#include "io/posix_error.h"
#include "io/tcp_transport.h"
#include "ottla/workers.h"

namespace ottla::io {

namespace {

/// Sending copies, on loopback it even receives: 100 to 300 us a mebibyte. More than this of one write is
/// for the threads that send ...
constexpr size_t kMostInline = 256UZ * 1024;
/// ... and after so much in small ones others have their turn.
constexpr size_t kBytesPerTurn = 1024UZ * 1024;

Error closed_error() { return {ErrorCode::cancelled, "the stream is closed"}; }

ssize_t receive_bytes(int descriptor, std::span<std::byte> into) {
    ssize_t count = 0;
    do {
        count = ::recv(descriptor, into.data(), into.size(), MSG_DONTWAIT);
    } while (count < 0 && errno == EINTR);
    return count;
}

class DetachedSocket final : public DetachedStream {
public:
    DetachedSocket(int descriptor, std::unique_ptr<TlsSession> tls, ListenerLoad listener)
        : descriptor_(descriptor), tls_(std::move(tls)), listener_(std::move(listener)) {}
    ~DetachedSocket() override {
        if (descriptor_ >= 0) ::close(descriptor_);
    }
    std::unique_ptr<Stream> attach(Transport& here) override {
        ShardNetwork& network = static_cast<TcpTransport&>(here).network();
        network.add_connection(listener_);
        return make_tcp_stream(network, std::exchange(descriptor_, -1), std::move(tls_), listener_);
    }

private:
    int descriptor_;
    std::unique_ptr<TlsSession> tls_;
    const ListenerLoad listener_;
};

}  // namespace

void ShardNetwork::add_connection(const ListenerLoad& listener) {
    ++connections;
    if (listener) ++(*listener)[runtime.shard().value()];
}

void ShardNetwork::remove_connection(const ListenerLoad& listener) {
    --connections;
    if (listener) --(*listener)[runtime.shard().value()];
}

void set_socket_buffer(int descriptor, int option, std::optional<int> bytes) {
    if (bytes) ::setsockopt(descriptor, SOL_SOCKET, option, &*bytes, sizeof(int));
}

TcpConnection::TcpConnection(ShardNetwork& network,
                             int descriptor,
                             std::unique_ptr<TlsSession> tls,
                             ListenerLoad listener)
    : network_(network),
      listener_(std::move(listener)),
      descriptor_(descriptor),
      local_(local_endpoint(descriptor)),
      peer_(peer_endpoint(descriptor)),
      tls_(std::move(tls)),
      more_expected_(tls_ != nullptr) {  // A session may hold bytes that the socket no longer has.
    const int on = 1;
    ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    ::setsockopt(descriptor, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));  // As Kafka's brokers do.
    network.runtime.reactor().add(descriptor, *this);
}

TcpConnection::~TcpConnection() { close(); }

void TcpConnection::start(ReadOp& op) {
    CHECK(lending_ == nullptr && filling_ == nullptr, "one read is pending on a stream");
    op.begin(*this);
    lending_ = &op;
    start_reading(op);
}

void TcpConnection::start(FillOp& op) {
    CHECK(lending_ == nullptr && filling_ == nullptr, "one read is pending on a stream");
    CHECK(op.size > 0 && op.offset + op.size <= op.block->capacity(), "a read fits its block");
    op.begin(*this);
    filling_ = &op;
    start_reading(op);
}

void TcpConnection::start_reading(Op& op) {
    if (closed_) {
        lending_ = nullptr;
        filling_ = nullptr;
        op.set_error(closed_error());
        op.complete_inline();
    } else if (more_expected_ || reads_to_the_end_) {
        receive();
    }
}

void TcpConnection::receive() {
    if (is_in_handshake_) return;
    if (tls_ && !tls_->is_established()) {
        network_.runtime.spawn(advance_handshake(shared_from_this()));
        return;
    }
    const size_t connections = network_.connections.load(std::memory_order_relaxed);
    const std::span<std::byte> space =
        lending_ != nullptr ? network_.receive.space(connections)
                            : std::span(filling_->block->data() + filling_->offset, filling_->size);
    if (tls_) {
        receive_sealed(space);
        return;
    }
    const ssize_t count = receive_bytes(descriptor_, space);
    if (count > 0) {
        more_expected_ = static_cast<size_t>(count) == space.size();
        take_received(static_cast<size_t>(count));
    } else if (count == 0) {
        finish_read({ErrorCode::end_of_stream, "the peer closed the connection"});
    } else if (errno == EAGAIN) {
        more_expected_ = false;
    } else {
        finish_read({ErrorCode::connection_reset, socket_error("receive", errno).detail});
    }
}

void TcpConnection::receive_sealed(std::span<std::byte> space) {
    using enum TlsOutcome::End;
    const TlsOutcome outcome = tls_->receive(space);
    more_expected_ = outcome.end != wants_read;
    if (outcome.bytes > 0) {
        take_received(outcome.bytes);
    } else if (outcome.end == wants_read) {
        return;
    } else if (outcome.end == wants_write) {
        read_wants_room_ = true;
    } else {
        fail_read(outcome);
    }
}

Task<> TcpConnection::advance_handshake(std::shared_ptr<TcpConnection> self) {
    // Events that arrive meanwhile set these again.
    self->more_expected_ = self->may_have_room_ = false;
    self->is_in_handshake_ = true;
    auto advance = [&session = *self->tls_] { return session.shake_hands(); };
    const TlsOutcome outcome = co_await run_on_worker(self->network_.runtime, advance);
    self->is_in_handshake_ = false;
    self->on_handshake(outcome);
}

void TcpConnection::on_handshake(const TlsOutcome& outcome) {
    using enum TlsOutcome::End;
    if (closed_) return close_socket();
    if (writing_ != nullptr) on_writable();
    read_wants_room_ = outcome.end == wants_write && !may_have_room_;
    more_expected_ = more_expected_ || (outcome.end != wants_read && !read_wants_room_);
    if (outcome.end == ended || outcome.end == failed) return fail_read(outcome);
    if (more_expected_ && (lending_ != nullptr || filling_ != nullptr)) receive();
}

void TcpConnection::fail_read(const TlsOutcome& outcome) {
    if (outcome.end == TlsOutcome::End::ended) {
        finish_read({ErrorCode::end_of_stream, "the peer closed the connection"});
    } else {
        // What is no TLS, or not the TLS that is asked for here, somebody should read about.
        const bool is_protocol = outcome.why.starts_with("TLS");
        finish_read(
            {is_protocol ? ErrorCode::malformed : ErrorCode::connection_reset, outcome.why});
    }
}

void TcpConnection::take_received(size_t size) {
    if (lending_ != nullptr) {
        lending_->bytes = network_.receive.lend(size);
        network_.runtime.ready(*std::exchange(lending_, nullptr));
    } else {
        filling_->count = size;
        network_.runtime.ready(*std::exchange(filling_, nullptr));
    }
}

void TcpConnection::finish_read(Error error) {
    Op* op = std::exchange(lending_, nullptr);
    if (op == nullptr) op = std::exchange(filling_, nullptr);
    if (op == nullptr) return;
    op->set_error(std::move(error));
    network_.runtime.ready(*op);
}

void TcpConnection::on_events(uint32_t events) {
    const bool has_room = (events & Reactor::kWriteEvents) != 0;
    const bool has_bytes = (events & Reactor::kReadEvents) != 0;
    reads_to_the_end_ = reads_to_the_end_ || (events & Reactor::kFinalEvents) != 0;
    if (has_bytes || (has_room && std::exchange(read_wants_room_, false))) {
        more_expected_ = true;
        if (lending_ != nullptr || filling_ != nullptr) receive();
    }
    may_have_room_ = may_have_room_ || has_room;
    if (has_room && waits_for_room_) on_writable();
}

/// A large part of a write, sent by a thread that may copy as long as it likes.
class TcpConnection::SendJob final : public IoJob {
public:
    SendJob(std::shared_ptr<TcpConnection> connection, Chain chain, SendPlace from)
        : IoJob(connection->network_.home),
          place(from),
          connection_(std::move(connection)),
          chain_(std::move(chain)) {}
    void perform(IoScratch&) override {
        sent = send_pieces(connection_->descriptor_, chain_, place, chain_.size());
    }
    void come_home() override { connection_->on_sent(*this); }

    SendPlace place;
    Sent sent;

private:
    const std::shared_ptr<TcpConnection> connection_;
    const Chain chain_;
};

void TcpConnection::start(WriteOp& op) {
    CHECK(writing_ == nullptr, "one write is pending on a stream");
    op.begin(*this);
    if (closed_ || torn_) {
        op.set_error(closed_ ? closed_error()
                             : Error{ErrorCode::connection_reset,
                                     "an earlier write on this connection was incomplete"});
        op.complete_inline();
        return;
    }
    writing_ = &op;
    place_ = {};
    left_ = op.bytes.size();
    if (is_in_handshake_) return;
    if (is_for_threads()) {
        hand_over();
        return;
    }
    const Sent sent = send_here();
    if (is_over(sent)) {
        finish(op, sent);
        writing_ = nullptr;
        op.complete_inline();
    } else {
        wait_writable();
    }
}

bool TcpConnection::is_over(const Sent& sent) {
    return sent.end == Sent::End::all || sent.end == Sent::End::failed;
}

bool TcpConnection::is_for_threads() const { return left_ > kMostInline && !tls_; }

Sent TcpConnection::send_here() {
    const size_t at_most = kBytesPerTurn - std::min(sent_in_turn_, kBytesPerTurn);
    const Sent sent = tls_ ? tls_->send(writing_->bytes, place_, at_most)
                           : send_pieces(descriptor_, writing_->bytes, place_, at_most);
    sent_in_turn_ += sent.bytes;
    left_ -= sent.bytes;
    may_have_room_ = sent.end != Sent::End::blocked;
    return sent;
}

void TcpConnection::hand_over() {
    auto job = std::make_unique<SendJob>(shared_from_this(), writing_->bytes, place_);
    job_ = job.get();
    may_have_room_ = false;
    network_.sends.push(std::move(job));
}

bool TcpConnection::take_job_back() {
    const std::unique_ptr<IoJob> unsent = network_.sends.take_back(*job_);
    if (unsent) job_ = nullptr;
    return unsent != nullptr;
}

void TcpConnection::on_sent(const SendJob& job) {
    job_ = nullptr;
    sent_in_turn_ = 0;
    if (closed_) {
        close_socket();
    } else if (writing_ != nullptr) {
        place_ = job.place;
        left_ -= job.sent.bytes;
        go_on(job.sent);
    }
}

/// A write that did not end where it was started.
void TcpConnection::go_on(const Sent& sent) {
    if (is_over(sent)) {
        WriteOp& op = *std::exchange(writing_, nullptr);
        finish(op, sent);
        network_.runtime.ready(op);
    } else {
        wait_writable();
    }
}

void TcpConnection::finish(WriteOp& op, const Sent& sent) {
    if (sent.end != Sent::End::failed) return;
    op.set_error({ErrorCode::connection_reset, socket_error("send", sent.error).detail});
}

/// The edge may have come already, while a thread was sending. A write that stopped to let others
/// go first gets none.
void TcpConnection::wait_writable() {
    waits_for_room_ = !may_have_room_;
    if (may_have_room_) network_.runtime.reactor().defer(*this);
}

void TcpConnection::on_writable() {
    waits_for_room_ = false;
    sent_in_turn_ = 0;
    if (closed_ || writing_ == nullptr || job_ != nullptr || is_in_handshake_) return;
    if (is_for_threads()) {
        hand_over();
    } else {
        go_on(send_here());
    }
}

void TcpConnection::cancel(Op& op) noexcept {
    if (&op == lending_) {
        lending_ = nullptr;
    } else if (&op == filling_) {
        filling_ = nullptr;
    } else {
        const bool begun = left_ != writing_->bytes.size() || (tls_ && tls_->is_amid_record());
        writing_ = nullptr;
        torn_ = torn_ || begun || (job_ != nullptr && !take_job_back());
    }
    op.set_error({ErrorCode::cancelled, {}});
    network_.runtime.ready(op);
}

void TcpConnection::limit_receive_window(int bytes) const {
    if (closed_ || network_.buffers.accepted_receive) return;
    set_socket_buffer(descriptor_, SO_RCVBUF, bytes);
}

void TcpConnection::close() {
    if (std::exchange(closed_, true)) return;
    finish_read(closed_error());
    if (Op* op = std::exchange(writing_, nullptr); op != nullptr) {
        op->set_error(closed_error());
        network_.runtime.ready(*op);
    }
    network_.remove_connection(listener_);
    network_.runtime.reactor().remove(descriptor_, *this);
    if (is_in_handshake_ || (job_ != nullptr && !take_job_back())) {
        // A thread still has the descriptor, which is closed when that thread is done.
        ::shutdown(descriptor_, SHUT_RDWR);
    } else {
        close_socket();
    }
}

void TcpConnection::close_socket() {
    if (tls_) tls_->say_goodbye();
    ::close(descriptor_);
}

std::unique_ptr<DetachedStream> TcpConnection::detach() {
    CHECK(lending_ == nullptr && filling_ == nullptr && writing_ == nullptr,
          "a stream moves between operations");
    if (closed_ || torn_ || job_ != nullptr || is_in_handshake_ || reads_to_the_end_) {
        return nullptr;
    }
    closed_ = true;
    network_.remove_connection(listener_);
    network_.runtime.reactor().remove(descriptor_, *this);
    return std::make_unique<DetachedSocket>(descriptor_, std::move(tls_), listener_);
}

std::unique_ptr<Stream> make_tcp_stream(ShardNetwork& network,
                                        int descriptor,
                                        std::unique_ptr<TlsSession> tls,
                                        ListenerLoad listener) {
    return std::make_unique<TcpStream>(
        std::make_shared<TcpConnection>(network, descriptor, std::move(tls), std::move(listener)));
}

}  // namespace ottla::io

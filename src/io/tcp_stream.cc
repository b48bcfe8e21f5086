// SPDX-License-Identifier: Apache-2.0
#include "io/tcp_stream.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

#include "io/mapped_files.h"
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
      socket_(network.runtime.reactor().context()),
      local_(local_endpoint(descriptor)),
      peer_(peer_endpoint(descriptor)),
      tls_(std::move(tls)),
      more_expected_(tls_ != nullptr) {  // A session may hold bytes that the socket no longer has.
    AsioError error;
    socket_.assign(local_.host.contains(':') ? Tcp::v6() : Tcp::v4(), descriptor, error);
    if (error) {
        tls_.reset();
        ::close(descriptor);
        return;
    }
    socket_.non_blocking(true, error);
    socket_.set_option(Tcp::no_delay(true), error);
    socket_.set_option(Socket::keep_alive(true), error);  // As Kafka's brokers do.
}

TcpConnection::~TcpConnection() { close(); }

void TcpConnection::start(ReadOp& op) {
    CHECK(!is_reading(), "one read is pending on a stream");
    op.begin(*this);
    lending_ = &op;
    start_reading(op);
}

void TcpConnection::start(FillOp& op) {
    CHECK(!is_reading(), "one read is pending on a stream");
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
    } else if (!socket_.is_open()) {
        finish_read({ErrorCode::connection_reset,
                     "the kernel cannot watch another socket (fs.epoll.max_user_watches)"});
    } else if (more_expected_) {
        receive();
    } else {
        watch(Socket::wait_read);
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
    AsioError error;
    const size_t count = socket_.read_some(asio::buffer(space.data(), space.size()), error);
    more_expected_ = count == space.size();
    if (!error) {
        take_received(count);
    } else if (error == asio::error::eof) {
        finish_read({ErrorCode::end_of_stream, "the peer closed the connection"});
    } else if (error == asio::error::would_block || error == asio::error::interrupted) {
        watch(Socket::wait_read);
    } else {
        finish_read({ErrorCode::connection_reset, socket_error("receive", error.value()).detail});
    }
}

void TcpConnection::receive_sealed(std::span<std::byte> space) {
    using enum TlsOutcome::End;
    const TlsOutcome outcome = tls_->receive(space);
    more_expected_ = outcome.end != wants_read;
    if (outcome.bytes > 0) {
        take_received(outcome.bytes);
    } else if (outcome.end == wants_read || outcome.end == wants_write) {
        wait_for_tls(outcome.end);
    } else {
        fail_read(outcome);
    }
}

Task<> TcpConnection::advance_handshake(std::shared_ptr<TcpConnection> self) {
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
    more_expected_ = outcome.end != wants_read;
    if (outcome.end == ended || outcome.end == failed) return fail_read(outcome);
    if (outcome.end != done) return wait_for_tls(outcome.end);
    if (is_reading()) receive();
}

void TcpConnection::wait_for_tls(TlsOutcome::End wanted) {
    read_wants_room_ = wanted == TlsOutcome::End::wants_write;
    watch(read_wants_room_ ? Socket::wait_write : Socket::wait_read);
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

void TcpConnection::watch(Socket::wait_type event) {
    CHECK(!closed_, "a closed connection waits for nothing");
    if (std::exchange(event == Socket::wait_read ? watches_read_ : watches_write_, true)) return;
    // The next call on the socket reports any error.
    socket_.async_wait(event, [weak = weak_from_this(), event](const AsioError& /*error*/) {
        if (const auto self = weak.lock(); self && !self->closed_) self->on_ready(event);
    });
}

void TcpConnection::on_ready(Socket::wait_type event) {
    const bool has_bytes = event == Socket::wait_read;
    (has_bytes ? watches_read_ : watches_write_) = false;
    if (has_bytes || std::exchange(read_wants_room_, false)) {
        more_expected_ = true;
        if (is_reading()) receive();
    }
    if (!has_bytes || std::exchange(write_wants_bytes_, false)) on_writable();
}

/// A large part of a write, sent by a thread that may copy as long as it likes.
class TcpConnection::SendJob final : public IoJob {
public:
    SendJob(std::shared_ptr<TcpConnection> connection, Chain chain, SendPlace from)
        : IoJob(connection->network_.home),
          place(from),
          descriptor_(connection->socket_.native_handle()),
          connection_(std::move(connection)),
          chain_(std::move(chain)) {}
    void perform() override {
        sent = send_pieces(descriptor_, chain_, place, chain_.size());
    }
    void come_home() override { connection_->on_sent(*this); }

    SendPlace place;
    Sent sent;

private:
    const int descriptor_;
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
        wait_writable(sent);
    }
}

bool TcpConnection::is_over(const Sent& sent) {
    return sent.end == Sent::End::all || sent.end == Sent::End::failed;
}

/// The kernel may have evicted a mapped page, and sendfile then waits for the disk.
bool TcpConnection::is_for_threads() const {
    return !tls_ && (left_ > kMostInline || std::ranges::any_of(writing_->bytes.pieces(), is_mapped));
}

Sent TcpConnection::send_here() {
    const size_t at_most = kBytesPerTurn - std::min(sent_in_turn_, kBytesPerTurn);
    const Sent sent = tls_ ? tls_->send(writing_->bytes, place_, at_most)
                           : send_pieces(socket_.native_handle(), writing_->bytes, place_, at_most);
    sent_in_turn_ += sent.bytes;
    left_ -= sent.bytes;
    return sent;
}

void TcpConnection::hand_over() {
    auto job = std::make_unique<SendJob>(shared_from_this(), writing_->bytes, place_);
    job_ = job.get();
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
        wait_writable(sent);
    }
}

void TcpConnection::finish(WriteOp& op, const Sent& sent) {
    if (sent.end != Sent::End::failed) return;
    op.set_error({ErrorCode::connection_reset, socket_error("send", sent.error).detail});
}

void TcpConnection::wait_writable(const Sent& sent) {
    if (sent.end == Sent::End::limit) return network_.runtime.reactor().defer(*this);
    write_wants_bytes_ = tls_ && tls_->wants_read();
    watch(write_wants_bytes_ ? Socket::wait_read : Socket::wait_write);
}

void TcpConnection::on_writable() {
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

void TcpConnection::limit_receive_window(int bytes) {
    if (closed_ || network_.buffers.accepted_receive) return;
    set_socket_buffer(socket_.native_handle(), SO_RCVBUF, bytes);
}

uint64_t TcpConnection::acknowledged_bytes() {
    return closed_ ? 0 : acknowledged_bytes_of(socket_.native_handle());
}

void TcpConnection::close() {
    if (std::exchange(closed_, true)) return;
    finish_read(closed_error());
    if (Op* op = std::exchange(writing_, nullptr); op != nullptr) {
        op->set_error(closed_error());
        network_.runtime.ready(*op);
    }
    network_.remove_connection(listener_);
    if (is_in_handshake_ || (job_ != nullptr && !take_job_back())) {
        // A thread still has the descriptor, which is closed when that thread is done.
        AsioError ignored;
        socket_.shutdown(Socket::shutdown_both, ignored);
    } else {
        close_socket();
    }
}

void TcpConnection::close_socket() {
    if (tls_) tls_->say_goodbye();
    AsioError ignored;
    socket_.close(ignored);
}

std::unique_ptr<DetachedStream> TcpConnection::detach() {
    CHECK(!is_reading() && writing_ == nullptr, "a stream moves between operations");
    if (closed_ || torn_ || job_ != nullptr || is_in_handshake_ || !socket_.is_open()) {
        return nullptr;
    }
    closed_ = true;
    network_.remove_connection(listener_);
    return std::make_unique<DetachedSocket>(socket_.release(), std::move(tls_), listener_);
}

std::unique_ptr<Stream> make_tcp_stream(ShardNetwork& network,
                                        int descriptor,
                                        std::unique_ptr<TlsSession> tls,
                                        ListenerLoad listener) {
    return std::make_unique<TcpStream>(
        std::make_shared<TcpConnection>(network, descriptor, std::move(tls), std::move(listener)));
}

}  // namespace ottla::io

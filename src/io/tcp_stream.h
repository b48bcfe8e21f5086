// SPDX-License-Identifier: Apache-2.0
// TcpStream: one connection on one shard. Asio says when the socket is ready, and memory is chosen only then, so an
// idle connection holds none.
//
// Reading: a read tries at once if the last receive filled its buffer; else it waits for the socket. A cancelled read
// loses no bytes.
//
// Writing: a small write tries at once and is usually done inside `start`; after a mebibyte of them the
// connection goes on in the shard's next step, so that others have their turn. A large one is
// sent by a thread of `IoThreads::sends` (ADR 0062): sending copies, and a shard that copies what scans ask for is one
// that the scheduler lets wait for its core. At most one such job is on its way per connection; it
// holds the connection and the bytes, so the descriptor is closed only when it is home (`close` shuts it down).
// A cancelled write that had sent a part, or may have, leaves the peer a torn frame: later writes fail.
// With TLS (io/tls.h) the same waits lead to OpenSSL's calls instead of ours, and everything is sealed and sent on the
// shard: a session is not for two threads at a time. Only the handshake runs on a worker thread, and the shard leaves
// the session alone meanwhile.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/send_progress.h"
#include "io/io_threads.h"
#include "io/options.h"
#include "io/receive_buffer.h"
#include "io/runtime_loop.h"
#include "io/socket.h"
#include "io/tcp_send.h"
#include "io/tls.h"
#include "ottla/receive_window.h"
#include "ottla/transport.h"

namespace ottla::io {

/// How many of one listener's connections each shard has. Null for an outgoing connection.
using ListenerLoad = std::shared_ptr<std::vector<std::atomic<size_t>>>;

/// What the connections of one shard share.
struct ShardNetwork {
    ShardNetwork(RuntimeLoop& loop,
                 IoThreads& threads,
                 IoHome& home,
                 size_t block_bytes,
                 SocketBuffers sizes)
        : runtime(loop), sends(threads.sends()), home(home), receive(block_bytes), buffers(sizes) {}
    void add_connection(const ListenerLoad& listener);
    void remove_connection(const ListenerLoad& listener);

    RuntimeLoop& runtime;
    IoQueue& sends;
    IoHome& home;
    ReceiveBuffer receive;
    const SocketBuffers buffers;
    std::atomic<size_t> connections{0};  ///< Open or on their way here.
};

/// `option`: SO_SNDBUF or SO_RCVBUF. Does nothing without `bytes`.
void set_socket_buffer(int descriptor, int option, std::optional<int> bytes);

/// The connection itself; a send job shares it, so a closed stream may go before the job comes back.
class TcpConnection final : public std::enable_shared_from_this<TcpConnection>,
                            public OpOwner,
                            private Reactor::Deferred {
public:
    /// Takes over a connected, non-blocking descriptor, already counted by `add_connection`.
    TcpConnection(ShardNetwork& network,
                  int descriptor,
                  std::unique_ptr<TlsSession> tls,
                  ListenerLoad listener);
    ~TcpConnection();

    void start(ReadOp& op);
    void start(FillOp& op);
    void start(WriteOp& op);
    void close();
    std::unique_ptr<DetachedStream> detach();
    void limit_receive_window(int bytes);
    [[nodiscard]] uint64_t acknowledged_bytes();
    void cancel(Op& op) noexcept override;
    [[nodiscard]] const Endpoint& local() const { return local_; }
    [[nodiscard]] const Endpoint& peer() const { return peer_; }
    [[nodiscard]] std::string peer_principal() const {
        return tls_ && !is_in_handshake_ ? tls_->peer_name() : "";
    }

private:
    class SendJob;

    [[nodiscard]] bool is_reading() const { return lending_ != nullptr || filling_ != nullptr; }
    void watch(Socket::wait_type event);
    void on_ready(Socket::wait_type event);
    void wait_for_tls(TlsOutcome::End wanted);
    void on_deferred() override { on_writable(); }
    void start_reading(Op& op);
    void receive();
    void receive_sealed(std::span<std::byte> space);
    static Task<> advance_handshake(std::shared_ptr<TcpConnection> self);
    void on_handshake(const TlsOutcome& outcome);
    void fail_read(const TlsOutcome& outcome);
    void take_received(size_t size);
    void wait_writable(const Sent& sent);
    void on_writable();
    void finish_read(Error error);
    Sent send_here();
    [[nodiscard]] bool is_for_threads() const;
    void hand_over();
    [[nodiscard]] bool take_job_back();
    void on_sent(const SendJob& job);
    void go_on(const Sent& sent);
    [[nodiscard]] static bool is_over(const Sent& sent);
    static void finish(WriteOp& op, const Sent& sent);
    void close_socket();

    ShardNetwork& network_;
    const ListenerLoad listener_;
    Socket socket_;  ///< Never opened if the kernel could not watch it.
    Endpoint local_;
    Endpoint peer_;
    std::unique_ptr<TlsSession> tls_;  ///< Null: plaintext.
    bool read_wants_room_ = false;     ///< OpenSSL has to send before it can receive.
    bool write_wants_bytes_ = false;   ///< OpenSSL has to receive before it can send.
    bool is_in_handshake_ = false;     ///< A worker thread has the session and the descriptor.

    ReadOp* lending_ = nullptr;  ///< The pending read is one of these two.
    FillOp* filling_ = nullptr;
    WriteOp* writing_ = nullptr;
    SendPlace place_;          ///< In `writing_`.
    size_t left_ = 0;          ///< Of it.
    size_t sent_in_turn_ = 0;  ///< Since the reactor last said that there is room.
    SendJob* job_ = nullptr;   ///< On its way.
    bool more_expected_ = false;
    bool watches_read_ = false;  ///< Asio has a pending wait. It outlives a cancelled operation.
    bool watches_write_ = false;
    bool torn_ = false;
    bool closed_ = false;
};

class TcpStream final : public Stream, public ReceiveWindow, public SendProgress {
public:
    explicit TcpStream(std::shared_ptr<TcpConnection> connection)
        : connection_(std::move(connection)) {}
    ~TcpStream() override { connection_->close(); }
    void start(ReadOp& op) override { connection_->start(op); }
    void start(FillOp& op) override { connection_->start(op); }
    void start(WriteOp& op) override { connection_->start(op); }
    void close() override { connection_->close(); }
    std::unique_ptr<DetachedStream> detach() override { return connection_->detach(); }
    void limit_receive_window(int bytes) override { connection_->limit_receive_window(bytes); }
    uint64_t acknowledged_bytes() const override { return connection_->acknowledged_bytes(); }
    const Endpoint& local() const override { return connection_->local(); }
    const Endpoint& peer() const override { return connection_->peer(); }
    std::string peer_principal() const override { return connection_->peer_principal(); }

private:
    std::shared_ptr<TcpConnection> connection_;
};

/// A stream over a connected descriptor that the caller has counted by `add_connection`.
std::unique_ptr<Stream> make_tcp_stream(ShardNetwork& network,
                                        int descriptor,
                                        std::unique_ptr<TlsSession> tls = {},
                                        ListenerLoad listener = {});

}  // namespace ottla::io

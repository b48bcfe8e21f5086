// SPDX-License-Identifier: Apache-2.0
// Connection: one client's byte stream. Walk A, steps 1, 2 and 10.
//
//   read loop   waits until it may take more, borrows bytes, cuts frames, starts requests in order
//   requests    each a root of the runtime; their answers land in the slots of `answers_`
//   write loop  one gathered write of every answer that is complete from the front on
//
// Answers leave in request order. What a client can make us hold is bounded: requests being served by
// the pool of their class, their number by `limits.in_flight`, answers by `limits.queued_answer_bytes`
// beyond which nothing more is started, and what it is slow to send or to read by the shard's
// ConnectionMemory. A connection with nothing in flight may always start one small request.
// A client that has used up a quota is answered, and what it sends next waits for the time that the
// answer named. Silence for connections.max.idle.ms, a write that makes no progress for as long and
// a reset end the connection at once. After a bad request or the end of the client's stream, the
// earlier requests are still served and get their responses.
// A stranger, where clients have to prove who they are, may send little and has little time. Owned by the Server, which outlives every root.
#pragma once

#include <deque>
#include <memory>

#include "base/send_progress.h"
#include "ottla/log.h"
#include "ottla/ports.h"
#include "ottla/test_faults.h"
#include "protocol/frame.h"
#include "server/connection_memory.h"
#include "server/moving_connection.h"
#include "server/request.h"
#include "server/request_order.h"
#include "server/request_stages.h"

namespace ottla::audit {
class Queue;
}  // namespace ottla::audit

namespace ottla::broker {
class ClientQuotas;
}  // namespace ottla::broker

namespace ottla::server {

struct ConnectionLimits {
    size_t max_frame_bytes = 100UZ * 1024 * 1024;
    Duration max_idle = std::chrono::minutes(10);
    size_t in_flight = 500;
    size_t queued_answer_bytes = 1024UZ * 1024;
    /// One read into a partial frame: it is counted only afterwards.
    size_t fill_bytes = 256UZ * 1024;
    /// Until a stranger has proved who he is, counted from his arrival.
    Duration stranger_patience = std::chrono::seconds(30);
    /// Frames until then; Kerberos needs six.
    size_t stranger_frames = 16;
    /// How long a client's requests may still wait, for records or for a group, once nothing more is
    /// read from it. A client that only shut down its output looks like one that is gone.
    Duration drain_timeout = std::chrono::seconds(10);
};

/// What connections of one shard share.
struct ConnectionServices {
    Runtime& runtime;
    Dispatcher& dispatcher;
    broker::ConnectionMemory& memory;
    broker::LimitLog& limit_log;
    Logger& log;
    ConnectionLimits limits;
    audit::Queue* audit = nullptr;  ///< null without an audit log
    MoveGate* moves = nullptr;      ///< null: connections stay on their shard
    TestFaults faults{};
    const broker::ClientQuotas* quotas = nullptr;  ///< null on a controller listener
    const RequestStages* stages = nullptr;         ///< null on a controller listener
};

/// Decides whether a connection is served, once its first request shows who sends it.
class EntryGate {
public:
    /// `is_node`: the request is another node's. An error closes the connection.
    virtual Task<Status> enter(uint64_t id, Session& session, bool is_node) = 0;

protected:
    ~EntryGate() = default;
};

class Connection final : private broker::ClientBytes::Owner, private WriteObserver {
public:
    /// `protection`: of the listener; null: none.
    Connection(ConnectionServices& services,
               std::unique_ptr<Stream> stream,
               std::string listener,
               broker::ListenerProtectionPtr protection = {},
               std::unique_ptr<Authentication> authentication = {});
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Returns when no request of it is left, and it is closed or, if not null, on its way to another shard.
    Task<std::unique_ptr<MovingConnection>> run_here();
    /// For a connection that cannot move.
    Task<> run();
    /// Before `run_here`: it goes on where `moved` stopped.
    void resume(MovingConnection moved);
    /// At once: what is not written yet is lost. `run` returns soon after.
    void close();
    /// Before `run`: other nodes do not use this listener.
    void mark_client_listener() { session_.is_on_node_listener = false; }
    /// Before `run`: its first request after the handshake waits for `gate`, which knows it by `id`.
    void set_entry_gate(EntryGate& gate, uint64_t id) {
        entry_gate_ = &gate;
        entry_id_ = id;
    }
    /// It has sent a request that only nodes of the cluster send.
    [[nodiscard]] bool is_node() const { return is_node_; }
    /// When its last complete request arrived, or it was accepted.
    [[nodiscard]] Instant heard_at() const { return heard_at_; }
    [[nodiscard]] const Session& session() const { return session_; }
    /// Has neither proved who it is, where that is asked, nor sent a valid request besides ApiVersions.
    [[nodiscard]] bool is_unknown() const { return !has_asked_ || session_.is_stranger(); }
    /// Still in its TLS handshake or in SASL.
    [[nodiscard]] bool is_unauthenticated() const {
        return session_.is_stranger() || (!is_met_ && protection_ && protection_->has_tls());
    }
    [[nodiscard]] size_t requests_in_flight() const { return answers_.size(); }
    [[nodiscard]] size_t queued_answer_bytes() const { return unsent_.bytes(); }

private:
    struct Timing {
        const ConnectionStages* stages = nullptr;  ///< null: the request is not timed
        Instant arrived;
        Instant answered;
    };
    struct Slot {
        Answer answer;
        bool done = false;
        /// What its blocks hold beyond its bytes; charged until it is sent.
        size_t unused_bytes = 0;
        Timing timing;
    };

    /// Request memory that was taken from a pool.
    struct Charge {
        broker::RequestPool* pool = nullptr;
        size_t bytes = 0;
        void give_back();
    };

    Task<> read_loop();
    Task<> drain();
    // connection_move.cc
    [[nodiscard]] bool may_move() const;
    /// Moves `frames` into `moving_` if it leaves.
    Task<> try_to_move(ShardIndex target, std::vector<Buffer>& frames);
    void pack_session();

    Task<Status> start_all(std::vector<Buffer> frames);
    Task<> wait_to_grow();
    Task<Status> pass_entry_gate();
    Task<Result<std::vector<Buffer>>> read_frames();
    [[nodiscard]] Instant silence_limit();
    [[nodiscard]] Instant idle_deadline() const;
    Result<Request> admit(Buffer frame);
    Status meet_peer();
    void audit_handshake(std::string_view user, const Status& outcome);
    Task<Result<std::vector<Buffer>>> borrow(Instant deadline);
    Task<Result<std::vector<Buffer>>> fill(Instant deadline);
    Task<Status> start(Buffer frame, std::span<const Buffer> following);
    /// What the read loop does next: read, admit a frame, or start `request`.
    struct Next {
        const Request* request = nullptr;
        bool waits_for_alone = false;
    };
    Task<Status> wait_for_turn(Next next);
    Task<> wait_out_pause();
    void fit_window_to_quota(const Request& request);
    Task<Status> take_credit(broker::RequestPool& pool,
                             size_t cost,
                             std::span<const Buffer> following);
    Timing start_timing(const Request& request, Instant arrived);
    void finish_timings(std::optional<Instant> write_began);
    Task<> serve(uint64_t sequence, Request request, Charge charge);
    Task<> write_loop();
    Task<bool> write_ready();
    Task<Status> write(Chain together);
    Task<Status> write_part(Chain part);
    Chain take_ready(bool& last, size_t& unused_bytes);
    void evict(const std::string& why) override;
    void write_progressed() override { unsent_.progressed(); }
    void say_closing(const std::string& why);
    [[nodiscard]] bool may_start(Next next) const;
    [[nodiscard]] size_t max_unsent_bytes() const;
    void refuse(const Error& why);
    void put(uint64_t sequence, Answer answer);
    void tell_gone();

    ConnectionServices& services_;
    std::unique_ptr<Stream> stream_;
    const broker::ListenerProtectionPtr protection_;
    bool is_met_ = false;  // its first bytes came: with TLS it has shown its certificate
    bool has_asked_ = false;  // for more than ApiVersions
    bool is_node_ = false;
    EntryGate* entry_gate_ = nullptr;
    uint64_t entry_id_ = 0;
    size_t stranger_frames_ = 0;
    Session session_;
    Instant heard_at_ = session_.since;
    Instant read_at_;              // the same moment by the precise clock
    std::vector<Timing> sending_;  // of the responses in the current write
    protocol::FrameReader frames_;
    std::vector<Buffer> carried_;  // frames from the shard that it came from
    std::unique_ptr<MovingConnection> moving_;
    Status broken_;  // the stream cannot be cut into frames any more
    std::deque<Slot, CachedAllocator<Slot>> answers_;
    uint64_t first_sequence_ = 0;           // of answers_.front()
    broker::ReceiveMemory::Receiver arriving_;  // frames that are not being served yet
    broker::ClientBytes::Holder unsent_;        // answers
    broker::RequestPool::Waiter pool_waiter_;
    /// Taken ahead for the frames of one read, and never held while the connection waits.
    Charge credit_;
    bool writing_ = false;
    RunningRequests running_;
    bool closing_ = false;
    Instant paused_until_{};  // by a quota
    int window_bytes_ = 0;    // 0: chosen by the kernel
    Event changed_;   // the read loop may go on
    Event writable_;  // the write loop may have something
    Gate inside_;
};

}  // namespace ottla::server

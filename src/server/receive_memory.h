// SPDX-License-Identifier: Apache-2.0
// ReceiveMemory: requests that have been read in part or in full, and are not being served yet.
//
// Without pressure a frame counts with the bytes that have arrived, so a claimed length costs
// nothing. Under pressure a frame waits, in FairQueue order, until its whole size is granted; the
// grant ends when the request starts. So every frame that is let in can be completed, and complete
// requests that wait for a RequestPool keep further ones in the sockets.
//
// A frame counts as fast until its rate is measured. A slow frame gives up its grant when a much faster
// one waits for it, and queues again with the bytes that it has; among slow frames, those that need
// the least time go first. More slow senders may hide in the queue of fast frames, so for a while every
// second grant goes to the end of that queue: a new frame does not wait for all of them.
//
// Invariants: a small frame never waits. Fast frames with a quarter of the limit and slow ones with three
// quarters are always let in, whatever waiting and stalled connections hold. Under pressure one oversized
// frame arrives at a time, beside the others. A sender that makes progress is evicted only if it keeps a
// much faster one waiting for long, and there is no memory left to keep its bytes while it is paused.
#pragma once

#include <map>

#include "base/fair_queue.h"
#include "server/arrival_rate.h"
#include "server/client_bytes.h"

namespace ottla::broker {

class ReceiveMemory final : public ClientBytes {
public:
    static constexpr size_t kSmallFrame = 16UZ * 1024;
    static constexpr Duration kReviewInterval = std::chrono::milliseconds(250);

    class Receiver;

private:
    /// By the order of magnitude of the time that each still needs, and then by arrival.
    using SlowQueue = std::multimap<int, Receiver*>;
    struct Queues {
        FairQueue<Receiver> fast;
        SlowQueue slow;
        [[nodiscard]] size_t size() const { return fast.size() + slow.size(); }
    };

public:
    /// The receiving side of one connection.
    class Receiver {
    public:
        Receiver(ReceiveMemory& memory, Owner& owner);
        Receiver(const Receiver&) = delete;
        Receiver& operator=(const Receiver&) = delete;
        ~Receiver();

        /// What has arrived and is not being served yet.
        void hold(size_t bytes);
        void wait_for_client(bool waits) { holder_.wait_for_client(waits); }
        /// May more of an incomplete frame be read at once? The frame counts against `memory`.
        bool may_grow(ReceiveMemory& memory, size_t frame_size);
        /// After may_grow said no: returns when the frame is granted, or after `cancel`. If the waiting
        /// connections hold too much already, the owner is evicted instead.
        Task<> wait_for_grant(size_t frame_size);
        /// Called every kReviewInterval while nothing of a granted frame arrives. It may end the grant,
        /// or evict the owner.
        void review();
        /// The frame's request has started: its grant ends.
        void end_frame();
        /// Ends the current wait and all later ones.
        void cancel();
        /// Not during a wait.
        void set_client(ClientKey client) { account_.client = client; }

        [[nodiscard]] size_t bytes() const { return arrived_; }
        [[nodiscard]] bool has_grant() const { return grant_ != 0; }

    private:
        friend class ReceiveMemory;
        void leave_queue();
        void give_up_grant();
        void evict_as_too_slow();
        [[nodiscard]] Duration time_left() const { return rate_.time_for(wanted_ - arrived_); }
        [[nodiscard]] bool blocks_faster_frame() const;

        ReceiveMemory* memory_;
        Holder holder_;
        Event changed_;
        size_t arrived_ = 0;
        size_t wanted_ = 0;
        size_t grant_ = 0;
        ArrivalRate rate_;
        bool is_slow_ = false;      // when it entered a queue; its grant is of the same kind
        Queues* queues_ = nullptr;  // while it waits
        SlowQueue::iterator slow_position_;
        FairQueue<Receiver>::Position position_;
        FairAccount account_;
        bool is_cancelled_ = false;
    };

    ReceiveMemory(Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits);

private:
    void released() override;
    Receiver& pop_fast(Queues& queues);
    static Receiver& pop_slow(Queues& queues);
    void grant(Receiver& receiver);
    [[nodiscard]] bool can_grant_fast() const;
    [[nodiscard]] bool can_grant_slow() const;
    [[nodiscard]] bool is_oversized(size_t frame_size) const;
    [[nodiscard]] size_t waiting() const { return usual_queues_.size() + oversized_queues_.size(); }
    [[nodiscard]] size_t max_queued_bytes() const;
    [[nodiscard]] bool is_crowded(size_t more) const;
    /// Until `more` fits into the queues, or only senders are left that would finish in time.
    void evict_slowest(size_t more);
    [[nodiscard]] bool can_pause(const Receiver& receiver) const;
    /// Neither sum has the oversized frame.
    size_t& granted_bytes(bool is_slow) { return is_slow ? slow_granted_ : fast_granted_; }

    LimitLog& limits_;
    Queues usual_queues_;
    Queues oversized_queues_;
    size_t queued_bytes_ = 0;  // held by the receivers in all queues
    size_t fast_granted_ = 0;
    size_t slow_granted_ = 0;
    Receiver* oversized_ = nullptr;
    bool was_oversized_slow_ = true;
    Instant serves_both_ends_until_;
    bool is_back_next_ = false;
};

}  // namespace ottla::broker

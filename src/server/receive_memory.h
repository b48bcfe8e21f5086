// SPDX-License-Identifier: Apache-2.0
// ReceiveMemory: requests that have been read in part or in full, and are not being served yet.
//
// Without pressure a frame counts with the bytes that have arrived, so a claimed length costs
// nothing. Under pressure a frame waits, in FairQueue order, until its whole size is granted; the
// grant ends when the request starts. So every frame that is let in can be completed, and complete
// requests that wait for a RequestPool keep further ones in the sockets.
//
// Invariants: a small frame never waits. Frames with a quarter of the limit are always let in, whatever
// waiting and stalled connections hold. Under pressure one oversized frame arrives at a time, beside
// the others.
//
// A sender that stops after its grant is evicted after kMaxSilence. More like it may be queued, so for a
// while every second grant goes to the end of the queue: a new frame does not wait for all of them.
#pragma once

#include "base/fair_queue.h"
#include "server/client_bytes.h"

namespace ottla::broker {

class ReceiveMemory final : public ClientBytes {
public:
    static constexpr size_t kSmallFrame = 16UZ * 1024;
    static constexpr Duration kMaxSilence = std::chrono::seconds(2);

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
        /// Nothing of a granted frame has arrived for kMaxSilence. Evicts the owner if another frame waits.
        void was_silent();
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

        ReceiveMemory* memory_;
        Holder holder_;
        Event changed_;
        size_t arrived_ = 0;
        size_t wanted_ = 0;
        size_t grant_ = 0;
        FairQueue<Receiver>* queue_ = nullptr;  // while it waits
        FairQueue<Receiver>::Position position_;
        FairAccount account_;
        bool is_cancelled_ = false;
    };

    ReceiveMemory(Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits);

private:
    void released() override;
    void grant(FairQueue<Receiver>& queue);
    [[nodiscard]] bool can_grant_front() const;
    [[nodiscard]] bool is_oversized(size_t frame_size) const;
    [[nodiscard]] bool is_crowded(size_t more) const;

    LimitLog& limits_;
    FairQueue<Receiver> queue_;
    FairQueue<Receiver> oversized_queue_;
    size_t queued_bytes_ = 0;   // held by the receivers in both queues
    size_t granted_bytes_ = 0;  // without the oversized frame
    Receiver* oversized_ = nullptr;
    Instant serves_both_ends_until_;
    bool is_back_next_ = false;
};

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// RequestPool: the memory for the requests of one RequestClass that a shard is serving.
//
// Invariants: a request is admitted whenever any capacity is free, so one that is larger than the
// pool neither waits for the pool to drain nor blocks the queue, and usage exceeds the capacity by
// less than one admission and the FairQueue's overdraft. Waiters are served in its order. At most
// kMaxBurst bytes are admitted before the shard's other work gets to run: this bounds one iteration
// of the event loop, which also serves heartbeats. Belongs to one shard.
#pragma once

#include <optional>

#include "base/fair_queue.h"
#include "ottla/sync.h"
#include "shard/limit_log.h"

namespace ottla::broker {

class RequestPool {
public:
    static constexpr size_t kMaxBurst = 512UZ * 1024;

    /// One connection's place in a queue. It waits for one pool at a time.
    class Waiter {
    public:
        explicit Waiter(Runtime& runtime) : changed_(runtime) {}
        Waiter(const Waiter&) = delete;
        Waiter& operator=(const Waiter&) = delete;
        ~Waiter() { leave_queue(); }

        /// Ends the current wait and all later ones.
        void cancel();
        /// Not during a wait.
        void set_client(ClientKey client) { account_.client = client; }

    private:
        friend class RequestPool;
        void leave_queue();

        Event changed_;
        RequestPool* pool_ = nullptr;  // while it is queued
        FairQueue<Waiter>::Position position_;
        FairAccount account_;
        size_t bytes_ = 0;
        bool is_cancelled_ = false;
    };

    RequestPool(Runtime& runtime, size_t capacity, LimitLog& limits, Limit limit);
    RequestPool(const RequestPool&) = delete;
    RequestPool& operator=(const RequestPool&) = delete;

    /// Takes `bytes` if that needs no wait.
    bool try_take(size_t bytes);
    /// False if the waiter was cancelled; nothing is taken then.
    Task<bool> take(Waiter& waiter, size_t bytes);
    void give_back(size_t bytes);

    [[nodiscard]] size_t used() const { return used_; }
    [[nodiscard]] size_t capacity() const { return capacity_; }
    /// More than half is in use: a long poll that starts now should not last long.
    [[nodiscard]] bool is_crowded() const { return used_ * 2 > capacity_; }

private:
    [[nodiscard]] bool can_admit_front() const;
    void admit_waiters();

    Runtime& runtime_;
    const size_t capacity_;
    LimitLog& limits_;
    const Limit limit_;
    size_t used_ = 0;
    size_t burst_ = 0;
    FairQueue<Waiter> queue_;
    /// The waiter that yields to the event loop and then begins the next burst.
    Waiter* pacer_ = nullptr;
};

}  // namespace ottla::broker

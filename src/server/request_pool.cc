// SPDX-License-Identifier: Apache-2.0
#include "server/request_pool.h"

#include "ottla/check.h"

namespace ottla::broker {

void RequestPool::Waiter::cancel() {
    is_cancelled_ = true;
    changed_.notify_all();
}

void RequestPool::Waiter::leave_queue() {
    if (pool_ == nullptr) return;
    pool_->queue_.erase(position_);
    if (pool_->pacer_ == this) pool_->pacer_ = nullptr;
    pool_ = nullptr;
}

RequestPool::RequestPool(Runtime& runtime, size_t capacity, LimitLog& limits, Limit limit)
    : runtime_(runtime), capacity_(capacity), limits_(limits), limit_(limit) {
    CHECK(capacity > 0, "a pool admits at least one request");
}

bool RequestPool::try_take(size_t bytes) {
    if (!queue_.empty() || used_ >= capacity_ || burst_ >= kMaxBurst) return false;
    used_ += bytes;
    burst_ += bytes;
    return true;
}

Task<bool> RequestPool::take(Waiter& waiter, size_t bytes) {
    CHECK(waiter.pool_ == nullptr, "a connection waits for one pool at a time");
    if (waiter.is_cancelled_) co_return false;
    if (used_ >= capacity_) limits_.reached(limit_, capacity_);
    waiter.pool_ = this;
    waiter.bytes_ = bytes;
    waiter.position_ = queue_.push(waiter, waiter.account_, bytes);
    admit_waiters();
    while (waiter.pool_ != nullptr && !waiter.is_cancelled_) {
        if (pacer_ != &waiter) {
            (void)co_await waiter.changed_.wait();
            continue;
        }
        co_await runtime_.yield();
        pacer_ = nullptr;
        burst_ = 0;
        admit_waiters();
    }
    if (!waiter.is_cancelled_) co_return true;
    const bool was_admitted = waiter.pool_ == nullptr;
    waiter.leave_queue();
    give_back(was_admitted ? bytes : 0);
    co_return false;
}

void RequestPool::give_back(size_t bytes) {
    CHECK(bytes <= used_, "no more is given back than was taken");
    used_ -= bytes;
    admit_waiters();
}

bool RequestPool::can_admit_front() const {
    if (used_ < capacity_) return true;
    return used_ < capacity_ + FairQueue<Waiter>::overdraft_of(capacity_) &&
           queue_.is_front_behind();
}

void RequestPool::admit_waiters() {
    while (!queue_.empty() && can_admit_front() && pacer_ == nullptr) {
        if (burst_ >= kMaxBurst) {
            pacer_ = &queue_.front();
            pacer_->changed_.notify_all();
            return;
        }
        Waiter& next = queue_.pop();
        next.pool_ = nullptr;
        used_ += next.bytes_;
        burst_ += next.bytes_;
        next.changed_.notify_all();
    }
}

}  // namespace ottla::broker

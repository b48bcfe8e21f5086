// SPDX-License-Identifier: Apache-2.0
#include "replication/waiters.h"

namespace ottla::replication {

void OffsetWaiters::WaitOp::start() {
    begin(waiters_);
    if (end_ <= waiters_.end_) {
        complete_inline();
        return;
    }
    waiters_.ops_.push_back(*this);
}

void OffsetWaiters::release(Offset end) {
    end_ = end;
    ops_.for_each([this](Op& op) {
        if (static_cast<WaitOp&>(op).end_ > end_) return;
        op.unlink();
        runtime_.ready(op);
    });
}

void OffsetWaiters::fail(const Error& why, Offset end) {
    end_ = end;
    while (!ops_.empty()) {
        Op& op = ops_.pop_front();
        op.set_error(why);
        runtime_.ready(op);
    }
}

void OffsetWaiters::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    runtime_.ready(op);
}

void FetchWaiter::gained(FetchWatch&, size_t bytes) {
    news_ = true;
    missing_ -= std::min(missing_, bytes);
    if (missing_ == 0) stir();
}

void FetchWaiter::stir() {
    news_ = true;
    due_ = true;
    wake_.notify_all();
}

void FetchWaiter::call_off() {
    is_called_off_ = true;
    wake_.notify_all();
}

void FetchWaiter::set_missing(size_t bytes) {
    missing_ = bytes;
    due_ = false;
}

Task<> FetchWaiter::park(Instant deadline) {
    while (!is_due() && runtime_.now() < deadline) {
        auto woke = wake_.wait();
        auto late = runtime_.sleep_until(deadline);
        (void)co_await when_any(woke, late);
    }
}

}  // namespace ottla::replication

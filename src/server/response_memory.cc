// SPDX-License-Identifier: Apache-2.0
#include "server/response_memory.h"

#include <algorithm>

namespace ottla::broker {

namespace {

/// A reservation is not smaller than this, unless less was asked for.
constexpr size_t kMinReservation = 1024UZ * 1024;
/// A reservation takes at most this part of what is free, and less once half of the limit is in use.
constexpr size_t kShares = 4;
constexpr size_t kSharesWhenCrowded = 16;
/// Small reads pass the queue only while fewer reads than this are in progress.
constexpr size_t kMaxReads = 64;

size_t smallest_for(size_t wanted, size_t at_least) {
    return std::max(std::clamp<size_t>(wanted, 1, kMinReservation), at_least);
}

}  // namespace

ResponseMemory::ResponseMemory(
    Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits, size_t overdraft)
    : ClientBytes(runtime, limit, timeout, "of its responses have not been read"),
      limits_(limits),
      overdraft_(overdraft) {}

ResponseMemory::Reservation::Reservation(ResponseMemory& memory, size_t bytes)
    : memory_(&memory), bytes_(bytes) {
    memory.add(bytes);
    ++memory.reservations_;
}

ResponseMemory::Reservation::~Reservation() {
    if (memory_ == nullptr) return;
    --memory_->reservations_;
    memory_->remove(bytes_);
}

void ResponseMemory::released() {
    if (!waiters_.empty()) waiters_.front().changed.notify_all();
}

bool ResponseMemory::can_reserve(size_t wanted, size_t at_least) const {
    return waiters_.empty() && has_capacity(smallest_for(wanted, at_least));
}

bool ResponseMemory::has_capacity(size_t smallest) const {
    const bool others_will_release = reservations_ != 0 || waits_for_any_client();
    return fits(smallest) || !others_will_release;
}

ResponseMemory::Reservation ResponseMemory::share_of(size_t wanted, size_t smallest) {
    const size_t share = free() / (free() * 2 > limit() ? kShares : kSharesWhenCrowded);
    return {*this, std::max(smallest, std::min(share, wanted))};
}

std::optional<ResponseMemory::Reservation> ResponseMemory::try_reserve_small() {
    if (reservations_ >= kMaxReads) return std::nullopt;
    return Reservation(*this, kSmallRead);
}

Task<std::optional<ResponseMemory::Reservation>> ResponseMemory::reserve(
    size_t wanted, Instant deadline, const bool* gives_up, Event* interrupt, size_t at_least) {
    const size_t smallest = smallest_for(wanted, at_least);
    if (can_reserve(wanted, at_least)) co_return share_of(wanted, smallest);
    limits_.reached(Limit::response_memory, limit());
    Waiter self(runtime());
    waiters_.push_back(self);
    const auto is_served = [&] { return &waiters_.front() == &self && has_capacity(smallest); };
    while (!is_served()) {
        // An eviction may be that of this waiter's own connection.
        const Instant next_eviction = evict_stalled();
        if (*gives_up || runtime().now() >= deadline) break;
        auto changed = self.changed.wait();
        auto interrupted = interrupt->wait();
        auto late = runtime().sleep_until(std::min(next_eviction, deadline));
        (void)co_await when_any(changed, interrupted, late);
    }
    const bool reserves = is_served() && !*gives_up;
    self.unlink();
    released();
    if (!reserves) co_return std::nullopt;
    co_return share_of(wanted, smallest);
}

}  // namespace ottla::broker

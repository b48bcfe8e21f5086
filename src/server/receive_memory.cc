// SPDX-License-Identifier: Apache-2.0
#include "server/receive_memory.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::broker {

namespace {

/// Default clients send requests of up to a mebibyte and a little: those are never oversized.
constexpr size_t kUsualFrame = 1088UZ * 1024;
/// Connections that wait may hold kSmallFrame each, and this many times the limit together: what
/// they read before there was pressure.
constexpr size_t kCrowdFactor = 4;
constexpr size_t kMinCrowdBytes = 8UZ * 1024 * 1024;

}  // namespace

ReceiveMemory::ReceiveMemory(Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits)
    : ClientBytes(
          runtime, limit, timeout, "of its requests have been incomplete or throttled by a quota"),
      limits_(limits) {}

bool ReceiveMemory::is_oversized(size_t frame_size) const {
    return frame_size > std::max(limit() / 8, kUsualFrame);
}

bool ReceiveMemory::is_crowded(size_t more) const {
    const size_t waiting = queue_.size() + oversized_queue_.size();
    const size_t allowed = std::max(kCrowdFactor * limit(), kMinCrowdBytes) + waiting * kSmallFrame;
    return waiting != 0 && more > kSmallFrame && queued_bytes_ + more > allowed;
}

bool ReceiveMemory::can_grant_front() const {
    const size_t overdraft =
        queue_.is_front_behind() ? FairQueue<Receiver>::overdraft_of(limit()) : 0;
    return held() < limit() + overdraft || granted_bytes_ * 4 < limit() + overdraft * 4;
}

void ReceiveMemory::released() {
    while (!queue_.empty() && can_grant_front()) grant(queue_);
    if (!oversized_queue_.empty() && oversized_ == nullptr) grant(oversized_queue_);
}

void ReceiveMemory::grant(FairQueue<Receiver>& queue) {
    is_back_next_ = !is_back_next_ && runtime().now() < serves_both_ends_until_;
    Receiver& receiver = is_back_next_ ? queue.pop_back() : queue.pop();
    receiver.queue_ = nullptr;
    queued_bytes_ -= receiver.arrived_;
    receiver.grant_ = receiver.wanted_;
    if (&queue == &oversized_queue_) {
        oversized_ = &receiver;
    } else {
        granted_bytes_ += receiver.grant_;
        receiver.holder_.hold(receiver.grant_);
    }
    receiver.changed_.notify_all();
}

ReceiveMemory::Receiver::Receiver(ReceiveMemory& memory, Owner& owner)
    : memory_(&memory), holder_(memory, owner), changed_(memory.runtime()) {}

ReceiveMemory::Receiver::~Receiver() {
    leave_queue();
    end_frame();
}

void ReceiveMemory::Receiver::hold(size_t bytes) {
    CHECK(queue_ == nullptr, "a connection that waits for memory reads nothing");
    arrived_ = bytes;
    // The length that an oversized frame claims would keep all other frames out.
    holder_.hold(memory_->oversized_ == this ? bytes : std::max(bytes, grant_));
}

bool ReceiveMemory::Receiver::may_grow(ReceiveMemory& memory, size_t frame_size) {
    if (has_grant()) return true;
    memory_ = &memory;
    holder_.move_to(memory);
    return frame_size <= kSmallFrame || (!memory.is_full() && memory.queue_.empty());
}

Task<> ReceiveMemory::Receiver::wait_for_grant(size_t frame_size) {
    ReceiveMemory& memory = *memory_;
    holder_.wait_for_client(false);
    memory.limits_.reached(Limit::receive_memory, memory.limit());
    if (memory.is_crowded(arrived_)) {
        holder_.owner().evict(fmt::format(
            "memory is low, and {} incomplete requests are already waiting for memory ahead of "
            "this one of {} bytes",
            memory.queue_.size() + memory.oversized_queue_.size(), arrived_));
        co_return;
    }
    wanted_ = frame_size;
    queue_ = memory.is_oversized(frame_size) ? &memory.oversized_queue_ : &memory.queue_;
    position_ = queue_->push(*this, account_, frame_size);
    memory.queued_bytes_ += arrived_;
    memory.released();
    while (queue_ != nullptr && !is_cancelled_) {
        const Instant next_eviction = memory.evict_stalled();
        if (queue_ == nullptr) break;
        auto change = changed_.wait();
        auto timed = with_deadline(memory.runtime(), change, next_eviction);
        (void)co_await timed;
    }
    leave_queue();
}

void ReceiveMemory::Receiver::was_silent() {
    ReceiveMemory& memory = *memory_;
    if ((memory.oversized_ == this ? memory.oversized_queue_ : memory.queue_).empty()) return;
    memory.serves_both_ends_until_ = memory.runtime().now() + 2 * kMaxSilence;
    holder_.owner().evict(
        fmt::format("memory is low, and its request of {} bytes has been stalled after {} bytes "
                    "for {} s",
                    grant_, arrived_, kMaxSilence / std::chrono::seconds(1)));
}

void ReceiveMemory::Receiver::leave_queue() {
    if (queue_ == nullptr) return;
    std::exchange(queue_, nullptr)->erase(position_);
    memory_->queued_bytes_ -= arrived_;
}

void ReceiveMemory::Receiver::end_frame() {
    if (!has_grant()) return;
    if (memory_->oversized_ == this) {
        memory_->oversized_ = nullptr;
    } else {
        memory_->granted_bytes_ -= grant_;
    }
    grant_ = 0;
    hold(0);
    memory_->released();
}

void ReceiveMemory::Receiver::cancel() {
    is_cancelled_ = true;
    changed_.notify_all();
}

}  // namespace ottla::broker

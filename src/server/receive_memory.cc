// SPDX-License-Identifier: Apache-2.0
#include "server/receive_memory.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

namespace ottla::broker {

namespace {

/// Default clients send requests of up to a mebibyte and a little: those are never oversized.
constexpr size_t kUsualFrame = 1088UZ * 1024;
/// Connections that wait may hold kSmallFrame each, and this many times the limit together: what
/// they read before there was pressure.
constexpr size_t kCrowdFactor = 4;
constexpr size_t kMinCrowdBytes = 8UZ * 1024 * 1024;
/// These three apply to a sender that keeps a faster one waiting, and cannot be paused. A fast frame of
/// the usual size is not kept beyond the request timeout of clients, and no frame beyond their longest
/// delivery timeout.
constexpr Duration kMaxSilence = std::chrono::seconds(2);
constexpr Duration kMaxDelayOfFastFrame = std::chrono::seconds(30);
constexpr Duration kMaxDelay = std::chrono::minutes(5);
constexpr Duration kBothEndsTime = std::chrono::seconds(4);

/// Times that are two magnitudes apart differ by a factor of 4 at least.
int magnitude_of(Duration time) {
    const auto seconds = static_cast<uint64_t>(time / std::chrono::seconds(1));
    return (static_cast<int>(std::bit_width(seconds)) + 1) / 2;
}

}  // namespace

ReceiveMemory::ReceiveMemory(Runtime& runtime, size_t limit, Duration timeout, LimitLog& limits)
    : ClientBytes(
          runtime, limit, timeout, "of its requests have been stalled or throttled by a quota"),
      limits_(limits) {}

bool ReceiveMemory::is_oversized(size_t frame_size) const {
    return frame_size > std::max(limit() / 8, kUsualFrame);
}

size_t ReceiveMemory::max_queued_bytes() const {
    return std::max(kCrowdFactor * limit(), kMinCrowdBytes) + waiting() * kSmallFrame;
}

bool ReceiveMemory::is_crowded(size_t more) const {
    return waiting() != 0 && more > kSmallFrame && queued_bytes_ + more > max_queued_bytes();
}

void ReceiveMemory::evict_slowest(size_t more) {
    for (Queues* const queues : {&usual_queues_, &oversized_queues_}) {
        while (is_crowded(more) && !queues->slow.empty()) {
            Receiver& slowest = *queues->slow.rbegin()->second;
            if (slowest.time_left() <= kMaxDelay) break;
            slowest.leave_queue();
            slowest.evict_as_too_slow();
        }
    }
}

/// Paused frames leave half of what waiting connections may hold to new ones.
bool ReceiveMemory::can_pause(const Receiver& receiver) const {
    const size_t oversized = oversized_ == nullptr ? 0 : oversized_->arrived_;
    const size_t without_grant =
        held() - std::min(held(), fast_granted_ + slow_granted_ + oversized);
    return receiver.arrived_ <= kSmallFrame ||
           (without_grant + receiver.arrived_) * 2 <= max_queued_bytes();
}

bool ReceiveMemory::can_grant_fast() const {
    const size_t overdraft =
        usual_queues_.fast.is_front_behind() ? FairQueue<Receiver>::overdraft_of(limit()) : 0;
    return held() < limit() + overdraft || fast_granted_ * 4 < limit() + overdraft * 4;
}

bool ReceiveMemory::can_grant_slow() const { return !is_full() || slow_granted_ * 4 < limit() * 3; }

void ReceiveMemory::released() {
    while (!usual_queues_.fast.empty() && can_grant_fast()) grant(pop_fast(usual_queues_));
    while (!usual_queues_.slow.empty() && can_grant_slow()) grant(pop_slow(usual_queues_));
    if (oversized_ != nullptr || oversized_queues_.size() == 0) return;
    // Fast and slow frames take turns.
    was_oversized_slow_ =
        oversized_queues_.fast.empty() || (!was_oversized_slow_ && !oversized_queues_.slow.empty());
    grant(was_oversized_slow_ ? pop_slow(oversized_queues_) : pop_fast(oversized_queues_));
}

ReceiveMemory::Receiver& ReceiveMemory::pop_fast(Queues& queues) {
    is_back_next_ = !is_back_next_ && runtime().now() < serves_both_ends_until_;
    return is_back_next_ ? queues.fast.pop_back() : queues.fast.pop();
}

ReceiveMemory::Receiver& ReceiveMemory::pop_slow(Queues& queues) {
    return *queues.slow.extract(queues.slow.begin()).mapped();
}

void ReceiveMemory::grant(Receiver& receiver) {
    const bool is_usual = std::exchange(receiver.queues_, nullptr) == &usual_queues_;
    queued_bytes_ -= receiver.arrived_;
    receiver.grant_ = receiver.wanted_;
    receiver.rate_.update(runtime().now(), receiver.arrived_);
    if (is_usual) {
        granted_bytes(receiver.is_slow_) += receiver.grant_;
        receiver.holder_.hold(receiver.grant_);
    } else {
        oversized_ = &receiver;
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
    CHECK(queues_ == nullptr, "a connection that waits for memory reads nothing");
    if (bytes > arrived_) holder_.progressed();
    arrived_ = bytes;
    // The length that an oversized frame claims would keep all other frames out.
    holder_.hold(memory_->oversized_ == this ? bytes : std::max(bytes, grant_));
}

bool ReceiveMemory::Receiver::may_grow(ReceiveMemory& memory, size_t frame_size) {
    if (has_grant()) review();
    if (has_grant()) return true;
    memory_ = &memory;
    holder_.move_to(memory);
    rate_.update(memory.runtime().now(), arrived_);
    return frame_size <= kSmallFrame || (!memory.is_full() && memory.usual_queues_.fast.empty());
}

Task<> ReceiveMemory::Receiver::wait_for_grant(size_t frame_size) {
    ReceiveMemory& memory = *memory_;
    holder_.wait_for_client(false);
    memory.limits_.reached(Limit::receive_memory, memory.limit());
    if (!rate_.is_slow()) memory.evict_slowest(arrived_);
    if (memory.is_crowded(arrived_)) {
        holder_.owner().evict(fmt::format(
            "memory is low, and {} incomplete requests are already waiting for memory ahead of "
            "this one of {} bytes",
            memory.waiting(), arrived_));
        co_return;
    }
    wanted_ = frame_size;
    rate_.pause();
    is_slow_ = rate_.is_slow();
    queues_ = memory.is_oversized(frame_size) ? &memory.oversized_queues_ : &memory.usual_queues_;
    if (is_slow_) {
        slow_position_ = queues_->slow.emplace(magnitude_of(time_left()), this);
    } else {
        position_ = queues_->fast.push(*this, account_, frame_size);
    }
    memory.queued_bytes_ += arrived_;
    memory.released();
    while (queues_ != nullptr && !is_cancelled_) {
        const Instant next_eviction = memory.evict_stalled();
        if (queues_ == nullptr) break;
        auto change = changed_.wait();
        auto timed = with_deadline(memory.runtime(), change, next_eviction);
        (void)co_await timed;
    }
    leave_queue();
}

bool ReceiveMemory::Receiver::blocks_faster_frame() const {
    const bool is_oversized = memory_->oversized_ == this;
    const Queues& queues = is_oversized ? memory_->oversized_queues_ : memory_->usual_queues_;
    if ((is_oversized || !is_slow_) && !queues.fast.empty()) return true;
    return (is_oversized || is_slow_) && !queues.slow.empty() &&
           queues.slow.begin()->first + 2 <= magnitude_of(time_left());
}

void ReceiveMemory::Receiver::review() {
    ReceiveMemory& memory = *memory_;
    const Instant now = memory.runtime().now();
    rate_.update(now, arrived_);
    const Duration silence = rate_.silence(now);
    const bool is_stalled = silence >= kMaxSilence;
    if (!has_grant() || !(rate_.is_slow() || is_stalled) || !blocks_faster_frame()) return;
    if (!is_slow_) memory.serves_both_ends_until_ = now + kBothEndsTime;
    if (memory.can_pause(*this)) return give_up_grant();
    const bool blocks_usual_fast = !is_slow_ && memory.oversized_ != this;
    if (is_stalled) {
        holder_.owner().evict(fmt::format(
            "memory is low, and its request of {} bytes has been stalled after {} bytes for {} s",
            grant_, arrived_, silence / std::chrono::seconds(1)));
    } else if (time_left() > (blocks_usual_fast ? kMaxDelayOfFastFrame : kMaxDelay) &&
               silence < kReviewInterval) {
        evict_as_too_slow();
    }
}

void ReceiveMemory::Receiver::evict_as_too_slow() {
    holder_.owner().evict(
        fmt::format("memory is low, and after {} bytes its request of {} bytes would keep faster "
                    "clients waiting for another {} s",
                    arrived_, wanted_, time_left() / std::chrono::seconds(1)));
}

void ReceiveMemory::Receiver::leave_queue() {
    if (queues_ == nullptr) return;
    if (is_slow_) {
        queues_->slow.erase(slow_position_);
    } else {
        queues_->fast.erase(position_);
    }
    queues_ = nullptr;
    memory_->queued_bytes_ -= arrived_;
}

void ReceiveMemory::Receiver::give_up_grant() {
    if (memory_->oversized_ == this) {
        memory_->oversized_ = nullptr;
    } else {
        memory_->granted_bytes(is_slow_) -= grant_;
    }
    grant_ = 0;
    holder_.hold(arrived_);
    memory_->released();
}

void ReceiveMemory::Receiver::end_frame() {
    rate_ = {};
    if (!has_grant()) return;
    arrived_ = 0;
    give_up_grant();
}

void ReceiveMemory::Receiver::cancel() {
    is_cancelled_ = true;
    changed_.notify_all();
}

}  // namespace ottla::broker

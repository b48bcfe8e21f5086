// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/sim_runtime.h"

#include <algorithm>

namespace ottla::sim {

namespace {
constexpr Duration kMillisecond = std::chrono::milliseconds(1);
}

WallTime WallClock::at(Duration now) const {
    const int64_t micros = now.count() / 1000;
    const int64_t drifted = micros + micros / 1'000'000 * drift_per_million;
    return WallTime{start_milliseconds + stepped_milliseconds + drifted / 1000};
}

Incarnation::Incarnation(World& w, const WallClock& c, uint64_t process, Random r)
    : world(w), clock(c), process_id(process), random(r) {}

Incarnation::~Incarnation() = default;

SimRuntime::SimRuntime(Incarnation& home, uint32_t shard, uint32_t shard_count)
    : home_(home), shard_(shard), shard_count_(shard_count) {
    for (uint32_t i = 0; i <= shard_count; ++i) inbox_.emplace_back();
}

SimRuntime::~SimRuntime() { destroy_roots(); }

void SimRuntime::ready(Op& op) {
    op.mark_ready();
    if (home_.dead) return;
    home_.world.schedule_op(home_.world.now(), EventKind::ready, *this, op);
}

void SimRuntime::start_timer(Op& op, Instant deadline) {
    op.begin(*this);
    if (home_.dead) return;
    if (deadline == kNever) {
        never_.push_back(op);
        return;
    }
    const Duration due = std::max(deadline.since_start - home_.boot_offset, home_.world.now());
    const Duration ticks = (due + kMillisecond - Duration{1}) / kMillisecond * kMillisecond;
    home_.world.schedule_op(due == home_.world.now() ? due : ticks, EventKind::timer, *this, op);
}

/// The result arrives up to two milliseconds later, so that other work runs in between.
void SimRuntime::start_work(WorkOp& op) {
    if (home_.dead) return;
    op.perform();
    op.mark_ready();
    const std::chrono::microseconds took(static_cast<int64_t>(home_.random.between(0, 2000)));
    home_.world.schedule_op(home_.world.now() + took, EventKind::ready, *this, op);
}

void SimRuntime::set_hung(bool is_hung) {
    is_hung_ = is_hung;
    if (!is_paused()) release_held();
}

void SimRuntime::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    ready(op);
}

void SimRuntime::finish(Op& op) {
    if (op.phase() == Op::Phase::pending) op.mark_ready();  // A timer: its event is its turn.
    op.finish();
}

void SimRuntime::hold(EventKind kind, Op& op) {
    if (kind == EventKind::timer && op.phase() == Op::Phase::pending) op.mark_ready();
    held_.push_back(op);
}

void SimRuntime::release_held() {
    while (!held_.empty()) {
        home_.world.schedule_op(home_.world.now(), EventKind::ready, *this, held_.pop_front());
    }
    for (const uint32_t from : std::exchange(held_messages_, {})) {
        home_.shards[from]->schedule_delivery(*this);
    }
}

void SimRuntime::submit(ShardIndex target, Message& message) {
    if (home_.dead) return;
    CHECK(target.value() < home_.shards.size(), "no such shard");
    SimRuntime& there = *home_.shards[target.value()];
    there.inbox_[shard_.value()].push_back(message);
    if (target != shard_) ++home_.messages;
    there.release_lazy_messages();
    schedule_delivery(there);
}

/// One in three finds its target asleep, until another message or a timer wakes it.
void SimRuntime::submit_lazily(ShardIndex target, Message& message) {
    constexpr Duration kMaxSleep = std::chrono::seconds(1);
    if (home_.dead || ++lazy_messages_ % 3 != 0) return submit(target, message);
    SimRuntime& there = *home_.shards[target.value()];
    there.inbox_[shard_.value()].push_back(message);
    if (target != shard_) ++home_.messages;
    there.lazy_senders_.push_back(this);
    home_.world.schedule(home_.world.now() + kMaxSleep, EventKind::message,
                         [&there] { there.release_lazy_messages(); });
}

void SimRuntime::release_lazy_messages() {
    for (SimRuntime* sender : std::exchange(lazy_senders_, {})) sender->schedule_delivery(*this);
}

void SimRuntime::schedule_delivery(SimRuntime& target) {
    // One ticket per message; the queue keeps the order of one pair whatever the tickets' order is.
    home_.world.schedule(home_.world.now(), EventKind::message,
                         [&target, from = shard_.value()] { target.deliver(from); });
}

void SimRuntime::deliver(uint32_t from) {
    if (home_.dead || inbox_[from].empty()) return;
    if (is_paused()) {
        held_messages_.push_back(from);
        return;
    }
    // A shard's message to itself follows those of the others.
    for (uint32_t other = 0; from == shard_.value() && other < inbox_.size(); ++other) {
        while (other != from && !home_.dead && !inbox_[other].empty())
            inbox_[other].pop_front().run(*this);
    }
    if (home_.dead) return;
    home_.world.trace(trace_id(), from);
    inbox_[from].pop_front().run(*this);
}

}  // namespace ottla::sim

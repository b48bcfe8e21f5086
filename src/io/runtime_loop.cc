// SPDX-License-Identifier: Apache-2.0
#include "io/runtime_loop.h"
#include "io/reactor.h"

#include <sys/random.h>
#include <sys/statvfs.h>

#include <algorithm>

#include "io/io_threads.h"
#include "io/process_usage.h"
#include "io/vector_registers.h"

namespace ottla::io {

namespace {

constexpr Duration kTick = std::chrono::milliseconds(1);
/// Batches of ready Ops between two looks at the sockets: code that waits for its neighbours gets
/// ahead without a system call each time, and sockets are not forgotten.
constexpr int kBatchesPerTurn = 8;
/// A wait that ends sooner found its event ready.
constexpr Duration kShortestSleep = std::chrono::microseconds(20);

uint64_t floor_tick(Instant when) { return static_cast<uint64_t>(when.since_start / kTick); }
uint64_t ceil_tick(Instant when) {
    const auto whole = static_cast<uint64_t>(when.since_start / kTick);
    return whole + (when.since_start % kTick == Duration::zero() ? 0 : 1);
}

/// SplitMix64 (Steele, Lea and Flood 2014).
uint64_t spread(uint64_t& seed) {
    seed += 0x9e3779b97f4a7c15U;
    uint64_t word = seed;
    word = (word ^ (word >> 30U)) * 0xbf58476d1ce4e5b9U;
    word = (word ^ (word >> 27U)) * 0x94d049bb133111ebU;
    return word ^ (word >> 31U);
}

class WorkJob final : public IoJob {
public:
    WorkJob(IoHome& home, WorkOp& op) : IoJob(home), loop_(home.loop()), op_(op) {}
    void perform() override { op_.perform(); }
    void come_home() override { loop_.ready(op_); }

private:
    RuntimeLoop& loop_;
    WorkOp& op_;
};

}  // namespace

RuntimeLoop::RuntimeLoop(ShardIndex shard,
                         const Shards& shards,
                         uint32_t data_shards,
                         Clock::time_point origin,
                         std::optional<uint64_t> seed)
    : shard_(shard),
      shards_(shards),
      data_shards_(data_shards),
      origin_(origin),
      reactor_(Reactor::create()) {
    if (seed) seed_ = *seed + uint64_t{shard.value()} * 0xd1342543de82ef95U;
    read_clock();
}

RuntimeLoop::~RuntimeLoop() = default;

void RuntimeLoop::read_clock() { now_ = precise_now(); }

WallTime RuntimeLoop::wall_time() const {
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    return WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count()};
}

uint64_t RuntimeLoop::random() { return seed_ ? spread(*seed_) : entropy_.next(); }

uint64_t RuntimeLoop::reserved_disk_bytes(const std::string& path) const {
    struct statvfs space{};
    if (::statvfs(path.c_str(), &space) != 0 || space.f_bfree < space.f_bavail) return 0;
    return uint64_t{space.f_bfree - space.f_bavail} * space.f_frsize;
}

void RuntimeLoop::ready(Op& op) {
    op.mark_ready();
    ready_[filling_].push_back(op);
}

void RuntimeLoop::start_timer(Op& op, Instant deadline) {
    op.begin(*this);
    if (deadline <= now_) {
        ready(op);
    } else if (deadline == kNever) {
        never_.push_back(op);
    } else {
        wheel_.add(op, ceil_tick(deadline));
    }
}

void RuntimeLoop::cancel(Op& op) noexcept {
    op.unlink();
    op.set_error({ErrorCode::cancelled, {}});
    ready(op);
}

void RuntimeLoop::submit(ShardIndex target, Message& message) {
    if (target == shard_) {
        own_messages_.push_back(message);
    } else {
        ++stats_.messages;
        shards_[target.value()]->deliver(message);
    }
}

void RuntimeLoop::submit_lazily(ShardIndex target, Message& message) {
    if (target == shard_) return submit(target, message);
    ++stats_.messages;
    shards_[target.value()]->mailbox_.push_lazily(message);
}

void RuntimeLoop::start_work(WorkOp& op) {
    if (workers_ == nullptr) return Runtime::start_work(op);
    workers_->push(std::make_unique<WorkJob>(*home_, op));
}

void RuntimeLoop::deliver(Message& message) {
    if (mailbox_.push(message)) reactor_->wake();
}

void RuntimeLoop::step(Duration at_most) {
    wait(at_most);
    run_turn();
    quiet_.store(!has_roots() && !has_work() && mailbox_.empty(), std::memory_order_release);
}

void RuntimeLoop::run_turn() {
    LinkList<Message> mine;
    mine.splice(own_messages_);
    mailbox_.drain([this](Message& message) { run_message(message); });
    while (!mine.empty()) run_message(mine.pop_front());
    wheel_.advance(floor_tick(now_), [this](Op& op) { ready(op); });
    for (int i = 0; i < kBatchesPerTurn && !ready_[filling_].empty(); ++i) run_batch();
}

void RuntimeLoop::run_batch() {
    OpList& batch = ready_[filling_];
    filling_ ^= 1U;
    while (!batch.empty()) {
        batch.pop_front().finish();
        steps_.end_step();
    }
}

void RuntimeLoop::run_message(Message& message) {
    name_activity("message");
    message.run(*this);
    steps_.end_step();
}

Instant RuntimeLoop::wake_time(Duration at_most) {
    const uint64_t tick = wheel_.next_tick();
    const bool has_timer = tick != TimerWheel::kNoTick;
    const Instant timer = has_timer ? Instant{kTick * static_cast<int64_t>(tick)} : kNever;
    const Instant limit = at_most == kNever.since_start ? kNever : now_ + at_most;
    return std::min(timer, limit);
}

void RuntimeLoop::wait(Duration at_most) {
    name_activity("network");
    reactor_->run_deferred();
    const bool sleeps = !has_work() && !reactor_->has_deferred() && mailbox_.prepare_to_sleep();
    const Instant idle_from = precise_now();
    if (std::exchange(has_stepped_, true)) {
        stats_.busy += idle_from - now_;
        note_delay(idle_from - now_);
    }
    const Instant until = sleeps ? std::max(wake_time(at_most), idle_from) : idle_from;
    if (until > idle_from) {
        ++stats_.wakeups;
        clear_vector_registers();
        reactor_->sleep_until(until == kNever ? Clock::time_point::max()
                                              : origin_ + until.since_start);
        read_clock();
    }
    // A shard that slept was woken by one event, and looking for more costs a system call. Any others
    // end its next wait at once. Timeouts are only handled after all sockets have been read.
    if (now_ - idle_from < kShortestSleep || now_ >= until) {
        reactor_->poll();
        read_clock();
    }
    steps_.end_step(/*has_slept=*/true);
    // A late wake-up means that the process was paused or got no CPU.
    if (until != kNever) note_delay(now_ - until);
}

void RuntimeLoop::note_delay(Duration delay) {
    if (delay < LoopStats::kStall) return;
    ++stats_.stalls;
    stats_.stalled += delay;
}

LoopStats RuntimeLoop::loop_stats() const {
    LoopStats stats = stats_;
    stats.long_steps = steps_.long_steps();
    return stats;
}

ProcessUsage RuntimeLoop::process_usage() const { return read_process_usage(); }

}  // namespace ottla::io

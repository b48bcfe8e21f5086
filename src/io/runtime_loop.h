// SPDX-License-Identifier: Apache-2.0
// RuntimeLoop: the production Runtime, one thread with an Asio event loop (reactor.h).
//
// A step: look at the sockets, blocking until the next timer only when nothing is ready; read the clock;
// run the messages that came, fire the timers that are due; finish the Ops that are ready, in batches
// (what becomes ready meanwhile is the next batch). One Asio timer drives the timer
// wheel. `now` is the same for a whole step.
// Everything but `deliver` and `is_quiet` belongs to the thread that calls `step`.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/page_memory.h"
#include "base/process_stats.h"
#include "io/entropy.h"
#include "io/mailbox.h"
#include "io/page_allocator.h"
#include "io/step_monitor.h"
#include "io/timer_wheel.h"
#include "ottla/precise_clock.h"
#include "ottla/runtime.h"

namespace ottla::io {

class IoHome;
class IoQueue;
class Reactor;
class RuntimeLoop;
/// Every shard of the process, by index; complete before the first `step`.
using Shards = std::vector<RuntimeLoop*>;

class RuntimeLoop final : public Runtime,
                          public PreciseClock,
                          public ProcessStats,
                          public PageMemory,
                          public OpOwner {
public:
    using Clock = std::chrono::steady_clock;
    /// `origin` is common to the process, so that Instants of its shards compare. Without a seed `random` is the
    /// kernel's cryptographic generator.
    RuntimeLoop(ShardIndex shard,
                const Shards& shards,
                uint32_t data_shards,
                Clock::time_point origin,
                std::optional<uint64_t> seed);
    ~RuntimeLoop() override;

    Instant now() const override { return now_; }
    Instant precise_now() const override { return {Clock::now() - origin_}; }
    LoopStats loop_stats() const override;
    Duration busy_time() const override { return stats_.busy; }
    ProcessUsage process_usage() const override;
    [[nodiscard]] uint64_t reserved_disk_bytes(const std::string& path) const override;
    std::pmr::memory_resource& pages() override { return pages_; }
    WallTime wall_time() const override;
    uint64_t random() override;
    ShardIndex shard() const override { return shard_; }
    uint32_t shard_count() const override { return data_shards_; }
    void ready(Op& op) override;
    void start_timer(Op& op, Instant deadline) override;
    void submit(ShardIndex target, Message& message) override;
    void submit_lazily(ShardIndex target, Message& message) override;
    void start_work(WorkOp& op) override;
    void cancel(Op& op) noexcept override;

    /// Before the first step.
    void use_workers(IoQueue& workers, IoHome& home) {
        workers_ = &workers;
        home_ = &home;
    }
    StepMonitor& steps() { return steps_; }

    /// From any thread: `message` runs here in a later turn.
    void deliver(Message& message);
    /// From any thread: at the end of the last step nothing was running or waiting to run here.
    [[nodiscard]] bool is_quiet() const { return quiet_.load(std::memory_order_acquire); }

    /// Waits for something to do, `at_most` so long (kNever's span: without limit); then one turn.
    void step(Duration at_most);
    Reactor& reactor() { return *reactor_; }

private:
    void run_turn();
    void run_batch();
    void run_message(Message& message);
    void wait(Duration at_most);
    [[nodiscard]] Instant wake_time(Duration at_most);
    void note_delay(Duration delay);
    void read_clock();
    [[nodiscard]] bool has_work() { return !ready_[filling_].empty() || !own_messages_.empty(); }

    const ShardIndex shard_;
    const Shards& shards_;
    const uint32_t data_shards_;
    const Clock::time_point origin_;
    IoQueue* workers_ = nullptr;
    IoHome* home_ = nullptr;
    StepMonitor steps_;
    Instant now_{};
    LoopStats stats_;
    bool has_stepped_ = false;
    std::optional<uint64_t> seed_;
    Entropy entropy_;
    PageAllocator pages_;
    const std::unique_ptr<Reactor> reactor_;
    Mailbox mailbox_;
    LinkList<Message> own_messages_;
    TimerWheel wheel_;
    OpList never_;
    std::array<OpList, 2> ready_;
    size_t filling_ = 0;
    std::atomic<bool> quiet_{true};
};

}  // namespace ottla::io

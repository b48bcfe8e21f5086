// SPDX-License-Identifier: Apache-2.0
#include "ottla/workers.h"

#include <gtest/gtest.h>

#include <ctime>
#include <latch>
#include <memory>
#include <thread>

#include "base/process_stats.h"
#include "io/backend.h"
#include "ottla/sync.h"

namespace ottla::io {
namespace {

constexpr ShardIndex kControl{1};

Task<int> wait_on_worker(Runtime& runtime, std::latch& latch) {
    auto wait = [&latch] {
        latch.wait();
        return 1;
    };
    co_return co_await run_on_worker(runtime, wait);
}

Task<int> release_on_worker(Runtime& runtime, std::latch& latch) {
    auto release = [&latch] {
        latch.count_down();
        return 2;
    };
    co_return co_await run_on_worker(runtime, release);
}

Task<int> block_workers_until_control_releases(Runtime& runtime) {
    std::latch latch(1);
    std::vector<Task<int>> tasks;
    while (tasks.size() < 4) tasks.push_back(wait_on_worker(runtime, latch));
    auto release = [&latch](Runtime& control) { return release_on_worker(control, latch); };
    tasks.push_back(call_on(runtime, kControl, release));
    const std::vector<int> results = co_await when_all(runtime, std::move(tasks));
    EXPECT_EQ(results, (std::vector<int>{1, 1, 1, 1, 2}));
    co_return 0;
}

TEST(Workers, BusyOnesDelayNeitherTheirShardNorTheWorkOfTheControlShard) {
    Backend backend({.shards = 1, .is_broker = true});
    backend.run(block_workers_until_control_releases(backend.ports(ShardIndex{0}).runtime));
}

Task<int> destroy_before_and_after_closing(Runtime& runtime) {
    std::latch has_returned(1);
    std::thread::id destroyer;
    const auto note_thread = [&has_returned](std::thread::id* id) {
        has_returned.wait();
        *id = std::this_thread::get_id();
    };
    Gate gate(runtime);
    destroy_on_worker(runtime, gate, std::shared_ptr<std::thread::id>(&destroyer, note_thread));
    has_returned.count_down();
    co_await gate.close();
    EXPECT_NE(destroyer, std::thread::id());
    EXPECT_NE(destroyer, std::this_thread::get_id());

    destroy_on_worker(runtime, gate, std::shared_ptr<std::thread::id>(&destroyer, note_thread));
    EXPECT_EQ(destroyer, std::this_thread::get_id());
    co_return 0;
}

TEST(Workers, DestroyValuesUntilTheGateIsClosed) {
    Backend backend({.shards = 1, .is_broker = true});
    backend.run(destroy_before_and_after_closing(backend.ports(ShardIndex{0}).runtime));
}

Duration thread_cpu_time() {
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

Task<LongSteps> compute_in_one_step(Runtime& runtime) {
    co_await runtime.yield();
    const Duration end = thread_cpu_time() + LoopStats::kStall;
    while (thread_cpu_time() <= end) continue;
    co_await runtime.yield();
    co_return process_stats(runtime)->loop_stats().long_steps;
}

Task<int> compute_on_control(Runtime& runtime) {
    name_activity("DescribeConfigs");
    LongSteps steps = co_await call_on(runtime, kControl, compute_in_one_step);
    EXPECT_GE(steps["DescribeConfigs"].longest, LoopStats::kStall);
    co_return 0;
}

TEST(StepMonitor, ALongStepIsReportedWithTheActivityThatLedToIt) {
    std::string log;
    Backend backend(
        {.shards = 1, .is_broker = true, .warn = [&log](const std::string& line) { log += line; }});
    backend.run(compute_on_control(backend.ports(ShardIndex{0}).runtime));
    EXPECT_TRUE(log.contains("a long step held the control shard for")) << log;
    EXPECT_TRUE(log.contains("of CPU time: DescribeConfigs")) << log;
}

}  // namespace
}  // namespace ottla::io

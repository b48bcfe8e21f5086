// SPDX-License-Identifier: Apache-2.0
// Thread: a named thread whose start can fail, as it does under a limit on tasks (pids.max, ulimit -u).
// Every signal is blocked in it, and so left to the thread that runs shard 0.
#pragma once

#include <pthread.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "io/scheduling.h"
#include "io/thread_budget.h"
#include "ottla/result.h"

namespace ottla::io {

class Thread {
public:
    /// would_block if the budget or the kernel refuses another thread.
    static Result<Thread> start(const std::string& name,
                                ThreadKind kind,
                                std::function<void()> body,
                                ThreadPriority priority = ThreadPriority::service);

    Thread() = default;
    Thread(Thread&& other) noexcept : handle_(std::exchange(other.handle_, std::nullopt)) {}
    Thread& operator=(Thread&& other) noexcept {
        std::swap(handle_, other.handle_);
        return *this;
    }
    ~Thread() { join(); }

    /// Waits for its end. Does nothing if there is no thread.
    void join();
    void detach();

private:
    explicit Thread(pthread_t handle) : handle_(handle) {}

    std::optional<pthread_t> handle_;
};

/// For the threads that a process starts first and cannot run without. If the kernel refuses, the process says
/// so and exits with code 1.
Thread start_thread(const std::string& name, ThreadKind kind, std::function<void()> body);

}  // namespace ottla::io

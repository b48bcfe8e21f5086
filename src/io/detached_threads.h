// SPDX-License-Identifier: Apache-2.0
// DetachedThreads: a pool for system calls that may never return, such as DNS lookups and those on a network mount.
// Neither a caller nor the destructor waits for a thread, so a function must own everything that it uses. Threads start
// when needed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/doorbell.h"
#include "io/thread.h"

namespace ottla::io {

class DetachedThreads {
public:
    struct Options {
        std::string name;
        size_t max_threads = 1;
        /// A thread without work ends if there are more.
        size_t kept_threads = max_threads;
        ThreadKind kind = ThreadKind::bulk;
        ThreadPriority first_priority = ThreadPriority::service;
        ThreadPriority later_priority = ThreadPriority::service;
    };

    explicit DetachedThreads(Options options);
    DetachedThreads(const DetachedThreads&) = delete;
    DetachedThreads& operator=(const DetachedThreads&) = delete;
    ~DetachedThreads();

    /// After a timeout or `bell.close()`, a function that has not started is dropped. Until it starts,
    /// each function that ends moves its deadline.
    Task<Status> run(Doorbell& bell, std::function<Status()> function, Instant deadline);
    /// Runs and destroys the function on a thread of the pool, unobserved. Fails if the pool has no thread
    /// and cannot start one.
    Status post(std::function<Status()> function);

private:
    struct Job;
    struct State;

    Status push(std::shared_ptr<Job> job);

    const Options options_;
    const std::shared_ptr<State> state_;
};

}  // namespace ottla::io

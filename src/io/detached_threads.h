// SPDX-License-Identifier: Apache-2.0
// DetachedThreads: a pool for system calls that may never return, such as those on a network mount. Neither a caller
// nor the destructor waits for a thread, so a function must own everything that it uses. Threads start when needed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/doorbell.h"

namespace ottla::io {

class DetachedThreads {
public:
    DetachedThreads(std::string name, size_t max_threads);
    DetachedThreads(const DetachedThreads&) = delete;
    DetachedThreads& operator=(const DetachedThreads&) = delete;
    ~DetachedThreads();

    /// After a timeout or `bell.close()`, a function that has not started is dropped. Until it starts,
    /// each function that ends moves its deadline.
    Task<Status> run(Doorbell& bell, std::function<Status()> function, Instant deadline);
    /// Runs and destroys the function on a thread of the pool, unobserved.
    void post(std::function<Status()> function);

private:
    struct Job;
    struct State;

    Status push(std::shared_ptr<Job> job);

    const std::string name_;
    const size_t max_threads_;
    const std::shared_ptr<State> state_;
};

}  // namespace ottla::io

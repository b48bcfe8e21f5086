// SPDX-License-Identifier: Apache-2.0
#include "ottla/runtime.h"

#include <vector>

namespace ottla {

namespace detail {

Root::promise_type::promise_type(Runtime& runtime, Task<>&) { runtime.roots_.push_back(*this); }

namespace {
Root run_root(Runtime&, Task<> task) { co_await std::move(task); }
}  // namespace

}  // namespace detail

void SleepOp::start() { runtime_.start_timer(*this, deadline_); }

void YieldOp::start() { runtime_.ready(*this); }

void Runtime::start_work(WorkOp& op) {
    op.perform();
    ready(op);
}

void Runtime::spawn(Task<> task, const char* activity) {
    const char* const spawner = std::exchange(thread_activity.current, activity);
    detail::run_root(*this, std::move(task));
    thread_activity.current = spawner;
}

void Runtime::destroy_roots() {
    // A root may use what lives in the frame that spawned it, such as the loops of a connection that is being opened.
    using Promise = detail::Root::promise_type;
    std::vector<Promise*> roots;
    roots_.for_each([&roots](Promise& root) { roots.push_back(&root); });
    for (; !roots.empty(); roots.pop_back())
        std::coroutine_handle<Promise>::from_promise(*roots.back()).destroy();
}

}  // namespace ottla

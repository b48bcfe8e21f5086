// SPDX-License-Identifier: Apache-2.0
// Runs a long computation on a worker thread, while its shard serves other work:
//
//     auto hash = [&] { return stretch(password); };
//     const std::string key = co_await run_on_worker(runtime, hash);
//
// The wait cannot be cancelled, so the function may refer to the awaiting frame. It must use no port,
// and nothing that the shard may change meanwhile. Each waiting coroutine queues one computation, so
// the limits on requests and connections bound the queue. The control shard has its own workers.
#pragma once

#include <coroutine>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "ottla/runtime.h"
#include "ottla/sync.h"

namespace ottla {

template <class Function>
class WorkerCall final : public WorkOp {
public:
    WorkerCall(Runtime& runtime, Function& function, bool is_long)
        : runtime_(runtime), function_(function), is_long_(is_long) {}

    bool await_ready() {
        if (!is_long_) perform();
        return !is_long_;
    }
    void await_suspend(std::coroutine_handle<> waiter) {
        resume_with(waiter);
        begin(*this);
        runtime_.start_work(*this);
    }
    std::invoke_result_t<Function&> await_resume() { return *std::move(result_); }

    void perform() override { result_.emplace(function_()); }

private:
    Runtime& runtime_;
    Function& function_;
    const bool is_long_;
    std::optional<std::invoke_result_t<Function&>> result_;
};

/// Unless `is_long`, it calls the function in place and does not suspend.
template <class Function>
WorkerCall<Function> run_on_worker(Runtime& runtime, Function& function, bool is_long = true) {
    return {runtime, function, is_long};
}

namespace detail {

template <class Value>
Task<> reset_on_worker(Runtime& runtime, Gate::Pass inside, std::optional<Value> value) {
    auto reset = [&value] {
        value.reset();
        return true;
    };
    (void)co_await run_on_worker(runtime, reset, static_cast<bool>(inside));
}

}  // namespace detail

/// For values that take long to free and belong to no shard. It returns at once, and closing `gate`
/// waits for the worker. If the gate is closed, the values are destroyed in place.
/// No budget counts the values while they wait.
template <class... Values>
void destroy_on_worker(Runtime& runtime, Gate& gate, Values... values) {
    std::optional<std::tuple<Values...>> all(std::in_place, std::move(values)...);
    runtime.spawn(detail::reset_on_worker(runtime, gate.enter(), std::move(all)));
}

}  // namespace ottla

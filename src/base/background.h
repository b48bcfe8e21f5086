// SPDX-License-Identifier: Apache-2.0
// Background: the coroutines that an object runs on its own, and their end.
#pragma once

#include <utility>

#include "ottla/sync.h"

namespace ottla {

class Background {
public:
    explicit Background(Runtime& runtime)
        : runtime_(runtime), running_(runtime), stopped_(runtime) {}

    /// Runs at once, until its first wait. It should end soon after `stop`, and does not start after `close`.
    void spawn(Task<> task, const char* activity = __builtin_FILE()) {
        if (Gate::Pass pass = running_.enter())
            runtime_.spawn(run(std::move(pass), std::move(task)), activity);
    }
    /// Fails with `cancelled` once it is stopped.
    Task<Status> sleep_for(Duration span) { return wait(stopped_, runtime_.now() + span); }
    /// The same, but it also returns when `event` is notified.
    Task<Status> wait(Event& event, Instant deadline) {
        if (!is_stopped_) {
            auto notified = event.wait();
            auto stopped = stopped_.wait();
            auto due = runtime_.sleep_until(deadline);
            (void)co_await when_any(notified, stopped, due);
        }
        if (is_stopped_) co_return fail(ErrorCode::cancelled, "the broker is stopping");
        co_return Status();
    }

    [[nodiscard]] bool is_stopped() const { return is_stopped_; }
    void stop() {
        is_stopped_ = true;
        stopped_.notify_all();
    }
    /// Returns when all have ended.
    Task<> close() {
        stop();
        return running_.close();
    }

private:
    static Task<> run([[maybe_unused]] Gate::Pass pass, Task<> task) { co_await std::move(task); }

    Runtime& runtime_;
    Gate running_;
    Event stopped_;
    bool is_stopped_ = false;
};

}  // namespace ottla

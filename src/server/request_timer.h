// SPDX-License-Identifier: Apache-2.0
// RequestTimer: the time that shards work on one request, for the request_percentage quota (KIP-124). Counted are
// the handler and each call that it makes to a shard, up to the point where they first wait: decoding, validating,
// appending, reading from memory. As in Kafka, waiting for records, replicas or other members costs nothing.
// Only requests of clients that have such a quota get a timer. It belongs to the shard of the connection.
#pragma once

#include <optional>

#include "ottla/precise_clock.h"
#include "shard/shard_router.h"

namespace ottla::server {

class RequestTimer {
public:
    /// Starts `task` at once and counts it until it first waits.
    template <class T>
    Task<T> run(Runtime& runtime, Task<T> task) {
        std::optional<T> result;
        Event done(runtime);
        const bool is_nested = std::exchange(is_running_, true);
        const Instant began = precise_now(runtime);
        runtime.spawn(deliver(std::move(task), result, done), thread_activity.current);
        if (!is_nested) spent_ += precise_now(runtime) - began;
        is_running_ = is_nested;
        while (!result) (void)co_await done.wait();
        co_return *std::move(result);
    }

    /// Sharded::on, counted.
    template <class Service, class Work>
    std::invoke_result_t<Work&, Service&> on(Service& here, ShardIndex target, Work work) {
        RequestTimer remote;  // Another thread must not touch this timer.
        RequestTimer& timer = target == here.runtime().shard() ? *this : remote;
        auto timed = [&timer, held = std::move(work)](Service& there) mutable {
            return timer.run(there.runtime(), held(there));
        };
        auto calling = here.on(target, std::move(timed));
        auto result = co_await std::move(calling);
        spent_ += remote.spent_;
        co_return result;
    }

    [[nodiscard]] Duration spent() const { return spent_; }
    /// Work after the first wait: on a worker thread, or in later slices of a loop.
    void add(Duration work) { spent_ += work; }
    void exempt() { is_exempt_ = true; }
    [[nodiscard]] bool is_exempt() const { return is_exempt_; }

private:
    template <class T>
    static Task<> deliver(Task<T> task, std::optional<T>& result, Event& done) {
        result = co_await std::move(task);
        done.notify_all();
    }

    Duration spent_{};
    bool is_running_ = false;
    bool is_exempt_ = false;
};

}  // namespace ottla::server

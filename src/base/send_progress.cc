// SPDX-License-Identifier: Apache-2.0
#include "base/send_progress.h"

#include <algorithm>
#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include "ottla/sync.h"

namespace ottla {

namespace {

/// Shared by a write and its watcher. The watcher leaves the stream and the observer alone once the write is over.
struct WriteWatch {
    explicit WriteWatch(Runtime& runtime) : ended(runtime) {}
    Event ended;
    bool is_over = false;
};

Task<> watch_write(Runtime& runtime,
                   std::shared_ptr<WriteWatch> watch,
                   Stream& stream,
                   Duration timeout,
                   WriteObserver* observer) {
    const Duration interval =
        std::clamp<Duration>(timeout / 4, std::chrono::milliseconds(1), std::chrono::seconds(1));
    Instant progressed_at = runtime.now();
    // Counting starts after the first interval, in which even a stalled peer's buffer fills.
    std::optional<uint64_t> counted;
    while (!watch->is_over) {
        auto ended = watch->ended.wait();
        (void)co_await with_deadline(runtime, ended, runtime.now() + interval);
        if (watch->is_over) break;
        const uint64_t acknowledged = acknowledged_bytes(stream);
        if (!counted) counted = acknowledged;
        if (acknowledged >= *counted + kMinWriteProgress) {
            counted = acknowledged;
            progressed_at = runtime.now();
            if (observer != nullptr) observer->write_progressed();
        } else if (runtime.now() - progressed_at >= timeout) {
            stream.close();
            break;
        }
    }
}

/// Most writes complete at once, and those cost no watcher and no timer.
struct WatchedWrite {
    Runtime& runtime;
    Stream& stream;
    WriteOp& write;
    Duration timeout;
    WriteObserver* observer;
    std::shared_ptr<WriteWatch> watch{};

    static bool await_ready() noexcept { return false; }
    bool await_suspend(std::coroutine_handle<> waiter) {
        if (!write.await_suspend(waiter)) return false;
        watch = std::make_shared<WriteWatch>(runtime);
        runtime.spawn(watch_write(runtime, watch, stream, timeout, observer));
        return true;
    }
    [[nodiscard]] Status await_resume() const {
        if (watch) {
            watch->is_over = true;
            watch->ended.notify_all();
        }
        return write.await_resume();
    }
};

}  // namespace

uint64_t acknowledged_bytes(const Stream& stream) {
    const auto* const progress = dynamic_cast<const SendProgress*>(&stream);
    return progress == nullptr ? 0 : progress->acknowledged_bytes();
}

Task<Status> write_unless_stalled(
    Runtime& runtime, Stream& stream, Chain bytes, Duration timeout, WriteObserver* observer) {
    WriteOp write = stream.write(std::move(bytes));
    WatchedWrite watched{runtime, stream, write, timeout, observer};
    co_return co_await watched;
}

}  // namespace ottla

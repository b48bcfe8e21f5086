// SPDX-License-Identifier: Apache-2.0
// LogQueue: the way of log lines to standard error, through spdlog's bounded asynchronous queue and its thread.
//
// Invariants: `push` never waits for the output. A line that finds the queue full is dropped and counted;
// the last slots are kept for important lines. When the process exits or aborts, the queued lines are written
// first, unless the output takes none for a second. A process has one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "ottla/log.h"

namespace ottla::app {

class LogQueue {
public:
    /// `pattern`: spdlog's format of a line.
    explicit LogQueue(const std::string& pattern);
    LogQueue(const LogQueue&) = delete;
    LogQueue& operator=(const LogQueue&) = delete;
    ~LogQueue();

    /// One call at a time. False: the line was dropped.
    bool push(LogLevel level, std::string_view text, bool is_important);
    /// Whether at least half of the queue is free.
    [[nodiscard]] bool has_capacity() const;
    /// Waits for the lines that are queued now. False: the output is stuck. A signal handler may call it.
    [[nodiscard]] bool drain() const;

private:
    class Sink;
    struct Writer;

    std::shared_ptr<Sink> sink_;
    std::unique_ptr<Writer> writer_;
    std::atomic<uint64_t> pushed_{0};
};

}  // namespace ottla::app

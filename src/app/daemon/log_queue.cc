// SPDX-License-Identifier: Apache-2.0
// The one place that includes spdlog.
#include "app/daemon/log_queue.h"

#include <poll.h>
#include <spdlog/async.h>
#include <spdlog/sinks/base_sink.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <system_error>

#include "io/scheduling.h"

namespace ottla::app {

namespace {

constexpr size_t kQueuedLines = 2048;
constexpr size_t kReservedLines = 64;
constexpr int kStuckAfterMs = 1000;
constexpr int kMaxDrainMs = 5000;

/// A signal handler has no other way to its object.
std::atomic<const LogQueue*> queue_of_process{nullptr};

void drain_before_abort(int signal) {
    if (const LogQueue* const queue = queue_of_process.load()) (void)queue->drain();
    (void)std::signal(signal, SIG_DFL);
    (void)std::raise(signal);
}

spdlog::level::level_enum level_of(LogLevel level) {
    switch (level) {
        case LogLevel::debug: return spdlog::level::debug;
        case LogLevel::info: return spdlog::level::info;
        case LogLevel::warning: return spdlog::level::warn;
        case LogLevel::error: return spdlog::level::err;
    }
    return spdlog::level::err;
}

/// Its thread has all signals blocked, like every other one but the first. Null if the kernel refuses it.
std::shared_ptr<spdlog::details::thread_pool> start_pool() {
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    std::shared_ptr<spdlog::details::thread_pool> pool;
    try {
        pool = std::make_shared<spdlog::details::thread_pool>(kQueuedLines, 1, [] {
            ::pthread_setname_np(::pthread_self(), "ottla-log");
            io::schedule_as(io::ThreadKind::prompt);
        });
    } catch (const std::system_error&) {
        pool = nullptr;
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return pool;
}

}  // namespace

/// It does not use stdio, whose lock a blocked write would hold until the process ends.
class LogQueue::Sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
public:
    [[nodiscard]] uint64_t lines() const { return lines_; }

private:
    // NOLINTNEXTLINE(readability-identifier-naming): spdlog's name.
    void sink_it_(const spdlog::details::log_msg& message) override {
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        for (std::string_view rest(line.data(), line.size()); !rest.empty();) {
            const ssize_t written = ::write(STDERR_FILENO, rest.data(), rest.size());
            pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
            if (written > 0) {
                rest.remove_prefix(static_cast<size_t>(written));
            } else if (errno != EAGAIN || ::poll(&output, 1, -1) < 0) {
                break;
            }
        }
        ++lines_;
    }
    void flush_() override {}

    std::atomic<uint64_t> lines_{0};
};

struct LogQueue::Writer {
    std::shared_ptr<spdlog::details::thread_pool> pool = start_pool();
    std::shared_ptr<spdlog::logger> logger;
};

LogQueue::LogQueue(const std::string& pattern)
    : sink_(std::make_shared<Sink>()), writer_(std::make_unique<Writer>()) {
    if (writer_->pool) {
        writer_->logger = std::make_shared<spdlog::async_logger>("ottla", sink_, writer_->pool);
    } else {
        // A process that gets no thread is about to say so and exit.
        writer_->logger = std::make_shared<spdlog::logger>("ottla", sink_);
    }
    writer_->logger->set_pattern(pattern, spdlog::pattern_time_type::utc);
    writer_->logger->set_level(spdlog::level::trace);
    queue_of_process = this;
    (void)std::signal(SIGABRT, drain_before_abort);
}

LogQueue::~LogQueue() {
    queue_of_process = nullptr;
    // Destroying the pool would wait for its blocked thread.
    if (!drain()) std::ignore = writer_.release();
}

bool LogQueue::push(LogLevel level, std::string_view text, bool is_important) {
    const size_t limit = kQueuedLines - (is_important ? 0 : kReservedLines);
    if (pushed_ - sink_->lines() >= limit) return false;
    ++pushed_;
    writer_->logger->log(level_of(level), spdlog::string_view_t(text.data(), text.size()));
    return true;
}

bool LogQueue::has_capacity() const { return pushed_ - sink_->lines() <= kQueuedLines / 2; }

bool LogQueue::drain() const {
    const uint64_t end = pushed_;
    uint64_t written = sink_->lines();
    for (int waited = 0, idle = 0; written < end; ++waited, ++idle) {
        if (idle == kStuckAfterMs || waited == kMaxDrainMs) return false;
        ::poll(nullptr, 0, 1);
        const uint64_t before = std::exchange(written, sink_->lines());
        if (written != before) idle = 0;
    }
    return true;
}

}  // namespace ottla::app

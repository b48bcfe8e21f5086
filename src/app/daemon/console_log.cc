// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/console_log.h"

#include <fmt/format.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>

#include "app/daemon/log_floods.h"
#include "app/daemon/log_queue.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "base/sensitive_settings.h"
#include "base/settings/admin.h"
#include "io/io_threads.h"

namespace ottla::app {

namespace {

Instant now() { return {std::chrono::steady_clock::now().time_since_epoch()}; }

/// By LogLevel.
constexpr std::array<std::string_view, 4> kLevelNames{"debug", "info", "warn", "error"};

class ConsoleLog final : public ServerLog {
public:
    explicit ConsoleLog(const Settings& settings)
        : is_json_(settings.text(setting::kOttlaLogFormat) == "json"),
          sensitive_(settings),
          queue_(is_json_ ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})"
                          : "%Y-%m-%dT%H:%M:%S.%eZ %L %v") {
        const std::string level = settings.text(setting::kOttlaLogLevel);
        threshold_ =
            static_cast<LogLevel>(std::ranges::find(kLevelNames, level) - kLevelNames.begin());
        summing_up_ = io::start_thread("ottla-floods", io::ThreadKind::bulk,
                                       [this] { sum_up(stop_.get_token()); });
    }
    ~ConsoleLog() override {
        stop_.request_stop();
        summing_up_.join();
        put_all(floods_.end());
    }
    void write(LogLevel level, std::string_view line) override {
        const std::string text = printable(sensitive_.scrubbed(line));
        const std::scoped_lock lock(mutex_);
        if (level < threshold_) return;
        const bool was_any = floods_.is_any();
        const auto admitted = floods_.admit(now(), level, text);
        if (admitted) put({level, *admitted});
        if (!was_any && floods_.is_any()) flood_began_.notify_one();
    }
    void announce(std::string_view line) override {
        const std::scoped_lock lock(mutex_);
        put({LogLevel::info, printable(line)}, true);
    }
    void conclude(std::string_view line) override {
        const std::scoped_lock lock(mutex_);
        put_all(std::exchange(floods_, {}).end());
        put({LogLevel::info, printable(line)}, true);
    }
    bool flush() override { return queue_.drain(); }
    [[nodiscard]] uint64_t dropped_lines() const override {
        const std::scoped_lock lock(mutex_);
        return drops_;
    }
    [[nodiscard]] LogLevel threshold() const override {
        const std::scoped_lock lock(mutex_);
        return threshold_;
    }
    void set_threshold(LogLevel level) override {
        const std::scoped_lock lock(mutex_);
        threshold_ = level;
    }

private:
    bool push(const LogFloods::Line& line, bool is_important) {
        if (!is_json_) return queue_.push(line.level, line.text, is_important);
        JsonWriter members;
        members.key("level").text(kLevelNames.at(std::to_underlying(line.level)));
        members.key("message").text(line.text);
        return queue_.push(line.level, members.take(), is_important);
    }
    void put(const LogFloods::Line& line, bool is_announcement = false) {
        if (reported_drops_ != drops_ && queue_.has_capacity()) {
            const uint64_t count = drops_ - std::exchange(reported_drops_, drops_);
            push({LogLevel::warning,
                  fmt::format("dropped {} log lines, because standard error did not keep up",
                              count)},
                 true);
        }
        if (!push(line, is_announcement || line.level == LogLevel::error)) ++drops_;
    }
    void put_all(const std::vector<LogFloods::Line>& lines) {
        for (const LogFloods::Line& line : lines) put(line);
    }
    /// Sleeps as long as there is nothing to sum up.
    void sum_up(const std::stop_token& end) {
        std::unique_lock lock(mutex_);
        const auto is_any = [this] { return floods_.is_any(); };
        while (flood_began_.wait(lock, end, is_any) && !end.stop_requested()) {
            flood_began_.wait_for(lock, end, LogFloods::kWindow, [] { return false; });
            put_all(floods_.due(now()));
        }
    }

    const bool is_json_;
    const SensitiveSettings sensitive_;
    LogQueue queue_;
    mutable std::mutex mutex_;
    std::condition_variable_any flood_began_;
    LogFloods floods_;                     ///< under mutex_
    LogLevel threshold_ = LogLevel::info;  ///< under mutex_
    uint64_t drops_ = 0;                   ///< under mutex_
    uint64_t reported_drops_ = 0;          ///< under mutex_
    std::stop_source stop_;
    io::Thread summing_up_;
};

}  // namespace

std::unique_ptr<ServerLog> make_console_log(const Settings& settings) {
    return std::make_unique<ConsoleLog>(settings);
}

}  // namespace ottla::app

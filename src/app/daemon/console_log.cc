// SPDX-License-Identifier: Apache-2.0
// The one place that includes spdlog.
#include "app/daemon/console_log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>

#include "app/daemon/log_floods.h"
#include "base/java_text.h"
#include "base/json_string.h"
#include "base/printable.h"
#include "base/settings/admin.h"
#include "io/io_threads.h"

namespace ottla::app {

namespace {

spdlog::level::level_enum level_of(LogLevel level) {
    switch (level) {
        case LogLevel::debug: return spdlog::level::debug;
        case LogLevel::info: return spdlog::level::info;
        case LogLevel::warning: return spdlog::level::warn;
        case LogLevel::error: return spdlog::level::err;
    }
    return spdlog::level::err;
}

Instant now() { return {std::chrono::steady_clock::now().time_since_epoch()}; }

/// By LogLevel.
constexpr std::array<std::string_view, 4> kLevelNames{"debug", "info", "warn", "error"};

class ConsoleLog final : public ServerLog {
public:
    explicit ConsoleLog(const Settings& settings)
        : log_("ottla", std::make_shared<spdlog::sinks::stderr_sink_mt>()),
          is_json_(settings.text(setting::kOttlaLogFormat) == "json") {
        const std::string level = ascii_lower(settings.text(setting::kOttlaLogLevel));
        threshold_ =
            static_cast<LogLevel>(std::ranges::find(kLevelNames, level) - kLevelNames.begin());
        log_.set_pattern(
            is_json_ ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})" : "%Y-%m-%dT%H:%M:%S.%eZ %L %v",
            spdlog::pattern_time_type::utc);
        log_.set_level(spdlog::level::trace);  // `threshold_` decides.
        log_.flush_on(spdlog::level::trace);
        summing_up_ = io::start_thread("ottla-log", io::ThreadKind::bulk,
                                       [this] { sum_up(stop_.get_token()); });
    }
    ~ConsoleLog() override {
        stop_.request_stop();
        summing_up_.join();
        put_all(floods_.end());
    }
    void write(LogLevel level, std::string_view line) override {
        const std::string text = printable(line);
        const std::scoped_lock lock(mutex_);
        if (level < threshold_) return;
        const bool was_any = floods_.is_any();
        const auto admitted = floods_.admit(now(), level, text);
        if (admitted) put({level, *admitted});
        if (!was_any && floods_.is_any()) flood_began_.notify_one();
    }
    void announce(std::string_view line) override { put({LogLevel::info, printable(line)}); }
    void conclude(std::string_view line) override {
        const std::scoped_lock lock(mutex_);
        put_all(std::exchange(floods_, {}).end());
        announce(line);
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
    void put(const LogFloods::Line& line) {
        const std::string text = is_json_
                                     ? fmt::format(R"("level":"{}","message":{})",
                                                   kLevelNames.at(std::to_underlying(line.level)),
                                                   json_string(line.text))
                                     : line.text;
        log_.log(level_of(line.level), spdlog::string_view_t(text.data(), text.size()));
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

    spdlog::logger log_;
    const bool is_json_;
    mutable std::mutex mutex_;
    std::condition_variable_any flood_began_;
    LogFloods floods_;                       ///< under mutex_
    LogLevel threshold_ = LogLevel::info;  ///< under mutex_
    std::stop_source stop_;
    io::Thread summing_up_;
};

}  // namespace

std::unique_ptr<ServerLog> make_console_log(const Settings& settings) {
    return std::make_unique<ConsoleLog>(settings);
}

}  // namespace ottla::app

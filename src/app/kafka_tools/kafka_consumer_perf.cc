// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-perf-test: counts the keys and values that the loop of `ottla consume` reads in a group.
#include <fmt/format.h>

#include <ctime>
#include <random>

#include "app/kafka_tools/client_properties.h"
#include "app/kafka_tools/kafka_tools.h"
#include "client/offsets.h"

namespace ottla::app {
namespace consumer_perf {
namespace {

/// Local time by the numeric fields of Java's SimpleDateFormat.
std::string format_time(WallTime time, std::string_view format) {
    const std::time_t seconds = time.value() / 1000;
    std::tm local{};
    localtime_r(&seconds, &local);
    const std::pair<std::string_view, int64_t> fields[] = {
        {"yyyy", local.tm_year + 1900}, {"MM", local.tm_mon + 1}, {"dd", local.tm_mday},
        {"HH", local.tm_hour},          {"mm", local.tm_min},     {"ss", local.tm_sec},
        {"SSS", time.value() % 1000}};
    std::string text(format);
    for (const auto& [letters, value] : fields) {
        const size_t at = text.find(letters);
        if (at != std::string::npos)
            text.replace(at, letters.size(), fmt::format("{:0{}}", value, letters.size()));
    }
    std::erase(text, '\'');
    return text;
}

class ConsumerPerf final : public ConsumeLoop {
public:
    bool is_detailed = false;
    bool has_header = true;
    int64_t reporting_interval_ms = 5000;
    std::string date_format;

    Task<Status> run(Session session) override {
        runtime_ = &session.client.runtime();
        if (has_header) {
            print(
                fmt::format("{}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, "
                            "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n",
                            is_detailed ? "time, threadId" : "start.time, end.time"));
        }
        const Mark start = reported_ = mark();
        CO_TRY_STATUS(co_await ConsumeLoop::run(session));
        const Mark end = mark();
        if (end.records < *options.max_records && !is_stopped_) {
            print(fmt::format(
                "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) "
                "exceeded. You can use the --timeout option to increase the timeout.\n",
                *options.idle_timeout / std::chrono::milliseconds(1)));
        }
        if (!is_detailed)
            print(fmt::format("{}, {}, {}\n", format_time(start.time, date_format),
                              format_time(end.time, date_format), figures(start, end)));
        co_return Status();
    }

    void interrupt() override {
        is_stopped_ = true;
        ConsumeLoop::interrupt();
    }

private:
    struct Mark {
        WallTime time;
        int64_t records = 0;
        int64_t bytes = 0;
        int64_t rebalance_ms = 0;
    };

    [[nodiscard]] Mark mark() const {
        return {runtime_->wall_time(), delivered(), bytes_,
                time_in_rebalances() / std::chrono::milliseconds(1)};
    }

    /// The amounts are totals, and the rates are those between the two marks.
    static std::string figures(const Mark& from, const Mark& to) {
        constexpr double kMebibyte = 1048576;
        const int64_t elapsed_ms = to.time.value() - from.time.value();
        const int64_t rebalance_ms = to.rebalance_ms - from.rebalance_ms;
        const int64_t fetch_ms = std::max<int64_t>(elapsed_ms - rebalance_ms, 0);
        const auto rate = [](int64_t amount, int64_t ms) {
            return 1000 * static_cast<double>(amount) /
                   static_cast<double>(std::max<int64_t>(ms, 1));
        };
        const int64_t bytes = to.bytes - from.bytes;
        const int64_t records = to.records - from.records;
        return fmt::format("{:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}",
                           static_cast<double>(to.bytes) / kMebibyte,
                           rate(bytes, elapsed_ms) / kMebibyte, to.records,
                           rate(records, elapsed_ms), rebalance_ms, fetch_ms,
                           rate(bytes, fetch_ms) / kMebibyte, rate(records, fetch_ms));
    }

    Result<bool> deliver(const std::string&,
                         std::span<const client::ConsumedRecord> records) override {
        for (const client::ConsumedRecord& record : records) {
            bytes_ += (record.key ? std::ssize(*record.key) : 0) +
                      (record.value ? std::ssize(*record.value) : 0);
        }
        const Mark now = mark();
        if (!is_detailed || records.empty() ||
            now.time.value() - reported_.time.value() < reporting_interval_ms)
            return true;
        return try_print(fmt::format("{}, 0, {}\n", format_time(now.time, date_format),
                                     figures(std::exchange(reported_, now), now)));
    }

    Runtime* runtime_ = nullptr;
    int64_t bytes_ = 0;
    Mark reported_;
    bool is_stopped_ = false;
};

Result<std::unique_ptr<Command>> read_test(Arguments& arguments, const KeyValues& properties) {
    auto test = std::make_unique<ConsumerPerf>();
    ConsumeOptions& options = test->options;
    TRY_STATUS(take_subscription(arguments, properties, options));
    if (options.group.empty())
        options.group = fmt::format("perf-consumer-{}", std::random_device()() % 100'000);
    if (find_property(properties, "auto.offset.reset") == nullptr)
        options.start = client::kLogStart;
    if (arguments.flag("--from-latest")) options.start = client::kLogEnd;
    TRY(options.max_records, required_number(arguments, "--num-records", 0, INT64_MAX));
    TRY(const auto timeout, arguments.number("--timeout", 0, INT32_MAX));
    options.idle_timeout = std::chrono::milliseconds(timeout.value_or(10'000));
    TRY(const auto fetch_size, arguments.number("--fetch-size", 1, INT32_MAX));
    options.fetch_bytes = static_cast<int32_t>(fetch_size.value_or(options.fetch_bytes));
    TRY(const auto interval, arguments.number("--reporting-interval", 1, INT32_MAX));
    test->reporting_interval_ms = interval.value_or(test->reporting_interval_ms);
    TRY(test->date_format, arguments.option_or("--date-format", "yyyy-MM-dd HH:mm:ss:SSS"));
    if (format_time(WallTime{0}, test->date_format).find_first_of("GyYMLwWDdFEuaHkKhmsSzX") !=
        std::string::npos)
        return usage_error("--date-format supports only yyyy, MM, dd, HH, mm, ss and SSS");
    test->is_detailed = arguments.flag("--show-detailed-stats");
    test->has_header = !arguments.flag("--hide-header");
    // The kernel sizes the socket buffer, and Kafka ignores the threads too.
    for (const char* option : {"--socket-buffer-size", "--threads", "--num-fetch-threads"})
        TRY_STATUS(arguments.number(option, -1, INT32_MAX));
    if (arguments.flag("--print-metrics"))
        notice("--print-metrics is ignored: those are metrics of the Java client");
    return test;
}

}  // namespace
}  // namespace consumer_perf

int kafka_consumer_perf_test(Arguments arguments) {
    arguments.alias("--broker-list", "--bootstrap-server");
    arguments.alias("--consumer.config", "--command-config");
    arguments.alias("--messages", "--num-records");
    return run_kafka_client(std::move(arguments), consumer_perf::read_test, kKafkaConsumer);
}

}  // namespace ottla::app

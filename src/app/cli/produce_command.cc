// SPDX-License-Identifier: Apache-2.0
// ottla produce TOPIC: one record per line of standard input, acknowledged by all in-sync replicas.
// Reading blocks this one thread, which has nothing else to do meanwhile: everything read before
// was sent and acknowledged first.
#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <iostream>
#include <map>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "base/printable.h"
#include "client/producer.h"

namespace ottla::app {

namespace {

constexpr size_t kMaxBatchRecords = 5'000;
constexpr size_t kMaxBatchBytes = size_t{512} * 1024;

class Produce final : public Command, client::RetryObserver {
public:
    std::string topic;
    std::optional<int32_t> partition;
    std::optional<std::string> key_separator;
    Compression compression;

    Task<Status> run(Session session) override {
        client::Producer producer(session.client, {.compression = compression, .observer = this});
        CO_TRY(const auto found, co_await find_topic(session));
        const auto count = static_cast<int32_t>(found.leaders.size());
        if (partition && !found.leaders.contains(*partition)) {
            co_return fail(ErrorCode::invalid_argument,
                           fmt::format("topic {} has no partition {}: it has {}, numbered from 0",
                                       topic, *partition, count));
        }
        int64_t sent = 0;
        while (true) {
            auto by_partition = read_some(count);
            if (by_partition.empty()) break;
            std::vector<Task<Result<Offset>>> appends;
            for (auto& [index, records] : by_partition) {
                sent += static_cast<int64_t>(records.size());
                appends.push_back(
                    producer.append(topic, index, std::move(records), session.deadline()));
            }
            const auto results = co_await when_all(session.client.runtime(), std::move(appends));
            for (const auto& result : results) CO_TRY_STATUS(result);
            ++round_;
        }
        if (std::cin.bad()) {
            co_return fail(ErrorCode::io_error, fmt::format("cannot read standard input: {}",
                                                            std::strerror(read_error_)));
        }
        Rows rows{.columns = {"topic", "records"}, .rows = {{topic, sent}}};
        if (session.format == OutputFormat::json) print(render(rows, session.format));
        co_return Status{};
    }

private:
    /// Whoever waits wants to know for what: a full disk, say. A moment without a leader is not worth a word.
    void trying_again(const Error& why, Duration so_far) override {
        if (so_far < std::chrono::seconds(1) || why.code == told_) return;
        told_ = why.code;
        print_error(fmt::format("ottla: retrying: {}\n", printable(why.detail)));
    }

    /// A topic that does not exist yet is being created by the very request that asked (trap 18).
    Task<Result<client::Topic>> find_topic(Session session) {
        while (true) {
            auto found = co_await session.client.topic(topic, true, session.deadline());
            const bool wait = !found &&
                              found.error().code == ErrorCode::unknown_topic_or_partition &&
                              ++asked_ < kMaxAsks;
            if (!wait) co_return found;
            co_await session.client.runtime().sleep_for(std::chrono::milliseconds(50));
        }
    }

    std::map<int32_t, std::vector<client::RecordToSend>> read_some(int32_t partitions) {
        std::map<int32_t, std::vector<client::RecordToSend>> some;
        size_t bytes = 0;
        size_t records = 0;
        std::string line;
        while (records < kMaxBatchRecords && bytes < kMaxBatchBytes && read_line(line)) {
            ++records;
            bytes += line.size() + 32;
            client::RecordToSend record = split(std::move(line));
            const int32_t index = partition    ? *partition
                                  : record.key ? client::partition_of_key(*record.key, partitions)
                                               : round_ % partitions;
            some[index].push_back(std::move(record));
            if (std::cin.rdbuf()->in_avail() <= 0) break;  // A person types: send what is there.
        }
        return some;
    }

    /// Without its end, which is "\n" or "\r\n" as for Java.
    bool read_line(std::string& line) {
        if (!std::getline(std::cin, line)) {
            read_error_ = errno;
            return false;
        }
        if (line.ends_with('\r')) line.pop_back();
        return true;
    }

    client::RecordToSend split(std::string line) const {
        if (!key_separator) return {.key = std::nullopt, .value = std::move(line)};
        const size_t at = line.find(*key_separator);
        if (at == std::string::npos) return {.key = std::nullopt, .value = std::move(line)};
        return {.key = line.substr(0, at), .value = line.substr(at + key_separator->size())};
    }

    static constexpr int kMaxAsks = 100;
    int asked_ = 0;
    int read_error_ = 0;  ///< errno, should reading have failed
    int32_t round_ = 0;
    ErrorCode told_ = ErrorCode::none;
};

Result<Codec> parse_codec(std::string_view name) {
    if (name == "none") return Codec::none;
    if (name == "gzip") return Codec::gzip;
    if (name == "snappy") return Codec::snappy;
    if (name == "lz4") return Codec::lz4;
    if (name == "zstd") return Codec::zstd;
    return fail(ErrorCode::invalid_argument,
                fmt::format("--compression {}: must be none, gzip, snappy, lz4 or zstd", name));
}

Status read_arguments(Arguments& arguments, Produce& produce) {
    const auto topic = arguments.word();
    if (!topic) return fail(ErrorCode::invalid_argument, std::string(kProduceUsage));
    produce.topic = *topic;
    TRY(const auto partition, arguments.number("--partition", 0, 1'000'000));
    if (partition) produce.partition = static_cast<int32_t>(*partition);
    TRY(produce.key_separator, arguments.option("--key-separator"));
    TRY(const std::string codec, arguments.option_or("--compression", "none"));
    TRY(produce.compression.codec, parse_codec(codec));
    return arguments.finish();
}

}  // namespace

int produce_command(Arguments arguments) {
    const auto options = take_session_options(arguments);
    if (!options) return complain(options.error());
    Produce produce;
    const Status read = read_arguments(arguments, produce);
    if (!read) return complain(read.error());
    std::ios::sync_with_stdio(false);
    return run_session(*options, produce);
}

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// A backlog of a given size: `fill` writes it, and `consume` reads it.
#include <algorithm>
#include <functional>

#include "app/cli/cli.h"
#include "bench/load/load.h"
#include "protocol/fetch.h"
#include "protocol/produce.h"
#include "records/records.h"

namespace ottla::bench {

namespace {

constexpr Duration kBacklogTimeout = std::chrono::seconds(60);

Buffer filler_batch(Codecs& codecs, const Load& load, int64_t records, WallTime now) {
    const std::string value(static_cast<size_t>(load.record_bytes), 'v');
    BatchBuilder builder(codecs, {});
    for (int64_t i = 0; i < records; ++i) builder.append(now, std::nullopt, as_bytes(value));
    return *builder.finish();
}

Task<Status> fill(Bench& bench, client::Connection& connection, int32_t number) {
    Runtime& runtime = bench.ports.runtime;
    const Load& load = bench.load;
    const int64_t each = std::max<int64_t>(1, load.batch_bytes / load.record_bytes);
    Codecs codecs;
    for (int64_t at = number; at * each < load.records; at += load.connections * load.in_flight) {
        if (!bench.goes_on(connection))
            co_return fail(ErrorCode::request_timed_out, "--records were not written in --seconds");
        const int64_t end = std::min((at + 1) * each, load.records);
        const Buffer batch = filler_batch(codecs, load, end - at * each, runtime.wall_time());
        const auto partition = static_cast<int32_t>(at % load.partitions);
        protocol::ProduceRequest request;
        request.acks = -1;
        request.timeout_ms = 30'000;
        auto& topic = request.topic_data.emplace_back();
        topic.name = load.topic;
        topic.partition_data.push_back({.index = partition, .records = batch});
        const Instant began = runtime.now();
        auto calling = connection.call_version(std::move(request), 9, began + kBacklogTimeout);
        CO_TRY(const auto response, co_await std::move(calling));
        const auto code =
            static_cast<ErrorCode>(response.responses[0].partition_responses[0].error_code);
        if (code != ErrorCode::none)
            co_return partition_error("cannot write to", load, partition, code);
        bench.count(began);
        bench.score.bytes += static_cast<int64_t>(batch.size());
        bench.score.records += end - at * each;
    }
    co_return Status();
}

/// Partition `first` leads, so that each has its turn when a response cannot hold all.
protocol::FetchRequest consumer_request(const Load& load,
                                        const std::vector<int64_t>& offsets,
                                        size_t first) {
    protocol::FetchRequest request;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.max_bytes = 50 * 1024 * 1024;
    auto& topic = request.topics.emplace_back();
    topic.topic = load.topic;
    for (size_t i = 0; i < offsets.size(); ++i) {
        const size_t index = (first + i) % offsets.size();
        auto& partition = topic.partitions.emplace_back();
        partition.partition = static_cast<int32_t>(index);
        partition.fetch_offset = offsets[index];
        partition.partition_max_bytes = static_cast<int32_t>(load.fetch_bytes);
    }
    return request;
}

/// Counts whole batches only: one that was cut off is fetched again.
Status count_fetched(Bench& bench,
                     const protocol::FetchResponse& response,
                     std::vector<int64_t>& offsets) {
    if (response.responses.empty())
        return fail(ErrorCode::invalid_request, "a fetch response has no topic");
    for (const auto& data : response.responses[0].partitions) {
        const auto code = static_cast<ErrorCode>(data.error_code);
        if (code != ErrorCode::none)
            return partition_error("cannot read", bench.load, data.partition_index, code);
        if (!data.records) continue;
        const Buffer bytes = data.records->flatten();
        BatchCursor batches(bytes.span());
        while (batches.next() == BatchStep::batch) {
            offsets[static_cast<size_t>(data.partition_index)] =
                batches.batch().offset_end().value();
            bench.score.records += batches.batch().record_count();
            bench.score.bytes += static_cast<int64_t>(batches.batch().size());
        }
    }
    return {};
}

Task<Status> consume(Bench& bench, client::Connection& connection) {
    Runtime& runtime = bench.ports.runtime;
    CO_TRY(const auto ends,
           co_await ends_of(connection, bench.load, runtime.now() + kBacklogTimeout));
    std::vector<int64_t> offsets(ends.size(), 0);
    for (size_t sent = 0; bench.goes_on(connection); ++sent) {
        if (bench.load.once && std::ranges::equal(offsets, ends, std::ranges::greater_equal()))
            break;
        if (bench.load.records > 0 && bench.score.records >= bench.load.records) break;
        const Instant began = runtime.now();
        auto calling = connection.call_version(consumer_request(bench.load, offsets, sent), 12,
                                               began + kBacklogTimeout);
        CO_TRY(const auto response, co_await std::move(calling));
        bench.count(began);
        CO_TRY_STATUS(count_fetched(bench, response, offsets));
    }
    co_return Status();
}

Task<int> run_to_end(Bench& bench, Task<Status> loop) {
    const Status done = co_await std::move(loop);
    --bench.loops_that_read;
    co_return done ? 0 : app::complain(done.error());
}

}  // namespace

Task<int> fill_loop(Bench& bench, client::Connection& connection, int32_t number) {
    return run_to_end(bench, fill(bench, connection, number));
}

Task<int> consume_loop(Bench& bench, client::Connection& connection, int32_t /*number*/) {
    return run_to_end(bench, consume(bench, connection));
}

}  // namespace ottla::bench

// SPDX-License-Identifier: Apache-2.0
// A lean native load for any broker that speaks Kafka's protocol: so many connections, so many requests in
// flight on each, for so many seconds after a warm-up. One thread, no retries, no checks of
// checksums: what it measures is the broker. With --pid it says what the broker's process spent.
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/common/error_text.h"
#include "io/backend.h"
#include "load/load.h"

namespace ottla::bench {
namespace {

using Connections = std::vector<std::unique_ptr<client::Connection>>;

/// The leaders of a new topic are usually ready within this time, so a shorter wait is not reported.
constexpr Duration kQuietWait = std::chrono::seconds(1);

/// Until the broker leads every partition. Leadership may still move to it, so no error code is final.
Task<Status> wait_for_leadership(Runtime& runtime,
                                 client::Connection& connection,
                                 const Load& load,
                                 Instant deadline) {
    constexpr Duration kRetryInterval = std::chrono::milliseconds(20);
    const Instant quiet_end = runtime.now() + kQuietWait;
    const std::string broker = to_string(load.bootstrap[0]);
    ErrorCode reported = ErrorCode::none;
    while (true) {
        // The last request gets time for its response, which has the reason.
        const auto ends = co_await ends_of(connection, load, deadline + kQuietWait);
        if (ends) co_return Status{};
        const ErrorCode code = ends.error().code;
        const std::string why = app::error_text(ends.error());
        if (runtime.now() >= deadline || connection.has_ended()) {
            co_return fail(code, fmt::format("gave up waiting for {}: {}", broker, why));
        }
        if (runtime.now() >= quiet_end && std::exchange(reported, code) != code) {
            app::notice(fmt::format("waiting for {}, at most {} s in all (--patience): {}", broker,
                                    load.patience, why));
        }
        (void)co_await runtime.sleep_for(kRetryInterval);
    }
}

Task<Status> open_connections(Ports ports, const Load& load, int64_t count, Connections& into) {
    const Instant patience = ports.runtime.now() + std::chrono::seconds(load.patience);
    const client::ConnectionOptions options{.client_id = load.client_id};
    for (int64_t i = 0; i < count; ++i) {
        CO_TRY(auto opened,
               co_await client::Connection::open(ports, load.bootstrap[0], options, patience));
        into.push_back(std::move(opened));
    }
    CO_TRY_STATUS(co_await create_topic(*into[0], load, patience));
    CO_TRY_STATUS(co_await wait_for_leadership(ports.runtime, *into[0], load, patience));
    if (load.mode == "fetch" || load.mode == "consume" || load.mode == "share" ||
        load.mode == "fill")
        co_return Status{};
    co_return co_await write_to_all(*into[0], load, ports.runtime.wall_time(), patience);
}

std::vector<Task<int>> tasks_of(Bench& bench, const Connections& connections) {
    std::vector<Task<int>> tasks;
    tasks.push_back(referee(bench));
    if (bench.load.mode == "latency") {
        tasks.push_back(read_tail(bench, *connections[0]));
        tasks.push_back(send_at_rate(bench, *connections[1]));
        return tasks;
    }
    const auto loop = bench.load.mode == "produce"    ? produce_loop
                      : bench.load.mode == "transact" ? transact_loop
                      : bench.load.mode == "share"    ? share_loop
                      : bench.load.mode == "consume"  ? consume_loop
                      : bench.load.mode == "fill"     ? fill_loop
                                                      : fetch_loop;
    int32_t partition = 0;
    for (const auto& connection : connections) {
        for (int64_t i = 0; i < bench.load.in_flight; ++i) {
            tasks.push_back(loop(bench, *connection, partition));
            partition += bench.load.request_partitions;
        }
    }
    return tasks;
}

Task<int> run_load(Ports ports, const Load& load) {
    Connections connections;
    const int64_t count = load.mode == "latency" ? 2 : load.connections;
    Status opened = co_await open_connections(ports, load, count, connections);
    ShareGroup share;
    if (opened && load.mode == "share") {
        opened = co_await create_share_group(ports.runtime, *connections[0], load, share);
    }
    int code = opened ? 0 : app::complain(opened.error());
    if (opened && load.mode != "topic") {
        Bench bench{ports,
                    load,
                    ports.runtime.now() + std::chrono::seconds(load.warmup + load.seconds),
                    {},
                    load.connections * load.in_flight,
                    share};
        std::vector<Task<int>> tasks = tasks_of(bench, connections);
        const std::vector<int> codes = co_await when_all(ports.runtime, std::move(tasks));
        code = std::ranges::max(codes);
        for (auto& connection : connections) co_await connection->close();
        co_return code;
    }
    for (auto& connection : connections) co_await connection->close();
    co_return code;
}

}  // namespace
}  // namespace ottla::bench

int main(int argc, char** argv) {
    ottla::app::Arguments arguments(std::vector<std::string>(argv + 1, argv + argc));
    const auto load = ottla::bench::read_arguments(arguments);
    if (!load) return ottla::app::complain(load.error());
    ottla::io::Backend backend({.shards = 1});
    const ottla::Ports ports = backend.ports(ottla::ShardIndex{0});
    const bool starting = load->mode == "first" || load->mode == "reread";
    return backend.run(starting ? ottla::bench::first_record(ports, *load)
                                : ottla::bench::run_load(ports, *load));
}

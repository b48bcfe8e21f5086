// SPDX-License-Identifier: Apache-2.0
#include "features/observability/server_metrics.h"

#include <fmt/format.h>

#include "base/process_stats.h"
#include "base/sendfile_stats.h"
#include "config/node_facts.h"
#include "ottla/log.h"
#include "protocol/api_table.h"
#include "server/connection_memory.h"
#include "server/request_counters.h"

namespace ottla::admin {

namespace {

using broker::RequestClass;

struct BudgetUse {
    std::string_view name;
    size_t used;
    size_t limit;
};

struct ServerSnapshot {
    server::ApiCounts apis;
    server::TrafficCounts traffic;
    std::vector<BudgetUse> budgets;
    std::optional<LoopStats> loop;
};

Task<ServerSnapshot> snapshot_of(server::Frontend& frontend) {
    ServerSnapshot snapshot{.apis = frontend.counters().apis(),
                            .traffic = frontend.counters().total()};
    broker::ConnectionMemory& memory = frontend.memory();
    const auto add_pool = [&](std::string_view name, RequestClass of) {
        snapshot.budgets.push_back(
            {name, memory.requests(of).used(), memory.requests(of).capacity()});
    };
    const auto add_bytes = [&](std::string_view name, const broker::ClientBytes& bytes) {
        snapshot.budgets.push_back({name, bytes.held(), bytes.limit()});
    };
    add_pool("produce_requests", RequestClass::produce);
    add_pool("fetch_requests", RequestClass::fetch);
    add_pool("general_requests", RequestClass::general);
    add_pool("replication_requests", RequestClass::replication);
    add_pool("internal_requests", RequestClass::internal);
    add_bytes("receiving_produce", memory.arriving(RequestClass::produce));
    add_bytes("receiving_general", memory.arriving(RequestClass::general));
    add_bytes("receiving_from_nodes", memory.arriving(RequestClass::replication));
    add_bytes("client_responses", memory.responses(RequestClass::general));
    add_bytes("follower_responses", memory.responses(RequestClass::replication));
    if (const ProcessStats* stats = process_stats(frontend.runtime())) {
        snapshot.loop = stats->loop_stats();
    }
    co_return snapshot;
}

std::string api_label(protocol::ApiKey key) {
    return label("api", protocol::find_api(static_cast<int16_t>(key))->name);
}

/// Denials are counted from the responses, so those of the controller are included.
void add_denials(const server::ApiCounts& apis, Exposition& out) {
    constexpr std::pair<ErrorCode, std::string_view> kDenials[] = {
        {ErrorCode::topic_authorization_failed, "topic"},
        {ErrorCode::group_authorization_failed, "group"},
        {ErrorCode::cluster_authorization_failed, "cluster"},
        {ErrorCode::transactional_id_authorization_failed, "transactional_id"},
        {ErrorCode::delegation_token_authorization_failed, "delegation_token"}};
    for (const auto& [denial, resource] : kDenials) {
        uint64_t total = 0;
        for (const auto& [key, count] : apis.errors) {
            total += key.second == static_cast<int16_t>(denial) ? count : 0;
        }
        out.counter("ottla_authorization_denials_total", "Authorization errors in responses.",
                    static_cast<double>(total), label("resource", resource));
    }
}

void add_failed_logins(const broker::NodeFacts& node, server::ApiCounts& apis, Exposition& out) {
    // A series that starts at zero lets Prometheus see the first failure as an increase.
    for (const auto& [listener, protection] : node.protections) {
        if (protection->has_tls()) apis.failed_logins.try_emplace({listener, "TLS"});
        for (const std::string& mechanism : protection->sasl.mechanisms) {
            apis.failed_logins.try_emplace({listener, mechanism});
        }
    }
    for (const auto& [key, count] : apis.failed_logins) {
        out.counter("ottla_authentication_failures_total", "Failed logins and TLS handshakes.",
                    static_cast<double>(count),
                    label("listener", key.first) + "," + label("mechanism", key.second));
    }
}

void add_api_counts(const server::ApiCounts& apis, Exposition& out) {
    for (const auto& [key, count] : apis.errors) {
        const std::string_view error = name_of(static_cast<ErrorCode>(key.second));
        out.counter("ottla_request_errors_total", "Error codes in responses.",
                    static_cast<double>(count), api_label(key.first) + "," + label("error", error));
    }
    for (const auto& [api, throttling] : apis.throttling) {
        out.counter("ottla_throttled_requests_total", "Responses with a throttle time.",
                    static_cast<double>(throttling.requests), api_label(api));
        out.counter("ottla_throttle_seconds_total", "Throttle time in responses, in seconds.",
                    seconds(throttling.time), api_label(api));
    }
}

/// Unlike a sum over the topics, these do not fall when a topic is deleted.
void add_traffic(const server::TrafficCounts& traffic, Exposition& out) {
    const auto counter = [&out](std::string_view name, std::string_view help, uint64_t value) {
        out.counter(name, help, static_cast<double>(value));
    };
    counter("ottla_bytes_in_total", "Bytes that producers wrote.", traffic.bytes_in);
    counter("ottla_records_in_total", "Records that producers wrote.", traffic.records_in);
    counter("ottla_bytes_out_total", "Bytes sent to consumers.", traffic.bytes_out);
    counter("ottla_produces_total", "Partitions of Produce requests that were written.",
            traffic.produces);
    counter("ottla_fetches_total", "Partitions of consumers' Fetch requests that got records.",
            traffic.fetches);
    counter("ottla_failed_produces_total", "Rejected produces, without the routine errors.",
            traffic.failed_produces);
    counter("ottla_failed_fetches_total", "Rejected fetches, without the routine errors.",
            traffic.failed_fetches);
}

void add_loop(const std::string& shard, const LoopStats& loop, Exposition& out) {
    const std::string labels = label("shard", shard);
    out.counter("ottla_event_loop_busy_seconds_total", "Time that a shard worked, in seconds.",
                seconds(loop.busy), labels);
    out.counter("ottla_event_loop_messages_total", "Messages that a shard sent to other shards.",
                static_cast<double>(loop.messages), labels);
    out.counter("ottla_event_loop_wakeups_total", "Times that a shard ran out of work and resumed.",
                static_cast<double>(loop.wakeups), labels);
    out.counter("ottla_event_loop_stalls_total", "Times that a shard served nothing for 100 ms.",
                static_cast<double>(loop.stalls), labels);
    out.counter("ottla_event_loop_stall_seconds_total", "Duration of a shard's stalls, in seconds.",
                seconds(loop.stalled), labels);
    for (const auto& [activity, steps] : loop.long_steps) {
        const std::string named = labels + "," + label("activity", activity);
        out.counter("ottla_event_loop_long_steps_total", "Steps that took over 10 ms of CPU time.",
                    static_cast<double>(steps.count), named);
        out.gauge("ottla_event_loop_longest_step_seconds",
                  "CPU time of the longest of these steps, in seconds.", seconds(steps.longest),
                  named);
    }
}

/// With the names that Prometheus' client libraries use.
void add_process(const ProcessUsage& usage, WallTime started, Exposition& out) {
    out.counter("process_cpu_seconds_total", "User and system CPU time, in seconds.",
                seconds(usage.cpu));
    out.gauge("process_resident_memory_bytes", "Resident memory, in bytes.",
              static_cast<double>(usage.resident_bytes));
    out.gauge("process_virtual_memory_bytes", "Virtual memory, in bytes.",
              static_cast<double>(usage.virtual_bytes));
    out.gauge("process_open_fds", "Open file descriptors.",
              static_cast<double>(usage.open_descriptors));
    out.gauge("process_max_fds", "Limit of open file descriptors.",
              static_cast<double>(usage.max_descriptors));
    out.counter("ottla_disk_read_bytes_total", "Bytes that the process read from disks.",
                static_cast<double>(usage.disk_read_bytes));
    out.counter("ottla_disk_written_bytes_total", "Bytes that the process wrote to disks.",
                static_cast<double>(usage.disk_written_bytes));
    out.gauge("ottla_threads", "Threads besides the main one and the log writer.",
              static_cast<double>(usage.threads));
    out.gauge("ottla_threads_limit", "Limit of these threads.",
              static_cast<double>(usage.max_threads));
    out.counter("ottla_threads_refused_total", "Optional threads that the limit did not allow.",
                static_cast<double>(usage.refused_threads));
    out.gauge("process_start_time_seconds", "Start time of the process, in Unix seconds.",
              static_cast<double>(started.value()) / 1000);
}

void add_sendfile(const SendfileUsage& usage, Exposition& out) {
    out.gauge("ottla_sendfile_open_files", "Segment files that unsent responses refer to.",
              static_cast<double>(usage.open_files));
    out.gauge("ottla_sendfile_open_files_limit", "Limit of these files.",
              static_cast<double>(usage.max_open_files));
    out.counter("ottla_sendfile_refused_total", "Reads that were copied because of that limit.",
                static_cast<double>(usage.refused_ranges));
    out.counter("ottla_sendfile_copied_bytes_total",
                "Unsent bytes that were copied to memory because their segment was removed.",
                static_cast<double>(usage.copied_bytes));
}

}  // namespace

Task<> add_server_metrics(server::Frontend& frontend, WallTime started, Exposition& out) {
    const broker::NodeFacts& node = frontend.services().node;
    for (uint32_t shard = 0; shard < frontend.router().count_with_control(); ++shard) {
        ServerSnapshot snapshot = co_await frontend.on(ShardIndex{shard}, snapshot_of);
        add_api_counts(snapshot.apis, out);
        add_denials(snapshot.apis, out);
        add_failed_logins(node, snapshot.apis, out);
        if (node.is_broker) add_traffic(snapshot.traffic, out);
        const bool is_control = shard == frontend.router().count();
        if (snapshot.loop)
            add_loop(is_control ? "control" : std::to_string(shard), *snapshot.loop, out);
        if (is_control) continue;  // It does not use the clients' budgets.
        for (const BudgetUse& budget : snapshot.budgets) {
            out.gauge("ottla_memory_used_bytes", "Memory of a budget that is in use, in bytes.",
                      static_cast<double>(budget.used), label("budget", budget.name));
            out.gauge("ottla_memory_limit_bytes", "Size of a memory budget, in bytes.",
                      static_cast<double>(budget.limit), label("budget", budget.name));
        }
    }
    if (const ProcessStats* stats = process_stats(frontend.runtime())) {
        add_process(stats->process_usage(), started, out);
    }
    if (const auto* stats = dynamic_cast<const SendfileStats*>(&frontend.services().ports.files))
        add_sendfile(stats->sendfile_usage(), out);
    out.counter("ottla_log_lines_dropped_total",
                "Log lines dropped because standard error did not keep up.",
                static_cast<double>(frontend.services().log.dropped_lines()));
    const std::string_view roles =
        !node.is_broker ? "controller" : (node.is_controller ? "broker,controller" : "broker");
    out.gauge("ottla_node_info", "Always 1; the labels identify this node.", 1,
              fmt::format("{},node_id=\"{}\",roles=\"{}\"", label("cluster_id", node.cluster_id),
                          node.id.value(), roles));
}

}  // namespace ottla::admin

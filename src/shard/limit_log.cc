// SPDX-License-Identifier: Apache-2.0
#include "shard/limit_log.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace ottla::broker {

namespace {

constexpr Duration kLogInterval = std::chrono::minutes(1);

struct Row {
    Limit limit;
    std::string_view label;
    /// Info for back-pressure, which only slows clients down. Warning where a client is not served.
    LogLevel level;
    /// A format string; its argument is the value of the limit. Empty if the caller logs each occurrence.
    std::string_view effect;
};

using enum Limit;
using enum LogLevel;

// clang-format off
constexpr std::array<Row, kLimits> kRows = {{
    {replication_request_memory, "replication_request_memory", warning,
     "follower requests have reached their memory limit of {} bytes, so large ones wait "
     "(ottla.memory.bytes)"},
    {internal_request_memory, "internal_request_memory", warning,
     "requests from other nodes have reached their memory limit of {} bytes, so further ones wait "
     "(ottla.memory.bytes)"},
    {general_request_memory, "general_request_memory", info,
     "group, metadata and admin requests have reached their memory limit of {} bytes, so further "
     "ones wait (ottla.memory.bytes, queued.max.request.bytes)"},
    {fetch_request_memory, "fetch_request_memory", info,
     "Fetch requests have reached their memory limit of {} bytes, so large ones wait "
     "(ottla.memory.bytes, queued.max.request.bytes)"},
    {produce_request_memory, "produce_request_memory", info,
     "Produce requests in progress have reached their memory limit of {} bytes, so producers are "
     "slowed down (ottla.memory.bytes, queued.max.request.bytes)"},
    {receive_memory, "receive_memory", info,
     "partially received requests have reached their memory limit of {} bytes, so large ones are "
     "read one after another (ottla.memory.bytes, queued.max.request.bytes)"},
    {response_memory, "response_memory", info,
     "responses that clients have not read have reached their memory limit of {} bytes, so fetches "
     "return less or wait (ottla.memory.bytes)"},
    {queued_responses, "queued_responses", info,
     "a connection has more than {} bytes of unread responses, so its next request waits"},
    {requests_in_flight, "requests_in_flight", info,
     "a connection has {} requests in flight, so its next one waits (queued.max.requests)"},
    {request_size, "request_size", info, ""},
    {journal, "journal", info,
     "records arrive faster than the disk can write them, so appends wait for the journal"},
    {follower_lag, "follower_lag", info,
     "in-sync followers fall behind, so producers with acks=0 or acks=1 are slowed down"},
    {fetch_sessions, "fetch_sessions", info,
     "the fetch session cache is full at {} sessions, so consumers without one send full fetches "
     "(max.incremental.fetch.session.cache.slots, ottla.memory.bytes)"},
    {follower_fetch_sessions, "follower_fetch_sessions", warning,
     "followers have {} fetch sessions, so the least recently used one is closed"},
    {share_sessions, "share_sessions", warning,
     "this node has {} share sessions, so further share consumers are refused "
     "(group.share.max.share.sessions)"},
    {share_session_partitions, "share_session_partitions", warning,
     "a share consumer asked for more than {} partitions in one session and was refused"},
    {share_partitions, "share_partitions", warning,
     "share groups are reading {} partitions of this shard, so further ones are refused "
     "(ottla.share.max.partitions.per.shard)"},
    {share_record_locks, "share_record_locks", info,
     "a share group is {} records ahead of its oldest unacknowledged one, so its consumers wait "
     "(share.partition.max.record.locks)"},
    {share_unfinished_records, "share_unfinished_records", warning,
     "a share group has {} unfinished records in a partition, so later ones are delivered late "
     "(ottla.share.max.unfinished.records)"},
    {share_waiting_memory, "share_waiting_memory", warning,
     "waiting records fill this shard's {} bytes, so share groups get equal parts of them "
     "(ottla.share.waiting.bytes)"},
    {client_quota, "client_quota", info,
     "a client has exceeded its quota and is throttled"},
    {max_connections, "max_connections", warning,
     "there are {} connections, so new clients wait until one is closed (max.connections of the "
     "broker or of their listener)"},
    {open_files, "open_files", warning,
     "the open files limit allows {} connections, so new ones wait until one is closed "
     "(ulimit -n, ottla.open.files)"},
    {file_resources, "file_resources", warning,
     "file descriptors or kernel memory are short, so file operations wait while other files are "
     "closed (ulimit -n, ottla.open.files, fs.file-max)"},
    {producer_state, "producer_state", warning,
     "the state of idempotent producers has reached {} bytes, so the longest idle ones are "
     "dropped; a retry by one of them could be stored twice (ottla.memory.bytes)"},
    {missed_batches, "missed_batches", warning,
     "{} batches of idempotent producers were sent to partitions that this broker lacks, so the "
     "oldest are forgotten; a batch that is still in flight behind one could overtake it "
     "(ottla.memory.bytes)"},
    {coordinator_state, "coordinator_state", warning,
     "the groups or the transactional ids of this shard are near {} bytes, so new ones get "
     "COORDINATOR_NOT_AVAILABLE; delete unused groups, or raise ottla.memory.bytes"},
    {connections_per_ip, "connections_per_ip", warning,
     "an address has {} connections, so its new ones are closed (max.connections.per.ip)"},
    {connection_rate, "connection_rate", warning,
     "clients open more than {} connections a second, so new ones wait "
     "(max.connection.creation.rate of the broker or of their listener)"},
    {connection_rate_per_ip, "connection_rate_per_ip", warning,
     "an address opens more than {} connections a second, so its new ones are closed "
     "(quota connection_creation_rate)"},
    {unauthenticated_connections, "unauthenticated_connections", warning,
     "{} connections of a listener have not authenticated yet, so new ones wait or replace the oldest"},
    {provisional_connections, "provisional_connections", warning,
     "{} clients wait for a connection slot on the inter-broker listener, so the oldest is closed"},
    {controller_connections, "controller_connections", warning,
     "the controller listener has {} connections, so new ones wait or replace one that sent no request "
     "(ulimit -n, ottla.open.files)"},
    {telemetry_clients, "telemetry_clients", warning,
     "too many clients send telemetry, so the one that would expire next is forgotten"},
    {telemetry_memory, "telemetry_memory", warning,
     "client metrics exceed ottla.client.metrics.max.bytes, or half of it for one client, so "
     "some are dropped"},
    {telemetry_size, "telemetry_size", warning,
     "a push of client metrics is too large for telemetry.max.bytes={}, so it is rejected"},
    {http_connections, "http_connections", warning,
     "an HTTP listener has {} connections on a shard, so idle ones are closed "
     "(ottla.http.max.connections, ulimit -n)"},
    {http_memory, "http_memory", warning,
     "large HTTP requests or responses hold {} bytes on a shard, so further ones wait or get "
     "status 503 (ottla.memory.bytes)"},
    {http_logins, "http_logins", warning,
     "too many HTTP logins wait to be checked, so further ones get status 429"},
    {schema_memory, "schema_memory", warning,
     "the schema registry holds {} bytes, so new schemas are refused (ottla.memory.bytes)"},
    {external_logins, "external_logins", warning,
     "too many logins wait for Kerberos or saslauthd, so further ones fail"},
}};
// clang-format on

constexpr bool is_in_order() {
    for (size_t i = 0; i < kRows.size(); ++i) {
        if (static_cast<size_t>(kRows[i].limit) != i) return false;
    }
    return true;
}
static_assert(is_in_order());

}  // namespace

LimitLog::LimitLog(Runtime& runtime, Metrics& metrics, Logger& log) : runtime_(runtime), log_(log) {
    for (size_t i = 0; i < kLimits; ++i) {
        states_[i].counter = &metrics.counter("ottla_limit_reached_total",
                                              "Times that a limit delayed or refused something.",
                                              fmt::format("limit=\"{}\"", kRows[i].label));
    }
}

void LimitLog::reached(Limit limit, uint64_t value) {
    const Row& row = kRows[static_cast<size_t>(limit)];
    State& state = states_[static_cast<size_t>(limit)];
    state.counter->add();
    if (row.effect.empty()) return;
    const Instant now = runtime_.now();
    if (state.logged_at && now - *state.logged_at < kLogInterval) return;
    std::string line =
        fmt::format("limit {} reached on shard {}: ", row.label, runtime_.shard().value()) +
        fmt::format(fmt::runtime(row.effect), value);
    if (state.logged_at) {
        line += fmt::format("; {} times since it was last logged",
                            state.counter->value() - state.count_when_logged);
    }
    state.logged_at = now;
    state.count_when_logged = state.counter->value();
    log_.write(row.level, line);
}

uint64_t LimitLog::count(Limit limit) const {
    return states_[static_cast<size_t>(limit)].counter->value();
}

}  // namespace ottla::broker

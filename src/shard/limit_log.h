// SPDX-License-Identifier: Apache-2.0
// LimitLog: reports the limits that a shard reaches. Every occurrence is counted in
// `ottla_limit_reached_total{limit="..."}`. Each limit is logged at most once a minute, with its
// effect and the setting that raises it. Belongs to one shard.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "ottla/log.h"
#include "ottla/metrics.h"
#include "ottla/runtime.h"

namespace ottla::broker {

enum class Limit : uint8_t {
    replication_request_memory,
    internal_request_memory,
    general_request_memory,
    fetch_request_memory,
    produce_request_memory,
    receive_memory,
    response_memory,
    queued_responses,
    requests_in_flight,
    request_size,
    journal,
    follower_lag,
    fetch_sessions,
    follower_fetch_sessions,
    share_sessions,
    share_session_partitions,
    share_partitions,
    share_record_locks,
    share_unfinished_records,
    share_waiting_memory,
    client_quota,
    max_connections,
    open_files,
    file_resources,
    producer_state,
    missed_batches,
    coordinator_state,
    connections_per_ip,
    connection_rate,
    connection_rate_per_ip,
    unauthenticated_connections,
    provisional_connections,
    controller_connections,
    telemetry_clients,
    telemetry_memory,
    telemetry_size,
    http_connections,
    http_memory,
    http_logins,
    schema_memory,
    external_logins,
};
inline constexpr size_t kLimits = static_cast<size_t>(Limit::external_logins) + 1;

class LimitLog {
public:
    LimitLog(Runtime& runtime, Metrics& metrics, Logger& log);

    /// `value`: the limit in force, for the limits whose log line names one.
    void reached(Limit limit, uint64_t value = 0);
    [[nodiscard]] uint64_t count(Limit limit) const;

private:
    struct State {
        Counter* counter = nullptr;
        std::optional<Instant> logged_at;
        uint64_t count_when_logged = 0;
    };

    Runtime& runtime_;
    Logger& log_;
    std::array<State, kLimits> states_;
};

}  // namespace ottla::broker

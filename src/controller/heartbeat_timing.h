// SPDX-License-Identifier: Apache-2.0
// HeartbeatTiming: what a broker declares about its heartbeats, so that a controller can give it a timeout shorter than
// the session timeout (docs/adr/0103). It travels in tagged fields of every BrokerHeartbeat, which Apache Kafka and
// older versions of Ottla skip.
// pure
#pragma once

#include <algorithm>
#include <limits>
#include <optional>

#include "ottla/types.h"
#include "protocol/broker_heartbeat.h"

namespace ottla::controller {

struct HeartbeatTiming {
    /// The pause between heartbeats to a standby controller that reads the declaration.
    static constexpr Duration kStandbyInterval = std::chrono::milliseconds(400);

    /// The pause between a response of the active controller and the next heartbeat.
    Duration interval{};
    Duration round_trip{};
    /// From the loss of a connection to the first response on a new one.
    Duration reconnect{};
    /// broker.session.timeout.ms if it is set on the broker, else zero.
    Duration session_timeout{};
};

inline void declare(const HeartbeatTiming& timing, protocol::BrokerHeartbeatRequest& request) {
    const auto to_wire = [](Duration span) {
        const int64_t count = span / std::chrono::milliseconds(1);
        return static_cast<int32_t>(std::min<int64_t>(count, std::numeric_limits<int32_t>::max()));
    };
    request.ottla_interval_ms = std::max(to_wire(timing.interval), 1);
    request.ottla_round_trip_ms = to_wire(timing.round_trip);
    request.ottla_reconnect_ms = to_wire(timing.reconnect);
    request.ottla_session_timeout_ms = to_wire(timing.session_timeout);
}

/// Nothing if the broker declares no interval. Negative times count as zero.
inline std::optional<HeartbeatTiming> declared_timing(
    const protocol::BrokerHeartbeatRequest& request) {
    if (request.ottla_interval_ms <= 0) return std::nullopt;
    const auto from_wire = [](int32_t count) {
        return std::chrono::milliseconds(std::max(count, 0));
    };
    return HeartbeatTiming{.interval = from_wire(request.ottla_interval_ms),
                           .round_trip = from_wire(request.ottla_round_trip_ms),
                           .reconnect = from_wire(request.ottla_reconnect_ms),
                           .session_timeout = from_wire(request.ottla_session_timeout_ms)};
}

}  // namespace ottla::controller

// SPDX-License-Identifier: Apache-2.0
#include "server/traffic.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/api_table.h"

namespace ottla::server {

Traffic::Traffic(Metrics& metrics, const ApiTable& apis, bool is_controller_listener) {
    const std::string side = is_controller_listener ? "side=\"controllers\"" : "side=\"clients\"";
    connections_ = &metrics.gauge("ottla_connections", "Open connections.", side);
    opened_ = &metrics.counter("ottla_connections_opened_total", "Connections accepted.", side);
    closed_ = &metrics.counter("ottla_connections_closed_total", "Connections closed.", side);
    for (const ApiHandler& api : apis.rows()) {
        const auto key = static_cast<size_t>(api.key);
        const std::string labels = fmt::format(
            "api=\"{}\",{}", protocol::find_api(static_cast<int16_t>(api.key))->name, side);
        by_key_.resize(std::max(by_key_.size(), key + 1));
        by_key_[key] = {.times = &metrics.histogram(
                            "ottla_request_duration_seconds",
                            "Request latency, including the time spent waiting.", labels),
                        .received = &metrics.counter("ottla_request_bytes_total",
                                                     "Bytes received in requests.", labels),
                        .sent = &metrics.counter("ottla_response_bytes_total",
                                                 "Bytes sent in responses.", labels)};
    }
}

void Traffic::answered(const ApiHandler& api,
                       Duration took,
                       size_t asked_bytes,
                       size_t answered_bytes) {
    const auto key = static_cast<size_t>(api.key);
    // A bare SASL token comes on listeners whose table may lack it.
    if (key >= by_key_.size() || by_key_[key].times == nullptr) return;
    const Row& row = by_key_[key];
    row.times->observe(took);
    row.received->add(asked_bytes);
    row.sent->add(answered_bytes);
}

}  // namespace ottla::server

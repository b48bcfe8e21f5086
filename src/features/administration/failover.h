// SPDX-License-Identifier: Apache-2.0
// What a Metadata request waits for when a broker dies. A client asks as soon as its leader is gone, and some ask only
// once a second: they get the answer that holds after the election. Two habits of librdkafka need more (ADR 97).
#pragma once

#include <string_view>
#include <vector>

#include "server/context.h"

namespace ottla::server {

/// By client_software_name of ApiVersions: the library itself, or one of its bindings.
[[nodiscard]] inline bool is_librdkafka(std::string_view software) {
    return software.contains("rdkafka") || software.starts_with("confluent-kafka");
}

/// Returns at once unless this shard has just lost a leader that the metadata shows as live, else within 600 ms.
/// The result: brokers that the answer should list although they may be fenced (features/followers/departures.h).
Task<std::vector<BrokerId>> wait_for_election(Context context);

}  // namespace ottla::server

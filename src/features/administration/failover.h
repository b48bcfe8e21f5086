// SPDX-License-Identifier: Apache-2.0
// What a Metadata request waits for when a broker dies. A client asks as soon as its leader is gone, and some ask only
// once a second: they get the answer that holds after the election. Two habits of librdkafka need more (ADR 97).
#pragma once

#include <vector>

#include "features/administration/apis.h"

namespace ottla::server {

/// Returns at once unless this shard has just lost a leader that the metadata shows as live, else within 600 ms.
/// The result: brokers that the answer should list although they may be fenced (features/followers/departures.h).
Task<std::vector<BrokerId>> wait_for_election(AdminContext context);

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// Makes a node look like the least capable source of a mirror. It offers the API versions of Kafka 0.11
// and Fetch 4, so there are no topic ids, leader epochs, sessions or log start offsets. Like a broker
// with a storage format of its own, it cuts the batches anew for each response.
#pragma once

#include <cstdint>

#include "tests/sim/machine.h"

namespace ottla::sim {

inline constexpr uint16_t kGatewayPort = 9094;

/// Shared by all gateways of a run.
struct GatewayFaults {
    /// Every other response lacks its end.
    bool truncates = false;
    /// How many more fetches get a wrong CRC. A third one may stop a partition.
    int wrong_checksums = 2;
};

/// For the node on the same machine. `faults` outlives the process.
void start_gateway(Process& process, GatewayFaults& faults);

}  // namespace ottla::sim

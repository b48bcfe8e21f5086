// SPDX-License-Identifier: Apache-2.0
// A broker that behaves towards the controllers as Apache Kafka's does, and hosts nothing. It declares no timing, sends
// a heartbeat every two seconds, keeps one connection, and after an error closes it and tries the next controller. So
// standby controllers get stray heartbeats from it. Its listener accepts connections.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/machine.h"

namespace ottla::sim {

void start_kafka_paced_broker(Process& process,
                              int32_t id,
                              std::string cluster_id,
                              std::vector<Endpoint> controllers,
                              std::string sasl_password = {});

}  // namespace ottla::sim

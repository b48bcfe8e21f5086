// SPDX-License-Identifier: Apache-2.0
// One broker of a ClusterWorld (ottla/broker.h, unchanged) and the machine that it has for itself. A broker that
// ends by itself (its disk failed, it never found the others) is started again after a moment, as a supervisor
// would.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ottla/log.h"
#include "tests/sim/machine.h"

namespace ottla::sim {

class ClusterWorld;

class BrokerNode final : public Logger {
public:
    BrokerNode(ClusterWorld& cluster, int32_t id, std::string host);
    ~BrokerNode() override { process.kill(); }
    BrokerNode(const BrokerNode&) = delete;
    BrokerNode& operator=(const BrokerNode&) = delete;

    /// Boots with another number of shards each time.
    void start();
    /// A clean stop; the process ends when it is done. More than 30 s is a failure.
    void stop();
    /// Begins a clean stop and comes back; false when the broker does not serve.
    bool begin_stop();
    /// Between two events: buries a broker that has ended, and sees to it that it comes back.
    void look();
    /// The machine dies and gets an empty disk; the next starts give the old directories up, as an operator would.
    void replace_disk();
    [[nodiscard]] bool is_serving() const;
    void write(LogLevel level, std::string_view line) override;

    const int32_t id;
    const std::string host;
    Machine& machine;
    Process& process;
    bool has_served = false;                    ///< in any of its lives
    std::vector<std::string> lost_directories;  ///< by directory.id
    /// These come last, so they override those of the cluster.
    std::vector<std::pair<std::string, std::string>> own_settings;

private:
    ClusterWorld& cluster_;
    Duration stopping_since_{};
};

}  // namespace ottla::sim

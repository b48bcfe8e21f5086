// SPDX-License-Identifier: Apache-2.0
// BalancerWatch: runs a cluster's balancer through its duties, and checks it against the committed metadata:
//
//  1. The end of a move takes no ISR below min ISR, and no move puts more replicas of a partition into one rack.
//  2. No replica is replaced long before the repair delay has passed.
//  3. A quiet cluster stops moving, and a rolling restart moves nothing.
//  4. A lost broker and a decommissioned one are emptied, although the controller fails meanwhile.
#pragma once

#include <cstdint>
#include <map>

#include "metadata/balancer_state.h"
#include "tests/sim/cluster_world.h"

namespace ottla::sim {

class BalancerWatch {
public:
    static constexpr std::chrono::milliseconds kRepairDelay{9000};
    /// For a series of throttled moves, whose new replicas are out of sync meanwhile.
    static constexpr std::chrono::seconds kMovesTimeout{300};

    /// Six brokers, and a balancer in mode full with short delays.
    static void configure(ClusterOptions& options);
    explicit BalancerWatch(ClusterWorld& cluster);

    void expect_rest();
    void restart_all();
    /// Broker 6 is killed for good, and broker 5 decommissioned and stopped.
    void shrink();

private:
    void on_batch();
    void check_start(const metadata::BalancerMove& move, const metadata::MetadataImage& after);
    void check_end(const metadata::BalancerMove& move, const metadata::MetadataImage& after);
    template <class Condition>
    void run_until(const char* what, Condition condition);
    [[nodiscard]] bool has_replicas(int32_t broker) const;

    ClusterWorld& cluster_;
    metadata::MetadataImage image_;
    std::map<BrokerId, Duration> down_since_;
    uint64_t started_ = 0;
    Duration last_change_{};
};

}  // namespace ottla::sim

// SPDX-License-Identifier: Apache-2.0
// ClockWatch: requests the clocks of the other voters (controller/clocks.h), and reports skew in the
// log and the metrics. It belongs to the control shard.
#pragma once

#include <vector>

#include "node/quorum/quorum_member.h"
#include "ottla/metrics.h"

namespace ottla::node {

class ClockWatch {
public:
    /// `applied` is notified when the metadata changes, and when the node stops.
    ClockWatch(Lifecycle& lifecycle, QuorumMember& quorum, Event& applied, Metrics& metrics);

    /// Until the node stops.
    Task<> run();

private:
    [[nodiscard]] std::vector<BrokerId> other_voters() const;
    Task<Status> request_clock(BrokerId voter);
    void report();

    Lifecycle& lifecycle_;
    QuorumMember& quorum_;
    Event& applied_;
    Gauge& skew_;
    Gauge& skewed_node_;
    Instant next_warning_;
};

}  // namespace ottla::node

// SPDX-License-Identifier: Apache-2.0
// QuorumMetrics: what one node has seen of the elections of the metadata quorum. pure
#pragma once

#include <optional>

#include "ottla/metrics.h"
#include "ottla/types.h"

namespace ottla::node {

class QuorumMetrics {
public:
    explicit QuorumMetrics(Metrics& metrics)
        : vote_(
              metrics.gauge("ottla_quorum_vote",
                            "The node that this one voted for in the last election; -1 if none.")),
          elections_(metrics.histogram("ottla_quorum_election_duration_seconds",
                                       "Time for which this node knew no active controller.")) {
        vote_.set(kNoBroker.value());
    }

    /// `active` is kNoBroker while there is none.
    void controller_changed(BrokerId active, BrokerId vote, Instant now) {
        vote_.set(vote.value());
        if (active == kNoBroker) {
            lost_at_ = lost_at_.value_or(now);
        } else if (lost_at_) {
            elections_.observe(now - *lost_at_);
            lost_at_.reset();
        }
    }

private:
    Gauge& vote_;
    Histogram& elections_;
    std::optional<Instant> lost_at_;
};

}  // namespace ottla::node

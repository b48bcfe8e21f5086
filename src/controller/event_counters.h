// SPDX-License-Identifier: Apache-2.0
// EventCounters: the fencings and leader elections that a node committed as the active controller. Each event is counted
// on one node, and a replay of the log counts nothing. pure
#pragma once

#include "controller/decision.h"
#include "metadata/delta.h"
#include "ottla/metrics.h"

namespace ottla::controller {

class EventCounters {
public:
    explicit EventCounters(Metrics& metrics);

    void count(const metadata::MetadataImage& before,
               const metadata::MetadataImage& after,
               const metadata::MetadataChanges& changes);
    /// The causes are not in the metadata, so they are counted when a decision is proposed.
    void count(const Changes& changes);

private:
    Counter& counter_of(ElectionOutcome outcome, Cause cause);

    Metrics& metrics_;
    std::map<std::pair<ElectionOutcome, Cause>, Counter*> by_cause_;
    Counter& fencings_;
    Counter& elections_;
    Counter& unclean_elections_;
};

/// Whether the change elected a leader that may lack acknowledged records.
bool is_unclean_election(const metadata::Partition& before, const metadata::Partition& after);

}  // namespace ottla::controller

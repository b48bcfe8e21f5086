// SPDX-License-Identifier: Apache-2.0
// ClusterView: what the metadata says about the health of the cluster, and of one node in it. Counted topic by
// topic, so that who looks at 100,000 partitions can let others run in between.
//
// A node may be followed by the next one in a rolling restart when all its replicas are in sync: `behind` is
// empty. One that is only being added by a reassignment does not count: no partition relies on it yet. pure
#pragma once

#include <set>

#include "health/partitions.h"
#include "metadata/delta.h"

namespace ottla::admin {

struct ClusterView {
    health::PartitionCounts partitions;
    int64_t replicas = 0;  ///< of this node
    health::Tally behind;  ///< of them, those that are not in sync
    /// The brokers of which the same is true for some replica.
    std::set<BrokerId> lagging_brokers;
    int64_t led_under_replicated = 0;
    /// Partitions of the cluster that their first replica does not lead.
    int64_t non_preferred_leaders = 0;

    /// `unreachable`: the brokers that do not respond.
    void count(const metadata::Topic& topic,
               BrokerId self,
               size_t min_in_sync = 1,
               const std::set<int32_t>& unreachable = {});
};

/// Changes of in-sync replicas in partitions that `self` leads.
struct IsrChanges {
    uint64_t shrinks = 0;
    uint64_t expands = 0;
};
IsrChanges isr_changes(const metadata::MetadataChanges& changes, BrokerId self);

}  // namespace ottla::admin

// SPDX-License-Identifier: Apache-2.0
// ClusterView: what the metadata says about the health of the cluster, and of one node in it. Counted topic by
// topic, so that who looks at 100,000 partitions can let others run in between.
//
// A node may be followed by the next one in a rolling restart when all its replicas are in sync: `behind` is
// empty. One that is only being added by a reassignment does not count: no partition relies on it yet. pure
#pragma once

#include <string>
#include <vector>

#include "metadata/delta.h"

namespace ottla::admin {

struct ClusterView {
    static constexpr size_t kMostNamed = 3;

    int64_t partitions = 0;
    int64_t offline = 0;           ///< without a leader
    int64_t under_replicated = 0;  ///< fewer in sync than there are replicas
    int64_t reassigning = 0;
    int64_t replicas = 0;            ///< of this node
    int64_t behind = 0;              ///< of them, those that are not in sync
    std::vector<std::string> named;  ///< some of those: "topic-partition"

    void count(const metadata::Topic& topic, BrokerId self);
};

/// Changes of in-sync replicas in partitions that `self` leads.
struct IsrChanges {
    uint64_t shrinks = 0;
    uint64_t expands = 0;
};
IsrChanges isr_changes(const metadata::MetadataChanges& changes, BrokerId self);

}  // namespace ottla::admin

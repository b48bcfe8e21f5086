// SPDX-License-Identifier: Apache-2.0
// What consumers of the classic protocol put into JoinGroup and SyncGroup for each other: an int16 version and a
// body. Coordinators read it where a group changes its protocol, and to know which topics it reads.
// Errors: malformed, for what no consumer wrote.
// pure
#pragma once

#include "features/groups/cluster_facts.h"
#include "features/groups/consumer/consumer_group.h"
#include "protocol/consumer_protocol.h"

namespace ottla::coordinator {

struct Subscription {
    int16_t version = 0;
    protocol::ConsumerProtocolSubscription value;
};
Result<Subscription> read_subscription(const Buffer& metadata);
/// Nothing at all is nothing assigned.
Result<protocol::ConsumerProtocolAssignment> read_assignment(const Buffer& assignment);
/// As a member reads it whose subscription has that version.
Buffer write_assignment(int16_t version, const Assignment& assignment, const ClusterFacts& cluster);

/// By id; topics that are gone are left out.
template <class Topics>
Assignment by_id(const Topics& topics, const ClusterFacts& cluster) {
    Assignment assignment;
    for (const auto& one : topics) {
        const metadata::TopicPtr topic = cluster.topic(one.topic);
        if (!topic || one.partitions.empty()) continue;
        assignment[topic->id].insert(one.partitions.begin(), one.partitions.end());
    }
    return assignment;
}

}  // namespace ottla::coordinator

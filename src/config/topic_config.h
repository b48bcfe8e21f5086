// SPDX-License-Identifier: Apache-2.0
// From a topic's settings (its overrides, the broker's defaults) to what a partition acts on. pure
#pragma once

#include "ottla/settings.h"
#include "replication/partition.h"

namespace ottla::broker {

/// `settings`: those that act on this node (metadata/effective_settings.h).
replication::PartitionConfig partition_config(const Settings& settings,
                                              const TopicOverrides& overrides);
/// `replicas`: the value of leader.replication.throttled.replicas, or of its twin for followers.
bool is_throttled(std::string_view replicas, PartitionIndex partition, BrokerId broker);
/// Whether this replica is throttled, as leader and as follower (replication_rates.h).
void set_throttles(replication::PartitionConfig& config,
                   const TopicOverrides& overrides,
                   PartitionIndex partition,
                   BrokerId self);

/// Does the topic itself ask for acknowledgements before the sync? Only an explicit "never flush by
/// count" does. The broker's log.flush.interval.messages never does: configurations that spell out
/// Kafka's default would lose records in a power cut, and nobody asked for that. Nor does a topic
/// that spells out the default of flush.ms too: consoles copy a topic with every setting that it shows.
bool is_relaxed(const TopicOverrides& overrides);

/// Names that only coordinators write (trap 40).
bool is_internal_topic(std::string_view name);

}  // namespace ottla::broker

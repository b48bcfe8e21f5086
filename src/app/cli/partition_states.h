// SPDX-License-Identifier: Apache-2.0
// The state of partitions for the rules of health/partitions.h, as a client finds it. A Metadata
// response alone cannot tell a replica that has failed from one that a reassignment is adding.
#pragma once

#include <span>

#include "app/cli/move_progress.h"
#include "health/partitions.h"
#include "health/survey.h"
#include "protocol/metadata.h"

namespace ottla::app {

using TopicMetadata = protocol::MetadataResponse::MetadataResponseTopic;
using PartitionMetadata = protocol::MetadataResponse::MetadataResponsePartition;

/// The reassignments in progress. It asks only if one of `topics` has a replica outside its ISR, and finds
/// none without an active controller or the ACL Describe on the cluster.
Task<Reassignments> find_reassignments(Session session, std::span<const TopicMetadata> topics);
/// Empty if the partition is not being reassigned.
Reassignment reassignment_of(const TopicMetadata& topic,
                             const PartitionMetadata& partition,
                             const Reassignments& moves);
health::PartitionState partition_state(const TopicMetadata& topic,
                                       const PartitionMetadata& partition,
                                       const Reassignments& moves);
/// That of its first partition.
size_t replication_factor(const TopicMetadata& topic, const Reassignments& moves);

/// All partitions that the user may describe, as the best informed node of `survey` knows them.
Task<Result<health::PartitionCounts>> count_partitions(Session session,
                                                       const health::Survey& survey);

}  // namespace ottla::app

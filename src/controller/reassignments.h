// SPDX-License-Identifier: Apache-2.0
// Partitions on their way to other brokers (KIP-455, KIP-860). A reassignment says which replicas a partition
// shall have; those that are new are `adding` until they are in sync, and then those that go are `removing` no
// longer but gone (controller/elections.h). One that asks for what is there changes nothing; null cancels.
// pure
#pragma once

#include "controller/decision.h"
#include "controller/elections.h"
#include "ottla/result.h"
#include "protocol/alter_partition_reassignments.h"
#include "protocol/list_partition_reassignments.h"

namespace ottla::controller {

/// The partition as it was before its reassignment.
Result<PartitionGoal> cancellation_goal(const ElectionView& view,
                                        const metadata::Topic& topic,
                                        PartitionIndex index,
                                        const metadata::Partition& partition);

Decision<protocol::AlterPartitionReassignmentsResponse> alter_partition_reassignments(
    const ElectionView& view, const protocol::AlterPartitionReassignmentsRequest& request);

/// Without a list: all that are under way.
Decision<protocol::ListPartitionReassignmentsResponse> list_partition_reassignments(
    const metadata::MetadataImage& image,
    const protocol::ListPartitionReassignmentsRequest& request);

}  // namespace ottla::controller

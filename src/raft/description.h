// SPDX-License-Identifier: Apache-2.0
// What DescribeQuorum reports the metadata quorum (KIP-595, KIP-836, KIP-853), as its leader sees it.
// pure
#pragma once

#include "protocol/describe_quorum.h"
#include "raft/raft.h"

namespace ottla::raft {

/// `now` is when the leader itself is caught up, `idle` the time since `raft` was last told the time.
/// The only partition there is is __cluster_metadata-0.
protocol::DescribeQuorumResponse describe_quorum(const Raft& raft,
                                                 const protocol::DescribeQuorumRequest& request,
                                                 WallTime now,
                                                 Duration idle = {});

}  // namespace ottla::raft

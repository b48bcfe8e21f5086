// SPDX-License-Identifier: Apache-2.0
// A coordinator that cannot load its partition, whose groups or transactions are therefore unavailable.
// pure
#pragma once

#include <string>

#include "ottla/types.h"
#include "protocol/describe_cluster.h"

namespace ottla::health {

struct FailedCoordinator {
    TopicPartition partition;
    /// The load has got no further than this offset.
    Offset offset;
    std::string reason;
    /// If it is false, the log could not be read at all.
    bool is_malformed_record = false;
};

protocol::DescribeClusterResponse::OttlaCondition judge_coordinator(
    const FailedCoordinator& failed);

}  // namespace ottla::health

// SPDX-License-Identifier: Apache-2.0
// This broker's busiest clients, for DescribeCluster. With Describe on the cluster the caller sees all of them, and
// otherwise those of its own principal. A topic is named only to a caller that may describe it.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/describe_cluster.h"
#include "server/context.h"

namespace ottla::server {

/// Unless `topic` is empty, only its clients, with their bytes in it.
Task<Result<protocol::DescribeClusterResponse>> describe_clients(Context context,
                                                                 std::string topic,
                                                                 int32_t limit);

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// ConsoleCallServer: runs a call of the web console that another node forwards for its user. Implemented by
// features/console. The call travels in a tagged field of DescribeCluster, which other brokers ignore.
#pragma once

#include "ottla/task.h"
#include "protocol/describe_cluster.h"

namespace ottla::broker {

using ConsoleCall = protocol::DescribeClusterRequest::ConsoleCall;
using ConsoleResult = protocol::DescribeClusterResponse::ConsoleResult;

class ConsoleCallServer {
public:
    /// The sender was authorized as a node of this cluster.
    virtual Task<ConsoleResult> serve_forwarded(ConsoleCall call) = 0;

protected:
    ~ConsoleCallServer() = default;
};

}  // namespace ottla::broker

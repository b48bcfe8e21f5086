// SPDX-License-Identifier: Apache-2.0
// The id of the cluster that a new node joins: its controllers say it (DescribeCluster on their listeners, KIP-919).
// Nothing is formatted before, and however long it takes, the node founds no cluster of its own.
#pragma once

#include <string>
#include <vector>

#include "client/connection.h"
#include "node/lifecycle/patience.h"
#include "ottla/ports.h"

namespace ottla::node {

/// Asks one after the other until one knows. Controllers tell only who may ALTER the cluster: others go by `configured`,
/// which the quorum checks with every request. cancelled when the node stops.
Task<Result<std::string>> learn_cluster_id(Ports ports,
                                           std::vector<Endpoint> controllers,
                                           client::ConnectionOptions options,
                                           std::optional<std::string> configured,
                                           Patience& patience);

}  // namespace ottla::node

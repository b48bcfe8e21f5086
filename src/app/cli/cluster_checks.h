// SPDX-License-Identifier: Apache-2.0
// What `ottla cluster health` looks at, from the answers that any broker gives: who leads the metadata quorum and who
// follows it, which brokers are there, which partitions have no leader or too few copies.
// pure
#pragma once

#include <string>
#include <vector>

#include "protocol/describe_cluster.h"
#include "protocol/describe_quorum.h"
#include "protocol/metadata.h"

namespace ottla::app {

enum class Verdict : uint8_t {
    good,
    weak,   ///< everything is served, and the next failure may be one too many
    broken  ///< somebody is not served
};
std::string_view name_of(Verdict verdict);

struct Check {
    std::string what;
    Verdict verdict = Verdict::good;
    std::string why;
};

Check check_controller(const protocol::DescribeQuorumResponse::PartitionData& quorum);
/// Voters that have not followed for some seconds; without a majority nothing can change.
Check check_voters(const protocol::DescribeQuorumResponse::PartitionData& quorum);
Check check_brokers(const protocol::DescribeClusterResponse& cluster);
Check check_leaders(const protocol::MetadataResponse& metadata);
Check check_replicas(const protocol::MetadataResponse& metadata);

}  // namespace ottla::app

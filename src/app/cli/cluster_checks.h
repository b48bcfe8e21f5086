// SPDX-License-Identifier: Apache-2.0
// What `ottla cluster health` looks at, from the answers that any broker gives: who leads the metadata quorum and who
// follows it, which brokers are there, which partitions have no leader or too few copies.
// pure
#pragma once

#include <string>
#include <vector>

#include "app/cli/survey.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_quorum.h"
#include "protocol/metadata.h"

namespace ottla::app {

enum class Verdict : uint8_t {
    good,
    weak,    ///< everything is served, and the next failure may be one too many
    broken,  ///< somebody is not served
    unknown  ///< what is known may be stale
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

/// The leader's clock, in milliseconds.
int64_t leader_time(const protocol::DescribeQuorumResponse::PartitionData& quorum);
/// A voter has not fetched since `since`, but is not overdue yet: it may have just failed.
bool has_unconfirmed_voter(const protocol::DescribeQuorumResponse::PartitionData& quorum,
                           int64_t since);
/// That voter or observer has fetched lately.
bool is_following(const protocol::DescribeQuorumResponse::PartitionData& quorum, int32_t node);
/// Brokers that do not respond at their advertised addresses, and addresses that nodes have found wrong themselves.
/// `quorum` tells which fenced brokers are running; it may be null.
Check check_addresses(const Survey& survey,
                      const protocol::DescribeQuorumResponse::PartitionData* quorum);
/// What stands for the five checks above when no active controller responds. `why` is the reason.
std::vector<Check> checks_without_controller(const Survey& survey,
                                             const protocol::MetadataResponse& metadata,
                                             std::string why);
/// Says which nodes report a lost quorum, and what to do.
std::string describe_lost_quorum(const Survey& survey);

}  // namespace ottla::app

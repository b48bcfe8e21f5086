// SPDX-License-Identifier: Apache-2.0
// The health of a cluster. `ottla cluster health`, `ottla doctor`, the console and the metrics each
// gather a ClusterState and show what `assess` makes of it; none has a rule of its own.
//
// Invariants: an assessment always has the same checks in the same order. Without an active
// controller, no check that rests on the metadata is good. pure
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "health/node.h"
#include "health/partitions.h"
#include "health/survey.h"
#include "protocol/describe_quorum.h"

namespace ottla::health {

using Quorum = protocol::DescribeQuorumResponse::PartitionData;

struct ClusterState {
    Survey survey;
    /// Nothing if the active controller was not asked.
    std::optional<Result<Quorum>> quorum;
    PartitionCounts partitions;

    /// Null unless the active controller has described it.
    [[nodiscard]] const Quorum* known_quorum() const {
        return quorum && *quorum ? &**quorum : nullptr;
    }
};

struct Check {
    std::string what;
    Verdict verdict = Verdict::good;
    std::string why;
    /// A headline without the names of topics or hosts. Empty if another check or a condition says it all.
    std::string title;
    std::string advice;
};

struct Assessment {
    /// controller, voters, brokers, leaders, replicas, addresses and nodes.
    std::vector<Check> checks;
    /// Those of all nodes, and warnings about the cluster.
    std::vector<Condition> conditions;

    /// The worst verdict; `unknown` only if no check has failed.
    [[nodiscard]] Verdict verdict() const;
};

Assessment assess(const ClusterState& state);
std::string_view verdict_name(Verdict verdict);

/// Without a majority of voters that follow the leader, the metadata cannot change.
Check check_voters(const Quorum& quorum);
/// The voters that have not followed the leader for some seconds.
std::vector<int32_t> lagging_voters(const Quorum& quorum);
/// The commands that take a node out of the quorum.
std::string how_to_remove_voter(int32_t voter);
/// The leader's clock, in milliseconds.
int64_t leader_time(const Quorum& quorum);
/// A voter has not fetched since `since`, but is not overdue yet: it may have just failed.
bool has_unconfirmed_voter(const Quorum& quorum, int64_t since);
/// That voter or observer has fetched lately.
bool is_following(const Quorum& quorum, int32_t node);
/// Says which node reports a lost quorum, and what to do.
std::string describe_lost_quorum(const Survey& survey);

}  // namespace ottla::health

// SPDX-License-Identifier: Apache-2.0
#include "app/cli/cluster_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace ottla::app {

namespace {

using Quorum = protocol::DescribeQuorumResponse::PartitionData;
using TopicPartition = protocol::MetadataResponse::MetadataResponsePartition;

constexpr int64_t kSilentMs = 10'000;
constexpr size_t kMostNamed = 3;

/// The first few, and that there are more.
std::string named(const std::vector<std::string>& names) {
    const auto shown = std::span(names).first(std::min(names.size(), kMostNamed));
    return fmt::format("{}{}", fmt::join(shown, ", "), names.size() > kMostNamed ? ", ..." : "");
}

template <class Matches>
std::vector<std::string> partitions_where(const protocol::MetadataResponse& metadata,
                                          Matches matches) {
    std::vector<std::string> found;
    for (const auto& topic : metadata.topics) {
        for (const TopicPartition& partition : topic.partitions) {
            if (matches(partition)) {
                found.push_back(
                    fmt::format("{}-{}", topic.name.value_or("?"), partition.partition_index));
            }
        }
    }
    return found;
}

}  // namespace

std::string_view name_of(Verdict verdict) {
    switch (verdict) {
        case Verdict::good: return "good";
        case Verdict::weak: return "weak";
        case Verdict::broken: return "broken";
    }
    return "?";
}

Check check_controller(const Quorum& quorum) {
    if (quorum.leader_id < 0)
        return {"controller", Verdict::broken, "the metadata quorum has no leader"};
    return {"controller", Verdict::good,
            fmt::format("node {} is the active controller in epoch {}", quorum.leader_id,
                        quorum.leader_epoch)};
}

Check check_voters(const Quorum& quorum) {
    int64_t now = -1;  // As the leader's clock has it.
    for (const auto& voter : quorum.current_voters) now = std::max(now, voter.last_fetch_timestamp);
    std::vector<std::string> silent;
    for (const auto& voter : quorum.current_voters) {
        const bool follows = now < 0 || voter.replica_id == quorum.leader_id ||
                             now - voter.last_caught_up_timestamp < kSilentMs;
        if (!follows) silent.push_back(std::to_string(voter.replica_id));
    }
    const size_t all = quorum.current_voters.size();
    const std::string counted = fmt::format("{} of {} are caught up", all - silent.size(), all);
    if (silent.empty()) return {"voters", Verdict::good, counted};
    const bool has_majority = (all - silent.size()) * 2 > all;
    return {"voters", has_majority ? Verdict::weak : Verdict::broken,
            fmt::format("{}; lagging or down: {}", counted, named(silent))};
}

Check check_brokers(const protocol::DescribeClusterResponse& cluster) {
    std::vector<std::string> fenced;
    for (const auto& broker : cluster.brokers) {
        if (broker.is_fenced) fenced.push_back(std::to_string(broker.broker_id));
    }
    const size_t all = cluster.brokers.size();
    const std::string counted = fmt::format("{} of {} are live", all - fenced.size(), all);
    if (fenced.empty()) return {"brokers", Verdict::good, counted};
    return {"brokers", Verdict::weak, fmt::format("{}; fenced: {}", counted, named(fenced))};
}

Check check_leaders(const protocol::MetadataResponse& metadata) {
    const auto orphans =
        partitions_where(metadata, [](const TopicPartition& one) { return one.leader_id < 0; });
    if (orphans.empty()) return {"leaders", Verdict::good, "every partition has a leader"};
    return {"leaders", Verdict::broken,
            fmt::format("{} partitions have no leader: {}", orphans.size(), named(orphans))};
}

Check check_replicas(const protocol::MetadataResponse& metadata) {
    const auto weak = partitions_where(metadata, [](const TopicPartition& one) {
        return one.isr_nodes.size() < one.replica_nodes.size();
    });
    if (weak.empty()) return {"replicas", Verdict::good, "all replicas are in sync"};
    return {"replicas", Verdict::weak,
            fmt::format("{} partitions are under-replicated: {}", weak.size(), named(weak))};
}

}  // namespace ottla::app

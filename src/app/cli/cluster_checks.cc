// SPDX-License-Identifier: Apache-2.0
#include "app/cli/cluster_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace ottla::app {

namespace {

using Quorum = protocol::DescribeQuorumResponse::PartitionData;
using PartitionMetadata = protocol::MetadataResponse::MetadataResponsePartition;

constexpr int64_t kSilentMs = 10'000;
/// Ottla's voters fetch three times a second, Apache Kafka's twice.
constexpr int64_t kFetchOverdueMs = 2500;
constexpr int64_t kRoundingMs = 5;
constexpr size_t kMostNamed = 3;

/// The first few, and that there are more.
std::string named(const std::vector<std::string>& names, std::string_view separator = ", ") {
    const auto shown = std::span(names).first(std::min(names.size(), kMostNamed));
    if (shown.size() == names.size()) return fmt::format("{}", fmt::join(shown, separator));
    return fmt::format("{}{}...", fmt::join(shown, separator), separator);
}

template <class Matches>
std::vector<std::string> partitions_where(const protocol::MetadataResponse& metadata,
                                          Matches matches) {
    std::vector<std::string> found;
    for (const auto& topic : metadata.topics) {
        for (const PartitionMetadata& partition : topic.partitions) {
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
        case Verdict::unknown: return "unknown";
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

int64_t leader_time(const Quorum& quorum) {
    int64_t now = -1;
    for (const auto& voter : quorum.current_voters) now = std::max(now, voter.last_fetch_timestamp);
    return now;
}

bool has_unconfirmed_voter(const Quorum& quorum, int64_t since) {
    const int64_t now = leader_time(quorum);
    return now >= 0 && std::ranges::any_of(quorum.current_voters, [&](const auto& voter) {
               return voter.replica_id != quorum.leader_id &&
                      voter.last_fetch_timestamp <= since + kRoundingMs &&
                      now - voter.last_fetch_timestamp < kFetchOverdueMs;
           });
}

Check check_voters(const Quorum& quorum) {
    const int64_t now = leader_time(quorum);
    std::vector<std::string> silent;
    for (const auto& voter : quorum.current_voters) {
        const bool follows = now < 0 || voter.replica_id == quorum.leader_id ||
                             (now - voter.last_caught_up_timestamp < kSilentMs &&
                              now - voter.last_fetch_timestamp < kFetchOverdueMs);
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
        partitions_where(metadata, [](const PartitionMetadata& one) { return one.leader_id < 0; });
    if (orphans.empty()) return {"leaders", Verdict::good, "every partition has a leader"};
    return {"leaders", Verdict::broken,
            fmt::format("{} partitions have no leader: {}", orphans.size(), named(orphans))};
}

Check check_replicas(const protocol::MetadataResponse& metadata) {
    const auto weak = partitions_where(metadata, [](const PartitionMetadata& one) {
        return one.isr_nodes.size() < one.replica_nodes.size();
    });
    if (weak.empty()) return {"replicas", Verdict::good, "all replicas are in sync"};
    return {"replicas", Verdict::weak,
            fmt::format("{} partitions are under-replicated: {}", weak.size(), named(weak))};
}

bool is_following(const Quorum& quorum, int32_t node) {
    const auto has_fetched = [&](const auto& one) {
        return one.replica_id == node &&
               leader_time(quorum) - one.last_fetch_timestamp < kFetchOverdueMs;
    };
    return std::ranges::any_of(quorum.current_voters, has_fetched) ||
           std::ranges::any_of(quorum.observers, has_fetched);
}

Check check_addresses(const Survey& survey, const Quorum* quorum) {
    std::vector<std::string> problems;
    std::vector<std::string> skipped;
    Verdict verdict = Verdict::good;
    for (const SurveyedBroker& broker : survey.brokers) {
        if (broker.is_unreachable()) {
            const bool runs =
                broker.view || (quorum != nullptr && is_following(*quorum, broker.id));
            verdict = std::max(verdict, broker.is_fenced ? Verdict::weak : Verdict::broken);
            problems.push_back(fmt::format(
                "broker {} {} not respond at its advertised address {} ({})", broker.id,
                runs ? "is running, but does" : "does", broker.address, broker.failure));
        } else if (!broker.view) {
            skipped.push_back(std::to_string(broker.id));
        }
        if (!broker.view) continue;
        for (const std::string& problem : broker.view->ottla_problems) {
            verdict = std::max(verdict, Verdict::weak);
            problems.push_back(fmt::format("node {}: {}", broker.id, problem));
        }
        if (quorum != nullptr && Survey::has_no_controller(*broker.view)) {
            verdict = std::max(verdict, Verdict::weak);
            problems.push_back(
                fmt::format("node {} cannot reach the active controller", broker.id));
        }
    }
    if (!problems.empty()) return {"addresses", verdict, named(problems, "; ")};
    if (skipped.empty()) {
        return {"addresses", verdict, "every broker responds at its advertised address"};
    }
    return {"addresses", verdict,
            fmt::format("not checked for brokers that advertise a loopback address on another "
                        "machine: {}",
                        named(skipped))};
}

std::vector<Check> checks_without_controller(const Survey& survey,
                                             const protocol::MetadataResponse& metadata,
                                             std::string why) {
    const auto is_unreachable = [&survey](int32_t id) {
        const SurveyedBroker* const broker = survey.find(id);
        return broker != nullptr && broker->is_unreachable();
    };
    const std::string stale = "the metadata may be stale without an active controller";
    std::vector<Check> checks{{"controller", Verdict::broken, std::move(why)},
                              {"voters", Verdict::unknown, "only an active controller knows"},
                              {"brokers", Verdict::unknown, stale},
                              {"leaders", Verdict::unknown, stale},
                              {"replicas", Verdict::unknown, stale}};
    std::vector<std::string> down;
    for (const SurveyedBroker& broker : survey.brokers) {
        if (broker.is_unreachable()) down.push_back(std::to_string(broker.id));
    }
    if (!down.empty()) {
        checks[2] = {"brokers", Verdict::broken,
                     fmt::format("{} of {} do not respond: {}", down.size(), survey.brokers.size(),
                                 named(down))};
    }
    const auto leaderless = partitions_where(metadata, [&](const PartitionMetadata& one) {
        return one.leader_id < 0 || is_unreachable(one.leader_id);
    });
    if (!leaderless.empty()) {
        checks[3] = {"leaders", Verdict::broken,
                     fmt::format("{} partitions have no leader that responds: {}",
                                 leaderless.size(), named(leaderless))};
    }
    const auto stalled = partitions_where(metadata, [&](const PartitionMetadata& one) {
        return std::ranges::any_of(one.isr_nodes, is_unreachable);
    });
    if (!stalled.empty()) {
        checks[4] = {"replicas", Verdict::broken,
                     fmt::format("{} partitions cannot commit, because a member of their ISR does "
                                 "not respond: {}",
                                 stalled.size(), named(stalled))};
    }
    return checks;
}

std::string describe_lost_quorum(const Survey& survey) {
    std::vector<std::string> voters;
    for (const auto& voter : survey.cluster.ottla_voters) {
        voters.push_back(std::to_string(voter.node_id));
    }
    return fmt::format(
        "node {} has no active controller: a majority of the voters{} is down or cut off; start "
        "them again, or see \"Two of three nodes are lost\" in docs/OPERATIONS.md",
        survey.cluster.ottla_node_id,
        voters.empty() ? "" : fmt::format(" ({})", fmt::join(voters, ", ")));
}

}  // namespace ottla::app

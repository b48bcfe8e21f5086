// SPDX-License-Identifier: Apache-2.0
#include "node/membership/quorum_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/interval.h"
#include "base/settings/quorum.h"
#include "base/settings/replication.h"
#include "replication/isolation.h"

namespace ottla::node {

namespace {

constexpr Duration kIsolationCheckInterval = std::chrono::milliseconds(100);

/// How long neither the quorum nor a follower may be heard, on a network without delay. It has to be longer than a
/// follower's long poll, and than the other nodes wait before they replace this broker.
Duration base_silence(const Settings& settings) {
    const Duration poll = interval_of(settings.number(setting::kReplicaFetchWaitMaxMs));
    const Duration silence =
        std::max(replication::Isolation::kSilence, poll + kIsolationCheckInterval);
    if (!settings.is_set(setting::kBrokerSessionTimeoutMs)) return silence;
    return std::max(silence, interval_of(settings.number(setting::kBrokerSessionTimeoutMs)));
}

Task<Status> set_quorum_heard(broker::Shard& shard, bool is_heard, Duration limit) {
    shard.partitions().replica_events().set_quorum_heard(is_heard, limit);
    co_return Status();
}

constexpr Duration kControllerCheckInterval = std::chrono::milliseconds(500);
/// Longer than an election takes.
constexpr Duration kFirstQuorumWarning = std::chrono::seconds(3);
constexpr Duration kQuorumWarningInterval = std::chrono::minutes(1);

std::string lost_quorum_warning(const broker::NodeReport& report, Duration since) {
    std::vector<std::string> voters;
    voters.reserve(report.voters.size());
    for (const auto& [id, address, directory] : report.voters) {
        voters.push_back(fmt::format("{} at {}", id.value(), to_string(address)));
    }
    return fmt::format(
        "no active controller for {} s: a majority of the voters ({}) is down or cannot be "
        "reached, or a slow disk delays the election. Until there is one, topics cannot be changed "
        "and failed leaders are not replaced",
        since / std::chrono::seconds(1), fmt::join(voters, ", "));
}

}  // namespace

Task<> QuorumWatch::log_outages() {
    const Gate::Pass pass = lifecycle_.background().enter();
    const auto is_alone = [this] {
        return config_.is_controller && quorum_.driver().raft().voters().voters.size() < 2;
    };
    while (!lifecycle_.is_stopping() && is_alone()) (void)co_await applied_.wait();
    Duration outage{};
    Duration next_warning = kFirstQuorumWarning;
    while (pass && !lifecycle_.is_stopping()) {
        co_await lifecycle_.sleep_for(kControllerCheckInterval);
        if (lifecycle_.is_stopping()) co_return;
        if (const BrokerId active = quorum_.heard_controller(); active != kNoBroker) {
            if (outage >= kFirstQuorumWarning) {
                lifecycle_.log().write(
                    LogLevel::info,
                    fmt::format("node {} is the active controller, after {} s without one",
                                active.value(), outage / std::chrono::seconds(1)));
            }
            outage = {};
            next_warning = kFirstQuorumWarning;
            continue;
        }
        outage += kControllerCheckInterval;
        if (outage < next_warning) continue;
        next_warning = outage + kQuorumWarningInterval;
        lifecycle_.log().write(LogLevel::warning, lost_quorum_warning(quorum_.report(), outage));
    }
}

Task<> QuorumWatch::detect_isolation(const Membership& membership, broker::Shard& control) {
    const Gate::Pass pass = lifecycle_.background().enter();
    while (!lifecycle_.is_stopping() && quorum_.image()->brokers.size() < 2)
        (void)co_await applied_.wait();
    const Duration base = base_silence(config_.settings);
    Duration limit = base + membership.network_allowance();
    for (Duration silence{}; pass && !lifecycle_.is_stopping();) {
        const Instant began = lifecycle_.runtime().now();
        co_await lifecycle_.sleep_for(kIsolationCheckInterval);
        const raft::Raft& raft = quorum_.driver().raft();
        const Instant heard = raft.is_leader() ? raft.majority_heard(lifecycle_.runtime().now())
                                               : membership.last_answer();
        const bool was_heard = silence + kIsolationCheckInterval / 2 < limit;
        silence = heard >= began ? Duration{} : silence + kIsolationCheckInterval;
        if (heard >= began) limit = base + membership.network_allowance();
        const bool is_heard = silence + kIsolationCheckInterval / 2 < limit;
        for (uint32_t index = 0; index < config_.shard_count && is_heard != was_heard; ++index) {
            auto work = [is_heard, limit](broker::Shard& there) {
                return set_quorum_heard(there, is_heard, limit);
            };
            (void)co_await control.on(ShardIndex{index}, std::move(work));
        }
    }
}

}  // namespace ottla::node

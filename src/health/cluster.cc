// SPDX-License-Identifier: Apache-2.0
#include "health/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "health/backup.h"

namespace ottla::health {

namespace {

constexpr int64_t kSilentMs = 10'000;
/// Ottla's voters fetch three times a second, Apache Kafka's twice.
constexpr int64_t kFetchOverdueMs = 2500;
constexpr int64_t kRoundingMs = 5;

std::string counted(int64_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

/// "1 partition is", "2 partitions are"
std::string partitions_with(const Tally& partitions, std::string_view one, std::string_view many) {
    return fmt::format("{} {}", counted(partitions.count, "partition"),
                       partitions.count == 1 ? one : many);
}

/// "Broker 3 is", "Brokers 2, 3 are"
std::string subject(std::string_view noun, const Tally& ids) {
    const bool is_one = ids.count == 1;
    return fmt::format("{}{} {} {}", noun, is_one ? "" : "s", ids.text(), is_one ? "is" : "are");
}

Tally fenced_brokers(const ClusterState& state) {
    Tally fenced;
    for (const auto& broker : state.survey.cluster.brokers) {
        if (broker.is_fenced) fenced.add(std::to_string(broker.broker_id));
    }
    return fenced;
}

/// A drain copies each replica from its leader to a live broker that has none of that partition.
std::string advice_for_lost_broker(const PartitionCounts& partitions,
                                   int64_t live,
                                   const std::string& broker) {
    if (partitions.max_incomplete_factor > live) {
        return fmt::format(
            "replace it: its replicas cannot move elsewhere, because a partition needs {} brokers "
            "and only {} {} live",
            partitions.max_incomplete_factor, live, live == 1 ? "is" : "are");
    }
    return fmt::format(
        "replace it, or run `ottla broker drain {}`{}", broker,
        partitions.offline.count > 0 ? " for the partitions that have a leader" : "");
}

Check check_brokers(const ClusterState& state) {
    const Tally fenced = fenced_brokers(state);
    const int64_t all = std::ssize(state.survey.cluster.brokers);
    const std::string live = fmt::format("{} of {} are live", all - fenced.count, all);
    if (fenced.count == 0) return {"brokers", Verdict::good, live};
    return {"brokers", Verdict::weak, fmt::format("{}; fenced: {}", live, fenced.text()),
            subject("Broker", fenced) + " down or fenced",
            "read the broker's log and start it again; if it is gone for good, " +
                advice_for_lost_broker(state.partitions, all - fenced.count, fenced.names.front())};
}

Check check_leaders(const Tally& offline) {
    if (offline.count == 0) return {"leaders", Verdict::good, "every partition has a leader"};
    return {"leaders", Verdict::broken,
            partitions_with(offline, "has", "have") + " no leader: " + offline.text(),
            counted(offline.count, "partition") + " without a leader",
            "start a broker that has their replicas; `ottla topic elect-leaders --unclean` is the "
            "last resort, and loses records"};
}

Check check_replicas(const ClusterState& state) {
    const PartitionCounts& partitions = state.partitions;
    const Tally& weak = partitions.under_replicated;
    const Tally& rejecting = partitions.under_min_isr;
    if (weak.count == 0) {
        std::string why = "all replicas are in sync";
        if (partitions.reassigning > 0)
            why += "; reassigning " + counted(partitions.reassigning, "partition");
        return {"replicas", Verdict::good, why};
    }
    std::string why = partitions_with(weak, "is", "are") + " under-replicated: " + weak.text();
    if (rejecting.count == 0) {
        std::string title = counted(weak.count, "under-replicated partition");
        if (partitions.at_min_isr.count > 0) {
            title += ": one more failure stops writes";
            why += fmt::format("; one more failure stops writes with acks=all to {}",
                               counted(partitions.at_min_isr.count, "partition"));
        }
        return {"replicas", Verdict::weak, why, title,
                fenced_brokers(state).count > 0
                    ? "bring the fenced brokers back, and restart no other broker until then"
                    : "that is normal for a while after a restart, and while a disk is slow; if it "
                      "lasts, check the followers' network and disks"};
    }
    return {"replicas", Verdict::broken,
            fmt::format("{}; {} {} below min.insync.replicas: {}", why, rejecting.count,
                        rejecting.count == 1 ? "is" : "are", rejecting.text()),
            counted(rejecting.count, "partition") + " below min.insync.replicas",
            "bring the missing replicas back; until then, producers with acks=all get "
            "NOT_ENOUGH_REPLICAS"};
}

Check check_addresses(const Survey& survey, const Quorum* quorum) {
    Tally problems;
    Tally skipped;
    int64_t down = 0;
    Verdict verdict = Verdict::weak;
    for (const SurveyedBroker& broker : survey.brokers) {
        if (broker.is_unreachable()) {
            const bool runs =
                broker.view || (quorum != nullptr && is_following(*quorum, broker.id));
            if (!broker.is_fenced) verdict = Verdict::broken;
            if (!runs && (broker.is_fenced || survey.has_lost_quorum())) ++down;
            problems.add(fmt::format("broker {} {} not respond at its advertised address {} ({})",
                                     broker.id, runs ? "is running, but does" : "does",
                                     broker.address, broker.failure));
        } else if (!broker.view) {
            skipped.add(std::to_string(broker.id));
        }
    }
    for (const auto* view : survey.views()) {
        for (const std::string& problem : view->ottla_problems)
            problems.add(fmt::format("node {}: {}", view->ottla_node_id, problem));
        if (quorum != nullptr && Survey::has_no_controller(*view))
            problems.add(
                fmt::format("node {} cannot reach the active controller", view->ottla_node_id));
    }
    if (problems.count > 0) {
        return {"addresses", verdict, problems.text("; "),
                problems.count > down ? "A node cannot be reached" : "",
                "check the node's listeners, advertised.listeners and network"};
    }
    return {"addresses", Verdict::good,
            skipped.count == 0
                ? "every broker responds at its advertised address"
                : "not checked for brokers that advertise a loopback address on another machine: " +
                      skipped.text()};
}

Check check_conditions(const std::vector<Condition>& conditions) {
    Tally faults;
    Verdict verdict = Verdict::good;
    for (const Condition& condition : conditions) {
        verdict = std::max(verdict, severity_of(condition));
        if (severity_of(condition) != Verdict::good) faults.add(condition.text);
    }
    return {"nodes", verdict,
            faults.count > 0 ? faults.text("; ")
                             : "no node reports a failed disk, listener or certificate"};
}

std::vector<Check> checks_without_controller(const ClusterState& state,
                                             std::string why,
                                             Check voters) {
    const std::string stale = "the metadata may be stale without an active controller";
    Check brokers{"brokers", Verdict::unknown, stale};
    Check leaders{"leaders", Verdict::unknown, stale};
    Check replicas{"replicas", Verdict::unknown, stale};
    const std::string advice = "start the brokers that do not respond";
    Tally down;
    for (const int32_t id : state.survey.unreachable()) down.add(std::to_string(id));
    if (down.count > 0) {
        brokers = {"brokers", Verdict::broken,
                   fmt::format("{} of {} do not respond: {}", down.count,
                               state.survey.brokers.size(), down.text()),
                   subject("Broker", down) + " down or cut off", advice};
    }
    if (const Tally& lost = state.partitions.without_reachable_leader; lost.count > 0) {
        leaders = {
            "leaders", Verdict::broken,
            partitions_with(lost, "has", "have") + " no leader that responds: " + lost.text(),
            counted(lost.count, "partition") + " without a leader", advice};
    }
    if (const Tally& stalled = state.partitions.with_unreachable_isr_member; stalled.count > 0) {
        replicas = {
            "replicas", Verdict::broken,
            fmt::format("{} cannot commit, because a member of the ISR does not respond: {}",
                        counted(stalled.count, "partition"), stalled.text()),
            counted(stalled.count, "partition") + " cannot commit", advice};
    }
    const Check controller{"controller", Verdict::broken, std::move(why),
                           "There is no active controller",
                           "start the missing controllers, which `ottla quorum describe` names; "
                           "waiting loses no data"};
    return {controller, std::move(voters), brokers, leaders, replicas};
}

std::vector<Check> metadata_checks(const ClusterState& state) {
    Check voters{"voters", Verdict::unknown, "only an active controller knows"};
    const auto without_controller = [&](std::string why) {
        return checks_without_controller(state, std::move(why), voters);
    };
    if (state.survey.has_lost_quorum())
        return without_controller(describe_lost_quorum(state.survey));
    Check controller{"controller", Verdict::good,
                     fmt::format("node {} is the active controller",
                                 state.survey.cluster.ottla_active_controller)};
    if (const Quorum* const quorum = state.known_quorum()) {
        if (quorum->leader_id < 0) return without_controller("the metadata quorum has no leader");
        voters = check_voters(*quorum);
        if (voters.verdict == Verdict::broken)
            return without_controller(
                fmt::format("node {} has lost its majority", quorum->leader_id));
        controller.why = fmt::format("node {} is the active controller in epoch {}",
                                     quorum->leader_id, quorum->leader_epoch);
    } else if (state.quorum) {
        const Error& error = state.quorum->error();
        const bool is_denied = error.code == ErrorCode::cluster_authorization_failed;
        if (!is_denied && error.code != ErrorCode::unsupported_version)
            return without_controller("no active controller responds: " + error.detail);
        voters.why = is_denied ? "this user lacks the ACL Describe on the cluster" : error.detail;
        controller = {"controller", Verdict::unknown, voters.why};
    }
    return {controller, voters, check_brokers(state), check_leaders(state.partitions.offline),
            check_replicas(state)};
}

/// A single node promises no redundancy, and gets no warning.
void warn_of_missing_redundancy(const ClusterState& state, std::vector<Condition>& conditions) {
    const size_t brokers = state.survey.cluster.brokers.size();
    if (brokers < 2) return;
    const auto warn = [&conditions](std::string text, std::string advice) {
        conditions.push_back(
            {.kind = "redundancy", .text = std::move(text), .advice = std::move(advice)});
    };
    const int64_t voters = std::ssize(state.survey.cluster.ottla_voters);
    if (voters == 1 || voters == 2) {
        warn(fmt::format(
                 "the metadata quorum has {}, so the loss of one node can stop all {} brokers",
                 counted(voters, "voter"), brokers),
             "use three voters: see \"Add a controller\" in docs/OPERATIONS.md");
    }
    const std::string advice =
        "`ottla topic replicate` raises the replication factor and min.insync.replicas of all "
        "topics";
    if (const Tally& single = state.partitions.single_replica; single.count > 0) {
        warn(fmt::format("there is only one replica of {}, although the cluster has {} brokers: {}",
                         counted(single.count, "partition"), brokers, single.text()),
             advice);
    }
    if (const Tally& lax = state.partitions.min_isr_of_one; lax.count > 0) {
        warn(fmt::format("min.insync.replicas is 1 in {}, so acks=all can mean a single copy: {}",
                         counted(lax.count, "partition"), lax.text()),
             advice);
    }
}

}  // namespace

Assessment assess(const ClusterState& state) {
    Assessment result{.checks = metadata_checks(state), .conditions = {}};
    std::vector<Check> backups;
    std::vector<Check> without_store;
    for (const auto* view : state.survey.views()) {
        for (const Condition& condition : view->ottla_conditions) {
            if (condition.kind == kProtectionWarning) {
                if (std::ranges::count(result.conditions, condition.text, &Condition::text) == 0)
                    result.conditions.push_back(condition);
                continue;
            }
            const std::string text =
                fmt::format("node {}: {}", view->ottla_node_id, condition.text);
            if (condition.kind != kBackupCheck) {
                result.conditions.emplace_back(condition).text = text;
                continue;
            }
            if (severity_of(condition) != Verdict::good) {
                without_store.push_back({condition.kind, Verdict::weak, text,
                                         "a broker has no remote store", condition.advice});
                continue;
            }
            const bool fails =
                std::ranges::count(view->ottla_conditions, "remote storage", &Condition::kind) > 0;
            backups.push_back(
                {condition.kind, fails ? Verdict::weak : Verdict::good, text, {}, {}});
        }
    }
    // Each broker knows only what the backup lacks of its own partitions.
    if (!backups.empty() && !without_store.empty()) backups = std::move(without_store);
    warn_of_missing_redundancy(state, result.conditions);
    result.checks.push_back(check_addresses(state.survey, state.known_quorum()));
    result.checks.push_back(check_conditions(result.conditions));
    result.checks.insert(result.checks.end(), backups.begin(), backups.end());
    return result;
}

Verdict Assessment::verdict() const {
    for (const Verdict worst : {Verdict::broken, Verdict::weak, Verdict::unknown}) {
        if (std::ranges::count(checks, worst, &Check::verdict) > 0) return worst;
    }
    return Verdict::good;
}

std::string_view verdict_name(Verdict verdict) {
    switch (verdict) {
        case Verdict::good: return "good";
        case Verdict::weak: return "weak";
        case Verdict::broken: return "broken";
        case Verdict::unknown: return "unknown";
    }
    return "?";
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

std::vector<int32_t> lagging_voters(const Quorum& quorum) {
    const int64_t now = leader_time(quorum);
    std::vector<int32_t> ids;
    for (const auto& voter : quorum.current_voters) {
        const bool follows = now < 0 || voter.replica_id == quorum.leader_id ||
                             (now - voter.last_caught_up_timestamp < kSilentMs &&
                              now - voter.last_fetch_timestamp < kFetchOverdueMs);
        if (!follows) ids.push_back(voter.replica_id);
    }
    return ids;
}

std::string how_to_remove_voter(int32_t voter) {
    return fmt::format(
        "if the quorum is static, run `ottla feature upgrade kraft.version=1` while all voters "
        "run; then, with the node stopped, run `ottla quorum remove-voter {}`",
        voter);
}

Check check_voters(const Quorum& quorum) {
    const std::vector<int32_t> ids = lagging_voters(quorum);
    const size_t all = quorum.current_voters.size();
    const std::string caught_up = fmt::format("{} of {} are caught up", all - ids.size(), all);
    if (ids.empty()) return {"voters", Verdict::good, caught_up};
    Tally lagging;
    for (const int32_t id : ids) lagging.add(std::to_string(id));
    const bool has_majority = (all - ids.size()) * 2 > all;
    const bool has_no_spare = has_majority && (all - ids.size() - 1) * 2 <= all;
    return {"voters", has_majority ? Verdict::weak : Verdict::broken,
            fmt::format("{}; lagging or down: {}", caught_up, lagging.text()),
            subject("Voter", lagging) + " lagging or down" +
                (has_no_spare ? ": one more failure stops the quorum" : ""),
            "if the controller is down, start it again or replace it. To remove it: " +
                how_to_remove_voter(ids.front())};
}

bool is_following(const Quorum& quorum, int32_t node) {
    const auto has_fetched = [&](const auto& one) {
        return one.replica_id == node &&
               leader_time(quorum) - one.last_fetch_timestamp < kFetchOverdueMs;
    };
    return std::ranges::any_of(quorum.current_voters, has_fetched) ||
           std::ranges::any_of(quorum.observers, has_fetched);
}

std::string describe_lost_quorum(const Survey& survey) {
    std::vector<std::string> voters;
    voters.reserve(survey.cluster.ottla_voters.size());
    for (const auto& voter : survey.cluster.ottla_voters) {
        voters.push_back(std::to_string(voter.node_id));
    }
    return fmt::format(
        "node {} has no active controller: a majority of the voters{} is down or cut off, or a "
        "slow disk delays the election; start those that are down. If they are gone for good, see "
        "\"The quorum is lost\" in docs/RECOVERY.md",
        survey.cluster.ottla_node_id,
        voters.empty() ? "" : fmt::format(" ({})", fmt::join(voters, ", ")));
}

}  // namespace ottla::health

// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/quorum_setup.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/numbers.h"
#include "base/settings/process.h"
#include "base/settings/quorum.h"
#include "node/quorum/other_controllers.h"

namespace ottla::node {

namespace {

constexpr std::string_view kVoters = setting::kControllerQuorumVoters;

std::unexpected<Error> refuse(std::string why) {
    return fail(ErrorCode::invalid_config, std::move(why));
}

/// "1@kafka-1:9093"
Result<raft::Voter> parse_voter(const std::string& entry, const std::string& listener) {
    const size_t at = entry.find('@');
    const auto id = whole_number<int32_t>(std::string_view(entry).substr(0, at));
    if (at == std::string::npos || !id || *id < 0) {
        return refuse(fmt::format("{}: \"{}\" must have the form 1@kafka-1:9093", kVoters, entry));
    }
    const auto address = broker::parse_listeners(listener + "://" + entry.substr(at + 1));
    if (!address || address->empty() || address->front().host.empty()) {
        return refuse(fmt::format("{}: \"{}\" has no address", kVoters, entry));
    }
    raft::Voter voter;
    voter.key.id = BrokerId{*id};
    voter.endpoints.push_back({listener, address->front().host, address->front().port});
    return voter;
}

Result<raft::VoterSet> parse_voters(const Settings& settings) {
    const std::string controllers = broker::peer_listeners(settings).controller;
    raft::VoterSet set;
    for (const std::string& entry : settings.list(setting::kControllerQuorumVoters)) {
        TRY(raft::Voter voter,
            parse_voter(entry, controllers.empty() ? "CONTROLLER" : controllers));
        const auto same_id = [&voter](const raft::Voter& other) {
            return other.key.id == voter.key.id;
        };
        if (std::ranges::any_of(set.voters, same_id)) {
            return refuse(
                fmt::format("{} lists node {} more than once", kVoters, voter.key.id.value()));
        }
        set.voters.push_back(std::move(voter));
    }
    std::ranges::sort(set.voters, {}, [](const raft::Voter& voter) { return voter.key; });
    return set;
}

Status check_voters(const broker::NodeFacts& facts, const raft::VoterSet& set) {
    const int32_t self = facts.id.value();
    const bool votes = std::ranges::any_of(
        set.voters, [&facts](const raft::Voter& voter) { return voter.key.id == facts.id; });
    if (facts.is_controller && !votes) {
        return refuse(fmt::format(
            "{}={} does not list this node ({}), but process.roles includes controller; to join as "
            "a broker only, set process.roles=broker",
            kVoters, facts.settings.text(setting::kControllerQuorumVoters), self));
    }
    if (!facts.is_controller && votes) {
        return refuse(
            fmt::format("{} lists this node ({}), but process.roles does not include "
                        "controller",
                        kVoters, self));
    }
    if (votes && set.voters.size() > 1 && facts.controller_listeners.empty()) {
        return refuse(fmt::format(
            "{} lists other nodes, but this node has no controller listener for them to connect "
            "to: add one to listeners and to controller.listener.names",
            kVoters));
    }
    return {};
}

Result<QuorumSetup> with_voters(const broker::NodeFacts& facts) {
    QuorumSetup setup;
    TRY(setup.static_voters, parse_voters(facts.settings));
    TRY_STATUS(check_voters(facts, setup.static_voters));
    for (const raft::Voter& voter : setup.static_voters.voters) {
        const raft::VoterEndpoint& at = voter.endpoints.front();
        if (voter.key.id != facts.id) setup.others.push_back({at.host, at.port});
    }
    if (!facts.is_controller) {
        setup.beginning = raft::Beginning::joins;
    } else if (!setup.others.empty()) {
        setup.beginning = raft::Beginning::with_others;
    }
    return setup;
}

}  // namespace

Result<QuorumSetup> read_quorum_setup(const broker::NodeFacts& facts) {
    if (!facts.settings.list(setting::kControllerQuorumVoters).empty()) return with_voters(facts);
    QuorumSetup setup;
    TRY(const auto others, other_controllers(facts.settings, facts.host_name));
    for (const broker::ListenerConfig& one : others) setup.others.push_back({one.host, one.port});
    if (!others.empty()) {
        setup.beginning = raft::Beginning::joins;
    } else if (!facts.is_controller) {
        return refuse(
            "process.roles=broker requires controllers: list them in "
            "controller.quorum.bootstrap.servers, or in controller.quorum.voters for a static "
            "quorum");
    }
    return setup;
}

raft::QuorumTimeouts quorum_timeouts(const Settings& settings) {
    using std::chrono::milliseconds;
    raft::QuorumTimeouts timeouts;
    timeouts.election = milliseconds(settings.number(setting::kControllerQuorumElectionTimeoutMs));
    timeouts.fetch = milliseconds(settings.number(setting::kControllerQuorumFetchTimeoutMs));
    timeouts.election_backoff_max =
        milliseconds(settings.number(setting::kControllerQuorumElectionBackoffMaxMs));
    timeouts.request = milliseconds(settings.number(setting::kControllerQuorumRequestTimeoutMs));
    timeouts.retry_backoff =
        milliseconds(settings.number(setting::kControllerQuorumRetryBackoffMs));
    return timeouts;
}

controller::ControllerOptions quorum_options(const broker::NodeFacts& facts,
                                             const QuorumSetup& setup) {
    using std::chrono::milliseconds;
    const Settings& settings = facts.settings;
    controller::ControllerOptions options;
    options.cluster_id = facts.cluster_id;
    options.settings = settings;
    options.snapshots = {
        .bytes = settings.number(setting::kMetadataLogMaxRecordBytesBetweenSnapshots),
        .interval = milliseconds(settings.number(setting::kMetadataLogMaxSnapshotIntervalMs))};
    raft::RaftOptions& raft = options.raft;
    raft.cluster_id = facts.cluster_id;
    raft.static_voters = setup.static_voters;
    raft.bootstrap_servers = setup.others;
    raft.may_vote = facts.is_controller;
    raft.timeouts = quorum_timeouts(settings);
    raft.faults = facts.faults;
    raft.joins_by_itself = settings.flag(setting::kControllerQuorumAutoJoinEnable);
    raft.votes_without_log = settings.flag(setting::kOttlaVotesWithoutLog);
    raft.may_found = settings.flag(setting::kOttlaAllowNewCluster);
    raft.founding_needs_all = settings.flag(setting::kOttlaNewClusterRequiresAllVoters);
    raft.limits.segment_bytes = settings.number(setting::kMetadataLogSegmentBytes);
    raft.limits.segment_ms = settings.number(setting::kMetadataLogSegmentMs);
    raft.retention = {settings.number(setting::kMetadataMaxRetentionBytes),
                      settings.number(setting::kMetadataMaxRetentionMs)};
    return options;
}

Status read_roles(broker::NodeFacts& facts) {
    const auto roles = facts.settings.list(setting::kProcessRoles);
    const auto has = [&roles](std::string_view role) {
        return std::ranges::find(roles, role) != roles.end();
    };
    facts.is_broker = has("broker");
    facts.is_controller = has("controller");
    if (facts.is_broker || facts.is_controller) return {};
    return refuse("process.roles must be broker, controller or both");
}

}  // namespace ottla::node

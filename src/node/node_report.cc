// SPDX-License-Identifier: Apache-2.0
// What a node says about itself: its report, its addresses, and a lost quorum in its log.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "node/node.h"

namespace ottla::node {

namespace {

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
        "reached. Until it is back, topics cannot be changed and failed leaders are not replaced",
        since / std::chrono::seconds(1), fmt::join(voters, ", "));
}

}  // namespace

broker::NodeReport Node::report() const {
    broker::NodeReport report;
    report.problems = addresses_.problems();
    if (!quorum_) return report;
    report.active_controller = heard_controller();
    report.quorum_epoch = quorum_->raft().epoch();
    report.metadata_end = quorum_->raft().log_end();
    for (const raft::Voter& voter : quorum_->raft().voters().voters) {
        const BrokerId id = voter.key.id;
        report.voters.push_back(
            {id, quorum_->endpoint_of(id).value_or(Endpoint()), voter.key.directory});
    }
    return report;
}

Task<> Node::check_addresses(std::vector<AdvertisedListener> advertised,
                             std::vector<AdvertisedListener> bound) {
    if (setup_.others.empty() && quorum_->image()->brokers.size() < 2) co_return;
    const auto find = [](const std::vector<AdvertisedListener>& all, const std::string& name) {
        const auto found = std::ranges::find(all, name, &AdvertisedListener::name);
        return found == all.end() ? std::nullopt : std::optional(found->endpoint);
    };
    const std::optional<Endpoint> for_brokers = find(bound, peer_listeners_.broker);
    const std::optional<Endpoint> told_brokers = find(advertised, peer_listeners_.broker);
    if (for_brokers && told_brokers) {
        AddressCheck::Address address{
            .setting = "advertised.listeners",
            .told = *told_brokers,
            .bound = *for_brokers,
            .consequence = "This broker stays fenced until the address works",
            .observer = &membership_};
        co_await addresses_.check(std::move(address));
    }
    const std::optional<Endpoint> for_controllers = find(bound, peer_listeners_.controller);
    const std::optional<Endpoint> told_controllers = quorum_->endpoint_of(facts_.id);
    if (for_controllers && told_controllers) {
        AddressCheck::Address address{
            .setting = setup_.static_voters.voters.empty() ? "the voter set of the quorum"
                                                           : "controller.quorum.voters",
            .told = *told_controllers,
            .bound = *for_controllers,
            .consequence = "The quorum may not survive the failure of another controller"};
        co_await addresses_.check(std::move(address));
    }
}

/// Counted in checks, so that a pause of this process is not taken for an outage.
Task<> Node::watch_controller() {
    const Gate::Pass pass = background_.enter();
    const auto is_alone = [this] {
        return facts_.is_controller && quorum_->raft().voters().voters.size() < 2;
    };
    while (!leaving_ && is_alone()) co_await applied_.wait();
    Duration outage{};
    Duration next_warning = kFirstQuorumWarning;
    while (pass && !leaving_) {
        auto interval = ports_.runtime.sleep_for(kControllerCheckInterval);
        auto leaving = failed_.wait();
        co_await when_any(interval, leaving);
        if (leaving_) co_return;
        if (const BrokerId active = heard_controller(); active != kNoBroker) {
            if (outage >= kFirstQuorumWarning) {
                log_.write(LogLevel::info,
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
        log_.write(LogLevel::warning, lost_quorum_warning(report(), outage));
    }
}

}  // namespace ottla::node

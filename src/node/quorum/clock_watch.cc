// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/clock_watch.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "metadata/extensions.h"
#include "ottla/fan_out.h"

namespace ottla::node {

namespace {

constexpr Duration kClockInterval = std::chrono::seconds(5);
constexpr BackoffPolicy kClockBackoff{kBackgroundBackoff.first, std::chrono::milliseconds(500)};
/// The error of a sample is half of its round trip, and has to stay below the tolerance.
constexpr Duration kClockTimeout = std::chrono::seconds(5);
constexpr Duration kSkewWarningInterval = std::chrono::minutes(10);

}  // namespace

ClockWatch::ClockWatch(Lifecycle& lifecycle, QuorumMember& quorum, Event& applied, Metrics& metrics)
    : lifecycle_(lifecycle),
      quorum_(quorum),
      applied_(applied),
      skew_(metrics.gauge("ottla_clock_skew_seconds",
                          "How far the clock of ottla_clock_skew_node is ahead of the others, "
                          "as far as this node knows them; 0 below 10 s.")),
      skewed_node_(metrics.gauge("ottla_clock_skew_node",
                                 "The node whose clock differs most from the others, or -1.")) {
    skewed_node_.set(kNoBroker.value());
}

std::vector<BrokerId> ClockWatch::other_voters() const {
    const raft::Raft& raft = quorum_.driver().raft();
    std::vector<BrokerId> others;
    for (const raft::Voter& voter : raft.voters().voters) {
        if (voter.key.id != raft.self().id) others.push_back(voter.key.id);
    }
    return others;
}

Task<> ClockWatch::run() {
    const Gate::Pass pass = lifecycle_.background().enter();
    Backoff backoff(lifecycle_.runtime(), kClockBackoff);
    while (pass && !lifecycle_.is_stopping()) {
        const std::vector<BrokerId> voters = other_voters();
        const BrokerId self = quorum_.driver().raft().self().id;
        const size_t own = quorum_.image()->broker(self) == nullptr ? 0 : 1;
        if (voters.empty() && quorum_.image()->brokers.size() == own && skew_.value() == 0) {
            (void)co_await applied_.wait();
            continue;
        }
        auto request = [&](size_t i) { return request_clock(voters[i]); };
        (void)co_await fan_out(lifecycle_.runtime(), voters.size(), 8, request);
        if (lifecycle_.is_stopping()) co_return;
        report();
        const bool knows_time = static_cast<bool>(quorum_.driver().cluster_time().earliest);
        if (knows_time) backoff.reset();
        const Duration pause = knows_time ? kClockInterval : backoff.next();
        co_await lifecycle_.sleep_for(pause);
    }
}

/// It never fails, so that a voter which is down keeps no other from being asked.
Task<Status> ClockWatch::request_clock(BrokerId voter) {
    constexpr int16_t kVersion = 2;
    Runtime& runtime = lifecycle_.runtime();
    const Instant sent = runtime.now();
    // Kafka would only log the request.
    const auto* const registration = quorum_.image()->controllers.find(voter);
    if (registration != nullptr && !(*registration)->features.contains(metadata::kOttlaVersion)) {
        quorum_.driver().clocks().heard(voter, std::nullopt, sent);
        co_return Status();
    }
    const std::optional<Endpoint> endpoint = quorum_.driver().endpoint_of(voter);
    if (!endpoint) co_return Status();
    std::optional<controller::ClockReading> own;
    if (const raft::Raft& raft = quorum_.driver().raft(); !raft.is_voter())
        own = {raft.self().id, runtime.wall_time()};
    auto sending = quorum_.link().ask(
        *endpoint, protocol::ApiKey::describe_quorum, kVersion,
        protocol::encode(kVersion, controller::clock_request(own)).flatten(), sent + kClockTimeout);
    Result<Buffer> body = co_await std::move(sending);
    const auto response =
        controller::read_answer<protocol::DescribeQuorumRequest>(std::move(body), kVersion);
    const Duration round_trip = runtime.now() - sent;
    if (!response || round_trip > kClockTimeout) co_return Status();
    const auto time = controller::read_clock_response(*response);
    quorum_.driver().clocks().heard(voter, time ? std::optional(time->own) : std::nullopt,
                                    sent + (round_trip / 2));
    co_return Status();
}

void ClockWatch::report() {
    Runtime& runtime = lifecycle_.runtime();
    const controller::ClockSkew skew = quorum_.driver().clocks().worst_skew(
        quorum_.driver().raft().self().id, runtime.wall_time(), runtime.now());
    skewed_node_.set(skew.node.value());
    skew_.set(skew.ms / 1000);
    if (skew.node == kNoBroker || runtime.now() < next_warning_) return;
    next_warning_ = runtime.now() + kSkewWarningInterval;
    lifecycle_.log().write(
        LogLevel::warning,
        fmt::format("clock skew: the clock of node {} is {} s {} the others; the trash and restore "
                    "points expire by the earliest clock",
                    skew.node.value(), std::abs(skew.ms) / 1000,
                    skew.ms > 0 ? "ahead of" : "behind"));
}

}  // namespace ottla::node

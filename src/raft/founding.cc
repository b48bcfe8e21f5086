// SPDX-License-Identifier: Apache-2.0
#include "raft/founding.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

namespace ottla::raft {
namespace {

struct Sender {
    BrokerId id = kNoBroker;
    WallTime founded_at = kFoundingUnknown;
};

Sender sender_of(const Request& request) {
    if (const auto* const vote = std::get_if<VoteRequest>(&request)) {
        return {vote->candidate.id, vote->founded_at};
    }
    if (const auto* const begin = std::get_if<BeginEpochRequest>(&request)) {
        return {begin->leader.id, begin->founded_at};
    }
    if (const auto* const end = std::get_if<EndEpochRequest>(&request)) {
        return {end->leader.id, end->founded_at};
    }
    if (const auto* const fetch = std::get_if<FetchRequest>(&request)) {
        return {fetch->replica.id, fetch->founded_at};
    }
    return {};
}

/// A peer may send any number; those outside the years 1970 to 9999 are clamped.
std::string utc(WallTime time) {
    constexpr int64_t kMaxSeconds = 253'402'300'799;
    const std::chrono::seconds seconds(std::clamp<int64_t>(time.value() / 1000, 0, kMaxSeconds));
    return fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(seconds.count()));
}

}  // namespace

void Founding::learn(WallTime founded_at) {
    if (founded_at_ == kFoundingUnknown) founded_at_ = founded_at;
}

void Founding::stamp(Request& request) const {
    const auto set = [this](auto& one) {
        if constexpr (requires { one.founded_at; }) one.founded_at = founded_at_;
    };
    std::visit(set, request);
}

std::optional<std::string> Founding::conflict(const Request& request,
                                              std::optional<LeaderEpoch> led_epoch) const {
    const auto* const fetch = std::get_if<FetchRequest>(&request);
    const bool is_follower = fetch != nullptr && fetch->epoch == led_epoch;
    const WallTime own =
        founded_at_ == kFoundingUnknown && is_follower ? first_batch_ : founded_at_;
    const Sender other = sender_of(request);
    const bool are_known = own != kFoundingUnknown && other.founded_at != kFoundingUnknown;
    if (!are_known || own == other.founded_at) return std::nullopt;
    const std::string advice =
        own < other.founded_at
            ? fmt::format(
                  "Keep this node's disk: it has the original metadata, and is intact. Stop "
                  "node {} and the other nodes of the newer cluster",
                  other.id.value())
            : fmt::format(
                  "Keep the disk of node {} and of the controllers of its cluster: they have the "
                  "original metadata. Stop this node and the other nodes of the newer cluster",
                  other.id.value());
    return fmt::format(
        "two clusters share one cluster.id: this node's was created at {}, that of node {} at {}. "
        "This happens when a majority of the controllers starts with empty disks. Their nodes "
        "reject each other. {}, empty their log directories (what was written to the newer cluster "
        "is lost), and start them with ottla.allow.new.cluster=false and "
        "ottla.votes.without.log=true. A rehearsal is a newer cluster too, and needs its own "
        "controller addresses. So is a node on which `ottla restore` has run: keep that instead "
        "only if the older cluster is to be given up",
        utc(own), other.id.value(), utc(other.founded_at), advice);
}

bool Founding::is_unproven(const Request& request) const {
    const auto* const vote = std::get_if<VoteRequest>(&request);
    const bool claims_a_log = vote != nullptr
                                  ? vote->log.end > Offset{0}
                                  : std::holds_alternative<BeginEpochRequest>(request) ||
                                        std::holds_alternative<EndEpochRequest>(request);
    return claims_a_log && sender_of(request).founded_at != founded_at_;
}

bool Founding::is_unproven(const FetchAnswer& response) const {
    return response.founded_at != founded_at_ &&
           (response.error == ErrorCode::none || response.leader.epoch > LeaderEpoch{0});
}

}  // namespace ottla::raft

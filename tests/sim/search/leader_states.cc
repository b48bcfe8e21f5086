// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/search/leader_states.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::search {
namespace {

using replication::ReplicaSet;
using Kind = LeaderInput::Kind;

constexpr Instant kNow{};

/// Equal replica sets that have applied the same image have the same text; few others do.
std::string bucket_of(const ReplicaSet& set, ImageId image) {
    std::string text =
        fmt::format("{} {} {}", image, set.high_watermark().value(), set.proposal().has_value());
    for (const ReplicaSet::Observed& follower : set.observe()) {
        text += fmt::format(" {} {}", follower.end.value(), follower.is_proposed);
    }
    return text;
}

}  // namespace

LeaderStates::LeaderStates(const ControllerStates& images, TestFaults faults)
    : images_(images),
      options_{.max_lag = Duration{-1}, .faults = faults},
      sets_(1, ReplicaSet(kNoBroker, options_)),
      applied_(1),
      edges_(1),
      proposals_(1) {}

LeaderOutput LeaderStates::after(LeaderId from,
                                 replication::IsrMember broker,
                                 const LeaderInput& input) {
    const auto known = edges_[from].find(input);
    if (known != edges_[from].end()) return known->second;
    ReplicaSet set = from == 0 ? ReplicaSet(broker.id, options_) : sets_[from];
    const ImageId image = input.kind == Kind::metadata ? input.subject : applied_[from];
    const ReplicaSet::Effects effects = apply(set, input);
    CHECK(!effects.needs_epoch_bump, "our controller raises the epoch for an unchanged ISR");
    LeaderOutput output{.next = intern(set, bucket_of(set, image)),
                        .high_watermark = static_cast<int32_t>(set.high_watermark().value())};
    applied_.resize(sets_.size(), image);
    if (effects.proposes) output.sends = intern({broker, *set.proposal()});
    edges_[from].emplace(input, output);
    return output;
}

ReplicaSet::Effects LeaderStates::apply(ReplicaSet& set, const LeaderInput& input) const {
    const Offset end{input.log_end};
    switch (input.kind) {
        case Kind::metadata: {
            // A new leader knows no high watermark, which lets followers join at the earliest moment.
            const Image& image = images_[input.subject];
            const int32_t min_isr = input.value > 0 ? input.value : image.min_isr;
            return set.lead(image.leadership, min_isr, {end, end, Offset{0}}, kNow);
        }
        case Kind::durable: return set.durable(end);
        case Kind::fetch: {
            const replication::FollowerReport report{BrokerId{static_cast<int32_t>(input.subject)},
                                                     BrokerEpoch{input.epoch}, Offset{input.value},
                                                     Offset{0}};
            if (set.refuses(report.follower, report.epoch) != ErrorCode::none) return {};
            return set.follower_fetched(report, end, kNow);
        }
        case Kind::review: return set.review(end, kNow);
        case Kind::response: break;
    }
    const replication::IsrProposal sent = *set.proposal();
    return set.responded(sent, {static_cast<ErrorCode>(input.subject), input.epoch}, kNow);
}

LeaderId LeaderStates::intern(const ReplicaSet& set, const std::string& bucket) {
    std::vector<LeaderId>& similar = buckets_[bucket];
    const auto equal = std::ranges::find_if(similar, [&](LeaderId id) { return sets_[id] == set; });
    if (equal != similar.end()) return *equal;
    similar.push_back(static_cast<LeaderId>(sets_.size()));
    sets_.push_back(set);
    edges_.emplace_back();
    return similar.back();
}

ProposalId LeaderStates::intern(const SentProposal& proposal) {
    const auto known = std::ranges::find(proposals_, proposal);
    if (known != proposals_.end()) return static_cast<ProposalId>(known - proposals_.begin());
    proposals_.push_back(proposal);
    return static_cast<ProposalId>(proposals_.size() - 1);
}

}  // namespace ottla::search

// SPDX-License-Identifier: Apache-2.0
#include "raft/ballot.h"

#include <algorithm>

namespace ottla::raft {

Ballot::Ballot(const VoterSet& voters, BrokerId self, bool needs_all) {
    for (const Voter& voter : voters.voters) votes_.push_back({voter.key, std::nullopt, true});
    needed_ = std::max(needs_all ? votes_.size() : 0, votes_.size() / 2 + 1);
    record(self, true);
}

void Ballot::record(BrokerId voter, bool granted) {
    const auto found = std::ranges::find(votes_, voter, [](const Vote& v) { return v.voter.id; });
    if (found == votes_.end()) return;
    found->reachable = true;
    if (!found->granted) found->granted = granted;
}

void Ballot::unreachable(BrokerId voter) {
    const auto found = std::ranges::find(votes_, voter, [](const Vote& v) { return v.voter.id; });
    if (found != votes_.end()) found->reachable = false;
}

bool Ballot::is_reachable(BrokerId voter) const {
    const auto found = std::ranges::find(votes_, voter, [](const Vote& v) { return v.voter.id; });
    return found == votes_.end() || found->reachable;
}

bool Ballot::is_won() const {
    const auto granted = [](const Vote& vote) { return vote.granted == true; };
    return static_cast<size_t>(std::ranges::count_if(votes_, granted)) >= needed_;
}

bool Ballot::is_over() const {
    const auto refused = [](const Vote& vote) { return vote.granted == false; };
    const auto is_decided = [](const Vote& vote) { return vote.granted || !vote.reachable; };
    const auto refusals = static_cast<size_t>(std::ranges::count_if(votes_, refused));
    return !is_won() &&
           (refusals + needed_ > votes_.size() || std::ranges::all_of(votes_, is_decided));
}

bool Ballot::has_refusal() const {
    return std::ranges::any_of(votes_, [](const Vote& vote) { return vote.granted == false; });
}

std::vector<VoterKey> Ballot::silent() const {
    std::vector<VoterKey> keys;
    for (const Vote& vote : votes_) {
        if (!vote.granted) keys.push_back(vote.voter);
    }
    return keys;
}

std::vector<VoterKey> Ballot::granting() const {
    std::vector<VoterKey> keys;
    for (const Vote& vote : votes_) {
        if (vote.granted == true) keys.push_back(vote.voter);
    }
    return keys;
}

}  // namespace ottla::raft

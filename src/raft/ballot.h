// SPDX-License-Identifier: Apache-2.0
// Ballot: who voted how in one round of an election, real or only asked about. Belongs to the voter set that it
// was opened with.
// pure
#pragma once

#include <optional>
#include <vector>

#include "raft/voters.h"

namespace ottla::raft {

class Ballot {
public:
    Ballot() = default;
    /// `self` votes for itself.
    Ballot(const VoterSet& voters, BrokerId self, bool needs_all = false);

    /// Who is no voter is not counted; of several answers the first one is.
    void record(BrokerId voter, bool granted);
    /// Nothing is expected of it for now.
    void unreachable(BrokerId voter);

    [[nodiscard]] bool is_reachable(BrokerId voter) const;

    /// A majority has granted, or with `needs_all` every voter.
    [[nodiscard]] bool is_won() const;
    /// Not won, and nobody is left who could change that soon.
    [[nodiscard]] bool is_over() const;
    [[nodiscard]] bool has_refusal() const;
    /// Who has not answered.
    [[nodiscard]] std::vector<VoterKey> silent() const;
    [[nodiscard]] std::vector<VoterKey> granting() const;

private:
    struct Vote {
        VoterKey voter;
        std::optional<bool> granted;
        bool reachable = true;
    };
    std::vector<Vote> votes_;
    size_t needed_ = 1;
};

}  // namespace ottla::raft

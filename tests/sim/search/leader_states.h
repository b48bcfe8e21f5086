// SPDX-License-Identifier: Apache-2.0
// LeaderStates: the real ReplicaSet as a graph. Equal replica sets get one number, and every input is given to each of
// them once.
//
// There is no clock. The lag limit is negative, so a follower that lacks a record lags at every review, and the high
// watermark never waits for a follower that is merely close to joining. Real timing allows a subset of these behaviours.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "replication/replica_set.h"
#include "tests/sim/search/controller_states.h"

namespace ottla::search {

/// 0: the broker does not lead.
using LeaderId = uint32_t;
/// 0: none.
using ProposalId = uint32_t;

struct LeaderInput {
    enum class Kind : uint8_t {
        metadata,  ///< `subject` is an image; a `value` above 0 replaces its min ISR
        durable,
        fetch,  ///< `subject` is a follower, `epoch` its broker epoch and `value` its fetch offset
        review,
        response,  ///< to the current proposal: `subject` is the error code and `epoch` the partition epoch
    };
    Kind kind = Kind::review;
    uint32_t subject = 0;
    int32_t epoch = 0;
    int32_t value = 0;
    int32_t log_end = 0;
    auto operator<=>(const LeaderInput&) const = default;
};

struct LeaderOutput {
    LeaderId next = 0;
    int32_t high_watermark = 0;
    /// Has to be sent.
    ProposalId sends = 0;
};

struct SentProposal {
    replication::IsrMember leader;
    replication::IsrProposal proposal;
    bool operator==(const SentProposal&) const = default;
};

class LeaderStates {
public:
    LeaderStates(const ControllerStates& images, TestFaults faults);

    /// `broker`: the leader, with its broker epoch.
    LeaderOutput after(LeaderId from, replication::IsrMember broker, const LeaderInput& input);

    [[nodiscard]] const replication::ReplicaSet& operator[](LeaderId id) const { return sets_[id]; }
    [[nodiscard]] const SentProposal& proposal(ProposalId id) const { return proposals_[id]; }
    [[nodiscard]] size_t size() const { return sets_.size(); }

private:
    replication::ReplicaSet::Effects apply(replication::ReplicaSet& set,
                                           const LeaderInput& input) const;
    LeaderId intern(const replication::ReplicaSet& set, const std::string& bucket);
    ProposalId intern(const SentProposal& proposal);

    const ControllerStates& images_;
    const replication::ReplicaTerms options_;
    std::deque<replication::ReplicaSet> sets_;
    /// The image that each of them has applied last.
    std::vector<ImageId> applied_;
    std::map<std::string, std::vector<LeaderId>> buckets_;
    std::vector<std::map<LeaderInput, LeaderOutput>> edges_;
    std::deque<SentProposal> proposals_;
};

}  // namespace ottla::search

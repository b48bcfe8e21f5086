// SPDX-License-Identifier: Apache-2.0
// ConsumerChange: what one request makes of one consumer group. It reads the group and the cluster's
// topics, and collects the records that the change consists of; the group changes when they are replayed.
//
//   told        the member's subscription is written down; another set of topics is another group epoch
//   assigned    a target is computed for the newest epoch, at most once in an assignment interval (KIP-1263)
//   reconciled  the member goes one step towards its target (reconciliation.h)
//
// One object serves one request. The group and the facts outlive it.
// pure
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "features/groups/cluster_facts.h"
#include "features/groups/consumer/assignors.h"
#include "features/groups/consumer/consumer_group.h"
#include "features/groups/consumer/reconciliation.h"

namespace ottla::coordinator {

struct AssignmentTerms {
    WallTime now;
    int64_t interval_ms = 0;
    /// Where no member prefers one.
    std::string assignor = "uniform";
};

class ConsumerChange {
public:
    ConsumerChange(const ConsumerGroup& group, ClusterFacts& cluster, AssignmentTerms terms)
        : group_(group), cluster_(cluster), terms_(std::move(terms)), epoch_(group.epoch()) {}

    /// A static member came back under another id: it takes over what the old one had.
    ConsumerMember replace(const ConsumerMember& old, const std::string& id);
    /// `before` as the group has it (or a blank one that joins), `after` with what it said now. Errors:
    /// invalid_regular_expression, fenced_member_epoch; then nothing of this object may be used.
    Result<ConsumerMember> advance(const Asker& who,
                                   const ConsumerMember& before,
                                   const ConsumerMember& after,
                                   const std::optional<Assignment>& reads);
    /// They are out; the others learn from the next assignment.
    void remove(std::span<const ConsumerMember* const> members, const RebalanceCause& why);

    [[nodiscard]] int32_t group_epoch() const { return epoch_; }
    /// The target is behind the group's epoch, and `advance` would compute a new one.
    [[nodiscard]] bool is_assignment_due() const;
    /// Why there is a new group epoch; empty without one.
    [[nodiscard]] const RebalanceCause& cause() const { return cause_; }
    [[nodiscard]] std::vector<StateRecord>& records() { return records_; }
    /// The ids of those who were given to `remove`.
    [[nodiscard]] const std::vector<std::string>& removed() const { return removed_; }
    /// The group goes with the newest topics: no need to look before they change.
    [[nodiscard]] bool has_seen_topics() const { return has_seen_topics_; }

private:
    void note(RebalanceCause cause) {
        if (cause_.empty()) cause_ = std::move(cause);
    }
    /// For a change: the group's own are large, and rarely change.
    ConsumerGroup::Expressions& expressions();
    [[nodiscard]] const ConsumerGroup::Expressions& expressions() const {
        return changed_expressions_ ? *changed_expressions_ : group_.expressions();
    }
    void drop_unused_expressions();
    Status resolve_expressions(const Asker& who, const ConsumerMember& after);
    void compare_topics();
    [[nodiscard]] Assignor assignor_for(const ConsumerMember& after) const;
    Target assign(const ConsumerMember& after);
    [[nodiscard]] std::set<Uuid> subscribed(const ConsumerMember& member) const;

    const ConsumerGroup& group_;
    ClusterFacts& cluster_;
    AssignmentTerms terms_;
    int32_t epoch_;
    RebalanceCause cause_;
    std::vector<StateRecord> records_;
    std::vector<std::string> removed_;
    bool has_seen_topics_ = true;
    // The group's as this change leaves them.
    std::optional<ConsumerGroup::Expressions> changed_expressions_;
    ConsumerGroup::Subscribers topic_subscribers_;
    ConsumerGroup::Subscribers expression_subscribers_;
    /// The id that a static member had before.
    std::optional<std::string> replaced_;
};

}  // namespace ottla::coordinator

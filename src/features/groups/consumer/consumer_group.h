// SPDX-License-Identifier: Apache-2.0
// ConsumerGroup: one group of the consumer protocol (KIP-848) as its records in `__consumer_offsets` say it.
// The coordinator decides who reads what; members learn it from heartbeats, each at its own pace:
//
//   group epoch        grows when members, their subscriptions or their topics change
//   target assignment  who should read what, computed for one group epoch (the assignment epoch)
//   member epoch       the assignment epoch that a member has caught up with
//
// It is changed by `replay` only; consumer_change.h decides what is written.
// Invariants: a partition has one owner at a time, who is its owner until it has said that it stopped
// reading (`revoking`); an instance id names one member.
// pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "coordinator/machine.h"
#include "features/groups/membership.h"
#include "features/groups/rebalance_causes.h"
#include "protocol/group_records.h"

namespace ottla::coordinator {

/// An Assignment, each partition with the assignment epoch in which its owner got it.
using Ownership = std::map<Uuid, std::map<int32_t, int32_t>>;

Assignment partitions_of(const Ownership& owned);

struct ConsumerMember {
    /// Numbers as in the records.
    enum class State : int8_t {
        stable = 0,
        unrevoked = 1,   ///< it reads partitions that it should give up
        unreleased = 2,  ///< others still read partitions that it should get
        unknown = 127,   ///< of a later version
    };

    explicit ConsumerMember(std::string member = {});

    std::string id;
    /// What it said about itself; names of topics are sorted, each once.
    protocol::ConsumerGroupMemberMetadataValue told;
    int32_t epoch = 0;
    int32_t previous_epoch = -1;
    State state = State::stable;
    Ownership assigned;
    Ownership revoking;

    /// It joined with JoinGroup (an online migration).
    [[nodiscard]] bool is_classic() const { return told.classic_member_metadata.has_value(); }
    [[nodiscard]] bool is_away() const { return epoch == kAwayEpoch; }
    [[nodiscard]] bool has_reached(int32_t target_epoch) const {
        return state == State::stable && epoch == target_epoch;
    }
    /// Null without one.
    [[nodiscard]] const std::string* expression() const;
    /// The assignment epoch of a partition that it reads or gives up; nothing for others.
    [[nodiscard]] std::optional<int32_t> owner_since(const Uuid& topic, int32_t partition) const;
    bool operator==(const ConsumerMember&) const = default;
};

class ConsumerGroup {
public:
    enum class State : uint8_t { empty, assigning, reconciling, stable };
    using Members = std::map<std::string, ConsumerMember, std::less<>>;
    /// What a regular expression matched when it was last looked at.
    struct Expression {
        std::set<std::string> topics;
        int64_t version = 0;
        WallTime resolved{0};
        bool operator==(const Expression&) const = default;
    };
    using Expressions = std::map<std::string, Expression, std::less<>>;

    explicit ConsumerGroup(std::string id) : id_(std::move(id)) {}

    [[nodiscard]] const std::string& id() const { return id_; }
    [[nodiscard]] State state() const;
    [[nodiscard]] int32_t epoch() const { return epoch_; }
    [[nodiscard]] int64_t metadata_hash() const { return metadata_hash_; }
    [[nodiscard]] int32_t assignment_epoch() const { return assignment_epoch_; }
    /// 0: nobody knows.
    [[nodiscard]] WallTime assigned_at() const { return assigned_at_; }
    /// A record of Kafka 4.0, which later versions remove.
    [[nodiscard]] bool has_partition_metadata() const { return has_partition_metadata_; }

    [[nodiscard]] const Members& members() const { return members_; }
    /// Null when there is none of that id.
    [[nodiscard]] const ConsumerMember* find(std::string_view member) const;
    [[nodiscard]] const ConsumerMember* find_instance(std::string_view instance) const;
    /// Of them, those that speak the classic protocol.
    [[nodiscard]] size_t classic_members() const { return classic_members_; }
    /// What each member should read; `target_of` is empty for one without.
    using Targets = std::map<std::string, Assignment, std::less<>>;
    [[nodiscard]] const Targets& targets() const { return targets_; }
    [[nodiscard]] const Assignment& target_of(std::string_view member) const;
    /// Null when nobody reads it.
    [[nodiscard]] const std::string* owner_of(const Uuid& topic, int32_t partition) const;

    [[nodiscard]] const Expressions& expressions() const { return expressions_; }
    /// How many members subscribe by an expression, and how many name a topic themselves.
    using Subscribers = std::map<std::string, size_t, std::less<>>;
    [[nodiscard]] const Subscribers& expression_subscribers() const {
        return expression_subscribers_;
    }
    [[nodiscard]] const Subscribers& subscribers() const { return subscribers_; }
    [[nodiscard]] bool reads_topic(std::string_view topic) const;

    /// Behind the last record that changed it: what is told about it waits until that is committed.
    [[nodiscard]] Offset changed() const { return changed_; }
    [[nodiscard]] WallTime changed_at() const { return changed_at_; }
    /// The version of ClusterFacts' topics that its metadata hash was last compared with; no part of the records.
    uint64_t topics_seen = 0;
    RebalanceCauses causes;

    /// Types 3 to 8 and 16 of group_records.msg, other than the tombstone of the group itself.
    Status replay(const RecordPlace& place, int16_t type, const StateRecord& record);

private:
    Status replay_group(const StateRecord& record);
    Status replay_member(const StateRecord& record);
    Status replay_target(const StateRecord& record);
    Status replay_target_member(const StateRecord& record);
    Status replay_current(const StateRecord& record);
    Status replay_expression(const StateRecord& record);
    ConsumerMember& find_or_make(const std::string& member);
    void own(const ConsumerMember& member);
    void disown(const ConsumerMember& member);

    std::string id_;
    int32_t epoch_ = 1;
    int64_t metadata_hash_ = 0;
    int32_t assignment_epoch_ = 0;
    WallTime assigned_at_{0};
    bool has_partition_metadata_ = false;
    Members members_;
    size_t classic_members_ = 0;
    std::map<std::string, std::string, std::less<>> members_by_instance_;
    Targets targets_;
    std::map<Uuid, std::map<int32_t, std::string>> owners_;
    Expressions expressions_;
    Subscribers expression_subscribers_;
    Subscribers subscribers_;
    Offset changed_{0};
    WallTime changed_at_{0};
};

/// Puts what the member subscribes to into these counts (1), or takes it out (-1).
void count_member(const ConsumerMember& member,
                  int by,
                  ConsumerGroup::Subscribers& topics,
                  ConsumerGroup::Subscribers& expressions);

/// As ListGroups and ConsumerGroupDescribe say it.
std::string_view name_of(ConsumerGroup::State state);

}  // namespace ottla::coordinator

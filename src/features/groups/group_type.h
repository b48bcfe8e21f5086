// SPDX-License-Identifier: Apache-2.0
// GroupType: the groups of one protocol in one partition of `__consumer_offsets`. The machine in groups.h
// holds the committed offsets and serves what all groups have in common (ListGroups, DeleteGroups, the
// offset APIs, expiry) through this interface. A new protocol implements it, and is added to
// `Groups::types_`.
//
// Invariant: a group id belongs to one type. Methods that name a group are called on the type that
// contains it; an id that none contains goes to the classic type.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/machine.h"
#include "coordinator/periodic_walk.h"
#include "features/groups/membership.h"

namespace ottla::coordinator {

/// The member that commits offsets, as the request names it.
struct Committer {
    const std::string& group;
    const std::string& member;
    const std::optional<std::string>& instance;
    int32_t generation;  ///< or the member's epoch

    /// An administrator, or a consumer that assigns partitions by hand.
    [[nodiscard]] bool is_anonymous() const {
        return generation < 0 && member.empty() && !instance;
    }
};

/// What a commit may touch: nothing, everything, or what a member with an older epoch has owned since.
struct CommitRule {
    ErrorCode error = ErrorCode::none;
    /// The error for partitions that `GroupType::owned_since` denies. none: there is no such check.
    ErrorCode stale = ErrorCode::none;
};

/// A row of ListGroups.
struct GroupSummary {
    std::string id;
    std::string protocol_type;
    std::string_view state;
    std::string_view type;
};

/// When a group's offsets expire (KIP-211).
struct OffsetRetention {
    /// False if it is unknown which topics the group reads.
    bool may_expire = false;
    /// When its members or subscriptions last changed. A topic that it does not read now may have
    /// been read until then.
    WallTime changed_at = kNoTimestamp;
    bool is_empty = false;
    /// The group is deleted with its last offset.
    bool is_removable = false;
};

/// The result of checking an OffsetFetch, and the log offset that has to be committed before an error
/// is sent.
struct FetchCheck {
    ErrorCode error = ErrorCode::none;
    Offset as_of{0};
};

class GroupVisitor {
public:
    /// Returns how many entries it has looked at (PeriodicWalk).
    virtual size_t visit(const std::string& group, const OffsetRetention& retention) = 0;

protected:
    ~GroupVisitor() = default;
};

/// What one type needs to know about the groups of all types.
class GroupIds {
public:
    [[nodiscard]] virtual bool exists(const std::string& group) const = 0;
    [[nodiscard]] virtual bool is_empty_classic(const std::string& group) const = 0;

protected:
    ~GroupIds() = default;
};

class GroupType {
public:
    // The log. Every record key has its type and then the group id.
    [[nodiscard]] virtual bool owns_record(int16_t type) const = 0;
    virtual Status replay(const RecordPlace& place,
                          int16_t type,
                          const std::string& group,
                          const StateRecord& record) = 0;
    /// The log has been read; sessions start now.
    virtual void loaded(Turn /*step*/) {}
    [[nodiscard]] virtual Instant next_deadline() const { return kNever; }
    virtual void expire(Turn /*step*/) {}

    // Administration.
    [[nodiscard]] virtual bool contains(const std::string& group) const = 0;
    virtual void list(std::vector<GroupSummary>& into) const = 0;
    [[nodiscard]] virtual ErrorCode check_delete(const std::string& group) const = 0;
    /// The records that delete a group, without its offsets.
    virtual void add_tombstones(const std::string& group, std::vector<StateRecord>& into) const = 0;

    // Offsets.
    [[nodiscard]] virtual CommitRule check_commit(const Committer& who, int16_t version) const = 0;
    [[nodiscard]] virtual CommitRule check_transactional_commit(const Committer& who) const = 0;
    /// Whether the member has owned the partition since the epoch that it names.
    [[nodiscard]] virtual bool owned_since(const Committer& /*who*/,
                                           const std::string& /*topic*/,
                                           int32_t /*partition*/) const {
        return false;
    }
    /// A commit was accepted, which is a sign of life.
    virtual void committed(const Committer& /*who*/, Turn /*step*/) {}
    /// An administrator has neither member nor epoch.
    [[nodiscard]] virtual FetchCheck check_fetch(const std::string& /*group*/,
                                                 const std::optional<std::string>& /*member*/,
                                                 int32_t /*epoch*/) const {
        return {};
    }
    [[nodiscard]] virtual ErrorCode check_offset_delete(const std::string& /*group*/) const {
        return ErrorCode::none;
    }
    [[nodiscard]] virtual bool reads_topic(const std::string& group,
                                           const std::string& topic) const = 0;
    /// Shows the visitor the next slice of groups, if `walk` is due.
    virtual void visit_slice(PeriodicWalk& walk,
                             Instant now,
                             Duration interval,
                             GroupVisitor& visitor) const = 0;

protected:
    ~GroupType() = default;
};

}  // namespace ottla::coordinator

// SPDX-License-Identifier: Apache-2.0
// The rules, errors and record encoding that share groups and streams groups have in common.
// pure
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "coordinator/errors.h"
#include "coordinator/machine.h"
#include "features/groups/rebalance_causes.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

/// The max heartbeat interval of a member that is waiting for its assignment.
inline constexpr int64_t kRebalanceHeartbeatMs = 1'000;

struct GroupEpochs {
    std::string id;
    int32_t epoch = 1;
    int64_t metadata_hash = 0;
    int32_t assignment_epoch = 1;
    /// 0 if unknown.
    WallTime assigned_at{0};
    /// The end of its last record. A response about the group waits until that is committed.
    Offset changed{0};
    WallTime changed_at{0};
    RebalanceCauses causes;

    /// The target assignment is outdated, and at least `interval_ms` old (KIP-1263).
    [[nodiscard]] bool is_assignment_due(WallTime now, int64_t interval_ms) const;
    /// Counts and logs the cause of the current epoch, unless it is empty.
    void note_rebalance(const RebalanceCause& cause, Turn step);
};

struct MemberTimeout {
    std::string group;
    std::string member;
    /// session_timeout or rebalance_timeout
    RebalanceKind kind = RebalanceKind::session_timeout;
    auto operator<=>(const MemberTimeout&) const = default;
};

RebalanceCause timeout_cause(const MemberTimeout& timeout, size_t other_members);

/// invalid_request if `value` is present and blank.
Status check_not_blank(std::string_view field, const std::optional<std::string>& value);
Error group_not_found(const std::string& group, std::string_view type, bool has_other_type);
Error member_not_found(const std::string& group, const std::string& member);
Error member_fenced(std::string_view type, int32_t received_epoch, int32_t known_epoch);
Error group_full(std::string_view type, size_t max_size);

/// Runs `next(Turn)` once the records are replayed. If the log rejects them, the ticket gets a
/// `Response` with the error instead.
template <class Response, class Next>
void write_then(Write write, Ticket ticket, Turn step, Next next) {
    if (write.records.empty()) {
        next(step);
        return;
    }
    write.next = follow_up([ticket, then = std::move(next)](const Status& appended, Turn later) {
        if (appended) {
            then(later);
            return;
        }
        const Error error{coordinator_error(appended.error().code), appended.error().detail};
        later.effects.reply(ticket, error_response<Response>(error));
    });
    step.effects.writes.push_back(std::move(write));
}

template <class Key, class Value>
StateRecord make_record(const Key& key, const Value& value) {
    return {protocol::encode_record_key(key), protocol::encode_record_value(0, value)};
}

template <class Key>
StateRecord make_tombstone(const Key& key) {
    return {protocol::encode_record_key(key), std::nullopt};
}

/// The default value for a tombstone.
template <class Value>
Result<Value> record_value(const StateRecord& record) {
    if (!record.value) return Value();
    TRY(auto stored, protocol::decode_record_value<Value>(*record.value));
    return std::move(stored.value);
}

/// For keys that consist of a type, a group id and a member id.
Result<std::string> member_of_key(const StateRecord& record);

}  // namespace ottla::coordinator

// SPDX-License-Identifier: Apache-2.0
#include "features/groups/heartbeat_rules.h"

#include <fmt/format.h>

namespace ottla::coordinator {

bool GroupEpochs::is_assignment_due(WallTime now, int64_t interval_ms) const {
    // A clock that was set back must not stop the group.
    return assignment_epoch < epoch &&
           (now < assigned_at || now.value() - interval_ms >= assigned_at.value());
}

void GroupEpochs::note_rebalance(const RebalanceCause& cause, Turn step) {
    if (cause.empty()) return;
    causes.add(cause, step.moment.wall);
    step.effects.notes.push_back(
        fmt::format("group {}: rebalancing to epoch {} because {}", id, epoch, cause.text));
}

RebalanceCause timeout_cause(const MemberTimeout& timeout, size_t other_members) {
    std::string text = fmt::format("member {} {}", timeout.member,
                                   timeout.kind == RebalanceKind::session_timeout
                                       ? "sent no heartbeat within the session timeout"
                                       : "did not revoke its tasks within the rebalance timeout");
    if (other_members > 0) text += fmt::format(", and {} more timed out", other_members);
    return {timeout.kind, std::move(text)};
}

Status check_not_blank(std::string_view field, const std::optional<std::string>& value) {
    if (!value || value->find_first_not_of(" \t\r\n") != std::string::npos) return {};
    return fail(ErrorCode::invalid_request, fmt::format("{} can't be empty.", field));
}

Error group_not_found(const std::string& group, std::string_view type, bool has_other_type) {
    return {ErrorCode::group_id_not_found,
            has_other_type ? fmt::format("Group {} is not a {} group.", group, type)
                           : fmt::format("Group {} not found.", group)};
}

Error member_not_found(const std::string& group, const std::string& member) {
    return {ErrorCode::unknown_member_id,
            fmt::format("Member {} is not a member of group {}.", member, group)};
}

Error member_fenced(std::string_view type, int32_t received_epoch, int32_t known_epoch) {
    return {ErrorCode::fenced_member_epoch,
            fmt::format("The {} group member sent epoch {}, but its epoch is {}. It must give up "
                        "its assignment and rejoin.",
                        type, received_epoch, known_epoch)};
}

Error group_full(std::string_view type, size_t max_size) {
    return {ErrorCode::group_max_size_reached,
            fmt::format("The group already has {} members (group.{}.max.size).", max_size, type)};
}

Result<std::string> member_of_key(const StateRecord& record) {
    protocol::Reader in{record.key};
    (void)in.int16();
    (void)in.string(protocol::Lengths::classic);
    std::string member(in.string(protocol::Lengths::classic));
    TRY_STATUS(in.status());
    return member;
}

}  // namespace ottla::coordinator

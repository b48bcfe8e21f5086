// SPDX-License-Identifier: Apache-2.0
// What administrators ask: which groups there are, what is in them, and that they be gone.
#include <algorithm>

#include <fmt/format.h>

#include "features/groups/classic/classic_groups.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/groups.h"
#include "features/groups/offsets/group_offsets.h"

namespace ottla::coordinator {

using protocol::DeleteGroupsResponse;
using protocol::DescribeGroupsResponse;
using protocol::ListGroupsRequest;
using protocol::ListGroupsResponse;

namespace {

/// Codes for groups that are not there came with this version of DescribeGroups (KIP-1043).
constexpr int16_t kFirstWithGroupNotFound = 6;

/// Filters are written as people write them.
std::set<std::string> plain(const std::vector<std::string>& words) {
    std::set<std::string> result;
    for (const std::string& word : words) {
        const size_t first = word.find_first_not_of(" \t");
        if (first == std::string::npos) {
            result.emplace();  // Still a filter, which matches nothing.
            continue;
        }
        std::string text = word.substr(first, word.find_last_not_of(" \t") - first + 1);
        std::ranges::transform(text, text.begin(), [](char c) {
            return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
        });
        result.insert(std::move(text));
    }
    return result;
}

bool lets_in(const std::set<std::string>& filter, std::string_view word) {
    return filter.empty() || filter.contains(*plain({std::string(word)}).begin());
}

}  // namespace

std::vector<GroupSummary> Groups::summaries() const {
    std::vector<GroupSummary> all;
    for (const Type& type : types_) type.groups->list(all);
    return all;
}

void Groups::list(Ticket ticket, const ListGroupsRequest& request, Turn turn) const {
    const std::set<std::string> states = plain(request.states_filter);
    const std::set<std::string> types = plain(request.types_filter);
    std::vector<ListGroupsResponse::ListedGroup> listed;
    for (GroupSummary& group : summaries()) {
        if (!lets_in(states, group.state) || !lets_in(types, group.type)) continue;
        listed.push_back({std::move(group.id), std::move(group.protocol_type),
                          std::string(group.state), std::string(group.type)});
    }
    turn.effects.reply(ticket, std::move(listed), groups_changed_);
}

void Groups::describe(Ticket ticket,
                      int16_t version,
                      const std::vector<std::string>& groups,
                      Turn turn) const {
    std::vector<DescribeGroupsResponse::DescribedGroup> described;
    for (const std::string& id : groups) {
        auto& answer = described.emplace_back();
        answer.group_id = id;
        const ClassicGroup* group = find(id);
        if (group == nullptr) {
            answer.group_state = "Dead";
            if (version < kFirstWithGroupNotFound) continue;
            answer.error_code = wire_code(ErrorCode::group_id_not_found);
            const bool is_other = exists(id);
            answer.error_message = is_other ? fmt::format("Group {} is not a classic group.", id)
                                            : fmt::format("Group {} not found.", id);
            continue;
        }
        const bool is_stable = group->is(ClassicGroup::State::stable);
        const std::string protocol = is_stable ? group->protocol().value_or("") : "";
        answer.group_state = name_of(group->state());
        answer.protocol_type = group->protocol_type().value_or("");
        answer.protocol_data = protocol;
        answer.rebalance_causes = group->causes.list();
        for (const auto& [name, member] : group->members()) {
            answer.members.push_back(
                {name, member.instance_id, member.client_id, member.client_host,
                 is_stable ? member.metadata_of(protocol) : Buffer{}, member.assignment});
        }
    }
    turn.effects.reply(ticket, std::move(described), groups_changed_);
}

void Groups::describe_consumer(Ticket ticket, const std::string& group, Turn turn) const {
    if (const ConsumerGroup* found = consumers_.find(group)) {
        turn.effects.reply(ticket, consumers_.describe(*found), found->changed());
        return;
    }
    ConsumerGroups::DescribedGroup answer;
    answer.group_id = group;
    answer.error_code = wire_code(ErrorCode::group_id_not_found);
    const bool is_other = exists(group);
    answer.error_message = is_other ? fmt::format("Group {} is not a consumer group.", group)
                                    : fmt::format("Group {} not found.", group);
    turn.effects.reply(ticket, std::move(answer), groups_changed_);
}

void Groups::delete_groups(Ticket ticket, const std::vector<std::string>& groups, Turn turn) {
    std::vector<DeleteGroupsResponse::DeletableGroupResult> results;
    Write write{.atomic = false};
    for (const std::string& id : groups) {
        const bool is_done = std::ranges::any_of(
            results, [&id](const auto& result) { return result.group_id == id; });
        if (is_done) continue;
        const GroupType& type = type_of(id);
        const ErrorCode code = type.check_delete(id);
        results.push_back({.group_id = id, .error_code = wire_code(code)});
        if (code != ErrorCode::none) continue;
        remove_offsets(id, write.records);
        // Last: a crash in between leaves a group that can be deleted again.
        type.add_tombstones(id, write.records);
    }
    if (write.records.empty()) {
        turn.effects.reply(ticket, std::move(results), groups_changed_);
        return;
    }
    write.replies.push_back({ticket, Answer::of(std::move(results))});
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator

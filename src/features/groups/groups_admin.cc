// SPDX-License-Identifier: Apache-2.0
// What administrators ask: which groups there are, what is in them, and that they be gone.
#include <algorithm>

#include <fmt/format.h>

#include "features/groups/consumer/consumer_records.h"
#include "features/groups/group_records.h"
#include "features/groups/groups.h"

namespace ottla::coordinator {

using protocol::DeleteGroupsResponse;
using protocol::DescribeGroupsResponse;
using protocol::ListGroupsRequest;
using protocol::ListGroupsResponse;

namespace {

/// Codes for groups that are not there came with this version of DescribeGroups (KIP-1043).
constexpr int16_t kFirstWithGroupNotFound = 6;
constexpr std::string_view kClassic = "classic";
constexpr std::string_view kConsumer = "consumer";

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

void Groups::list(Ticket ticket, const ListGroupsRequest& request, Turn turn) const {
    const std::set<std::string> states = plain(request.states_filter);
    const std::set<std::string> types = plain(request.types_filter);
    std::vector<ListGroupsResponse::ListedGroup> listed;
    for (const auto& [id, group] : groups_) {
        const std::string_view state = name_of(group.state());
        if (!lets_in(states, state) || !lets_in(types, kClassic)) continue;
        listed.push_back(
            {id, group.protocol_type().value_or(""), std::string(state), std::string(kClassic)});
    }
    for (const auto& [id, group] : consumers_.all()) {
        const std::string_view state = name_of(group.state());
        if (!lets_in(states, state) || !lets_in(types, kConsumer)) continue;
        listed.push_back({id, std::string(kConsumer), std::string(state), std::string(kConsumer)});
    }
    for (const auto& [id, group] : foreign_) {
        const std::string_view state = group.members.empty() ? "Empty" : "Stable";
        if (!lets_in(states, state) || !lets_in(types, group.type)) continue;
        const std::string type(group.type);  // also the name of its protocol
        listed.push_back({id, type, std::string(state), type});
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
            const bool is_other = foreign_.contains(id) || consumers_.find(id) != nullptr;
            answer.error_message = is_other ? fmt::format("Group {} is not a classic group.", id)
                                            : fmt::format("Group {} not found.", id);
            continue;
        }
        const bool is_stable = group->is(State::stable);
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
    const bool is_other = foreign_.contains(group) || find(group) != nullptr;
    answer.error_message = is_other ? fmt::format("Group {} is not a consumer group.", group)
                                    : fmt::format("Group {} not found.", group);
    turn.effects.reply(ticket, std::move(answer), groups_changed_);
}

ErrorCode Groups::check_delete(const std::string& group) const {
    if (const ConsumerGroup* found = consumers_.find(group)) {
        return found->members().empty() ? ErrorCode::none : ErrorCode::non_empty_group;
    }
    if (const auto foreign = foreign_.find(group); foreign != foreign_.end()) {
        return foreign->second.members.empty() ? ErrorCode::unsupported_version
                                               : ErrorCode::non_empty_group;
    }
    const ClassicGroup* found = find(group);
    if (found == nullptr) return ErrorCode::group_id_not_found;
    return found->is(State::empty) ? ErrorCode::none : ErrorCode::non_empty_group;
}

void Groups::delete_groups(Ticket ticket, const std::vector<std::string>& groups, Turn turn) {
    std::vector<DeleteGroupsResponse::DeletableGroupResult> results;
    Write write{.atomic = false};
    for (const std::string& id : groups) {
        const bool is_done = std::ranges::any_of(
            results, [&id](const auto& result) { return result.group_id == id; });
        if (is_done) continue;
        const ErrorCode code = check_delete(id);
        results.push_back({.group_id = id, .error_code = wire_code(code)});
        if (code != ErrorCode::none) continue;
        remove_offsets(id, write.records);
        // Last: a crash in between leaves a group that can be deleted again.
        if (const ConsumerGroup* group = consumers_.find(id)) {
            add_group_tombstones(*group, write.records);
        } else {
            write.records.push_back(group_tombstone(id));
        }
    }
    if (write.records.empty()) {
        turn.effects.reply(ticket, std::move(results), groups_changed_);
        return;
    }
    write.replies.push_back({ticket, Answer::of(std::move(results))});
    turn.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::coordinator

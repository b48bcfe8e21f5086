// SPDX-License-Identifier: Apache-2.0
#include "app/kafka_tools/group_tables.h"

#include <fmt/format.h>

#include "app/kafka_tools/kafka_tools.h"
#include "base/printable.h"
#include "client/offsets.h"

namespace ottla::app {

namespace {

using TableRows = std::vector<std::vector<std::string>>;

struct GroupColumn {
    std::string title;
    size_t min_width = 15;
    bool is_shown = true;
};

std::string group_table(const std::vector<GroupColumn>& all, const TableRows& rows) {
    if (rows.empty()) return {};
    TableRows lines(rows.size() + 1);
    std::vector<size_t> widths;
    for (size_t column = 0; column < all.size(); ++column) {
        if (!all[column].is_shown) continue;
        widths.push_back(all[column].min_width);
        lines.front().push_back(all[column].title);
        for (size_t row = 0; row < rows.size(); ++row) {
            lines[row + 1].push_back(printable(rows[row][column], SIZE_MAX));
            widths.back() = std::max(widths.back(), lines[row + 1].back().size());
        }
    }
    std::string text;
    for (const auto& line : lines) text += columns(widths, line) + "\n";
    return text;
}

std::string if_known(std::optional<int64_t> number) {
    return number && *number >= 0 ? std::to_string(*number) : "-";
}

Task<Result<std::string>> streams_offsets_table(Session session, GroupView view, bool is_verbose) {
    std::map<TopicPartition, GroupRow> sorted;
    std::vector<TopicPartition> partitions;
    for (const GroupRow& row : view.rows) {
        if (!row.partition || !row.log_end) continue;
        if (sorted.emplace(*row.partition, row).second) partitions.push_back(*row.partition);
    }
    CO_TRY(const auto starts, co_await client::offsets_at(session.client, partitions,
                                                          client::kLogStart, session.deadline()));
    TableRows rows;
    for (const auto& [where, row] : sorted) {
        const Offset end = row.log_end.value_or(kNoOffset);
        const auto& epochs = view.committed_epochs;
        rows.push_back({view.group.id, where.topic, if_known(where.partition.value()),
                        if_known(row.committed.value_or(kNoOffset).value()),
                        if_known(epochs.contains(where) ? epochs.at(where) : -1),
                        if_known(end.value()),
                        std::to_string(end - row.committed.value_or(starts.at(where)))});
    }
    co_return group_table({{"GROUP"},
                           {"TOPIC"},
                           {"PARTITION", 10},
                           {"CURRENT-OFFSET", 15, is_verbose},
                           {"LEADER-EPOCH", 15, is_verbose},
                           {"LOG-END-OFFSET", 15, is_verbose},
                           {"OFFSET-LAG"}},
                          rows);
}

}  // namespace

std::string share_group_table(const GroupView& view, GroupAspect aspect, bool is_verbose) {
    const client::DescribedGroup& group = view.group;
    TableRows rows;
    if (aspect == GroupAspect::state) {
        rows.push_back(
            {group.id,
             fmt::format("{}  ({})", to_string(group.endpoint), group.coordinator.value()),
             group.state, if_known(group.epoch), if_known(group.target_epoch),
             std::to_string(group.members.size())});
        return "\n" + group_table({{"GROUP"},
                                   {"COORDINATOR (ID)", 25},
                                   {"STATE"},
                                   {"GROUP-EPOCH", 12, is_verbose},
                                   {"ASSIGNMENT-EPOCH", 17, is_verbose},
                                   {"#MEMBERS"}},
                                  rows);
    }
    if (aspect == GroupAspect::members) {
        for (const auto& member : group.members) {
            rows.push_back({group.id, member.id, member.host, member.client_id,
                            std::to_string(member.assigned.size()), if_known(member.epoch),
                            assignment_text(member.assigned)});
        }
        return "\n" + group_table({{"GROUP"},
                                   {"CONSUMER-ID"},
                                   {"HOST"},
                                   {"CLIENT-ID"},
                                   {"#PARTITIONS", 12},
                                   {"MEMBER-EPOCH", 13, is_verbose},
                                   {"ASSIGNMENT"}},
                                  rows);
    }
    for (const GroupRow& row : view.rows) {
        if (!row.partition || !row.share) continue;
        rows.push_back({group.id, row.partition->topic, if_known(row.partition->partition.value()),
                        if_known(row.committed ? row.share->leader_epoch : -1),
                        if_known(row.share->start_offset), if_known(row.lag())});
    }
    if (rows.empty())
        return fmt::format("\nShare group '{}' has no offset information.\n", escaped(group.id));
    return "\n" + group_table({{"GROUP"},
                               {"TOPIC"},
                               {"PARTITION", 10},
                               {"LEADER-EPOCH", 13, is_verbose},
                               {"START-OFFSET", 13},
                               {"LAG"}},
                              rows);
}

Task<Result<std::string>> streams_group_table(Session session,
                                              GroupView view,
                                              GroupAspect aspect,
                                              bool is_verbose) {
    if (aspect == GroupAspect::offsets)
        co_return co_await streams_offsets_table(session, std::move(view), is_verbose);
    const client::DescribedGroup& group = view.group;
    TableRows rows;
    if (aspect == GroupAspect::state) {
        rows.push_back(
            {group.id, fmt::format("{} ({})", to_string(group.endpoint), group.coordinator.value()),
             group.assignor, group.state, if_known(group.epoch), if_known(group.target_epoch),
             std::to_string(group.members.size())});
        co_return group_table({{"GROUP"},
                               {"COORDINATOR (ID)", 25},
                               {"ASSIGNOR"},
                               {"STATE", 25},
                               {"GROUP-EPOCH", 15, is_verbose},
                               {"TARGET-ASSIGNMENT-EPOCH", 25, is_verbose},
                               {"#MEMBERS"}},
                              rows);
    }
    for (const auto& member : group.members) {
        rows.push_back({group.id, if_known(group.target_epoch), if_known(group.topology_epoch),
                        member.id, "streams", std::to_string(member.epoch.value_or(0)),
                        member.process, member.client_id,
                        member.tasks + (is_verbose ? member.target_tasks : "")});
    }
    co_return group_table({{"GROUP"},
                           {"TARGET-ASSIGNMENT-EPOCH", 25, is_verbose},
                           {"TOPOLOGY-EPOCH", 14, is_verbose},
                           {"MEMBER"},
                           {"MEMBER-PROTOCOL", 15, is_verbose},
                           {"MEMBER-EPOCH", 15, is_verbose},
                           {"PROCESS"},
                           {"CLIENT-ID"},
                           {"ASSIGNMENTS"}},
                          rows);
}

}  // namespace ottla::app

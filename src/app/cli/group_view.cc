// SPDX-License-Identifier: Apache-2.0
#include "app/cli/group_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "app/cli/log_ranges.h"
#include "app/cli/repeated_notices.h"
#include "app/cli/requests.h"
#include "app/common/spelling.h"
#include "client/consumer.h"
#include "client/offsets.h"

namespace ottla::app {

namespace {

using client::GroupOffsets;

void add_range(const LogRanges& ranges, GroupRow& row) {
    const auto found = ranges.find(*row.partition);
    if (found == ranges.end() || !found->second) return;
    row.log_start = found->second->start;
    row.log_end = found->second->end;
}

/// It says on standard error where the lag is unknown.
Task<Result<LogRanges>> log_ends(client::Client& client,
                                 std::set<TopicPartition> partitions,
                                 Instant deadline) {
    CO_TRY(LogRanges ranges, co_await request_log_ranges(client, std::move(partitions), deadline));
    warn_of_offline(ranges, "the lag is");
    co_return ranges;
}

std::optional<Offset> find_offset(const GroupOffsets& offsets, const TopicPartition& partition) {
    const auto found = offsets.find(partition);
    if (found == offsets.end()) return std::nullopt;
    return found->second;
}

std::vector<GroupRow> group_rows(const client::DescribedGroup& group,
                                 const GroupOffsets& committed,
                                 const LogRanges& ends) {
    std::vector<GroupRow> rows;
    GroupOffsets nobody_reads = committed;
    for (const auto& member : group.members) {
        const GroupRow own{.partition = {},
                           .committed = {},
                           .log_end = {},
                           .member_id = member.id,
                           .client_id = member.client_id,
                           .host = member.host};
        if (member.assigned.empty()) rows.push_back(own);
        for (const TopicPartition& partition : member.assigned) {
            GroupRow& row = rows.emplace_back(own);
            row.partition = partition;
            row.committed = find_offset(committed, partition);
            add_range(ends, row);
            nobody_reads.erase(partition);
        }
    }
    for (const auto& [partition, offset] : nobody_reads) {
        GroupRow& row = rows.emplace_back();
        row.partition = partition;
        row.committed = offset;
        add_range(ends, row);
    }
    return rows;
}

Task<Result<GroupView>> add_share_rows(client::Client& client, GroupView view, Instant deadline) {
    CO_TRY(const auto offsets, co_await client::share_offsets(client, view.group.id, deadline));
    std::map<TopicPartition, GroupRow> rows;
    for (const auto& member : view.group.members) {
        for (const TopicPartition& partition : member.assigned) {
            GroupRow& row = rows[partition];
            const std::string comma = row.member_id.empty() ? "" : ",";
            row.member_id += comma + member.id;
            row.client_id += comma + member.client_id;
            row.host += comma + member.host;
        }
    }
    std::set<TopicPartition> partitions;
    for (const auto& [partition, progress] : offsets) partitions.insert(partition);
    CO_TRY(const LogRanges ends, co_await log_ends(client, std::move(partitions), deadline));
    for (const auto& [partition, progress] : offsets) {
        GroupRow& row = view.rows.emplace_back(rows[partition]);
        row.partition = partition;
        if (progress.start_offset >= 0) row.committed = Offset{progress.start_offset};
        add_range(ends, row);
        row.share = progress;
    }
    co_return view;
}

}  // namespace

std::string assignment_text(const std::vector<TopicPartition>& partitions) {
    std::string text;
    const TopicPartition* last = nullptr;
    for (const TopicPartition& one : partitions) {
        const bool goes_on = last != nullptr && last->topic == one.topic;
        if (last != nullptr) text += goes_on ? "," : ";";
        if (!goes_on) text += one.topic + ":";
        text += std::to_string(one.partition.value());
        last = &one;
    }
    return text;
}

std::optional<int64_t> GroupRow::lag() const {
    if (share) return committed && share->lag >= 0 ? std::optional(share->lag) : std::nullopt;
    if (!committed || !log_end) return std::nullopt;
    return *log_end - *committed;
}

std::optional<int64_t> GroupRow::unread() const {
    if (share || !lag()) return lag();
    return LogRange{log_start, *log_end}.lag(*committed);
}

Task<Result<GroupView>> view_group(client::Client& client,
                                   std::string group,
                                   std::optional<client::GroupKind> kind,
                                   Instant deadline) {
    client::Groups groups(client);
    GroupView view;
    CO_TRY(view.group, co_await client::describe_group(client, group, kind, deadline));
    if (view.group.kind == client::GroupKind::share) {
        co_return co_await add_share_rows(client, std::move(view), deadline);
    }
    std::ranges::sort(view.group.members, {}, [](const auto& member) {
        return std::pair(-static_cast<int64_t>(member.assigned.size()), member.id);
    });
    client::CommitDetails details;
    CO_TRY(const GroupOffsets committed, co_await groups.committed(group, deadline, &details));
    view.committed_epochs = std::move(details.epochs);
    std::set<TopicPartition> partitions;
    for (const auto& [partition, offset] : committed) partitions.insert(partition);
    for (const auto& member : view.group.members) {
        partitions.insert(member.assigned.begin(), member.assigned.end());
    }
    CO_TRY(const LogRanges ends, co_await log_ends(client, std::move(partitions), deadline));
    view.rows = group_rows(view.group, committed, ends);
    if (view.group.kind == client::GroupKind::streams) {
        // The inputs of one subtopology may differ in width, so not all have a task's partition.
        std::erase_if(view.rows, [&ends](const GroupRow& row) {
            return row.partition && !ends.contains(*row.partition) && !row.committed;
        });
    }
    co_return view;
}

namespace {

Task<Result<client::PartitionRecords>> read_from_leader(client::Client& client,
                                                        TopicPartition name,
                                                        client::PartitionRead read) {
    const Instant deadline = client.runtime().now() + std::chrono::seconds(10);
    CO_TRY(const client::Topic topic, co_await client.topic(name.topic, false, deadline));
    CO_TRY(client::Connection* const leader,
           co_await client.leader(name.topic, name.partition.value(), deadline));
    auto request = read.request({topic.name, topic.id}, name.partition);
    CO_TRY(auto response, co_await leader->call(std::move(request), deadline));
    co_return client::only_partition_of(std::move(response));
}

}  // namespace

Task<Result<client::FirstUnread>> first_unread_of(client::Client& client,
                                                  TopicPartition partition,
                                                  Offset position) {
    constexpr int kMaxReads = 256;
    const auto read = [&](client::PartitionRead one) {
        return read_from_leader(client, partition, one);
    };
    co_return co_await client::find_first_unread(read, position, kMaxReads);
}

Task<std::optional<int64_t>> seconds_behind(client::Client& client, GroupRow row) {
    const std::optional<int64_t> lag = row.unread();
    if (!lag) co_return std::nullopt;
    if (*lag <= 0) co_return 0;
    const auto first =
        co_await first_unread_of(client, *row.partition, std::max(*row.committed, row.log_start));
    if (!first || first->state == client::FirstUnread::State::unfinished) co_return std::nullopt;
    if (first->state == client::FirstUnread::State::none) co_return 0;
    // One batch is enough: what is asked for first in it is the oldest that waits.
    client::Consumer reader(client, row.partition->topic, 1);
    reader.assign({{row.partition->partition.value(), first->offset}});
    const auto records = co_await reader.poll(Duration{});
    if (!records || records->empty()) co_return std::nullopt;
    const WallTime written = records->front().timestamp;
    if (written == kNoTimestamp) co_return std::nullopt;
    const int64_t waited = client.runtime().wall_time().value() - written.value();
    co_return std::max<int64_t>(waited / 1000, 0);
}

Task<Result<std::vector<TopicPartition>>> partitions_of(client::Client& client,
                                                        std::vector<TopicChoice> topics,
                                                        Instant deadline) {
    std::set<TopicPartition> partitions;
    for (const TopicChoice& choice : topics) {
        CO_TRY(const client::Topic topic, co_await client.topic(choice.topic, false, deadline));
        for (const PartitionIndex index : choice.partitions) {
            partitions.insert({choice.topic, index});
        }
        if (!choice.partitions.empty()) continue;
        for (const auto& [index, leader] : topic.leaders) {
            partitions.insert({choice.topic, PartitionIndex{index}});
        }
    }
    co_return std::vector(partitions.begin(), partitions.end());
}

namespace {

/// Not an error, because a reset is also the way to give a new group its first offsets.
Task<> warn_of_new_group(client::Client& client, std::string group, Instant deadline) {
    client::Groups groups(client);
    const auto listed = co_await groups.list(deadline);
    std::vector<std::string> names;
    if (listed)
        std::ranges::transform(*listed, std::back_inserter(names), &client::ListedGroup::id);
    notice(fmt::format("warning: group {} does not exist{}; setting its offsets creates it", group,
                       suggestion(group, names)));
}

Task<Status> check_inactive(client::Client& client, std::string group, Instant deadline) {
    const auto described = co_await client::describe_group(client, group, std::nullopt, deadline);
    if (!described) {
        if (described.error().code != ErrorCode::group_id_not_found)
            co_return std::unexpected(described.error());
        co_await warn_of_new_group(client, group, deadline);
        co_return Status{};
    }
    if (described->is_inactive()) co_return Status{};
    co_return fail(ErrorCode::non_empty_group,
                   fmt::format("group {} is {} and has {} members: stop the consumers before "
                               "resetting its offsets",
                               group, described->state, described->members.size()));
}

}  // namespace

Task<Result<std::vector<PlannedOffset>>> plan_reset(client::Client& client,
                                                    std::string group,
                                                    client::GroupKind kind,
                                                    ResetWish wish,
                                                    Instant deadline) {
    const ResetTo to = wish.to;
    CO_TRY_STATUS(co_await check_inactive(client, group, deadline));
    client::Groups groups(client);
    GroupOffsets committed;
    std::vector<TopicPartition> unread;
    if (kind == client::GroupKind::share) {
        CO_TRY(const auto offsets, co_await client::share_offsets(client, group, deadline));
        for (const auto& [partition, progress] : offsets) {
            if (progress.start_offset < 0) {
                unread.push_back(partition);
            } else {
                committed[partition] = Offset{progress.start_offset};
            }
        }
    } else {
        CO_TRY(committed, co_await groups.committed(group, deadline));
    }
    std::vector<TopicPartition> partitions;
    if (!wish.listed.empty()) {
        for (const auto& [partition, offset] : wish.listed) partitions.push_back(partition);
    } else if (wish.topics.empty()) {
        for (const auto& [partition, offset] : committed) partitions.push_back(partition);
        partitions.insert(partitions.end(), unread.begin(), unread.end());
        std::ranges::sort(partitions);
    } else {
        CO_TRY(partitions, co_await partitions_of(client, std::move(wish.topics), deadline));
    }
    CO_TRY(const auto starts,
           co_await client::offsets_at(client, partitions, client::kLogStart, deadline));
    CO_TRY(const auto ends,
           co_await client::offsets_at(client, partitions, client::kLogEnd, deadline));
    GroupOffsets at_time;
    if (to.kind == ResetTo::Kind::time || to.kind == ResetTo::Kind::back) {
        const int64_t now = client.runtime().wall_time().value();
        const int64_t time = to.kind == ResetTo::Kind::time ? to.value : now - to.value;
        CO_TRY(at_time, co_await client::offsets_at(client, partitions, std::max<int64_t>(time, 0),
                                                    deadline));
    }
    RepeatedNotices notes;
    std::vector<PlannedOffset> plan;
    for (const TopicPartition& partition : partitions) {
        const KnownOffsets known{.start = starts.at(partition),
                                 .end = std::max(starts.at(partition), ends.at(partition)),
                                 .committed = find_offset(committed, partition),
                                 .at_time = find_offset(at_time, partition)};
        const auto listed = find_offset(wish.listed, partition);
        auto offset =
            new_offset(listed ? ResetTo{ResetTo::Kind::offset, listed->value()} : to, known);
        if (!offset) {
            co_return fail(offset.error().code,
                           fmt::format("{}-{}: {}", partition.topic, partition.partition.value(),
                                       offset.error().detail));
        }
        if (!offset->note.empty()) notes.add(partition_name(partition), offset->note);
        plan.push_back({partition, known.committed, offset->offset});
    }
    co_return plan;
}

Task<Status> commit_plan(client::Client& client,
                         std::string group,
                         client::GroupKind kind,
                         std::vector<PlannedOffset> plan,
                         Instant deadline) {
    GroupOffsets offsets;
    for (const PlannedOffset& one : plan) offsets[one.partition] = one.to;
    if (offsets.empty()) co_return Status();
    if (kind == client::GroupKind::share) {
        co_return co_await client::alter_share_offsets(client, group, std::move(offsets), deadline);
    }
    client::Groups groups(client);
    co_return co_await groups.commit(group, std::move(offsets), deadline);
}

}  // namespace ottla::app

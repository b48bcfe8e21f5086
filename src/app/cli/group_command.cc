// SPDX-License-Identifier: Apache-2.0
// ottla group list|describe|members|rebalances|reset-offsets|delete
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/findings.h"
#include "app/cli/group_view.h"
#include "app/cli/redrive.h"
#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "base/printable.h"
#include "config/internal_topic_names.h"

namespace ottla::app {

namespace group_verbs {
namespace {

Cell cell_of(const std::optional<int64_t>& number) {
    if (number) return *number;
    return std::monostate{};
}
Cell cell_of(const std::optional<Offset>& offset) {
    if (offset) return offset->value();
    return std::monostate{};
}
Cell cell_of(const std::string& text, size_t max_shown = kMostOfLine) {
    if (!text.empty()) return Shown{printable(text, max_shown), json_string(text)};
    return std::monostate{};
}

void warn_of_positions_outside_logs(const GroupView& view) {
    std::vector<std::string> before_start;
    std::vector<std::string> after_end;
    for (const GroupRow& row : view.rows) {
        if (!row.committed || !row.log_end) continue;
        if (*row.committed < row.log_start) before_start.push_back(partition_name(*row.partition));
        if (*row.committed > *row.log_end) after_end.push_back(partition_name(*row.partition));
    }
    if (!before_start.empty())
        notice(fmt::format(
            "records were deleted before group {} read them, and do not count as lag: {}",
            view.group.id, some_of(before_start)));
    if (!after_end.empty())
        notice(fmt::format("group {} has an offset after the end of the log: {}", view.group.id,
                           some_of(after_end)));
}

Task<> warn_of_missing_coordinators(Session session) {
    const std::vector<std::string> names{std::string(broker::kGroupTopic)};
    const auto metadata = co_await ask_metadata(session, names);
    if (!metadata || metadata->topics.empty()) co_return;
    const auto offline = std::ranges::count_if(metadata->topics[0].partitions,
                                               [](const auto& one) { return one.leader_id < 0; });
    if (offline > 0)
        notice(fmt::format("groups may be missing: {} partitions of {} are offline", offline,
                           names[0]));
}

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        client::Groups groups(session.client);
        Status completeness;
        CO_TRY(const auto listed, co_await groups.list(session.deadline(), &completeness));
        Rows rows{.columns = {"group", "state", "type", "protocol"}, .rows = {}};
        for (const client::ListedGroup& group : listed) {
            rows.rows.push_back({group.id, cell_of(group.state), cell_of(group.type),
                                 cell_of(group.protocol_type)});
        }
        print(render(rows, session.format));
        co_await warn_of_missing_coordinators(session);
        co_return completeness;
    }
};

class Describe final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        Rows rows{.columns = {"group", "state", "topic", "partition", "offset", "log_end", "lag",
                              "lag_seconds", "client", "host", "member"},
                  .rows = {}};
        bool has_share_group = false;
        bool has_queue = false;
        Status described;
        for (const std::string& name : names) {
            auto found =
                co_await view_group(session.client, name, std::nullopt, session.deadline());
            if (!found) {
                if (!described) notice(error_text(described.error()));
                described = std::unexpected(found.error());
                continue;
            }
            GroupView& view = *found;
            warn_of_positions_outside_logs(view);
            has_share_group = has_share_group || view.group.kind == client::GroupKind::share;
            if (view.rows.empty()) view.rows.emplace_back();  // Its state is worth a line.
            for (const GroupRow& row : view.rows) {
                const auto waited = co_await seconds_behind(session.client, row);
                // A shared partition may have hundreds of members. JSON lists them all.
                const size_t width = row.share ? 40 : kMostOfLine;
                const auto partition = row.partition;
                rows.rows.push_back(
                    {name, view.group.state, cell_of(partition ? partition->topic : ""),
                     partition ? Cell(int64_t{partition->partition.value()}) : std::monostate{},
                     cell_of(row.committed), cell_of(row.log_end), cell_of(row.unread()),
                     cell_of(waited), cell_of(row.client_id, width), cell_of(row.host, width),
                     cell_of(row.member_id, width)});
                if (!row.share || row.share->in_flight < 0) continue;
                rows.rows.back().emplace_back(row.share->in_flight);
                rows.rows.back().emplace_back(row.share->redeliveries);
                if (row.share->waiting.front() < 0) continue;
                has_queue = true;
                for (const int64_t count : row.share->waiting) rows.rows.back().emplace_back(count);
            }
        }
        if (has_share_group) rows.columns.insert(rows.columns.end(), {"in_flight", "redeliveries"});
        if (has_queue)
            rows.columns.insert(rows.columns.end(),
                                {"waiting_retry", "waiting_delay", "waiting_key"});
        for (auto& row : rows.rows) row.resize(rows.columns.size(), std::monostate{});
        if (!rows.rows.empty()) print(render(rows, session.format));
        co_return described;
    }
};

class Members final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        Rows rows{
            .columns = {"group", "member", "client", "host", "process", "epoch", "assignment"},
            .rows = {}};
        for (const std::string& name : names) {
            CO_TRY(const auto group, co_await client::describe_group(
                                         session.client, name, std::nullopt, session.deadline()));
            for (const auto& member : group.members) {
                const std::string assignment =
                    member.tasks.empty() ? assignment_text(member.assigned)
                                         : member.tasks.substr(0, member.tasks.rfind(';'));
                rows.rows.push_back({name, cell_of(member.id), cell_of(member.client_id),
                                     member.host, cell_of(member.process),
                                     cell_of(std::optional<int64_t>(member.epoch)),
                                     cell_of(assignment)});
            }
        }
        print(render(rows, session.format));
        co_return Status{};
    }
};

/// Removes the first word and the blank behind it.
std::string take_word(std::string_view& line) {
    std::string word(line.substr(0, line.find(' ')));
    line.remove_prefix(std::min(word.size() + 1, line.size()));
    return word;
}

class Rebalances final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        Rows rows{.columns = {"group", "time", "cause", "detail"}, .rows = {}};
        for (const std::string& name : names) {
            CO_TRY(const auto group, co_await client::describe_group(
                                         session.client, name, std::nullopt, session.deadline()));
            for (std::string_view line : group.rebalance_causes) {
                const std::string when = take_word(line);
                const std::string kind = take_word(line);
                rows.rows.push_back({name, when, kind, Shown{printable(line), json_string(line)}});
            }
        }
        print(render(rows, session.format));
        co_return Status{};
    }
};

class Reset final : public Command {
public:
    std::string group;
    ResetWish wish;

    Task<Status> run(Session session) override {
        const auto known = co_await client::describe_group(session.client, group, std::nullopt,
                                                           session.deadline());
        if (!known && known.error().code != ErrorCode::group_id_not_found)
            co_return std::unexpected(known.error());
        const client::GroupKind kind = known ? known->kind : client::GroupKind::consumer;
        CO_TRY(const auto plan,
               co_await plan_reset(session.client, group, kind, wish, session.deadline()));
        if (wish.execute) {
            CO_TRY_STATUS(
                co_await commit_plan(session.client, group, kind, plan, session.deadline()));
        }
        Rows rows{.columns = {"topic", "partition", "offset", "new_offset"}, .rows = {}};
        for (const PlannedOffset& one : plan) {
            rows.rows.push_back({one.partition.topic, int64_t{one.partition.partition.value()},
                                 cell_of(one.from), one.to.value()});
        }
        print(render(rows, session.format));
        if (!wish.execute)
            print_error("ottla: dry run, nothing was changed: add --execute to apply this plan\n");
        co_return Status{};
    }
};

class Remove final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        client::Groups groups(session.client);
        Rows rows{.columns = {"deleted"}, .rows = {}};
        Status done;
        for (const std::string& name : names) {
            const Status removed = co_await groups.remove(name, session.deadline());
            if (removed) rows.rows.push_back({name});
            if (!removed && done) done = removed;
        }
        // What is gone is told, also when another name was wrong.
        if (done || !rows.rows.empty()) print(render(rows, session.format));
        co_return done;
    }
};

Result<std::vector<std::string>> take_names(Arguments& arguments, std::string_view verb) {
    std::vector<std::string> names;
    while (auto word = arguments.word()) names.push_back(*std::move(word));
    if (!names.empty()) return names;
    return fail(ErrorCode::invalid_argument, fmt::format("group {} requires a group id", verb));
}

Result<std::unique_ptr<Command>> read_reset(Arguments& arguments) {
    auto reset = std::make_unique<Reset>();
    const auto group = arguments.word();
    if (!group) return fail(ErrorCode::invalid_argument, "group reset-offsets requires a group id");
    reset->group = *group;
    TRY(reset->wish, take_reset_wish(arguments));
    return reset;
}

Result<std::unique_ptr<Command>> read_group_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list") return std::make_unique<List>();
    if (verb == "reset-offsets") return read_reset(arguments);
    if (verb == "redrive") return read_redrive(arguments);
    if (verb == "describe") {
        auto describe = std::make_unique<Describe>();
        TRY(describe->names, take_names(arguments, verb));
        return describe;
    }
    if (verb == "members") {
        auto members = std::make_unique<Members>();
        TRY(members->names, take_names(arguments, verb));
        return members;
    }
    if (verb == "rebalances") {
        auto rebalances = std::make_unique<Rebalances>();
        TRY(rebalances->names, take_names(arguments, verb));
        return rebalances;
    }
    if (verb == "delete") {
        auto remove = std::make_unique<Remove>();
        TRY(remove->names, take_names(arguments, verb));
        return remove;
    }
    return fail(ErrorCode::invalid_argument, std::string(kGroupUsage));
}

}  // namespace
}  // namespace group_verbs

int group_command(Arguments arguments) {
    return run_parsed(std::move(arguments), group_verbs::read_group_command);
}

}  // namespace ottla::app

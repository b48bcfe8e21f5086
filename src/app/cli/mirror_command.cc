// SPDX-License-Identifier: Apache-2.0
// ottla mirror: reads a command line into one call of client/mirrors.h, and prints the report. The
// rows go to standard output, and the notes to standard error.
#include <fmt/format.h>

#include <algorithm>

#include "app/cli/cli.h"
#include "app/cli/client_file.h"
#include "app/cli/config_changes.h"
#include "app/cli/usage.h"
#include "app/common/standard_streams.h"
#include "app/daemon/mirror_sources.h"
#include "client/mirrors.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace mirror_verbs {
namespace {

struct Table {
    std::string_view member;
    std::string_view columns;
};
constexpr Table kMirrors{
    "mirrors",
    "mirror,source,state,topics,mirroring,paused,stopped,promoted,lag,lag_seconds,problems,reason"};
constexpr Table kPartitions{"partitions",
                            "topic,partition,state,source_end,log_end,lag,lag_seconds,reason"};
constexpr Table kGroups{"groups", "group,type,state,partitions,age_seconds,reason"};
constexpr Table kFindings{"findings", "severity,kind,topic,group,finding,cure"};
constexpr Table kSettings{"settings", "name,value"};
constexpr Table kTopics{"topics", "topic,partitions,state,reason"};
constexpr Table kDeleted{"mirrors", "deleted"};

Cell to_cell(const Json* value) {
    if (value == nullptr || value->kind() == Json::Kind::null) return std::monostate();
    if (const auto number = value->as_integer()) return *number;
    return Shown{escaped(value->value()), json_text(value->value())};
}

class Call final : public Command {
public:
    client::MirrorCommand command;
    Table table = kTopics;

    Task<Status> run(Session session) override {
        command.timeout = session.timeout;
        CO_TRY(const Json report, co_await client::run_mirror_command(session.client, command));
        Rows rows{split_list(table.columns), {}};
        if (const Json* const found = report.find(table.member)) {
            for (const Json& row : found->items()) {
                std::vector<Cell>& cells = rows.rows.emplace_back();
                for (const std::string& column : rows.columns)
                    cells.push_back(to_cell(row.find(column)));
            }
        }
        if (command.verb != "alter" || !rows.rows.empty() || session.format == OutputFormat::json)
            print(render(rows, session.format));
        if (const Json* const notes = report.find("notes")) {
            for (const Json& note : notes->items()) notice(note.value());
        }
        if (const auto obstacle = report.text("obstacle"))
            co_return fail(ErrorCode::policy_violation, *obstacle);
        co_return Status();
    }
};

Status read_definition(Arguments& arguments, client::MirrorCommand& command) {
    TRY(command.source, arguments.option_or("--source", ""));
    TRY(const auto file, arguments.option("--source-config"));
    TRY(const auto changes, take_config_changes(arguments, "--set", "--unset"));
    command.adopts = arguments.flag("--adopt");
    command.accepts_loss =
        (command.adopts || command.verb == "alter") && arguments.flag("--accept-loss");
    command.executes = !arguments.flag("--dry-run");
    for (const auto& [name, value] : changes) {
        if (command.set.contains(name)) return usage_error(name + " is given twice");
        if (value) command.set[name] = *value;
        if (!value) command.unset.push_back(name);
    }
    if (command.verb == "alter" && command.source.empty() && !file && changes.empty() &&
        !command.adopts)
        return usage_error(
            "mirror alter requires --source, --source-config, --set, --unset or --adopt");
    if (!command.source.empty()) {
        TRY(command.source, read_mirror_address(command.source));
    }
    if (!file) return {};
    TRY(const KeyValues properties, read_checked_properties(file, {}, kMirrorSource));
    TRY(command.login, read_mirror_login(*file, properties, true));
    if (const std::string servers = trimmed_property(properties, "bootstrap.servers");
        command.source.empty() && !servers.empty()) {
        TRY(command.source, read_mirror_address(servers));
    }
    return {};
}

Result<std::unique_ptr<Command>> read(Arguments& arguments) {
    auto call = std::make_unique<Call>();
    client::MirrorCommand& command = call->command;
    const std::string& verb = command.verb = arguments.word().value_or("");
    const bool switches = verb == "promote" || verb == "failover";
    const bool takes_topics = switches || verb == "pause" || verb == "resume";
    if (verb == "list") {
        call->table = kMirrors;
        return call;
    }
    if (verb == "create" || verb == "alter") {
        TRY_STATUS(read_definition(arguments, command));
    } else if (verb == "describe") {
        call->table = kPartitions;
        if (arguments.flag("--groups")) {
            call->table = kGroups;
        } else if (arguments.flag("--settings")) {
            call->table = kSettings;
        } else if (arguments.flag("--findings")) {
            call->table = kFindings;
        }
    } else if (takes_topics) {
        call->table = kPartitions;
        command.all_topics = arguments.flag("--all-topics");
        command.executes = !switches || arguments.flag("--execute");
        command.accepts_loss =
            (verb == "resume" || verb == "promote") && arguments.flag("--accept-loss");
    } else if (verb == "delete") {
        call->table = kDeleted;
    } else {
        return usage_error(kMirrorUsage);
    }
    command.name = arguments.word().value_or("");
    if (takes_topics) command.topics = arguments.words();
    TRY_STATUS(arguments.finish());
    if (command.name.empty())
        return usage_error(fmt::format("mirror {} requires the name of a mirror", verb));
    if (takes_topics && command.topics.empty() != command.all_topics)
        return usage_error(
            fmt::format("mirror {} requires either topic names or --all-topics", verb));
    return call;
}

}  // namespace
}  // namespace mirror_verbs

int mirror_command(Arguments arguments) {
    return run_parsed(std::move(arguments), &mirror_verbs::read);
}

}  // namespace ottla::app

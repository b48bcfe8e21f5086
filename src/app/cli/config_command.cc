// SPDX-License-Identifier: Apache-2.0
// ottla config describe: settings of topics, brokers and groups, as they act.
// ottla config alter: changes them while the brokers run.
// ottla config document: prints docs/CONFIG.md from the one table of settings.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "app/cli/cli.h"
#include "app/cli/config_changes.h"
#include "app/cli/drain_directory.h"
#include "app/cli/usage.h"
#include "client/configs.h"
#include "ottla/settings.h"

namespace ottla::app {

namespace config_verbs {
namespace {

using client::ConfigOf;
using client::ConfigSource;

struct Resource {
    ConfigOf what = ConfigOf::topic;
    std::string name;
};

/// "topic NAME", "broker ID", "brokers" (what all of them have) or "group NAME".
Result<Resource> take_resource(Arguments& arguments) {
    constexpr std::array<std::pair<std::string_view, ConfigOf>, 3> kNamed = {{
        {"topic", ConfigOf::topic},
        {"broker", ConfigOf::broker},
        {"group", ConfigOf::group},
    }};
    const std::string word = arguments.word().value_or("");
    if (word == "brokers") return Resource{ConfigOf::broker, ""};
    const auto* found = std::ranges::find(kNamed, word, [](const auto& one) { return one.first; });
    const auto name = found == kNamed.end() ? std::nullopt : arguments.word();
    if (name) return Resource{found->second, *name};
    return fail(ErrorCode::invalid_argument, std::string(kConfigUsage));
}

/// In the words of docs/CONFIG.md.
std::string_view word_for(ConfigSource source) {
    switch (source) {
        case ConfigSource::topic: return "topic";
        case ConfigSource::this_broker: return "broker";
        case ConfigSource::all_brokers: return "brokers";
        case ConfigSource::file: return "file";
        case ConfigSource::default_value: return "default";
        case ConfigSource::group: return "group";
        default: return "other";
    }
}

void tell_if_overridden(const client::ConfigEntry& entry) {
    const ConfigSource source = client::source_of(entry);
    if (source != ConfigSource::this_broker && source != ConfigSource::all_brokers) return;
    for (const auto& synonym : entry.synonyms) {
        if (static_cast<ConfigSource>(synonym.source) != ConfigSource::file ||
            synonym.value == entry.value)
            continue;
        notice(fmt::format("{}={} in the broker's file is overridden by the stored {}={}",
                           synonym.name, synonym.value.value_or(""), entry.name,
                           entry.value.value_or("")));
    }
}

class Describe final : public Command {
public:
    Resource resource;
    bool all = false;

    Task<Status> run(Session session) override {
        CO_TRY(const auto configs,
               co_await client::describe_configs(session.client, resource.what, resource.name,
                                                 session.deadline()));
        Rows rows{.columns = {"setting", "value", "set_by"}, .rows = {}};
        for (const client::ConfigEntry& entry : configs) {
            const ConfigSource source = client::source_of(entry);
            if (!all && source == ConfigSource::default_value) continue;
            tell_if_overridden(entry);
            const Cell value = entry.value ? Cell(*entry.value) : Cell(std::monostate{});
            rows.rows.push_back({entry.name, value, std::string(word_for(source))});
        }
        print(render(rows, session.format));
        co_return Status{};
    }
};

class Alter final : public Command {
public:
    Resource resource;
    std::vector<client::ConfigChange> changes;

    Task<Status> run(Session session) override {
        CO_TRY_STATUS(co_await change_configs(session, resource.what, resource.name, changes));
        const bool cordons = std::ranges::any_of(changes, [](const client::ConfigChange& one) {
            return one.name == "cordoned.log.dirs" && one.value;
        });
        const auto broker = parse_node_id(resource.name);
        if (cordons && resource.what == ConfigOf::broker && broker)
            co_await report_cordon(session, *broker);
        co_return Status();
    }
};

Result<std::unique_ptr<Command>> read_alter(Arguments& arguments) {
    auto alter = std::make_unique<Alter>();
    TRY(alter->resource, take_resource(arguments));
    TRY(alter->changes, take_config_changes(arguments, "--set", "--unset"));
    if (!alter->changes.empty()) return alter;
    return fail(ErrorCode::invalid_argument, "specify a change: --set key=value or --unset key");
}

Result<std::unique_ptr<Command>> read_config_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "alter") return read_alter(arguments);
    if (verb != "describe") {
        return fail(ErrorCode::invalid_argument, std::string(kConfigUsage));
    }
    auto describe = std::make_unique<Describe>();
    TRY(describe->resource, take_resource(arguments));
    describe->all = arguments.flag("--all");
    return describe;
}

int document(const Arguments& arguments) {
    const Status finished = arguments.finish();
    if (!finished) return complain(finished.error());
    print(settings_document());
    return 0;
}

}  // namespace
}  // namespace config_verbs

int config_command(Arguments arguments) {
    Arguments offline = arguments;
    const auto verb = offline.word();
    if (verb == "document") return config_verbs::document(offline);
    if (verb == "check") return config_check_command(std::move(offline));
    return run_parsed(std::move(arguments), config_verbs::read_config_command);
}

}  // namespace ottla::app

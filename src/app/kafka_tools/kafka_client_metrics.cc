// SPDX-License-Identifier: Apache-2.0
// kafka-client-metrics --list|--describe|--alter|--delete: subscriptions to client telemetry (KIP-714).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/config_changes.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/uuid.h"

namespace ottla::app {
namespace client_metrics_tool {
namespace {

constexpr client::ConfigOf kSubscription = client::ConfigOf::client_metrics;

class Show final : public Command {
public:
    bool describes = false;
    std::optional<std::string> name;

    Task<Status> run(Session session) override {
        CO_TRY(auto names, co_await configured_names(session, kSubscription));
        std::ranges::sort(names);
        if (name && !std::ranges::binary_search(names, *name)) {
            print(fmt::format(
                "The client metric resource {} doesn't exist and doesn't have dynamic config.\n",
                escaped(*name)));
        }
        if (!describes && names.empty()) print("\n");
        for (const std::string& one : names) {
            if (!describes) print(escaped(one) + "\n");
            if (!describes || name.value_or(one) != one) continue;
            CO_TRY(const auto entries, co_await client::describe_configs(
                                           session.client, kSubscription, one, session.deadline()));
            print(fmt::format("Client metrics configs for {} are:\n", escaped(one)));
            for (const client::ConfigEntry& entry : entries)
                print(fmt::format("  {}={}\n", entry.name, escaped(entry.value.value_or("null"))));
        }
        co_return Status();
    }
};

class Change final : public Command {
public:
    bool deletes = false;
    std::optional<std::string> name;  ///< nothing: a random one
    std::vector<client::ConfigChange> changes;

    Task<Status> run(Session session) override {
        const uint64_t high = session.client.runtime().random();
        const uint64_t low = session.client.runtime().random();
        const std::string chosen = name.value_or(to_string(make_uuid(high, low)));
        if (deletes) {
            const auto names = co_await configured_names(session, kSubscription);
            if (names && std::ranges::count(*names, chosen) == 0)
                notice(fmt::format("warning: subscription {} does not exist", chosen));
        }
        CO_TRY_STATUS(co_await client::alter_configs(session.client, kSubscription, chosen, changes,
                                                     session.deadline()));
        print(fmt::format("{} client metrics config for {}.\n", deletes ? "Deleted" : "Altered",
                          escaped(chosen)));
        co_return Status();
    }
};

Result<std::unique_ptr<Command>> read_change(Arguments& arguments, bool deletes) {
    auto change = std::make_unique<Change>();
    change->deletes = deletes;
    TRY(change->name, arguments.option("--name"));
    if (change->name.has_value() == (!deletes && arguments.flag("--generate-name"))) {
        return usage_error(deletes ? "--delete requires --name"
                                   : "--alter requires either --name or --generate-name");
    }
    for (const auto& [option, key] :
         {std::pair{"--interval", "interval.ms"}, std::pair{"--match", "match"},
          std::pair{"--metrics", "metrics"}}) {
        std::string value;
        if (!deletes) {
            TRY(const auto values, arguments.options(option));
            if (values.empty()) continue;
            value = fmt::to_string(fmt::join(values, ","));
        }
        change->changes.push_back({key, value.empty() ? std::nullopt : std::optional(value)});
    }
    return change;
}

Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    constexpr std::string_view kActions[] = {"--alter", "--delete", "--describe", "--list"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    if (action == "--alter" || action == "--delete")
        return read_change(arguments, action == "--delete");
    auto show = std::make_unique<Show>();
    show->describes = action == "--describe";
    if (show->describes) {
        TRY(show->name, arguments.option("--name"));
    }
    return show;
}

}  // namespace
}  // namespace client_metrics_tool

int kafka_client_metrics(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), client_metrics_tool::read_command);
}

}  // namespace ottla::app

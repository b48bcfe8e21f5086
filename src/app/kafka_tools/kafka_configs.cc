// SPDX-License-Identifier: Apache-2.0
// kafka-configs --describe|--alter
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "app/cli/config_changes.h"
#include "app/cli/topics.h"
#include "app/common/configuration.h"
#include "app/common/text_file.h"
#include "app/kafka_tools/kafka_tools.h"
#include "app/kafka_tools/kafka_user_configs.h"
#include "client/configs.h"
#include "client/groups.h"

namespace ottla::app {

namespace configs_tool {
namespace {

using client::ConfigEntry;
using client::ConfigOf;
using client::ConfigSource;

/// The word of Kafka's --entity-type, its short flag, and what may have been set for one of them.
struct EntityType {
    std::string_view plural;
    std::string_view singular;
    std::string_view flag;
    ConfigOf what;
    ConfigSource dynamic;
};
constexpr std::array kTypes = {
    EntityType{"topics", "topic", "--topic", ConfigOf::topic, ConfigSource::topic},
    EntityType{"brokers", "broker", "--broker", ConfigOf::broker, ConfigSource::this_broker},
    EntityType{"broker-loggers", "broker-logger", "--broker-logger", ConfigOf::broker_logger,
               ConfigSource::broker_logger},
    EntityType{"client-metrics", "client-metric", "--client-metrics", ConfigOf::client_metrics,
               ConfigSource::client_metrics},
    EntityType{"groups", "group", "--group", ConfigOf::group, ConfigSource::group},
};

struct Entity {
    const EntityType* type = nullptr;
    /// "" for the defaults of all brokers; nothing for every one of the type.
    std::optional<std::string> name;
};

Result<Entity> take_by_type(Arguments& arguments, const std::string& word) {
    const auto* type = std::ranges::find(kTypes, word, &EntityType::plural);
    if (type == kTypes.end()) {
        return fail(
            ErrorCode::invalid_argument,
            fmt::format("--entity-type {}: must be topics, brokers, broker-loggers, client-metrics "
                        "or groups",
                        word));
    }
    Entity entity{.type = type, .name = {}};
    TRY(entity.name, arguments.option("--entity-name"));
    if (entity.name == "")
        return usage_error("--entity-name is empty; use --entity-default for the defaults");
    if (arguments.flag("--entity-default")) {
        if (entity.name)
            return usage_error("--entity-name and --entity-default cannot be used together");
        entity.name = "";
    }
    return entity;
}

Result<Entity> take_entity(Arguments& arguments) {
    std::vector<Entity> named;
    TRY(const auto word, arguments.option("--entity-type"));
    if (word) {
        TRY(Entity entity, take_by_type(arguments, *word));
        named.push_back(std::move(entity));
    }
    for (const EntityType& type : kTypes) {
        TRY(const auto name, arguments.option(type.flag));
        if (name) named.push_back({&type, name});
    }
    if (arguments.flag("--broker-defaults")) named.push_back({&kTypes[1], ""});
    if (named.size() != 1) {
        return fail(ErrorCode::invalid_argument,
                    "specify exactly one entity type: --entity-type TYPE, or --topic, --broker, "
                    "--broker-defaults, --broker-logger, --client-metrics or --group");
    }
    if (named.front().name == "" && named.front().type->what != ConfigOf::broker) {
        return fail(ErrorCode::invalid_argument,
                    "this entity type has no default config; use --entity-name");
    }
    return named.front();
}

class Describe final : public Command {
public:
    explicit Describe(Entity entity) : entity_(std::move(entity)) {}
    bool all = false;

    Task<Status> run(Session session) override {
        CO_TRY(const auto names, co_await names_of(session));
        for (const std::string& name : names) {
            CO_TRY(const auto configs,
                   co_await client::describe_configs(session.client, entity_.type->what, name,
                                                     session.deadline()));
            print(text_of(name, configs));
        }
        co_return Status{};
    }

private:
    Task<Result<std::vector<std::string>>> names_of(Session session) {
        if (entity_.name) co_return std::vector{*entity_.name};
        std::vector<std::string> names;
        switch (entity_.type->what) {
            case ConfigOf::topic: {
                CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
                for (const auto& topic : metadata.topics) names.push_back(topic.name.value_or(""));
                break;
            }
            case ConfigOf::group: {
                // Brokers before Kafka 4.1 cannot tell of groups that have configs only.
                auto configured = co_await configured_names(session, ConfigOf::group);
                if (configured) names = *std::move(configured);
                client::Groups groups(session.client);
                CO_TRY(const auto listed, co_await groups.list(session.deadline()));
                for (const auto& group : listed) names.push_back(group.id);
                break;
            }
            case ConfigOf::broker: {
                CO_TRY(const auto brokers, co_await session.client.brokers(session.deadline()));
                for (const BrokerId id : brokers) names.push_back(std::to_string(id.value()));
                names.emplace_back();
                break;
            }
            case ConfigOf::client_metrics: {
                CO_TRY(names, co_await configured_names(session, ConfigOf::client_metrics));
                break;
            }
            default:
                co_return fail(
                    ErrorCode::invalid_argument,
                    fmt::format("--entity-type {} needs --entity-name", entity_.type->plural));
        }
        std::ranges::sort(names);
        names.erase(std::ranges::unique(names).begin(), names.end());
        co_return names;
    }

    [[nodiscard]] std::string text_of(const std::string& name,
                                      const std::vector<ConfigEntry>& configs) const {
        const EntityType& type = *entity_.type;
        std::string text =
            name.empty() ? fmt::format("Default configs for {} in the cluster are:\n", type.plural)
                         : fmt::format("{} configs for {} {} are:\n", all ? "All" : "Dynamic",
                                       type.singular, escaped(name));
        const ConfigSource dynamic = name.empty() ? ConfigSource::all_brokers : type.dynamic;
        for (const ConfigEntry& entry : configs) {
            if (!all && client::source_of(entry) != dynamic) continue;
            std::vector<std::string> synonyms;
            for (const auto& one : entry.synonyms) {
                synonyms.push_back(
                    fmt::format("{}:{}={}", client::name_of(static_cast<ConfigSource>(one.source)),
                                one.name, escaped(one.value.value_or("null"))));
            }
            text += fmt::format("  {}={} sensitive={} synonyms={{{}}}\n", entry.name,
                                escaped(entry.value.value_or("null")), entry.is_sensitive,
                                fmt::join(synonyms, ", "));
        }
        return text;
    }

    Entity entity_;
};

class Alter final : public Command {
public:
    Entity entity;
    std::vector<client::ConfigChange> changes;

    Task<Status> run(Session session) override {
        const EntityType& type = *entity.type;
        const std::string name = entity.name.value_or("");
        CO_TRY_STATUS(co_await change_configs(session, type.what, name, changes));
        print(name.empty()
                  ? fmt::format("Completed updating default config for {} in the cluster.\n",
                                type.plural)
                  : fmt::format("Completed updating config for {} {}.\n", type.singular,
                                escaped(name)));
        co_return Status{};
    }
};

Result<std::vector<client::ConfigChange>> take_changes(Arguments& arguments) {
    std::vector<client::ConfigChange> changes;
    TRY(const auto removed, arguments.options("--delete-config"));
    for (const std::string& names : removed) {
        for (std::string& name : split_list(names)) changes.push_back({std::move(name), {}});
    }
    TRY(const auto added, arguments.options("--add-config"));
    for (const std::string& text : added) {
        TRY(auto some, parse_added_configs(text));
        std::ranges::move(some, std::back_inserter(changes));
    }
    TRY(const auto file, arguments.option("--add-config-file"));
    if (file) {
        TRY(const std::string text, read_file_up_to(*file, kMaxSettingsFile));
        const auto values = parse_properties(text);
        if (!values) return fail(values.error().code, *file + ": " + values.error().detail);
        for (const auto& [name, value] : *values) changes.push_back({name, value});
    }
    if (!changes.empty()) return changes;
    return fail(ErrorCode::invalid_argument,
                "--alter needs --add-config, --add-config-file or --delete-config");
}

Result<std::unique_ptr<Command>> read_alter(Arguments& arguments, Entity entity) {
    if (!entity.name) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("--alter for {} requires an entity name", entity.type->plural));
    }
    auto alter = std::make_unique<Alter>();
    alter->entity = std::move(entity);
    TRY(alter->changes, take_changes(arguments));
    return alter;
}

Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    constexpr std::array<std::string_view, 2> kActions = {"--describe", "--alter"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    TRY(const auto whose, take_quota_entities(arguments));
    if (whose && action == "--describe") return describe_user_configs(*whose);
    if (whose) {
        if (whose->is_all)
            return fail(ErrorCode::invalid_argument, "--alter requires an entity name");
        TRY(const auto changes, take_changes(arguments));
        return alter_user_configs(whose->entity, changes);
    }
    TRY(Entity entity, take_entity(arguments));
    if (action == "--alter") return read_alter(arguments, std::move(entity));
    auto describe = std::make_unique<Describe>(std::move(entity));
    describe->all = arguments.flag("--all");
    return describe;
}

}  // namespace
}  // namespace configs_tool

int kafka_configs(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), configs_tool::read_command);
}

}  // namespace ottla::app

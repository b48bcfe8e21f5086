// SPDX-License-Identifier: Apache-2.0
// ottla topic create|list|describe|alter|delete; topic_moves.cc has the rest
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/config_changes.h"
#include "app/cli/moving.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "client/configs.h"

namespace ottla::app {

namespace topic_verbs {
namespace {

class Create final : public Command {
public:
    TopicToCreate wanted;

    Task<Status> run(Session session) override {
        const std::string name = wanted.topic.name;
        CO_TRY(const auto topic, co_await create_topic(session, std::move(wanted)));
        Rows rows{.columns = {"topic", "partitions", "replication_factor"}, .rows = {}};
        if (topic) {
            rows.rows.push_back(
                {name, int64_t{topic->num_partitions}, int64_t{topic->replication_factor}});
        } else {
            print_error(fmt::format("ottla: topic {} already exists and was not changed\n", name));
        }
        if (topic || session.format == OutputFormat::json) print(render(rows, session.format));
        co_return Status{};
    }
};

class Remove final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        const DeletedTopics deleted = co_await delete_topics(session, names);
        Rows rows{.columns = {"deleted"}, .rows = {}};
        for (const std::string& name : deleted.names) rows.rows.push_back({name});
        // What is gone is told, also when another name was wrong.
        if (deleted.status || !rows.rows.empty()) print(render(rows, session.format));
        co_return deleted.status;
    }
};

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        Rows rows{.columns = {"topic", "partitions", "replication_factor"}, .rows = {}};
        for (const auto& topic : metadata.topics) {
            const size_t replicas =
                topic.partitions.empty() ? 0 : topic.partitions[0].replica_nodes.size();
            rows.rows.push_back({topic.name.value_or("?"),
                                 static_cast<int64_t>(topic.partitions.size()),
                                 static_cast<int64_t>(replicas)});
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        co_return Status{};
    }
};

std::string joined(const std::vector<int32_t>& numbers) {
    return fmt::format("{}", fmt::join(numbers, ","));
}

class Describe final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        CO_TRY(const auto metadata, co_await ask_metadata(session, names));
        Rows rows{.columns = {"topic", "partition", "leader", "leader_epoch", "replicas", "isr",
                              "configs"},
                  .rows = {}};
        for (const auto& topic : metadata.topics) {
            const std::string name = topic.name.value_or("?");
            CO_TRY(const std::string configs, co_await overrides_of(session, name));
            for (const auto& partition : topic.partitions) {
                rows.rows.push_back({name, int64_t{partition.partition_index},
                                     int64_t{partition.leader_id}, int64_t{partition.leader_epoch},
                                     joined(partition.replica_nodes), joined(partition.isr_nodes),
                                     configs});
            }
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        co_return Status{};
    }

private:
    static Task<Result<std::string>> overrides_of(Session session, std::string topic) {
        CO_TRY(const auto configs,
               co_await client::describe_configs(session.client, client::ConfigOf::topic, topic,
                                                 session.deadline()));
        std::vector<std::string> set;
        for (const client::ConfigEntry& config : configs) {
            if (client::source_of(config) != client::ConfigSource::topic) continue;
            set.push_back(fmt::format("{}={}", config.name, config.value.value_or("")));
        }
        co_return fmt::format("{}", fmt::join(set, ","));
    }
};

class Alter final : public Command {
public:
    std::string name;
    std::optional<int32_t> partitions;
    std::vector<client::ConfigChange> configs;

    Task<Status> run(Session session) override {
        // Settings first: they can be set again, partitions cannot be taken away.
        if (!configs.empty()) {
            CO_TRY_STATUS(co_await client::alter_configs(session.client, client::ConfigOf::topic,
                                                         name, configs, session.deadline()));
        }
        if (partitions) CO_TRY_STATUS(co_await add_partitions(session, {name}, *partitions));
        co_return Status{};
    }
};

Result<std::unique_ptr<Command>> read_alter(Arguments& arguments) {
    auto alter = std::make_unique<Alter>();
    const auto name = arguments.word();
    if (!name) return fail(ErrorCode::invalid_argument, "topic alter requires a topic name");
    alter->name = *name;
    TRY(const auto partitions, arguments.number("--partitions", 1, 1'000'000));
    if (partitions) alter->partitions = static_cast<int32_t>(*partitions);
    TRY(alter->configs, take_config_changes(arguments, "--config", "--delete-config"));
    if (alter->partitions || !alter->configs.empty()) return alter;
    return fail(ErrorCode::invalid_argument,
                "specify a change: --partitions N, --config key=value or --delete-config key");
}

std::vector<std::string> take_words(Arguments& arguments) {
    std::vector<std::string> words;
    while (auto word = arguments.word()) words.push_back(*std::move(word));
    return words;
}

Result<std::unique_ptr<Command>> read_topic_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "create") {
        auto create = std::make_unique<Create>();
        const auto name = arguments.word();
        if (!name) return fail(ErrorCode::invalid_argument, "topic create requires a topic name");
        TRY(create->wanted, take_topic_to_create(arguments, *name));
        return create;
    }
    if (verb == "alter") return read_alter(arguments);
    if (verb == "list") return std::make_unique<List>();
    if (verb == "describe") {
        auto describe = std::make_unique<Describe>();
        describe->names = take_words(arguments);
        return describe;
    }
    if (verb == "delete") {
        auto remove = std::make_unique<Remove>();
        remove->names = take_words(arguments);
        if (remove->names.empty())
            return fail(ErrorCode::invalid_argument, "topic delete requires a topic name");
        return remove;
    }
    TRY(auto moving, read_moving(verb, arguments));
    if (moving) return moving;
    return fail(ErrorCode::invalid_argument, std::string(kTopicUsage));
}

}  // namespace
}  // namespace topic_verbs

int topic_command(Arguments arguments) {
    return run_parsed(std::move(arguments), topic_verbs::read_topic_command);
}

}  // namespace ottla::app

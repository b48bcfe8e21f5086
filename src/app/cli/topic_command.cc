// SPDX-License-Identifier: Apache-2.0
// ottla topic create|list|describe|alter|delete; topic_moves.cc and topic_trash.cc have the rest
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/config_changes.h"
#include "app/cli/log_ranges.h"
#include "app/cli/moving.h"
#include "app/cli/partition_states.h"
#include "app/cli/take_survey.h"
#include "app/cli/topic_trash.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "base/json_writer.h"
#include "base/uuid.h"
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
    bool is_confirmed = false;

    Task<Status> run(Session session) override {
        if (names.size() > 1) {
            const auto found = co_await ask_metadata(session, names);
            if (!found && found.error().code != ErrorCode::leader_not_available)
                co_return fail(found.error().code,
                               error_text(found.error()) + "; nothing was deleted");
        }
        const DeletedTopics deleted = co_await delete_topics(session, names, is_confirmed);
        Rows rows{.columns = {"deleted"}, .rows = {}};
        for (const std::string& name : deleted.names) rows.rows.push_back({name});
        // What is gone is told, also when another topic was refused.
        if (deleted.status || !rows.rows.empty()) print(render(rows, session.format));
        co_return deleted.status;
    }
};

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        const Reassignments moves = co_await find_reassignments(session, metadata.topics);
        Rows rows{.columns = {"topic", "partitions", "replication_factor"}, .rows = {}};
        for (const auto& topic : metadata.topics) {
            const size_t replicas = replication_factor(topic, moves);
            rows.rows.push_back({topic.name.value_or("?"),
                                 static_cast<int64_t>(topic.partitions.size()),
                                 static_cast<int64_t>(replicas)});
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        co_return Status{};
    }
};

/// "a=1,b=2" in a table, an object in JSON.
Shown settings_cell(const std::vector<client::ConfigEntry>& configs) {
    std::vector<std::string> plain;
    JsonWriter json = JsonWriter::spaced();
    json.open('{');
    for (const auto& [name, value] : client::values_from(configs, client::ConfigSource::topic)) {
        plain.push_back(fmt::format("{}={}", name, value));
        json.key(name).text(value);
    }
    return {fmt::format("{}", fmt::join(plain, ",")), json.close('}').take()};
}

class Describe final : public Command {
public:
    std::vector<std::string> names;

    Task<Status> run(Session session) override {
        CO_TRY(const auto metadata, co_await ask_metadata(session, names));
        names.clear();
        for (const auto& topic : metadata.topics) names.push_back(topic.name.value_or("?"));
        CO_TRY(auto configs,
               co_await client::describe_topic_configs(session.client, names, session.deadline()));
        const Reassignments moves = co_await find_reassignments(session, metadata.topics);
        CO_TRY_STATUS(co_await measure(session, metadata.topics));
        Rows rows{.columns = {"topic", "partition", "leader", "leader_epoch", "replicas", "isr",
                              "configs", "log_start", "log_end", "size_bytes"},
                  .rows = {}};
        const bool is_json = session.format == OutputFormat::json;
        const bool shows_moves = is_json || !moves.empty();
        if (shows_moves) rows.columns.insert(rows.columns.end(), {"adding", "removing"});
        if (is_json) {
            rows.columns.insert(rows.columns.end(),
                                {"replica_ids", "isr_ids", "offline_replica_ids", "settings",
                                 "topic_id", "internal"});
        }
        for (const auto& topic : metadata.topics) {
            const std::string name = topic.name.value_or("?");
            const Shown settings = settings_cell(configs[name]);
            for (const auto& partition : topic.partitions) {
                const Shown replicas = number_list(partition.replica_nodes);
                const Shown isr = number_list(partition.isr_nodes);
                rows.rows.push_back({name, int64_t{partition.partition_index},
                                     int64_t{partition.leader_id}, int64_t{partition.leader_epoch},
                                     replicas.plain, isr.plain,
                                     is_json || !settings.plain.empty() ? settings.plain : "-"});
                auto& row = rows.rows.back();
                add_log_cells({name, PartitionIndex{partition.partition_index}}, row);
                const Reassignment move = reassignment_of(topic, partition, moves);
                if (shows_moves)
                    row.insert(row.end(), {number_list(move.adding), number_list(move.removing)});
                if (!is_json) continue;
                row.insert(row.end(), {replicas, isr, number_list(partition.offline_replicas),
                                       settings, to_string(topic.topic_id), topic.is_internal});
            }
        }
        std::ranges::sort(rows.rows);
        print(render(rows, session.format));
        warn_of_offline(ranges_, "offsets and sizes are");
        const auto why = co_await find_lost_quorum(session);
        if (why) {
            notice("the leaders and ISRs may be stale, because " + *why);
        }
        co_return Status{};
    }

private:
    Task<Status> measure(Session session, const std::vector<TopicMetadata>& topics) {
        std::map<TopicPartition, int32_t> leaders;
        for (const TopicMetadata& topic : topics) {
            for (const auto& one : topic.partitions)
                leaders[{topic.name.value_or("?"), PartitionIndex{one.partition_index}}] =
                    one.leader_id;
        }
        std::set<TopicPartition> all;
        for (const auto& [partition, leader] : leaders) all.insert(all.end(), partition);
        CO_TRY(ranges_,
               co_await request_log_ranges(session.client, std::move(all), session.deadline()));
        std::map<int32_t, std::vector<TopicPartition>> online;
        for (const auto& [partition, leader] : leaders) {
            if (leader >= 0 && ranges_[partition]) online[leader].push_back(partition);
        }
        sizes_ = co_await request_sizes(session, std::move(online));
        co_return Status();
    }

    void add_log_cells(const TopicPartition& partition, std::vector<Cell>& row) {
        const Cell unknown = std::monostate{};
        const std::optional<LogRange>& range = ranges_[partition];
        row.push_back(range ? range->start.value() : unknown);
        row.push_back(range ? range->end.value() : unknown);
        row.push_back(sizes_.contains(partition) ? sizes_[partition] : unknown);
    }

    LogRanges ranges_;
    std::map<TopicPartition, int64_t> sizes_;
};

class Alter final : public Command {
public:
    std::string name;
    std::optional<int32_t> partitions;
    std::vector<client::ConfigChange> configs;

    Task<Status> run(Session session) override {
        const std::vector<std::string> names{name};
        // Settings first: they can be set again, partitions cannot be taken away.
        if (!configs.empty()) {
            if (partitions)
                CO_TRY_STATUS(co_await add_partitions(session, names, *partitions, {}, true));
            CO_TRY_STATUS(co_await change_configs(session, client::ConfigOf::topic, name, configs));
        }
        if (partitions) CO_TRY_STATUS(co_await add_partitions(session, names, *partitions));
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
        describe->names = arguments.words();
        return describe;
    }
    if (verb == "delete") {
        auto remove = std::make_unique<Remove>();
        remove->is_confirmed = arguments.flag("--yes");
        remove->names = arguments.words();
        if (remove->names.empty())
            return fail(ErrorCode::invalid_argument, "topic delete requires a topic name");
        return remove;
    }
    TRY(auto trash, read_trash_command(verb, arguments));
    if (trash) return trash;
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

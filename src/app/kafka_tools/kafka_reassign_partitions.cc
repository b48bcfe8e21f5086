// SPDX-License-Identifier: Apache-2.0
// kafka-reassign-partitions --generate|--execute|--verify|--cancel|--list. Proposals come from
// Placement, which moves as few replicas as it can, where Kafka's tool places all of them anew.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "app/cli/move_progress.h"
#include "app/cli/moving.h"
#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "app/kafka_tools/kafka_tools.h"
#include "app/kafka_tools/partition_file.h"
#include "base/backoff.h"
#include "client/administration.h"
#include "protocol/alter_replica_log_dirs.h"

namespace ottla::app {
namespace reassign_tool {
namespace {

/// A partition on a broker.
using Replica = std::pair<TopicPartition, int32_t>;

struct Location {
    std::string current;
    std::string future;
};

std::string_view plural(size_t count) { return count == 1 ? "" : "s"; }

std::string replica_name(const Replica& replica) {
    return fmt::format("{}-{}", partition_name(replica.first), replica.second);
}

class Reassign final : public Command {
public:
    std::string_view action;
    PartitionFile targets;
    std::set<std::string> topics;
    std::set<int32_t> brokers;  ///< of --broker-list
    int64_t throttle = -1;
    int64_t log_dir_throttle = -1;
    bool is_additional = false;
    bool preserves_throttles = false;
    bool ignores_racks = false;
    bool keeps_replication_factor = false;

    Task<Status> run(Session session) override {
        CO_TRY(active_, co_await list_reassignments(session));
        if (action == "--list") {
            list();
            co_return Status();
        }
        if (session.options->is_of_controllers) {
            if (action != "--cancel" || !preserves_throttles)
                co_return usage_error(
                    "--bootstrap-controller works only with --list, or with --cancel "
                    "--preserve-throttles");
            co_return co_await cancel(session);
        }
        CO_TRY_STATUS(co_await load(session));
        auto work = action == "--generate"  ? generate(session)
                    : action == "--execute" ? execute(session)
                    : action == "--verify"  ? verify(session)
                                            : cancel(session);
        co_return co_await std::move(work);
    }

private:
    void list() const {
        print(active_.empty() ? "No partition reassignments found.\n"
                              : "Current partition reassignments:\n");
        for (const auto& [partition, move] : active_) {
            std::string line = fmt::format("{}: replicas: {}.", partition_name(partition),
                                           fmt::join(move.replicas, ","));
            if (!move.adding.empty())
                line += fmt::format(" adding: {}.", fmt::join(move.adding, ","));
            if (!move.removing.empty())
                line += fmt::format(" removing: {}.", fmt::join(move.removing, ","));
            print(line + "\n");
        }
    }

    /// Finds the replicas of the named partitions, and their directories on the live brokers.
    Task<Status> load(Session session) {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        for (const auto& topic : metadata.topics) {
            for (const auto& one : topic.partitions) {
                const TopicPartition partition{topic.name.value_or(""),
                                               PartitionIndex{one.partition_index}};
                if (targets.empty() ? topics.contains(partition.topic)
                                    : targets.contains(partition))
                    current_[partition].replicas = one.replica_nodes;
            }
        }
        // A rollback to a list with the replicas that are being added would raise the replication factor.
        for (const auto& [partition, move] : active_) {
            if (!current_.contains(partition)) continue;
            for (const int32_t broker : move.adding)
                std::erase(current_[partition].replicas, broker);
        }
        std::vector<TopicPartition> partitions;
        for (const auto& [partition, entry] : current_) partitions.push_back(partition);
        CO_TRY(const auto live, co_await session.client.brokers(session.deadline()));
        for (const BrokerId broker : live) {
            live_.insert(broker.value());
            CO_TRY(const LogDirs directories,
                   co_await describe_log_dirs(session, broker.value(), &partitions));
            for (const ReplicaLog& log : replica_logs(directories)) {
                Location& location = locations_[{log.partition, broker.value()}];
                (log.is_future ? location.future : location.current) = log.directory;
            }
        }
        for (auto& [partition, entry] : current_) {
            for (const int32_t broker : entry.replicas) {
                const std::string& directory = locations_[{partition, broker}].current;
                entry.log_dirs.push_back(directory.empty() ? "any" : directory);
            }
        }
        co_return Status();
    }

    [[nodiscard]] std::map<Replica, std::string> target_directories() const {
        std::map<Replica, std::string> directories;
        for (const auto& [partition, entry] : targets) {
            for (size_t i = 0; i < entry.replicas.size(); ++i) {
                if (entry.log_dirs[i] != "any")
                    directories[{partition, entry.replicas[i]}] = entry.log_dirs[i];
            }
        }
        return directories;
    }

    Task<Status> generate(Session session) {
        CO_TRY_STATUS(co_await ask_metadata(session, std::vector(topics.begin(), topics.end())));
        CO_TRY(Placed placed, co_await ask_destinations(session));
        for (Place& place : placed.places) {
            if (ignores_racks) place.rack.clear();
        }
        PartitionFile proposed;
        for (const PlacedPartition& one : placed.partitions) {
            if (topics.contains(one.topic))
                proposed[{one.topic, PartitionIndex{one.index}}].replicas = one.replicas;
        }
        Placement placement(placed.places, std::move(placed.partitions));
        CO_TRY(const auto moves, placement.put(topics, brokers, std::nullopt));
        for (const Move& move : moves)
            proposed[{move.from.topic, PartitionIndex{move.from.index}}].replicas = move.to;
        for (auto& [partition, entry] : proposed)
            entry.log_dirs.assign(entry.replicas.size(), "any");
        for (const auto& [partition, why] : placement.left())
            notice(
                fmt::format("{}-{} stays where it is: {}", partition.topic, partition.index, why));
        print(
            fmt::format("Current partition replica assignment\n{}\n\nProposed partition "
                        "reassignment configuration\n{}\n",
                        partition_file_text(current_), partition_file_text(proposed)));
        co_return Status();
    }

    /// The moves in progress, with the targets of the file in their place.
    [[nodiscard]] Result<Reassignments> planned_moves() const {
        Reassignments moves = active_;
        for (const auto& [partition, target] : targets) {
            const std::string name = partition_name(partition);
            if (!current_.contains(partition))
                return fail(ErrorCode::unknown_topic_or_partition,
                            "Unable to find partition: " + name);
            if (target.replicas.empty())
                return fail(ErrorCode::invalid_config, name + " has no \"replicas\"");
            for (const int32_t broker : target.replicas) {
                if (!live_.contains(broker))
                    return fail(ErrorCode::broker_not_available,
                                fmt::format("Unknown broker id {}", broker));
            }
            const std::vector<int32_t>& sources = current_.at(partition).replicas;
            if (keeps_replication_factor && sources.size() != target.replicas.size()) {
                return fail(ErrorCode::invalid_replication_factor,
                            fmt::format("{}: the replication factor would change from {} to {}",
                                        name, sources.size(), target.replicas.size()));
            }
            moves[partition] = Reassignment::between(sources, target.replicas);
        }
        return moves;
    }

    Task<Status> set_throttles(Session session, Reassignments moves) {
        if (throttle < 0 && log_dir_throttle < 0) co_return Status();
        print(
            "Warning: You must run --verify periodically, until the reassignment completes, to "
            "ensure the throttle is removed.\n");
        if (throttle >= 0) {
            CO_TRY_STATUS(co_await apply_edits(session, throttle_edits(moves, throttle)));
            print(fmt::format("The inter-broker throttle limit was set to {} B/s\n", throttle));
        }
        if (log_dir_throttle < 0) co_return Status();
        ConfigEdits edits;
        for (const auto& [replica, directory] : target_directories()) {
            edits[{client::ConfigOf::broker, std::to_string(replica.second)}] = {
                {std::string(kLogDirThrottle), std::to_string(log_dir_throttle)}};
        }
        CO_TRY_STATUS(co_await apply_edits(session, std::move(edits)));
        print(fmt::format("The replica-alter-dir throttle limit was set to {} B/s\n",
                          log_dir_throttle));
        co_return Status();
    }

    /// A broker that is being added takes a moment to learn of its replica.
    static Task<Status> move_log(Session session, Replica replica, std::string directory) {
        protocol::AlterReplicaLogDirsRequest request;
        request.dirs.push_back(
            {directory, {{replica.first.topic, {replica.first.partition.value()}}}});
        Runtime& runtime = session.client.runtime();
        Backoff backoff(runtime, kDefaultBackoff);
        for (const Instant deadline = session.deadline();;) {
            CO_TRY(const auto response, co_await call_broker(session, replica.second, request));
            const bool has_result =
                !response.results.empty() && !response.results[0].partitions.empty();
            const int16_t code = has_result ? response.results[0].partitions[0].error_code
                                            : wire_code(ErrorCode::unknown_server_error);
            if (code != wire_code(ErrorCode::replica_not_available) || runtime.now() >= deadline) {
                CO_TRY_STATUS(check_response(
                    fmt::format("cannot move replica {} to {}", replica_name(replica), directory),
                    code));
                break;
            }
            (void)co_await backoff.sleep();
        }
        print(fmt::format(
            "Successfully started moving log directory to {} for replica {} with broker {} \n",
            directory, partition_name(replica.first), replica.second));
        co_return Status();
    }

    Task<Status> execute(Session session) {
        if (!active_.empty() && !is_additional) {
            co_return fail(ErrorCode::reassignment_in_progress,
                           "Cannot execute because there is an existing partition assignment. Use "
                           "--additional to add this one, or to change the throttle");
        }
        CO_TRY(Reassignments moves, planned_moves());
        print(
            fmt::format("Current partition replica assignment\n\n{}\n\nSave this to use as the "
                        "--reassignment-json-file option during rollback\n",
                        partition_file_text(current_)));
        CO_TRY_STATUS(co_await set_throttles(session, std::move(moves)));
        std::vector<client::PartitionReplicas> wanted;
        std::vector<std::string> names;
        for (const auto& [partition, target] : targets) {
            wanted.push_back({partition.topic, partition.partition.value(), target.replicas});
            names.push_back(partition_name(partition));
        }
        client::Administration administration(session.client);
        CO_TRY_STATUS(co_await administration.reassign(std::move(wanted), session.deadline()));
        print(fmt::format("Successfully started partition reassignment{} for {}\n",
                          plural(names.size()), fmt::join(names, ",")));
        for (const auto& [replica, directory] : target_directories())
            CO_TRY_STATUS(co_await move_log(session, replica, directory));
        co_return Status();
    }

    [[nodiscard]] static std::string log_state(const Replica& replica,
                                               const Location& at,
                                               const std::string& target) {
        const std::string name = partition_name(replica.first);
        if (at.current.empty())
            return fmt::format(
                "Partition {} cannot be found in any live log directory on broker {}.", name,
                replica.second);
        if (at.future == target)
            return fmt::format("Reassignment of replica {} is still in progress.",
                               replica_name(replica));
        if (!at.future.empty())
            return fmt::format(
                "Partition {} on broker {} is being moved to log dir {} instead of {}.", name,
                replica.second, at.future, target);
        if (at.current == target)
            return fmt::format("Reassignment of replica {} completed successfully.",
                               replica_name(replica));
        return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.",
                           name, replica.second, at.current, target);
    }

    Task<Status> verify(Session session) {
        print("Status of partition reassignment:\n");
        for (const auto& [partition, target] : targets) {
            const std::string name = partition_name(partition);
            const std::vector<int32_t>& replicas = current_[partition].replicas;
            if (active_.contains(partition)) {
                print(fmt::format("Reassignment of partition {} is still in progress.\n", name));
            } else if (replicas == target.replicas) {
                print(fmt::format("Reassignment of partition {} is completed.\n", name));
            } else {
                print(
                    fmt::format("There is no active reassignment of partition {}, but replica set "
                                "is {} rather than {}.\n",
                                name, fmt::join(replicas, ","), fmt::join(target.replicas, ",")));
            }
        }
        bool is_moving = !active_.empty();
        std::vector<std::string> lines;
        for (const auto& [replica, directory] : target_directories()) {
            is_moving = is_moving || !locations_[replica].future.empty();
            lines.push_back(log_state(replica, locations_[replica], directory));
        }
        print(fmt::format("{}\n", fmt::join(lines, "\n")));
        if (!is_moving) CO_TRY_STATUS(co_await clear_throttles(session));
        co_return Status();
    }

    Task<Status> cancel(Session session) {
        std::vector<client::PartitionReplicas> cancelled;
        std::vector<std::string> names;
        for (const auto& [partition, target] : targets) {
            if (!active_.contains(partition)) continue;
            cancelled.push_back({partition.topic, partition.partition.value(), std::nullopt});
            names.push_back(partition_name(partition));
        }
        client::Administration administration(session.client);
        if (!cancelled.empty())
            CO_TRY_STATUS(
                co_await administration.reassign(std::move(cancelled), session.deadline()));
        print(names.empty()
                  ? "None of the specified partition reassignments are active.\n"
                  : fmt::format("Successfully cancelled partition reassignment{} for: {}\n",
                                plural(names.size()), fmt::join(names, ",")));
        bool has_log_moves = false;
        for (const auto& [replica, directory] : target_directories()) {
            if (locations_[replica].future.empty()) continue;
            has_log_moves = true;
            CO_TRY_STATUS(co_await move_log(session, replica, locations_[replica].current));
        }
        if (!has_log_moves) print("None of the specified partition moves are active.\n");
        co_return co_await clear_throttles(session);
    }

    Task<Status> clear_throttles(Session session) {
        if (preserves_throttles) co_return Status();
        std::set<std::string> names;
        for (const auto& [partition, target] : targets) names.insert(partition.topic);
        print(
            fmt::format("Clearing broker-level throttles on broker{} {}\nClearing topic-level "
                        "throttles on topic{} {}\n",
                        plural(live_.size()), fmt::join(live_, ","), plural(names.size()),
                        fmt::join(names, ",")));
        co_return co_await apply_edits(session, unthrottle_edits(names, live_));
    }

    Reassignments active_;
    PartitionFile current_;
    std::set<int32_t> live_;
    std::map<Replica, Location> locations_;
};

Result<std::unique_ptr<Command>> read_reassign(Arguments& arguments) {
    constexpr std::array<std::string_view, 5> kActions = {"--generate", "--execute", "--verify",
                                                          "--cancel", "--list"};
    auto command = std::make_unique<Reassign>();
    TRY(command->action, take_action(arguments, kActions));
    if (command->action == "--list") return command;
    if (command->action == "--generate") {
        TRY(command->topics,
            required_file(arguments, "--topics-to-move-json-file", parse_topics_file));
        TRY(const std::string list, required_option(arguments, "--broker-list"));
        TRY(const auto brokers, parse_numbers("--broker-list", list));
        command->brokers.insert(brokers.begin(), brokers.end());
        command->ignores_racks = arguments.flag("--disable-rack-aware");
        return command;
    }
    TRY(command->targets,
        required_file(arguments, "--reassignment-json-file", parse_partition_file));
    if (command->action != "--execute") {
        command->preserves_throttles = arguments.flag("--preserve-throttles");
        return command;
    }
    command->is_additional = arguments.flag("--additional");
    command->keeps_replication_factor = arguments.flag("--disallow-replication-factor-change");
    TRY(const auto throttle, arguments.number("--throttle", -1, INT64_MAX));
    TRY(const auto of_log_dirs,
        arguments.number("--replica-alter-log-dirs-throttle", -1, INT64_MAX));
    command->throttle = throttle.value_or(-1);
    command->log_dir_throttle = of_log_dirs.value_or(-1);
    return command;
}

}  // namespace
}  // namespace reassign_tool

int kafka_reassign_partitions(Arguments arguments) {
    return run_kafka_tool_at_any_node(std::move(arguments), reassign_tool::read_reassign);
}

}  // namespace ottla::app

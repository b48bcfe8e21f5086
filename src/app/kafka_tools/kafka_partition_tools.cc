// SPDX-License-Identifier: Apache-2.0
// The small tools about partitions: kafka-get-offsets, kafka-delete-records, kafka-leader-election and
// kafka-log-dirs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/repeated_notices.h"
#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "app/common/java_exception.h"
#include "app/kafka_tools/kafka_tools.h"
#include "app/kafka_tools/partition_file.h"
#include "base/java_text.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "client/administration.h"
#include "client/offsets.h"
#include "ottla/settings.h"
#include "protocol/delete_records.h"

namespace ottla::app {
namespace partition_tools {
namespace {

struct PartitionRule {
    TopicFilter topics;
    int32_t first = 0;
    int64_t end = INT64_MAX;
};

class GetOffsets final : public Command {
public:
    std::vector<PartitionRule> rules;
    int64_t time = client::kLogEnd;
    bool excludes_internal = false;

    Task<Status> run(Session session) override {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        std::vector<TopicPartition> partitions;
        Status result;
        for (const auto& topic : metadata.topics) {
            for (const auto& one : topic.partitions) {
                const TopicPartition partition{topic.name.value_or(""),
                                               PartitionIndex{one.partition_index}};
                if ((topic.is_internal && excludes_internal) || !is_chosen(partition)) continue;
                if (one.leader_id >= 0) {
                    partitions.push_back(partition);
                } else {
                    result = fail(ErrorCode::leader_not_available,
                                  partition_name(partition) + " has no leader, and was skipped");
                }
            }
        }
        if (partitions.empty() && result)
            co_return fail(ErrorCode::not_found,
                           "Could not match any topic-partitions with the specified filters");
        CO_TRY(const auto offsets,
               co_await client::offsets_at(session.client, std::move(partitions), time,
                                           session.deadline()));
        for (const auto& [partition, offset] : offsets) {
            if (offset != kNoOffset)
                print_later(fmt::format("{}:{}:{}\n", partition.topic, partition.partition.value(),
                                        offset.value()));
        }
        print("");
        co_return result;
    }

private:
    [[nodiscard]] bool is_chosen(const TopicPartition& partition) const {
        const int32_t index = partition.partition.value();
        for (const PartitionRule& rule : rules) {
            if (index >= rule.first && index < rule.end && rule.topics.matches(partition.topic))
                return true;
        }
        return false;
    }
};

/// REGEX, REGEX:3, or REGEX:1-4 without partition 4. Every part may be missing.
Result<PartitionRule> parse_rule(const std::string& text) {
    const size_t colon = std::min(text.find(':'), text.size());
    TRY(TopicFilter topics, TopicFilter::parse(colon == 0 ? ".*" : text.substr(0, colon)));
    const std::string range = text.substr(std::min(colon + 1, text.size()));
    const size_t dash = std::min(range.find('-'), range.size());
    const auto first = dash == 0 ? 0 : parse_node_id(range.substr(0, dash));
    std::optional<int64_t> end = INT64_MAX;
    if (dash + 1 < range.size()) end = parse_node_id(range.substr(dash + 1));
    if (!first || !end)
        return usage_error(
            fmt::format("--topic-partitions {}: must be TOPIC, TOPIC:N or TOPIC:FIRST-END", text));
    if (!range.empty() && dash == range.size()) end = int64_t{*first} + 1;
    return PartitionRule{std::move(topics), *first, *end};
}

Result<std::unique_ptr<Command>> read_get_offsets(Arguments& arguments) {
    auto command = std::make_unique<GetOffsets>();
    command->excludes_internal = arguments.flag("--exclude-internal-topics");
    TRY(const std::string time, arguments.option_or("--time", "latest"));
    const std::vector<std::string_view> names{"latest",        "earliest",
                                              "max-timestamp", "earliest-local",
                                              "latest-tiered", "earliest-pending-upload"};
    const auto named = std::ranges::find(names, time);
    command->time = named != names.end() ? names.begin() - named - 1
                                         : whole_number<int64_t>(time).value_or(INT64_MIN);
    if (command->time < -std::ssize(names))
        return usage_error(fmt::format("--time {}: must be a timestamp or one of {}", time,
                                       fmt::join(names, ", ")));
    TRY(const auto patterns, arguments.option("--topic-partitions"));
    TRY(const auto topic, arguments.option("--topic"));
    TRY(const auto partitions, arguments.option("--partitions"));
    if (patterns && (topic || partitions))
        return usage_error("--topic-partitions cannot be combined with --topic or --partitions");
    for (const std::string& pattern : split_list(patterns.value_or(""))) {
        TRY(PartitionRule rule, parse_rule(pattern));
        command->rules.push_back(std::move(rule));
    }
    if (patterns) return command;
    TRY(const TopicFilter topics, TopicFilter::parse(topic.value_or(".*")));
    TRY(const auto indexes, parse_numbers("--partitions", partitions.value_or("")));
    for (const int32_t index : indexes)
        command->rules.push_back({topics, index, int64_t{index} + 1});
    if (indexes.empty()) command->rules.push_back({topics});
    return command;
}

class DeleteRecords final : public Command {
public:
    PartitionFile file;

    Task<Status> run(Session session) override {
        CO_TRY_STATUS(co_await check_file(session));
        print("Executing records delete operation\n");
        std::string lines;
        size_t failures = 0;
        for (const auto& [partition, entry] : file) {
            const auto start = co_await delete_before(session, partition, *entry.offset);
            failures += start ? 0U : 1U;
            lines += fmt::format(
                "partition: {}\t{}\n", printable(partition_name(partition)),
                start ? fmt::format("low_watermark: {}", *start)
                      : "error: " + printable(as_java_exception(start.error())
                                                  .value_or(error_text(start.error()))));
        }
        print("Records delete operation completed:\n" + lines);
        if (failures == 0) co_return Status();
        co_return fail(ErrorCode::invalid_request,
                       fmt::format("the deletion failed in {} partition(s)", failures));
    }

private:
    /// Deleting cannot be undone, so one wrong entry stops all. A partition without a leader fails later, alone.
    Task<Status> check_file(Session session) const {
        const auto refuse = [this](const TopicPartition& partition, ErrorCode code,
                                   const std::string& why) {
            return fail(code, fmt::format("line {}: {}; nothing was deleted",
                                          file.at(partition).line, why));
        };
        std::vector<TopicPartition> online;
        Result<client::Topic> topic;
        for (const auto& [partition, entry] : file) {
            if (topic->name != partition.topic)
                topic = co_await find_topic(session, partition.topic, false);
            if (!topic) co_return refuse(partition, topic.error().code, error_text(topic.error()));
            const Status exists = check_partition(*topic, partition.partition.value());
            if (!exists)
                co_return refuse(partition, ErrorCode::unknown_topic_or_partition,
                                 exists.error().detail);
            if (topic->leaders.at(partition.partition.value()) != kNoBroker)
                online.push_back(partition);
        }
        CO_TRY(const auto ends, co_await client::offsets_at(session.client, std::move(online),
                                                            client::kLogEnd, session.deadline()));
        for (const auto& [partition, end] : ends) {
            const int64_t offset = *file.at(partition).offset;
            if (offset <= end.value()) continue;
            co_return refuse(partition, ErrorCode::offset_out_of_range,
                             fmt::format("{}: offset {} is beyond the log end offset, {}",
                                         partition_name(partition), offset, end.value()));
        }
        co_return Status();
    }

    static Task<Result<int64_t>> delete_before(Session session,
                                               TopicPartition partition,
                                               int64_t offset) {
        protocol::DeleteRecordsRequest request;
        request.timeout_ms =
            static_cast<int32_t>(session.timeout / std::chrono::milliseconds(1) * 9 / 10);
        request.topics.push_back({partition.topic, {{partition.partition.value(), offset}}});
        CO_TRY(auto* leader, co_await session.client.leader(
                                 partition.topic, partition.partition.value(), session.deadline()));
        CO_TRY(const auto response, co_await leader->call(std::move(request), session.deadline()));
        if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) {
            co_return fail(ErrorCode::malformed,
                           "the DeleteRecords response does not match the request");
        }
        const auto& result = response.topics[0].partitions[0];
        if (result.error_code != 0) co_return fail(static_cast<ErrorCode>(result.error_code));
        co_return result.low_watermark;
    }
};

Result<std::unique_ptr<Command>> read_delete_records(Arguments& arguments) {
    auto command = std::make_unique<DeleteRecords>();
    TRY(command->file, required_file(arguments, "--offset-json-file", parse_partition_file));
    for (const auto& [partition, entry] : command->file) {
        if (!entry.offset)
            return fail(ErrorCode::invalid_config,
                        fmt::format("line {}: {} has no \"offset\"", entry.line,
                                    partition_name(partition)));
    }
    return command;
}

class LeaderElection final : public Command {
public:
    std::string type;
    PartitionFile named;  ///< empty: all partitions

    Task<Status> run(Session session) override {
        std::vector<client::PartitionReplicas> partitions;
        std::set<std::string> unchanged;
        for (const auto& [partition, entry] : named) {
            partitions.push_back({partition.topic, partition.partition.value(), {}});
            unchanged.insert(partition_name(partition));
        }
        if (named.empty()) {
            CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
            for (const auto& topic : metadata.topics) {
                for (const auto& one : topic.partitions)
                    partitions.push_back({topic.name.value_or(""), one.partition_index, {}});
            }
        }
        client::Administration administration(session.client);
        const auto kind =
            type == "UNCLEAN" ? client::ElectionType::unclean : client::ElectionType::preferred;
        CO_TRY(const auto elections,
               co_await administration.elect(kind, std::move(partitions), session.deadline()));
        std::vector<std::string> elected;
        RepeatedNotices failures;
        for (const client::Election& one : elections) {
            const std::string name = fmt::format("{}-{}", one.topic, one.partition);
            unchanged.erase(name);
            if (one.error == ErrorCode::none) {
                elected.push_back(name);
            } else {
                failures.add(fmt::format("Error completing leader election ({}) for partition: {}",
                                         type, name),
                             error_text({one.error, one.why}));
            }
        }
        if (!elected.empty())
            print(fmt::format("Successfully completed leader election ({}) for partitions {}\n",
                              type, fmt::join(elected, ", ")));
        if (!unchanged.empty())
            print(fmt::format("Valid replica already elected for partitions {}\n",
                              fmt::join(unchanged, ", ")));
        if (elected.size() == elections.size()) co_return Status();
        co_return fail(
            ErrorCode::leader_not_available,
            fmt::format("{} replica(s) could not be elected", elections.size() - elected.size()));
    }
};

Result<std::unique_ptr<Command>> read_leader_election(Arguments& arguments) {
    auto command = std::make_unique<LeaderElection>();
    TRY(const std::string type, required_option(arguments, "--election-type"));
    command->type = ascii_upper(type);
    if (command->type != "PREFERRED" && command->type != "UNCLEAN")
        return usage_error("--election-type must be preferred or unclean");
    TRY(const auto topic, arguments.option("--topic"));
    const bool has_file = Arguments(arguments).flag_or_option("--path-to-json-file").has_value();
    if ((topic ? 1 : 0) + (has_file ? 1 : 0) + (arguments.flag("--all-topic-partitions") ? 1 : 0) !=
        1) {
        return usage_error(
            "exactly one of --topic, --all-topic-partitions and --path-to-json-file is required");
    }
    if (topic) {
        TRY(const int64_t index, required_number(arguments, "--partition", 0, INT32_MAX));
        command->named.try_emplace({*topic, PartitionIndex{static_cast<int32_t>(index)}});
    } else if (has_file) {
        TRY(command->named, required_file(arguments, "--path-to-json-file", parse_partition_file));
    }
    return command;
}

class DescribeLogDirs final : public Command {
public:
    std::set<int32_t> brokers;
    std::set<std::string> topics;

    Task<Status> run(Session session) override {
        CO_TRY(const auto live, co_await session.client.brokers(session.deadline()));
        if (brokers.empty()) {
            for (const BrokerId broker : live) brokers.insert(broker.value());
        }
        print("Querying brokers for log directories information\n");
        JsonWriter out;
        out.open('{').key("brokers").open('[');
        for (const int32_t broker : brokers) {
            CO_TRY(const LogDirs directories, co_await describe_log_dirs(session, broker, nullptr));
            out.open('{').key("broker").number(broker).key("logDirs").open('[');
            for (const auto& directory : directories) write_directory(directory, out);
            out.close(']').close('}');
        }
        out.close(']').key("version").number(1).close('}');
        print(fmt::format("Received log directory information from brokers {}\n{}\n",
                          fmt::join(brokers, ","), out.written()));
        co_return Status();
    }

private:
    void write_directory(const LogDirs::value_type& directory, JsonWriter& out) const {
        out.open('{').key("partitions").open('[');
        for (const auto& topic : directory.topics) {
            if (!topics.empty() && !topics.contains(topic.name)) continue;
            for (const auto& one : topic.partitions) {
                out.open('{')
                    .key("partition")
                    .text(fmt::format("{}-{}", topic.name, one.partition_index));
                out.key("size").number(one.partition_size).key("offsetLag").number(one.offset_lag);
                out.key("isFuture").flag(one.is_future_key).close('}');
            }
        }
        out.close(']').key("error");
        if (directory.error_code == 0) {
            out.null();
        } else {
            out.text("org.apache.kafka.common.errors.KafkaStorageException");
        }
        out.key("logDir").text(directory.log_dir).close('}');
    }
};

Result<std::unique_ptr<Command>> read_log_dirs(Arguments& arguments) {
    if (!arguments.flag("--describe")) return usage_error("--describe is required");
    auto command = std::make_unique<DescribeLogDirs>();
    TRY(const std::string brokers, arguments.option_or("--broker-list", ""));
    TRY(const auto ids, parse_numbers("--broker-list", brokers));
    command->brokers.insert(ids.begin(), ids.end());
    TRY(const std::string topics, arguments.option_or("--topic-list", ""));
    for (const std::string& topic : split_list(topics)) command->topics.insert(topic);
    return command;
}

}  // namespace
}  // namespace partition_tools

int kafka_get_offsets(Arguments arguments) {
    arguments.alias("--broker-list", "--bootstrap-server");
    return run_kafka_tool(std::move(arguments), partition_tools::read_get_offsets);
}

int kafka_delete_records(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), partition_tools::read_delete_records);
}

int kafka_leader_election(Arguments arguments) {
    arguments.alias("--admin.config", "--command-config");
    return run_kafka_tool(std::move(arguments), partition_tools::read_leader_election);
}

int kafka_log_dirs(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), partition_tools::read_log_dirs);
}

}  // namespace ottla::app

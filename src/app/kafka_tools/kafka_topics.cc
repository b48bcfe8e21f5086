// SPDX-License-Identifier: Apache-2.0
// kafka-topics --list|--create|--describe|--alter|--delete
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/partition_states.h"
#include "app/cli/topics.h"
#include "app/common/java_exception.h"
#include "app/container/this_container.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/backoff.h"
#include "base/uuid.h"
#include "client/configs.h"
#include "ottla/settings.h"
#include "protocol/describe_topic_partitions.h"
#include "security/java_regex.h"

namespace ottla::app {

namespace topics_tool {
namespace {

using Described = protocol::MetadataResponse::MetadataResponseTopic;
using Partition = protocol::MetadataResponse::MetadataResponsePartition;

/// Which topics are meant. Kafka takes every name for a regular expression, so that its `--delete --topic a.b`
/// deletes "a-b" too; here a topic that is called so is meant alone.
class Choice {
public:
    Choice(std::optional<std::string> text, bool without_internal)
        : text_(std::move(text)), without_internal_(without_internal) {}

    /// As in Kafka an id wins over a name, unless it is all zeros.
    void prefer(Uuid id) { id_ = id; }

    [[nodiscard]] Result<std::vector<Described>> among(std::vector<Described> topics) const {
        if (without_internal_) std::erase_if(topics, &Described::is_internal);
        std::ranges::sort(topics, {}, [](const Described& topic) { return topic.name; });
        if (has_id()) {
            std::erase_if(topics, [this](const Described& topic) { return topic.topic_id != id_; });
            return topics;
        }
        if (!text_) return topics;
        const auto is_it = [this](const Described& topic) { return topic.name == text_; };
        if (std::ranges::any_of(topics, is_it)) {
            std::erase_if(topics, std::not_fn(is_it));
            return topics;
        }
        std::string pattern = *text_;
        std::ranges::replace(pattern, ',', '|');
        std::erase(pattern, ' ');
        const auto regex = security::JavaRegex::compile(pattern);
        if (!regex) {
            return fail(
                ErrorCode::invalid_argument,
                fmt::format("--topic {}: not a valid topic name or regular expression", *text_));
        }
        std::erase_if(topics, [&regex](const Described& topic) {
            return !regex->matches(topic.name.value_or("")).value_or(false);
        });
        return topics;
    }
    /// Of what must be there.
    [[nodiscard]] Status nothing_found() const {
        if (has_id()) {
            return fail(ErrorCode::unknown_topic_id,
                        fmt::format("TopicId '{}' does not exist as expected", to_string(id_)));
        }
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("Topic '{}' does not exist as expected", text_.value_or("")));
    }
    [[nodiscard]] bool is_of_some() const { return text_ || has_id(); }

private:
    [[nodiscard]] bool has_id() const { return id_ != Uuid{}; }

    Uuid id_{};
    std::optional<std::string> text_;
    bool without_internal_;
};

Task<Result<std::vector<Described>>> find_topics(Session session, Choice choice) {
    CO_TRY(auto metadata, co_await ask_metadata(session, {}));
    co_return choice.among(std::move(metadata.topics));
}

std::vector<std::string> names_of(const std::vector<Described>& topics) {
    std::vector<std::string> names;
    for (const Described& topic : topics) names.push_back(topic.name.value_or(""));
    return names;
}

class Create final : public Command {
public:
    TopicToCreate topic;

    Task<Status> run(Session session) override {
        // In a compose file, the last broker may register just after an init container has started.
        Runtime& runtime = session.client.runtime();
        const Instant deadline =
            runtime.now() + std::chrono::seconds(container::is_in_image() ? 10 : 0);
        auto created = co_await create_topic(session, topic);
        Backoff backoff(runtime, kDefaultBackoff);
        while (!created && created.error().code == ErrorCode::invalid_replication_factor &&
               runtime.now() < deadline) {
            (void)co_await backoff.sleep();
            created = co_await create_topic(session, topic);
        }
        if (!created && created.error().code == ErrorCode::topic_already_exists) {
            // Scripts search standard output for it.
            print(fmt::format("Error while executing topic command : {}\n",
                              broker_message(created.error())));
        }
        CO_TRY_STATUS(created);
        if (*created) print(fmt::format("Created topic {}.\n", (*created)->name));
        co_return Status{};
    }
};

class List final : public Command {
public:
    explicit List(Choice choice) : choice_(std::move(choice)) {}
    Task<Status> run(Session session) override {
        CO_TRY(const auto topics, co_await find_topics(session, choice_));
        print(fmt::format("{}\n", fmt::join(names_of(topics), "\n")));
        co_return Status{};
    }

private:
    Choice choice_;
};

class Delete final : public Command {
public:
    Delete(Choice choice, bool if_exists) : choice_(std::move(choice)), if_exists_(if_exists) {}
    Task<Status> run(Session session) override {
        CO_TRY(const auto topics, co_await find_topics(session, choice_));
        if (topics.empty()) co_return if_exists_ ? Status{} : choice_.nothing_found();
        const DeletedTopics deleted = co_await delete_topics(session, names_of(topics));
        co_return deleted.status;
    }

private:
    Choice choice_;
    bool if_exists_;
};

class Alter final : public Command {
public:
    Alter(Choice choice, bool if_exists, int32_t partitions)
        : choice_(std::move(choice)), if_exists_(if_exists), partitions_(partitions) {}
    ReplicaAssignment assignment;  ///< empty, or of all partitions: those that exist stay put

    Task<Status> run(Session session) override {
        CO_TRY(const auto topics, co_await find_topics(session, choice_));
        if (topics.empty()) co_return if_exists_ ? Status{} : choice_.nothing_found();
        if (assignment.empty()) {
            co_return co_await add_partitions(session, names_of(topics), partitions_);
        }
        for (const Described& topic : topics) {
            const auto existing = std::min(std::ssize(topic.partitions), std::ssize(assignment));
            const ReplicaAssignment of_new(assignment.begin() + existing, assignment.end());
            const std::vector names{topic.name.value_or("")};
            CO_TRY_STATUS(co_await add_partitions(session, names, partitions_, of_new));
        }
        co_return Status{};
    }

private:
    Choice choice_;
    bool if_exists_;
    int32_t partitions_;
};

/// Which partitions are of interest; with none of these flags all of them.
struct Filter {
    bool under_replicated = false;
    bool unavailable = false;
    bool under_min_isr = false;
    bool at_min_isr = false;
    [[nodiscard]] bool is_any() const {
        return under_replicated || unavailable || under_min_isr || at_min_isr;
    }
    [[nodiscard]] bool lets_in(const health::PartitionState& partition, size_t min_isr) const {
        const bool has_leader = partition.has_leader;
        const size_t isr = partition.in_sync;
        return !is_any() || (under_replicated && partition.is_under_replicated()) ||
               (unavailable && !has_leader) || (under_min_isr && (!has_leader || isr < min_isr)) ||
               (at_min_isr && isr == min_isr);
    }
};

/// What a line of a partition ends with: replicas that may lead although they are not in sync (KIP-966), where
/// the broker tells them.
using Eligible = std::map<int32_t, std::string>;

Task<Result<Eligible>> ask_eligible(Session session,
                                    std::string topic,
                                    std::optional<int64_t> page_size) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    Eligible eligible;
    if (!connection->version_of(protocol::ApiKey::describe_topic_partitions)) co_return eligible;
    const auto joined = [](const std::optional<std::vector<int32_t>>& nodes) {
        return nodes ? fmt::format("{}", fmt::join(*nodes, ",")) : std::string("N/A");
    };
    protocol::DescribeTopicPartitionsRequest request;
    request.topics.push_back({topic});
    if (page_size) request.response_partition_limit = static_cast<int32_t>(*page_size);
    while (true) {
        CO_TRY(auto answer, co_await connection->call(request, session.deadline()));
        for (const auto& found : answer.topics) {
            for (const auto& one : found.partitions) {
                eligible[one.partition_index] =
                    fmt::format("Elr: {}\tLastKnownElr: {}", joined(one.eligible_leader_replicas),
                                joined(one.last_known_elr));
            }
        }
        const bool goes_on = answer.next_cursor && answer.next_cursor->topic_name == topic;
        if (!goes_on) co_return eligible;
        request.cursor.emplace(answer.next_cursor->topic_name, answer.next_cursor->partition_index);
    }
}

class Describe final : public Command {
public:
    Describe(Choice choice, bool if_exists) : choice_(std::move(choice)), if_exists_(if_exists) {}
    Filter filter;
    bool only_with_overrides = false;
    std::optional<int64_t> page_size;

    Task<Status> run(Session session) override {
        CO_TRY(const auto topics, co_await find_topics(session, choice_));
        if (topics.empty() && choice_.is_of_some() && !if_exists_)
            co_return choice_.nothing_found();
        moves_ = co_await find_reassignments(session, topics);
        for (const Described& topic : topics) {
            CO_TRY(const auto configs,
                   co_await client::describe_configs(session.client, client::ConfigOf::topic,
                                                     topic.name.value_or(""), session.deadline()));
            CO_TRY(const auto eligible,
                   co_await ask_eligible(session, topic.name.value_or(""), page_size));
            print(text_of(topic, configs, eligible));
        }
        co_return Status{};
    }

private:
    [[nodiscard]] std::string text_of(const Described& topic,
                                      const std::vector<client::ConfigEntry>& configs,
                                      const Eligible& eligible) const {
        std::vector<std::string> set;
        size_t min_isr = 1;
        for (const client::ConfigEntry& entry : configs) {
            const std::string value = entry.value.value_or("null");
            if (entry.name == "min.insync.replicas")
                min_isr = std::strtoul(value.c_str(), nullptr, 10);
            if (client::source_of(entry) == client::ConfigSource::default_value) continue;
            set.push_back(fmt::format("{}={}", entry.name, value));
        }
        auto partitions = topic.partitions;
        std::ranges::sort(partitions, {}, &Partition::partition_index);
        std::string text;
        if (!filter.is_any() && (!only_with_overrides || !set.empty())) {
            const size_t replicas = replication_factor(topic, moves_);
            text = fmt::format(
                "Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n",
                topic.name.value_or(""), to_string(topic.topic_id), partitions.size(), replicas,
                fmt::join(set, ","));
        }
        if (only_with_overrides) return text;
        for (const Partition& one : partitions) {
            if (!filter.lets_in(partition_state(topic, one, moves_), min_isr)) continue;
            const Reassignment move = reassignment_of(topic, one, moves_);
            const std::string moving =
                move.replicas.empty()
                    ? ""
                    : fmt::format("\tAdding Replicas: {}\tRemoving Replicas: {}",
                                  fmt::join(move.adding, ","), fmt::join(move.removing, ","));
            const auto found = eligible.find(one.partition_index);
            text += fmt::format(
                "\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}{}\t{}\n",
                topic.name.value_or(""), one.partition_index,
                one.leader_id < 0 ? "none" : std::to_string(one.leader_id),
                fmt::join(one.replica_nodes, ","), fmt::join(one.isr_nodes, ","), moving,
                found == eligible.end() ? "Elr: N/A\tLastKnownElr: N/A" : found->second);
        }
        return text;
    }

    Reassignments moves_;
    Choice choice_;
    bool if_exists_;
};

/// "1:2,2:3"; empty without the option. Whether these brokers will do is the controller's to say.
Result<ReplicaAssignment> take_assignment(Arguments& arguments) {
    TRY(const auto text, arguments.option("--replica-assignment"));
    ReplicaAssignment assignment;
    if (!text) return assignment;
    const auto wrong = fail(ErrorCode::invalid_argument,
                            fmt::format("--replica-assignment {}: must be like 1:2,2:3", *text));
    for (std::string partition : split_list(*text)) {
        std::ranges::replace(partition, ':', ',');
        auto& brokers = assignment.emplace_back();
        for (const std::string& broker : split_list(partition)) {
            const auto id = parse_node_id(broker);
            if (!id) return wrong;
            brokers.push_back(*id);
        }
    }
    if (assignment.empty()) return wrong;
    return assignment;
}

Result<std::unique_ptr<Command>> read_create(Arguments& arguments, std::string name) {
    auto create = std::make_unique<Create>();
    TRY(create->topic, take_topic_to_create(arguments, std::move(name)));
    TRY(const ReplicaAssignment assignment, take_assignment(arguments));
    auto& topic = create->topic.topic;
    if (!assignment.empty() && (topic.num_partitions != -1 || topic.replication_factor != -1)) {
        return fail(ErrorCode::invalid_argument,
                    "--replica-assignment cannot be combined with --partitions or "
                    "--replication-factor");
    }
    for (const auto& brokers : assignment) {
        topic.assignments.push_back({static_cast<int32_t>(topic.assignments.size()), brokers});
    }
    return create;
}

Result<std::unique_ptr<Command>> read_alter(Arguments& arguments, Choice choice) {
    TRY(const auto count, arguments.number("--partitions", 1, 1'000'000));
    if (!count) return fail(ErrorCode::invalid_argument, "--alter needs --partitions");
    auto alter = std::make_unique<Alter>(std::move(choice), arguments.flag("--if-exists"),
                                         static_cast<int32_t>(*count));
    TRY(alter->assignment, take_assignment(arguments));
    if (alter->assignment.empty() || std::ssize(alter->assignment) == *count) return alter;
    return fail(ErrorCode::invalid_argument,
                fmt::format("--replica-assignment must name all {} partitions", *count));
}

Result<std::unique_ptr<Command>> read_describe(Arguments& arguments, Choice choice) {
    TRY(const auto text, arguments.option("--topic-id"));
    if (text) {
        const auto id = parse_uuid(*text);
        if (!id) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format("--topic-id {}: must be 22 characters of base64", *text));
        }
        choice.prefer(*id);
    }
    auto describe = std::make_unique<Describe>(std::move(choice), arguments.flag("--if-exists"));
    describe->filter = {.under_replicated = arguments.flag("--under-replicated-partitions"),
                        .unavailable = arguments.flag("--unavailable-partitions"),
                        .under_min_isr = arguments.flag("--under-min-isr-partitions"),
                        .at_min_isr = arguments.flag("--at-min-isr-partitions")};
    describe->only_with_overrides = arguments.flag("--topics-with-overrides");
    TRY(describe->page_size, arguments.number("--partition-size-limit-per-response", 1, INT32_MAX));
    return describe;
}

Result<std::unique_ptr<Command>> read_command(Arguments& arguments) {
    constexpr std::array<std::string_view, 5> kActions = {"--list", "--create", "--describe",
                                                          "--alter", "--delete"};
    TRY(const std::string_view action, take_action(arguments, kActions));
    TRY(const auto topic, arguments.option("--topic"));
    if (!topic && action != "--list" && action != "--describe") {
        return fail(ErrorCode::invalid_argument, fmt::format("{} needs --topic", action));
    }
    if (action == "--create") return read_create(arguments, *topic);
    const bool lists = action == "--list" || action == "--describe";
    Choice choice(topic, lists && arguments.flag("--exclude-internal"));
    if (action == "--list") return std::make_unique<List>(std::move(choice));
    if (action == "--describe") return read_describe(arguments, std::move(choice));
    if (action == "--alter") return read_alter(arguments, std::move(choice));
    return std::make_unique<Delete>(std::move(choice), arguments.flag("--if-exists"));
}

}  // namespace
}  // namespace topics_tool

int kafka_topics(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), topics_tool::read_command);
}

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// kafka-groups and kafka-transactions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/cli/requests.h"
#include "app/cli/topics.h"
#include "app/kafka_tools/kafka_tools.h"
#include "base/java_text.h"
#include "base/printable.h"
#include "client/groups.h"
#include "client/moving_leaders.h"
#include "client/transactions.h"
#include "protocol/list_transactions.h"

namespace ottla::app {
namespace coordinator_tools {
namespace {

using Table = std::vector<std::vector<std::string>>;
using std::to_string;

class ListGroups final : public Command {
public:
    std::optional<std::string> type;
    std::optional<std::string> protocol;
    bool only_consumers = false;

    Task<Status> run(Session session) override {
        client::Groups groups(session.client);
        Status completeness;
        CO_TRY(const auto listed, co_await groups.list(session.deadline(), &completeness));
        Table rows{{"GROUP", "TYPE", "PROTOCOL"}};
        size_t width = 20;
        for (const client::ListedGroup& group : listed) {
            const std::string kind = group.type.empty() ? "unknown" : ascii_lower(group.type);
            if (type.value_or(kind) != kind ||
                protocol.value_or(group.protocol_type) != group.protocol_type ||
                (only_consumers && !group.is_of_consumers()))
                continue;
            rows.push_back({printable(group.id, SIZE_MAX),
                            ascii_upper(kind.substr(0, 1)) + kind.substr(1),
                            printable(group.protocol_type)});
            width = std::max({width, group.id.size(), group.protocol_type.size()});
        }
        for (const auto& row : rows)
            print(fmt::format("{1:<{0}} {2:<{0}} {3:<{0}}\n", width, row[0], row[1], row[2]));
        co_return completeness;
    }
};

Result<std::unique_ptr<Command>> read_groups(Arguments& arguments) {
    if (!arguments.flag("--list")) return usage_error("--list is required");
    auto list = std::make_unique<ListGroups>();
    TRY(list->protocol, arguments.option("--protocol"));
    TRY(const auto type, arguments.option("--group-type"));
    if (type) list->type = ascii_lower(*type);
    if (type && list->type != "classic" && list->type != "consumer" && list->type != "share" &&
        list->type != "streams") {
        return usage_error("--group-type must be classic, consumer, share or streams");
    }
    // A second filter is left over, and refused as an unexpected argument.
    if (type || list->protocol) return list;
    if (arguments.flag("--consumer")) {
        list->only_consumers = true;
    } else if (arguments.flag("--share")) {
        list->type = "share";
    } else if (arguments.flag("--streams")) {
        list->type = "streams";
    }
    return list;
}

class ListTransactions final : public Command {
public:
    protocol::ListTransactionsRequest request;

    Task<Status> run(Session session) override {
        client::Transactions transactions(session.client);
        Status completeness;
        CO_TRY(auto listed,
               co_await transactions.list_matching(request, session.deadline(), &completeness));
        std::ranges::sort(listed, {},
                          [](const auto& one) { return std::tie(one.coordinator, one.id); });
        Table rows{{"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}};
        for (const client::ListedTransaction& one : listed) {
            rows.push_back({one.id, to_string(one.coordinator.value()), to_string(one.producer_id),
                            one.state});
        }
        print(tabbed_table(rows));
        co_return completeness;
    }
};

class OfTransactionalId final : public Command {
public:
    std::string id;
    bool terminates = false;

    Task<Status> run(Session session) override {
        client::Transactions transactions(session.client);
        CO_TRY(const auto one, co_await transactions.describe(id, session.deadline()));
        if (terminates) co_return co_await transactions.fence(one, session.deadline());
        auto find = [&] {
            return session.client.coordinator(client::Coordinated::transaction, id,
                                              session.deadline());
        };
        CO_TRY(const auto coordinator,
               co_await client::retry_while_moving(session.client, session.deadline(), find));
        std::vector<std::string> partitions;
        for (const auto& topic : one.topics) {
            for (const int32_t index : topic.partitions)
                partitions.push_back(fmt::format("{}-{}", topic.topic, index));
        }
        const int64_t start = one.transaction_start_time_ms;
        const int64_t now = session.client.runtime().wall_time().value();
        Table rows{{"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch",
                    "TransactionState", "TransactionTimeoutMs", "CurrentTransactionStartTimeMs",
                    "TransactionDurationMs", "TopicPartitions"}};
        rows.push_back({to_string(coordinator.id.value()), id, to_string(one.producer_id),
                        to_string(one.producer_epoch), one.transaction_state,
                        to_string(one.transaction_timeout_ms),
                        start < 0 ? "None" : to_string(start),
                        start < 0 ? "None" : to_string(now - start),
                        fmt::format("{}", fmt::join(partitions, ","))});
        print(tabbed_table(rows));
        co_return Status();
    }
};

class DescribeProducers final : public Command {
public:
    TopicPartition partition;
    std::optional<int64_t> broker;

    Task<Status> run(Session session) override {
        if (broker) co_return co_await describe(session);
        auto attempt = [&] { return describe(session); };
        co_return co_await client::retry_while_moving(session.client, session.deadline(), attempt);
    }

private:
    Task<Status> describe(Session session) {
        CO_TRY(client::Topic topic, co_await find_topic(session, partition.topic, false));
        session.client.forget(partition.topic);  // A retry needs the new leader.
        CO_TRY_STATUS(check_partition(topic, partition.partition.value()));
        protocol::DescribeProducersRequest request;
        request.topics.push_back({partition.topic, {partition.partition.value()}});
        const auto target = static_cast<int32_t>(
            broker.value_or(topic.leaders[partition.partition.value()].value()));
        CO_TRY(const auto response, co_await call_broker(session, target, std::move(request)));
        if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) {
            co_return fail(ErrorCode::malformed,
                           "the DescribeProducers response does not match the request");
        }
        const auto& result = response.topics[0].partitions[0];
        CO_TRY_STATUS(
            check_response(partition_name(partition), result.error_code, result.error_message));
        Table rows{{"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
                    "LastTimestamp", "CurrentTransactionStartOffset"}};
        for (const auto& one : result.active_producers) {
            rows.push_back({to_string(one.producer_id), to_string(one.producer_epoch),
                            to_string(one.coordinator_epoch), to_string(one.last_sequence),
                            to_string(one.last_timestamp),
                            one.current_txn_start_offset < 0
                                ? "None"
                                : to_string(one.current_txn_start_offset)});
        }
        print(tabbed_table(rows));
        co_return Status();
    }
};

class FindHanging final : public Command {
public:
    std::vector<std::string> topics;
    std::optional<int64_t> index;
    std::optional<int64_t> broker;
    int64_t min_age_minutes = 15;

    Task<Status> run(Session session) override {
        auto read = [&] { return ask_metadata(session, topics); };
        CO_TRY(const auto metadata,
               co_await client::retry_while_moving(session.client, session.deadline(), read));
        std::vector<TopicPartition> partitions;
        for (const auto& topic : metadata.topics) {
            for (const auto& one : topic.partitions) {
                const bool is_there =
                    !broker || std::ranges::count(one.replica_nodes, *broker) != 0;
                if (is_there && index.value_or(one.partition_index) == one.partition_index)
                    partitions.push_back(
                        {topic.name.value_or(""), PartitionIndex{one.partition_index}});
            }
        }
        if (partitions.empty()) notice("warning: no partition matches, so nothing was checked");
        client::Transactions transactions(session.client);
        Status completeness;
        CO_TRY(const auto hanging, co_await transactions.hanging_in(
                                       std::move(partitions), session.deadline(), &completeness));
        Table rows{{"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
                    "StartOffset", "LastTimestamp", "Duration(min)"}};
        for (const auto& [partition, one] : hanging) {
            const int64_t minutes =
                (session.client.runtime().wall_time().value() - one.last_timestamp) / 60'000;
            if (minutes < min_age_minutes) continue;
            rows.push_back({partition.topic, to_string(partition.partition.value()),
                            to_string(one.producer_id), to_string(one.producer_epoch),
                            to_string(one.coordinator_epoch),
                            to_string(one.current_txn_start_offset), to_string(one.last_timestamp),
                            to_string(minutes)});
        }
        print(tabbed_table(rows));
        co_return completeness;
    }
};

class Abort final : public Command {
public:
    client::OpenTransaction target;
    std::optional<int64_t> start_offset;

    Task<Status> run(Session session) override {
        client::Transactions transactions(session.client);
        if (!start_offset)
            co_return co_await transactions.write_abort_marker(target, session.deadline());
        CO_TRY(const auto open,
               co_await transactions.open_in(std::vector(1, target.partition), session.deadline()));
        for (const client::OpenTransaction& one : open) {
            if (one.producer.current_txn_start_offset == start_offset)
                co_return co_await transactions.write_abort_marker(one, session.deadline());
        }
        co_return fail(
            ErrorCode::not_found,
            fmt::format(
                "Could not find any open transactions starting at offset {} on partition {}",
                *start_offset, partition_name(target.partition)));
    }
};

Result<TopicPartition> take_partition(Arguments& arguments) {
    TRY(std::string topic, required_option(arguments, "--topic"));
    TRY(const int64_t index, required_number(arguments, "--partition", 0, INT32_MAX));
    return TopicPartition{std::move(topic), PartitionIndex{static_cast<int32_t>(index)}};
}

Result<std::unique_ptr<Command>> read_abort(Arguments& arguments) {
    auto abort = std::make_unique<Abort>();
    TRY(abort->target.partition, take_partition(arguments));
    TRY(abort->start_offset, arguments.number("--start-offset", 0, INT64_MAX));
    if (abort->start_offset) return abort;
    TRY(abort->target.producer.producer_id,
        required_number(arguments, "--producer-id", 0, INT64_MAX));
    TRY(const int64_t epoch, required_number(arguments, "--producer-epoch", 0, INT16_MAX));
    TRY(const int64_t coordinator_epoch,
        required_number(arguments, "--coordinator-epoch", -1, INT32_MAX));
    abort->target.producer.producer_epoch = static_cast<int32_t>(epoch);
    abort->target.producer.coordinator_epoch = static_cast<int32_t>(coordinator_epoch);
    return abort;
}

Result<std::unique_ptr<Command>> read_find_hanging(Arguments& arguments) {
    auto find = std::make_unique<FindHanging>();
    TRY(find->topics, arguments.options("--topic"));
    TRY(find->index, arguments.number("--partition", 0, INT32_MAX));
    TRY(find->broker, arguments.number("--broker-id", 0, INT32_MAX));
    TRY(const auto minutes, arguments.number("--max-transaction-timeout", 0, INT32_MAX));
    find->min_age_minutes = minutes.value_or(find->min_age_minutes);
    if (find->topics.empty() && (find->index || !find->broker))
        return usage_error("find-hanging requires --topic, or --broker-id without --partition");
    return find;
}

Result<std::unique_ptr<Command>> read_transactions(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "abort") return read_abort(arguments);
    if (verb == "find-hanging") return read_find_hanging(arguments);
    if (verb == "list") {
        auto list = std::make_unique<ListTransactions>();
        TRY(const auto duration, arguments.number("--duration-filter", -1, INT64_MAX));
        list->request.duration_filter = duration.value_or(-1);
        TRY(list->request.transactional_id_pattern, arguments.option("--transactional-id-pattern"));
        return list;
    }
    if (verb == "describe-producers") {
        auto describe = std::make_unique<DescribeProducers>();
        TRY(describe->partition, take_partition(arguments));
        TRY(describe->broker, arguments.number("--broker-id", 0, INT32_MAX));
        return describe;
    }
    if (verb != "describe" && verb != "forceTerminateTransaction") {
        return usage_error(
            "the command must be list, describe, describe-producers, find-hanging, abort or "
            "forceTerminateTransaction");
    }
    auto command = std::make_unique<OfTransactionalId>();
    command->terminates = verb != "describe";
    arguments.alias("--transactionalId", "--transactional-id");
    TRY(command->id, required_option(arguments, "--transactional-id"));
    return command;
}

}  // namespace
}  // namespace coordinator_tools

int kafka_groups(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), coordinator_tools::read_groups);
}

int kafka_transactions(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), coordinator_tools::read_transactions);
}

}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// ottla txn list|describe|find-hanging|abort
#include <fmt/format.h>

#include <limits>

#include "app/cli/cli.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "base/json_writer.h"
#include "client/moving_leaders.h"
#include "client/transactions.h"

namespace ottla::app {

namespace txn_verbs {
namespace {

using client::OpenTransaction;
using client::Transactions;

Cell seconds_since(const Session& session, int64_t timestamp) {
    if (timestamp < 0) return std::monostate{};
    return std::max<int64_t>(session.client.runtime().wall_time().value() - timestamp, 0) / 1000;
}

Cell partitions_cell(const client::DescribedTransaction& transaction) {
    std::vector<std::string> plain;
    for (const auto& topic : transaction.topics) {
        for (const int32_t index : topic.partitions) {
            plain.push_back(fmt::format("{}-{}", topic.topic, index));
        }
    }
    return Shown{fmt::format("{}", fmt::join(plain, ",")), JsonWriter::spaced().list(plain).take()};
}

void print_open(const Session& session, const std::vector<OpenTransaction>& open) {
    Rows rows{.columns = {"topic", "partition", "start_offset", "producer_id", "producer_epoch",
                          "idle_seconds"},
              .rows = {}};
    for (const auto& [partition, producer] : open) {
        rows.rows.push_back({partition.topic, int64_t{partition.partition.value()},
                             producer.current_txn_start_offset, producer.producer_id,
                             int64_t{producer.producer_epoch},
                             seconds_since(session, producer.last_timestamp)});
    }
    print(render(rows, session.format));
}

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        Transactions transactions(session.client);
        Status completeness;
        CO_TRY(const auto listed,
               co_await transactions.list({}, session.deadline(), &completeness));
        Rows rows{.columns = {"transactional_id", "state", "producer_id", "coordinator"},
                  .rows = {}};
        for (const client::ListedTransaction& one : listed) {
            rows.rows.push_back(
                {one.id, one.state, one.producer_id, int64_t{one.coordinator.value()}});
        }
        print(render(rows, session.format));
        co_return completeness;
    }
};

class Describe final : public Command {
public:
    explicit Describe(std::vector<std::string> ids) : ids_(std::move(ids)) {}

    Task<Status> run(Session session) override {
        Transactions transactions(session.client);
        Rows rows{.columns = {"transactional_id", "state", "producer_id", "producer_epoch",
                              "timeout_ms", "open_seconds", "partitions"},
                  .rows = {}};
        for (const std::string& id : ids_) {
            CO_TRY(const auto one, co_await transactions.describe(id, session.deadline()));
            const int64_t open_since = one.topics.empty() ? -1 : one.transaction_start_time_ms;
            rows.rows.push_back({id, one.transaction_state, one.producer_id,
                                 int64_t{one.producer_epoch}, int64_t{one.transaction_timeout_ms},
                                 seconds_since(session, open_since), partitions_cell(one)});
        }
        print(render(rows, session.format));
        co_return Status{};
    }

private:
    std::vector<std::string> ids_;
};

class FindHanging final : public Command {
public:
    explicit FindHanging(std::vector<std::string> topics) : topics_(std::move(topics)) {}

    Task<Status> run(Session session) override {
        auto read = [&] { return ask_metadata(session, topics_); };
        CO_TRY(const auto metadata,
               co_await client::retry_while_moving(session.client, session.deadline(), read));
        std::vector<TopicPartition> partitions;
        for (const auto& topic : metadata.topics) {
            for (const auto& one : topic.partitions) {
                partitions.push_back(
                    {topic.name.value_or(""), PartitionIndex{one.partition_index}});
            }
        }
        Transactions transactions(session.client);
        Status completeness;
        CO_TRY(const auto hanging, co_await transactions.hanging_in(
                                       std::move(partitions), session.deadline(), &completeness));
        print_open(session, hanging);
        co_return completeness;
    }

private:
    std::vector<std::string> topics_;
};

class AbortById final : public Command {
public:
    explicit AbortById(std::string id) : id_(std::move(id)) {}

    Task<Status> run(Session session) override {
        Transactions transactions(session.client);
        CO_TRY(const auto found, co_await transactions.describe(id_, session.deadline()));
        if (found.transaction_state != "Ongoing") {
            co_return fail(ErrorCode::invalid_txn_state,
                           fmt::format("transactional id {} has no transaction to abort: its state "
                                       "is {}",
                                       id_, found.transaction_state));
        }
        CO_TRY_STATUS(co_await transactions.fence(found, session.deadline()));
        const Rows rows{.columns = {"fenced", "partitions"},
                        .rows = {{id_, partitions_cell(found)}}};
        print(render(rows, session.format));
        co_return Status{};
    }

private:
    std::string id_;
};

class AbortHanging final : public Command {
public:
    AbortHanging(TopicPartition partition, int64_t start, bool is_forced)
        : partitions_{std::move(partition)}, start_(start), is_forced_(is_forced) {}

    Task<Status> run(Session session) override {
        Transactions transactions(session.client);
        CO_TRY(auto open, co_await transactions.hanging_in(partitions_, session.deadline()));
        const auto is_other = [this](const OpenTransaction& one) {
            return one.producer.current_txn_start_offset != start_;
        };
        std::erase_if(open, is_other);
        if (open.empty()) co_return not_hanging();
        const std::vector producers(1, open.front().producer.producer_id);
        CO_TRY(const auto known, co_await transactions.list(producers, session.deadline()));
        // The first list can have missed it if the user may not describe __transaction_state.
        for (const client::ListedTransaction& one : known) {
            CO_TRY(const bool is_live, co_await transactions.is_tracked(
                                           one.id, open.front().partition, session.deadline()));
            if (is_live) co_return not_hanging();
        }
        if (known.empty() && !is_forced_) {
            co_return fail(ErrorCode::invalid_txn_state,
                           "no transaction coordinator lists this producer: either its "
                           "transactional id has expired, or you are not authorized to describe it "
                           "and the transaction is still active. If you are authorized to describe "
                           "all transactional ids, add --force");
        }
        CO_TRY_STATUS(co_await transactions.write_abort_marker(open.front(), session.deadline()));
        print_open(session, open);
        co_return Status{};
    }

private:
    /// A marker in one partition of a live transaction would let the rest of it commit.
    [[nodiscard]] Status not_hanging() const {
        return fail(
            ErrorCode::invalid_txn_state,
            fmt::format("no hanging transaction starts at offset {}; to abort a transaction "
                        "that its coordinator still tracks, use `ottla txn abort ID`",
                        start_));
    }

    std::vector<TopicPartition> partitions_;
    int64_t start_;
    bool is_forced_;
};

Result<std::unique_ptr<Command>> read_abort_hanging(Arguments& arguments) {
    TRY(const auto topic, arguments.option("--topic"));
    TRY(const auto index, arguments.number("--partition", 0, std::numeric_limits<int32_t>::max()));
    TRY(const auto start,
        arguments.number("--start-offset", 0, std::numeric_limits<int64_t>::max()));
    if (!topic || !index || !start)
        return fail(ErrorCode::invalid_argument, std::string(kTxnUsage));
    return std::make_unique<AbortHanging>(
        TopicPartition{*topic, PartitionIndex{static_cast<int32_t>(*index)}}, *start,
        arguments.flag("--force"));
}

Result<std::unique_ptr<Command>> read_txn_command(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    std::vector<std::string> names;
    while (auto word = arguments.word()) names.push_back(*std::move(word));
    if (verb == "list" && names.empty()) return std::make_unique<List>();
    if (verb == "describe" && !names.empty()) return std::make_unique<Describe>(std::move(names));
    if (verb == "find-hanging") return std::make_unique<FindHanging>(std::move(names));
    if (verb == "abort" && names.size() == 1) return std::make_unique<AbortById>(names.front());
    if (verb == "abort" && names.empty()) return read_abort_hanging(arguments);
    return fail(ErrorCode::invalid_argument, std::string(kTxnUsage));
}

}  // namespace
}  // namespace txn_verbs

int txn_command(Arguments arguments) {
    return run_parsed(std::move(arguments), txn_verbs::read_txn_command);
}

}  // namespace ottla::app

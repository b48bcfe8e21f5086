// SPDX-License-Identifier: Apache-2.0
// What finds and ends transactions that hang: ListTransactions, DescribeTransactions, DescribeProducers,
// and WriteTxnMarkers, which is also how coordinators of other brokers have their markers written here.
#include "base/time_slice.h"
#include "controller/refusal.h"
#include "coordinator/complete_list.h"
#include "coordinator/errors.h"
#include "coordinator/gather.h"
#include "coordinator/topic_pattern.h"
#include "features/transactions/handlers/apis.h"
#include "features/transactions/transaction_calls.h"
#include "features/transactions/transaction_coordinators.h"
#include "features/transactions/transaction_markers.h"
#include "server/by_owner.h"
#include "server/common.h"
#include "server/repeats.h"
#include "shard/partition_table.h"
#include "storage/segment/producer_state.h"

namespace ottla::server {

using coordinator::Ticket;
using coordinator::Transactions;
using coordinator::Turn;
using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using protocol::DescribeTransactionsRequest;
using protocol::DescribeTransactionsResponse;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

namespace {

using Listed = std::vector<ListTransactionsResponse::TransactionState>;
using Described = std::vector<DescribeTransactionsResponse::TransactionState>;

Task<Result<Described>> describe_at_coordinator(TransactionContext context, std::string id) {
    CO_TRY(const broker::PartitionKey key, broker::transaction_place(context.feature(), id));
    auto work = [key, id](broker::TransactionCoordinators& there) {
        auto decide = [id](Transactions& transactions, Ticket ticket, Turn turn) {
            transactions.describe(ticket, {id}, turn);
        };
        const Ticket ticket{there.router().next_ticket()};
        return there.ask<Described>(key, ticket, decide);
    };
    auto asking = context.on(context.router().owner_of(key), std::move(work));
    co_return co_await std::move(asking);
}

/// The producers that have written there with a producer id; only the leader reports them.
Task<std::vector<Result<std::vector<storage::ProducerFacts>>>> producers_on_owner(
    broker::TransactionCoordinators& local, std::vector<broker::PartitionKey> keys) {
    const broker::PartitionTable& partitions = local.partitions();
    std::vector<Result<std::vector<storage::ProducerFacts>>> results;
    for (const broker::PartitionKey& key : keys) {
        replication::Partition* partition = partitions.find(key);
        const bool leads =
            partition != nullptr && partition->leadership().leader == local.node().id;
        if (leads) {
            results.emplace_back(partition->log().producers().facts());
        } else {
            results.emplace_back(std::unexpected(partitions.why_missing(key)));
        }
    }
    co_return results;
}

bool may_see(const TransactionContext& context,
             std::string_view id,
             Audited audited = Audited::always) {
    return context.may(security::Operation::describe, security::ResourceType::transactional_id, id,
                       audited);
}

Task<DescribeTransactionsResponse::TransactionState> describe_one(TransactionContext context,
                                                                  std::string id) {
    DescribeTransactionsResponse::TransactionState refused;
    refused.transactional_id = id;
    refused.error_code = to_wire(ErrorCode::invalid_request);
    if (id.empty()) co_return refused;
    refused.error_code = to_wire(ErrorCode::transactional_id_authorization_failed);
    if (!may_see(context, id)) co_return refused;
    auto describing = describe_at_coordinator(context, id);
    Result<Described> described = co_await std::move(describing);
    if (described) {
        std::erase_if(described->front().topics, [&context](const auto& one) {
            return !context.may(security::Operation::describe, security::ResourceType::topic,
                                one.topic, Audited::never);
        });
        co_return std::move(described->front());
    }
    refused.error_code = to_wire(coordinator::coordinator_error(described.error().code));
    co_return refused;
}

}  // namespace

Task<ListTransactionsResponse> handle_list_transactions(TransactionContext context,
                                                        ListTransactionsRequest request) {
    ListTransactionsResponse response;
    std::optional<coordinator::TopicPattern> wanted;
    if (!request.transactional_id_pattern.value_or("").empty()) {
        auto pattern = coordinator::TopicPattern::parse(*request.transactional_id_pattern);
        if (!pattern) {
            response.error_code = to_wire(pattern.error().code);
            co_return response;
        }
        wanted = *std::move(pattern);
    }
    std::vector<Task<Result<broker::ShardList<Listed>>>> lists;
    for (uint32_t index = 0; index < context.router().count(); ++index) {
        auto work = [request](broker::TransactionCoordinators& there) {
            return broker::list_shard<Listed>(there, request);
        };
        lists.push_back(context.on(ShardIndex{index}, std::move(work)));
    }
    auto all = when_all(context.runtime(), std::move(lists));
    const auto answers = co_await std::move(all);
    for (const std::string& state : request.state_filters) {
        if (!coordinator::is_transaction_state(state)) {
            response.unknown_state_filters.push_back(state);
        }
    }
    for (const auto& some : answers) {
        if (!some) {
            // A list with holes would be taken for the whole truth.
            response.error_code = to_wire(coordinator::coordinator_error(some.error().code));
            response.transaction_states.clear();
            co_return response;
        }
        std::ranges::copy(some->failed_partitions,
                          std::back_inserter(response.ottla_failed_partitions));
        for (const auto& one : some->entries) {
            if (wanted && !wanted->matches(one.transactional_id)) continue;
            if (!may_see(context, one.transactional_id, Audited::never)) continue;
            response.transaction_states.push_back(one);
        }
    }
    co_return response;
}

Task<DescribeTransactionsResponse> handle_describe_transactions(
    TransactionContext context, DescribeTransactionsRequest request) {
    Repeats<std::string>().thin_out(request.transactional_ids);
    auto all = coordinator::gather<DescribeTransactionsResponse::TransactionState>(
        context.runtime(), std::move(request.transactional_ids),
        [context](std::string one) { return describe_one(context, std::move(one)); });
    DescribeTransactionsResponse response;
    response.transaction_states = co_await std::move(all);
    co_return response;
}

Task<DescribeProducersResponse> handle_describe_producers(TransactionContext context,
                                                          DescribeProducersRequest request) {
    thin_out_partitions(request.topics);
    DescribeProducersResponse response;
    ByOwner<broker::PartitionKey> asked;
    TimeSlice slice(context.runtime());
    for (size_t t = 0; t < request.topics.size(); ++t) {
        if (slice.is_over()) co_await slice.yield();
        const auto& wanted = request.topics[t];
        const bool is_name = is_valid_topic_name(wanted.name);
        const metadata::TopicPtr topic = context.image().topic(wanted.name);
        auto& answers = response.topics.emplace_back();
        answers.name = wanted.name;
        const bool allowed =
            context.may(security::Operation::read, security::ResourceType::topic, wanted.name);
        for (const int32_t partition : wanted.partition_indexes) {
            auto& answer = answers.partitions.emplace_back();
            answer.partition_index = partition;
            const PartitionIndex index{partition};
            if (!allowed) {
                answer.error_code = to_wire(ErrorCode::topic_authorization_failed);
                answer.error_message = "Not authorized to read the topic.";
            } else if (!is_name) {
                answer.error_code = to_wire(ErrorCode::invalid_topic_exception);
                answer.error_message = "The topic name is invalid.";
            } else if (!topic || topic->partition(index) == nullptr) {
                answer.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
                answer.error_message = "The topic or partition does not exist.";
            } else {
                const broker::PartitionKey key{topic->id, index};
                asked.add(context.router().owner_of(key), key, {t, answers.partitions.size() - 1});
            }
        }
    }
    auto asking = ask<Result<std::vector<storage::ProducerFacts>>>(context, std::move(asked),
                                                                   &producers_on_owner);
    const auto answers = co_await std::move(asking);
    for (const auto& [place, producers] : answers) {
        auto& answer = response.topics[place.topic].partitions[place.partition];
        if (!producers) {
            answer.error_code = to_wire(producers.error().code);
            continue;
        }
        for (const storage::ProducerFacts& one : *producers) {
            answer.active_producers.push_back(
                {.producer_id = one.id.value(),
                 .producer_epoch = one.epoch.value(),
                 .last_sequence = one.last_sequence,
                 .last_timestamp = one.last_timestamp.value(),
                 .coordinator_epoch = one.coordinator_epoch,
                 .current_txn_start_offset = one.transaction_start.value_or(kNoOffset).value()});
        }
    }
    co_return response;
}

Task<WriteTxnMarkersResponse> handle_write_txn_markers(TransactionContext context,
                                                       WriteTxnMarkersRequest request) {
    const bool allowed =
        context.may_cluster(security::Operation::cluster_action, Audited::if_allowed) ||
        context.may_cluster(security::Operation::alter);
    if (!allowed) {
        co_return controller::refuse(request,
                                     controller::not_authorized(security::ResourceType::cluster));
    }
    context.exempt_from_request_quota();
    WriteTxnMarkersResponse response;
    std::vector<broker::MarkerItem> items;
    for (const auto& asked : request.markers) {
        const TransactionMarker marker{.producer = ProducerId{asked.producer_id},
                                       .epoch = ProducerEpoch{asked.producer_epoch},
                                       .end = {asked.transaction_result, asked.coordinator_epoch},
                                       .version = asked.transaction_version};
        auto& result = response.markers.emplace_back();
        result.producer_id = asked.producer_id;
        for (const auto& topic : asked.topics) {
            const metadata::TopicPtr known = context.image().topic(topic.name);
            auto& answers = result.topics.emplace_back();
            answers.name = topic.name;
            for (const int32_t partition : topic.partition_indexes) {
                const PartitionIndex index{partition};
                const bool is_there = known && known->partition(index) != nullptr;
                const ErrorCode code =
                    is_there ? ErrorCode::none : ErrorCode::unknown_topic_or_partition;
                answers.partitions.push_back({partition, to_wire(code)});
                if (is_there) items.push_back({{known->id, index}, marker});
            }
        }
    }
    auto writing = context.feature().markers().write(std::move(items));
    const std::vector<ErrorCode> codes = co_await std::move(writing);
    size_t next = 0;
    for (auto& marker : response.markers) {
        for (auto& topic : marker.topics) {
            for (auto& answer : topic.partitions) {
                if (answer.error_code == 0) answer.error_code = to_wire(codes[next++]);
            }
        }
    }
    co_return response;
}

}  // namespace ottla::server

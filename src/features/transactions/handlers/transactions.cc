// SPDX-License-Identifier: Apache-2.0
// The life of a transaction as its producer asks for it: AddPartitionsToTxn, AddOffsetsToTxn, EndTxn.
// InitProducerId, with which it begins, stands in producer_ids.cc. What is decided where:
// features/transactions/state/transaction_rules.h.
#include "config/internal_topic_names.h"
#include "config/topic_config.h"
#include "coordinator/gather.h"
#include "coordinator/java_string.h"
#include "features/transactions/handlers/apis.h"
#include "features/transactions/state/transaction_rules.h"
#include "features/transactions/transaction_calls.h"
#include "features/transactions/transaction_coordinators.h"
#include "server/common.h"
#include "shard/topic_creator.h"

namespace ottla::server {

using coordinator::ProducerIdentity;
using coordinator::TransactionAnswer;
using protocol::AddOffsetsToTxnRequest;
using protocol::AddOffsetsToTxnResponse;
using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::EndTxnRequest;
using protocol::EndTxnResponse;

namespace {

using Transaction = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using TransactionResult = AddPartitionsToTxnResponse::AddPartitionsToTxnResult;

/// Other brokers speak these versions, of several transactions at once.
constexpr int16_t kFirstOfBrokers = 4;
/// Clients that ask so get a new epoch with every end.
constexpr int16_t kFirstRaisingEpochs = 5;
/// Before it a fenced producer hears the older of two codes (trap 37).
constexpr int16_t kFirstWithFenced = 2;

int16_t code_for(const TransactionContext& context, ErrorCode code) {
    const bool is_old = context.version() < kFirstWithFenced;
    return to_wire(is_old && code == ErrorCode::producer_fenced ? ErrorCode::invalid_producer_epoch
                                                                : code);
}

ProducerIdentity producer_of(int64_t id, int16_t epoch) {
    return {ProducerId{id}, ProducerEpoch{epoch}};
}

/// One code for each partition of the request.
template <class CodeOf>
TransactionResult result_of(const Transaction& asked, CodeOf code_of) {
    TransactionResult result{asked.transactional_id, {}};
    for (const auto& topic : asked.topics) {
        auto& answer = result.topic_results.emplace_back();
        answer.name = topic.name;
        for (const int32_t partition : topic.partitions) {
            answer.results_by_partition.push_back({partition, code_of(topic.name, partition)});
        }
    }
    return result;
}

/// Brokers ask for producers that they have asked already.
bool may_write(const TransactionContext& context, const std::string& topic) {
    if (context.version() >= kFirstOfBrokers) return true;
    return !broker::is_internal_topic(topic) &&
           context.may(security::Operation::write, security::ResourceType::topic, topic);
}

Task<TransactionResult> add_partitions(TransactionContext context, Transaction asked) {
    const auto refusal = [&context](const std::string& topic, int32_t partition) {
        if (!may_write(context, topic)) return ErrorCode::topic_authorization_failed;
        const bool exists = context.image().partition(topic, PartitionIndex{partition}) != nullptr;
        return exists ? ErrorCode::none : ErrorCode::unknown_topic_or_partition;
    };
    coordinator::AddAsk ask{.id = asked.transactional_id,
                            .producer = producer_of(asked.producer_id, asked.producer_epoch),
                            .verifies = asked.verify_only};
    bool all_right = true;
    for (const auto& topic : asked.topics) {
        for (const int32_t partition : topic.partitions) {
            all_right = all_right && refusal(topic.name, partition) == ErrorCode::none;
            ask.partitions[topic.name].insert(partition);
        }
    }
    if (!all_right) {
        // All or nothing (trap 76).
        co_return result_of(asked, [&](const std::string& topic, int32_t partition) {
            const ErrorCode why = refusal(topic, partition);
            return to_wire(why == ErrorCode::none ? ErrorCode::operation_not_attempted : why);
        });
    }
    if (context.version() >= kFirstOfBrokers) {
        ask.version = coordinator::kFirstRaisingEpochs;
    } else {
        ask.connected = context.session.since;
    }
    TransactionAnswer answer{.error = ErrorCode::invalid_request};
    if (!ask.id.empty()) {
        auto adding = broker::ask_transaction(context.feature(), std::move(ask));
        answer = co_await std::move(adding);
    }
    co_return result_of(asked, [&](const std::string& topic, int32_t partition) {
        const auto missing = answer.missing.find(topic);
        const bool is_missing =
            missing != answer.missing.end() && missing->second.contains(partition);
        return code_for(context, is_missing ? ErrorCode::transaction_abortable : answer.error);
    });
}

}  // namespace

Task<AddPartitionsToTxnResponse> handle_add_partitions_to_txn(TransactionContext context,
                                                              AddPartitionsToTxnRequest request) {
    AddPartitionsToTxnResponse response;
    if (context.version() < kFirstOfBrokers) {
        Transaction only{.transactional_id = std::move(request.v3_and_below_transactional_id),
                         .producer_id = request.v3_and_below_producer_id,
                         .producer_epoch = request.v3_and_below_producer_epoch,
                         .topics = std::move(request.v3_and_below_topics)};
        if (!context.may(security::Operation::write, security::ResourceType::transactional_id,
                         only.transactional_id)) {
            response.results_by_topic_v3_and_below =
                result_of(only, [](const std::string&, int32_t) {
                    return to_wire(ErrorCode::transactional_id_authorization_failed);
                }).topic_results;
            co_return response;
        }
        auto adding = add_partitions(context, std::move(only));
        TransactionResult result = co_await std::move(adding);
        response.results_by_topic_v3_and_below = std::move(result.topic_results);
        co_return response;
    }
    if (!context.may_cluster(security::Operation::cluster_action)) {
        response.error_code = to_wire(ErrorCode::cluster_authorization_failed);
        co_return response;
    }
    context.exempt_from_request_quota();
    auto all = coordinator::gather<TransactionResult>(
        context.runtime(), std::move(request.transactions),
        [context](Transaction one) { return add_partitions(context, std::move(one)); });
    response.results_by_transaction = co_await std::move(all);
    co_return response;
}

Task<AddOffsetsToTxnResponse> handle_add_offsets_to_txn(TransactionContext context,
                                                        AddOffsetsToTxnRequest request) {
    AddOffsetsToTxnResponse response;
    if (!context.may(security::Operation::read, security::ResourceType::group, request.group_id)) {
        response.error_code = to_wire(ErrorCode::group_authorization_failed);
        co_return response;
    }
    const std::string offsets(broker::kGroupTopic);
    if (!context.image().topic(offsets)) {
        // The group's coordinator was not looked for yet.
        broker::TopicCreator& creator = context.services().topic_creator;
        creator.create(offsets, "for an AddOffsetsToTxn request from " + client_of(context));
        (void)co_await creator.wait_for(std::vector(1, offsets));
    }
    const metadata::TopicPtr topic = context.image().topic(offsets);
    if (!topic) {
        response.error_code = to_wire(ErrorCode::coordinator_not_available);
        co_return response;
    }
    if (request.transactional_id.empty()) {
        response.error_code = to_wire(ErrorCode::invalid_request);
        co_return response;
    }
    const auto count = static_cast<int32_t>(topic->partitions.size());
    const PartitionIndex partition = coordinator::partition_of(request.group_id, count);
    coordinator::AddAsk ask{.id = request.transactional_id,
                            .producer = producer_of(request.producer_id, request.producer_epoch),
                            .partitions = {{offsets, {partition.value()}}},
                            .connected = context.session.since};
    auto adding = broker::ask_transaction(context.feature(), std::move(ask));
    const TransactionAnswer answer = co_await std::move(adding);
    response.error_code = code_for(context, answer.error);
    co_return response;
}

Task<EndTxnResponse> handle_end_txn(TransactionContext context, EndTxnRequest request) {
    EndTxnResponse response;
    if (request.transactional_id.empty()) {
        response.error_code = to_wire(ErrorCode::invalid_request);
        co_return response;
    }
    const bool raises = context.version() >= kFirstRaisingEpochs;
    coordinator::EndAsk ask{.id = request.transactional_id,
                            .producer = producer_of(request.producer_id, request.producer_epoch),
                            .commits = request.committed,
                            .version = raises ? coordinator::kFirstRaisingEpochs : int16_t{0},
                            .connected = context.session.since};
    auto ending = broker::ask_transaction(context.feature(), std::move(ask));
    const TransactionAnswer answer = co_await std::move(ending);
    response.error_code = code_for(context, answer.error);
    if (answer.error != ErrorCode::none || !raises) co_return response;
    response.producer_id = answer.producer.id.value();
    response.producer_epoch = answer.producer.epoch.value();
    co_return response;
}

}  // namespace ottla::server

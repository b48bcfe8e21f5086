// SPDX-License-Identifier: Apache-2.0
#include "client/producer.h"

#include <fmt/format.h>

#include "client/topic_requests.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/end_txn.h"
#include "protocol/init_producer_id.h"

namespace ottla::client {

namespace {

OptionalBytes bytes_of(const std::optional<std::string>& text) {
    if (!text) return std::nullopt;
    return as_bytes(*text);
}

/// Older brokers know topics by name, newer ones by id.
constexpr int16_t kFirstVersionWithTopicId = 13;
/// The last versions in which a client adds its partitions itself, and keeps its epoch (KIP-890).
constexpr int16_t kMaxTransactionalProduce = 11;
constexpr int16_t kMaxAddPartitions = 3;
constexpr int16_t kMaxEndTxn = 4;
/// Of the batches in a request that has several. It is the default of Java's max.request.size.
constexpr size_t kMaxCombinedBytes = size_t{1} << 20U;

Status transaction_status(std::string_view id, int16_t wire) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("transactional id {}: {}", id, name_of(code)));
}

Result<Offset> outcome_of(std::string_view topic,
                          const protocol::ProduceResponse::PartitionProduceResponse& outcome) {
    const auto code = static_cast<ErrorCode>(outcome.error_code);
    if (code == ErrorCode::none) return Offset{outcome.base_offset};
    auto message = outcome.error_message;
    if (!outcome.record_errors.empty() && outcome.record_errors[0].batch_index_error_message) {
        message = outcome.record_errors[0].batch_index_error_message;
    }
    return fail(code, fmt::format("{}-{}: {}", topic, outcome.index,
                                  message.value_or(std::string(name_of(code)))));
}

}  // namespace

/// The task that adds the first batch sends it, and the others wait for `done`.
struct Producer::Request {
    explicit Request(Runtime& runtime) : done(runtime) {}
    std::map<int32_t, Buffer> batches;
    size_t bytes = 0;
    bool is_sent = false;
    Result<Outcomes> outcomes;
    Event done;
};

Producer::Producer(Client& client, ProducerOptions options)
    : client_(client), options_(std::move(options)), asking_for_id_(client.runtime(), 1) {}

Producer::Lane& Producer::lane(const std::string& topic, int32_t partition) {
    return lanes_.try_emplace({topic, partition}, client_.runtime()).first->second;
}

Task<Result<Connection*>> Producer::coordinator(Instant deadline) {
    if (!options_.transactional_id) co_return co_await client_.any(deadline);
    CO_TRY(const Coordinator found,
           co_await client_.coordinator(Coordinated::transaction, *options_.transactional_id,
                                        deadline));
    co_return found.connection;
}

Task<Status> Producer::add_to_transaction(std::string topic, int32_t partition, Instant deadline) {
    CO_TRY(Connection * connection, co_await coordinator(deadline));
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = *options_.transactional_id;
    request.v3_and_below_producer_id = sequencer_.id().value();
    request.v3_and_below_producer_epoch = sequencer_.epoch().value();
    request.v3_and_below_topics.push_back({topic, {partition}});
    CO_TRY(const auto response,
           co_await connection->call(std::move(request), deadline, kMaxAddPartitions));
    for (const auto& result : response.results_by_topic_v3_and_below) {
        for (const auto& one : result.results_by_partition) {
            CO_TRY_STATUS(transaction_status(*options_.transactional_id, one.partition_error_code));
        }
    }
    lane(topic, partition).is_in_transaction = true;
    co_return Status();
}

Task<Status> Producer::commit(Instant deadline) {
    bool is_open = false;
    for (auto& [name, one] : lanes_) is_open |= std::exchange(one.is_in_transaction, false);
    if (!is_open) co_return Status();
    CO_TRY(Connection * connection, co_await coordinator(deadline));
    protocol::EndTxnRequest request;
    request.transactional_id = *options_.transactional_id;
    request.producer_id = sequencer_.id().value();
    request.producer_epoch = sequencer_.epoch().value();
    request.committed = true;
    CO_TRY(const auto response,
           co_await connection->call(std::move(request), deadline, kMaxEndTxn));
    co_return transaction_status(*options_.transactional_id, response.error_code);
}

Result<Buffer> Producer::build_batch(const std::vector<RecordToSend>& records,
                                     Sequencer::Stamp stamp) {
    BatchBuilder builder(codecs_, {.compression = options_.compression,
                                   .transactional = options_.transactional_id.has_value(),
                                   .producer_id = stamp.id,
                                   .producer_epoch = stamp.epoch,
                                   .base_sequence = stamp.sequence});
    const WallTime now = client_.runtime().wall_time();
    std::vector<RecordHeader> headers;
    for (const RecordToSend& record : records) {
        headers.clear();
        for (const Header& header : record.headers)
            headers.push_back({header.key, bytes_of(header.value)});
        builder.append(record.timestamp.value_or(now), bytes_of(record.key), bytes_of(record.value),
                       headers);
    }
    TRY(Buffer batch, builder.finish());
    if (batch.size() <= options_.max_batch_bytes) return batch;
    return fail(ErrorCode::message_too_large,
                fmt::format("MESSAGE_TOO_LARGE: {} bytes exceed max.request.size, which is {}",
                            batch.size(), options_.max_batch_bytes));
}

Task<Status> Producer::ensure_id(std::string topic, Instant deadline) {
    if (options_.acks != -1 || !options_.is_idempotent) co_return Status();
    if (sequencer_.id() != kNoProducer && sequencer_.epochs_left() > 0) co_return Status();
    CO_TRY(Connection * connection, co_await coordinator(deadline));
    protocol::InitProducerIdRequest request;
    request.transactional_id = options_.transactional_id;
    request.transaction_timeout_ms = options_.transaction_timeout_ms;
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline));
    const auto code = static_cast<ErrorCode>(response.error_code);
    // Brokers give a producer id to every user who may write to some topic.
    if (code == ErrorCode::cluster_authorization_failed)
        co_return fail(ErrorCode::topic_authorization_failed,
                       fmt::format("not authorized to write to topic {}", topic));
    if (code != ErrorCode::none)
        co_return fail(code, fmt::format("cannot get a producer id: {}", name_of(code)));
    if (response.producer_epoch == INT16_MAX)
        co_return fail(ErrorCode::malformed, "the new producer id has no epoch left");
    sequencer_ = {ProducerId{response.producer_id}, ProducerEpoch{response.producer_epoch}};
    co_return Status();
}

Task<Result<Offset>> Producer::append(std::string topic,
                                      int32_t partition,
                                      std::vector<RecordToSend> records,
                                      Instant deadline) {
    CHECK(!records.empty(), "a batch has a record");
    Budget& turn = lane(topic, partition).one_at_a_time;
    CO_TRY_STATUS(co_await turn.take(1));
    auto result =
        co_await append_in_lane(std::move(topic), partition, std::move(records), deadline);
    turn.give_back(1);
    co_return result;
}

Task<Result<Offset>> Producer::append_in_lane(std::string topic,
                                              int32_t partition,
                                              std::vector<RecordToSend> records,
                                              Instant deadline) {
    Runtime& runtime = client_.runtime();
    const Instant began = runtime.now();
    const TopicPartition name{topic, PartitionIndex{partition}};
    Buffer batch;
    for (int64_t sends = 0;;) {
        // A broker that is paused or cut off says nothing at all: the next attempt asks another one.
        const Instant until = std::min(deadline, runtime.now() + options_.request_timeout);
        CO_TRY_STATUS(co_await asking_for_id_.take(1));
        const Status ready = co_await ensure_id(topic, until);
        asking_for_id_.give_back(1);
        Result<Offset> result = kNoOffset;
        if (!ready) {
            result = std::unexpected(ready.error());
        } else {
            if (sends++ == 0) {
                CO_TRY(batch, build_batch(records, sequencer_.stamp(name)));
            }
            result = co_await try_once(topic, partition, batch, until);
        }
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        sequencer_.on_result(name, code, static_cast<int32_t>(records.size()));
        if (result || (sends == 1 && is_record_error(code))) co_return result;
        topics_.erase(topic);
        if (code == ErrorCode::request_timed_out && throttled_until_ > began)
            result.error().detail += " (a quota has throttled this client; see `ottla quota list`)";
        const bool late =
            sends > options_.max_retries || runtime.now() + options_.retry_backoff >= deadline;
        if (!is_retriable(code) || late) {
            sequencer_.restart(name);
            // Only its coordinator raises the epoch of a transactional id.
            if (options_.transactional_id) sequencer_ = {};
            co_return result;
        }
        if (options_.observer != nullptr) {
            options_.observer->trying_again(result.error(), runtime.now() - began);
        }
        client_.forget(topic);
        (void)co_await runtime.sleep_for(options_.retry_backoff);
    }
}

Task<Result<Offset>> Producer::try_once(std::string topic,
                                        int32_t partition,
                                        Buffer batch,
                                        Instant deadline) {
    if (options_.transactional_id && !lane(topic, partition).is_in_transaction) {
        CO_TRY_STATUS(co_await add_to_transaction(topic, partition, deadline));
    }
    CO_TRY(const auto request, co_await request_for(topic, partition, batch.size(), deadline));
    request->bytes += batch.size();
    request->batches.emplace(partition, std::move(batch));
    if (request->batches.size() > 1) {
        CO_TRY_STATUS(co_await request->done.wait());
    } else {
        // Tasks that are ready add their batches. Each may have made a further one ready.
        for (size_t count = 0; options_.combines_batches && count < request->batches.size();) {
            count = request->batches.size();
            co_await client_.runtime().yield();
        }
        request->is_sent = true;
        request->outcomes = co_await send(topic, std::move(request->batches), deadline);
        request->done.notify_all();
    }
    if (!request->outcomes) co_return std::unexpected(request->outcomes.error());
    if (options_.acks == 0) co_return kNoOffset;
    const auto outcome = request->outcomes->find(partition);
    if (outcome != request->outcomes->end()) co_return outcome->second;
    co_return fail(ErrorCode::malformed,
                   "the Produce response does not match the requested partitions");
}

Task<Result<std::shared_ptr<Producer::Request>>> Producer::request_for(std::string topic,
                                                                       int32_t partition,
                                                                       size_t bytes,
                                                                       Instant deadline) {
    if (!options_.combines_batches) co_return std::make_shared<Request>(client_.runtime());
    if (!topics_.contains(topic)) {
        CO_TRY(Topic found, co_await client_.topic(topic, true, deadline));
        topics_[topic] = std::move(found);
    }
    const std::map<int32_t, BrokerId>& leaders = topics_.at(topic).leaders;
    const BrokerId leader = leaders.contains(partition) ? leaders.at(partition) : kNoBroker;
    std::weak_ptr<Request>& last = last_requests_[{topic, leader}];
    std::shared_ptr<Request> request = last.lock();
    if (!request || request->is_sent || leader == kNoBroker ||
        request->bytes + bytes > std::min(kMaxCombinedBytes, options_.max_batch_bytes)) {
        last = request = std::make_shared<Request>(client_.runtime());
    }
    co_return request;
}

Task<Result<Producer::Outcomes>> Producer::send(std::string topic,
                                                std::map<int32_t, Buffer> batches,
                                                Instant deadline) {
    Uuid id;
    if (const auto known = topics_.find(topic); known != topics_.end()) {
        id = known->second.id;
    } else {
        CO_TRY(const Topic found, co_await client_.topic(topic, true, deadline));
        id = found.id;
    }
    CO_TRY(Connection * leader, co_await client_.leader(topic, batches.begin()->first, deadline));
    auto request = produce_request({topic, id}, batches, options_.request_timeout);
    request.acks = options_.acks;
    request.transactional_id = options_.transactional_id;
    int16_t at_most = id.is_zero() ? kFirstVersionWithTopicId - 1 : 32767;
    if (options_.transactional_id) at_most = kMaxTransactionalProduce;
    Outcomes outcomes;
    if (options_.acks == 0) {
        CO_TRY(const int16_t version, leader->version_of(protocol::ApiKey::produce, at_most));
        CO_TRY_STATUS(leader->send(request, version));
        co_return outcomes;
    }
    CO_TRY(const auto response, co_await leader->call(std::move(request), deadline, at_most));
    if (response.throttle_time_ms > 0) {
        const std::chrono::milliseconds pause(response.throttle_time_ms);
        throttled_until_ = std::max(throttled_until_, client_.runtime().now() + pause);
    }
    for (const auto& of_topic : response.responses) {
        for (const auto& outcome : of_topic.partition_responses) {
            outcomes.emplace(outcome.index, outcome_of(topic, outcome));
        }
    }
    co_return outcomes;
}

}  // namespace ottla::client

// SPDX-License-Identifier: Apache-2.0
// Walk A, steps 4 and 10: partitions of a request are looked up in this shard's image, grouped by
// owning shard, sent there in one message each before anything waits, and gathered again in request
// order.
#include <fmt/format.h>

#include "config/topic_config.h"
#include "controller/refusal.h"
#include "features/produce/apis.h"
#include "features/produce/produce.h"
#include "server/api_row.h"
#include "server/by_owner.h"
#include "server/classify.h"
#include "server/common.h"
#include "server/leader_hints.h"
#include "server/request_counters.h"

namespace ottla::server {

namespace {

using protocol::ProduceRequest;
using protocol::ProduceResponse;
using PartitionAnswer = ProduceResponse::PartitionProduceResponse;

constexpr int16_t kFirstWithIds = 13;
constexpr int16_t kFirstWithHints = 10;
constexpr int16_t kFirstWithZstd = 7;
/// Clients that know TRANSACTION_ABORTABLE, and those that leave it to us to add partitions (KIP-890).
constexpr int16_t kFirstAbortable = 11;
constexpr int16_t kFirstAdding = 12;
constexpr std::string_view kAdminClient = "__admin_client";

using Appends = ByOwner<broker::AppendItem>;
using Missed = std::vector<broker::SequencedBatch>;

void set_error(PartitionAnswer& answer, ErrorCode code, std::string_view why) {
    answer.error_code = to_wire(code);
    answer.base_offset = kNoOffset.value();
    if (!why.empty()) answer.error_message = why;
}

bool has_transactional_records(const ProduceRequest& request) {
    return std::ranges::any_of(request.topic_data, [](const auto& topic) {
        return std::ranges::any_of(topic.partition_data, [](const auto& partition) {
            const auto& records = partition.records;
            if (!records) return false;
            const auto batch = parse_batch(records->span());
            return batch && batch->is_transactional();
        });
    });
}

broker::TransactionTermsPtr transaction_of(const Context& context, const ProduceRequest& request) {
    if (!request.transactional_id || !has_transactional_records(request)) return nullptr;
    using enum broker::TransactionEntry;
    const int16_t version = context.version();
    const broker::TransactionEntry entry = version >= kFirstAdding      ? add
                                           : version >= kFirstAbortable ? verify_or_abort
                                                                        : verify;
    return std::make_shared<const broker::TransactionTerms>(*request.transactional_id, entry);
}

/// What is wrong with the request as a whole, if anything.
Error refusal_of_all(const Context& context, const ProduceRequest& request) {
    if (request.acks < -1 || request.acks > 1) {
        return {ErrorCode::invalid_required_acks,
                fmt::format("acks must be -1, 0 or 1, not {}", request.acks)};
    }
    if (!request.transactional_id && has_transactional_records(request)) {
        return {ErrorCode::transactional_id_authorization_failed,
                "transactional records require a transactional id in the request"};
    }
    using enum security::ResourceType;
    if (request.transactional_id && has_transactional_records(request) &&
        !context.may(security::Operation::write, transactional_id, *request.transactional_id)) {
        return controller::not_authorized(transactional_id);
    }
    return {ErrorCode::none, {}};
}

Error topic_refusal(const Context& context, std::string_view name, const metadata::Topic* topic) {
    if (topic != nullptr) name = topic->name;
    // Whether a topic exists is not told to who may not write to it.
    if (!name.empty() &&
        !context.may(security::Operation::write, security::ResourceType::topic, name)) {
        return controller::not_authorized(security::ResourceType::topic);
    }
    if (topic == nullptr) {
        const bool by_id = context.version() >= kFirstWithIds;
        return {by_id ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition, {}};
    }
    if (broker::is_internal_topic(topic->name) && context.client_id() != kAdminClient) {
        return {ErrorCode::invalid_topic_exception, "clients cannot produce to internal topics"};
    }
    return {ErrorCode::none, {}};
}

void fill(PartitionAnswer& answer, const broker::AppendOutcome& outcome) {
    if (outcome) {
        answer.base_offset = outcome->base_offset.value();
        answer.log_append_time_ms = outcome->log_append_time.value();
        answer.log_start_offset = outcome->log_start.value();
        return;
    }
    const replication::AppendRefusal& refusal = outcome.error();
    set_error(answer, refusal.error.code, refusal.error.detail);
    answer.log_start_offset = refusal.log_start.value();
    for (const RecordError& record : refusal.records) {
        answer.record_errors.push_back({record.index, record.message});
    }
}

void add_leader_hints(const Context& context, ProduceResponse& response) {
    if (context.version() < kFirstWithHints) return;
    for (auto& topic : response.responses) {
        for (PartitionAnswer& answer : topic.partition_responses) {
            if (answer.error_code != to_wire(ErrorCode::not_leader_or_follower)) continue;
            add_leader_hint(context, find_topic(context, topic.name, topic.topic_id),
                            PartitionIndex{answer.index}, answer, response);
        }
    }
}

void count_append(const Context& context,
                  int32_t partition,
                  const replication::Appended& appended) {
    if (is_internal(context)) return;
    context.count_produced({appended.topic_id, PartitionIndex{partition}}, appended.bytes,
                           static_cast<uint64_t>(appended.end - appended.base_offset));
}

void count_rejection(const Context& context,
                     const ProduceResponse::TopicProduceResponse& named,
                     const PartitionAnswer& partition) {
    RequestCounters& counters = context.frontend().counters();
    context.count_error(partition.error_code);
    if (is_internal(context)) return;
    const metadata::TopicPtr topic = find_topic(context, named.name, named.topic_id);
    const PartitionIndex index{partition.index};
    if (topic && topic->partition(index) != nullptr) {
        counters.add_traffic({topic->id, index},
                             TrafficCounts::rejected_produce(ErrorCode{partition.error_code}));
    }
}

void report_rejections(const Context& context, const ProduceResponse& response) {
    size_t refused = 0;
    const PartitionAnswer* first = nullptr;
    std::string topic;
    for (const auto& answers : response.responses) {
        for (const PartitionAnswer& answer : answers.partition_responses) {
            if (answer.error_code == 0) continue;
            ++refused;
            count_rejection(context, answers, answer);
            if (first == nullptr) {
                first = &answer;
                topic = topic_text(context, answers.name, answers.topic_id);
            }
        }
    }
    if (first == nullptr) return;
    context.log(
        LogLevel::info,
        fmt::format("Produce from {} failed for {} partition(s), first for partition {} of topic "
                    "{}: {} {}",
                    client_of(context), refused, first->index, topic,
                    name_of(static_cast<ErrorCode>(first->error_code)),
                    first->error_message.value_or("")));
}

/// Partitions are numbered from zero without gaps.
bool has_partition(const metadata::Topic& topic, PartitionIndex index) {
    return index.value() >= 0 && static_cast<size_t>(index.value()) < topic.partitions.size();
}

/// Adds the batch to `missed` if this broker does not know its partition.
void collect_missed(const ProduceResponse::TopicProduceResponse& topic,
                    const PartitionAnswer& partition,
                    const std::optional<Buffer>& records,
                    Missed& missed) {
    const ErrorCode code{partition.error_code};
    if (code != ErrorCode::unknown_topic_or_partition && code != ErrorCode::unknown_topic_id) return;
    if (missed.size() == broker::MissedBatches::kMaxCapacity) return;
    using Batch = broker::SequencedBatch;
    const Batch::Topic key = topic.name.empty() ? topic.topic_id : Batch::named(topic.name);
    if (const auto batch = Batch::of(key, PartitionIndex{partition.index}, records))
        missed.push_back(*batch);
}

/// Groups by owner what can be appended; the rest has its answer already.
Appends place_answers(const Context& context,
                      ProduceRequest& request,
                      ProduceResponse& response,
                      Missed& missed) {
    Appends appends;
    const Error whole = refusal_of_all(context, request);
    for (size_t t = 0; t < request.topic_data.size(); ++t) {
        auto& data = request.topic_data[t];
        auto& answers = response.responses.emplace_back();
        answers.name = data.name;
        answers.topic_id = data.topic_id;
        const metadata::TopicPtr topic = find_topic(context, data.name, data.topic_id);
        const Error refusal =
            whole.code != ErrorCode::none ? whole : topic_refusal(context, data.name, topic.get());
        answers.partition_responses.reserve(data.partition_data.size());
        appends.expect_per_owner(data.partition_data.size() / context.router().count());
        for (auto& partition : data.partition_data) {
            PartitionAnswer& answer = answers.partition_responses.emplace_back();
            answer.index = partition.index;
            const PartitionIndex index{partition.index};
            if (refusal.code != ErrorCode::none) {
                set_error(answer, refusal.code, refusal.detail);
            } else if (!has_partition(*topic, index)) {
                set_error(answer, ErrorCode::unknown_topic_or_partition, {});
            } else {
                const broker::PartitionKey key{topic->id, index};
                appends.add(context.router().owner_of(key), {key, std::move(partition.records)},
                            {t, answers.partition_responses.size() - 1});
            }
            collect_missed(answers, answer, partition.records, missed);
            partition.records.reset();
        }
    }
    // Any shard may become the owner of a partition that is missing, so each one is called.
    for (uint32_t shard = 0; !missed.empty() && shard < context.router().count(); ++shard)
        appends.groups().try_emplace(ShardIndex{shard});
    return appends;
}

bool has_errors(const ProduceResponse& response) {
    return std::ranges::any_of(response.responses, [](const auto& topic) {
        return std::ranges::any_of(topic.partition_responses, [](const PartitionAnswer& partition) {
            return partition.error_code != 0;
        });
    });
}

}  // namespace

Task<ProduceResponse> handle_produce(ProduceContext context, ProduceRequest request) {
    ProduceResponse response;
    // Its records say in which transaction it is: before they are taken out of it.
    const broker::AppendOptions terms{request.acks, context.version() >= kFirstWithZstd,
                                      std::chrono::milliseconds(std::max(request.timeout_ms, 0)),
                                      transaction_of(context, request),
                                      context.session.client_key(context.client_id())};
    Missed missed;
    Appends appends = place_answers(context, request, response, missed);
    request = {};  // Freed before the wait, its memory serves the next request of the pipeline.
    std::span<uint8_t> has_failed_on;
    if (terms.acks == 0) {
        if (has_errors(response)) context.session.has_failed = true;
        context.session.has_failed_on.resize(context.router().count());
        has_failed_on = context.session.has_failed_on;
    }
    auto appending = ask<broker::AppendOutcome>(
        context, std::move(appends),
        [terms, has_failed_on, &missed](broker::Produce& there,
                                        std::vector<broker::AppendItem> items) {
            for (const broker::SequencedBatch& batch : missed) there.note_missed(batch);
            if (terms.acks == 0) {
                uint8_t& has_failed = has_failed_on[there.runtime().shard().value()];
                return there.append_without_acks(std::move(items), terms, has_failed);
            }
            if (terms.acks != -1) return there.append_paced(std::move(items), terms);
            return there.append(std::move(items), terms);
        });
    const auto outcomes = co_await std::move(appending);
    for (const auto& [place, outcome] : outcomes) {
        PartitionAnswer& partition =
            response.responses[place.topic].partition_responses[place.partition];
        fill(partition, outcome);
        if (outcome) count_append(context, partition.index, *outcome);
    }
    add_leader_hints(context, response);
    report_rejections(context, response);
    co_return response;
}

Task<Answer> serve_produce(Context context, Buffer body) {
    auto request = decode_body<ProduceRequest>(std::move(body), context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    const bool answered = request->acks != 0;
    auto producing = handle_produce(ProduceContext(context), *std::move(request));
    ProduceResponse response = co_await std::move(producing);
    Answer answer;
    if (answered) {
        answer.frame =
            protocol::response_frame(context.header.correlation_id, context.version(), response);
        co_return answer;
    }
    if (has_errors(response)) co_return Answer::closing("a produce request with acks=0 failed");
    co_return answer;
}

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// Produces the records of a request with acks=all. A batch is sent again only if it was certainly not stored, so the proxy
// makes no duplicates. After a batch has failed, the later ones of its partition are not sent.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/json_writer.h"
#include "base/settings/topic.h"
#include "features/rest/call.h"
#include "ottla/workers.h"
#include "protocol/produce.h"
#include "shard/metadata_view.h"

namespace ottla::rest {

namespace {

constexpr std::chrono::milliseconds kProduceTimeout{10'000};
constexpr Duration kProduceBackoff = std::chrono::milliseconds(100);
constexpr size_t kMaxInlineBytes = 4096;
constexpr int32_t kUnregistered = -1;

bool was_not_stored(ErrorCode code) {
    return code == ErrorCode::broker_not_available || code == ErrorCode::leader_not_available ||
           code == ErrorCode::unknown_topic_or_partition || code == ErrorCode::not_enough_replicas;
}

Task<ApiResult<RegisteredSchema>> schema_in(const Call& call, const Json& body, size_t field) {
    CO_TRY(const auto id, web::integer_in(body, fmt::format("{}_schema_id", kFields[field])));
    CO_TRY(const auto text, web::text_in(body, fmt::format("{}_schema", kFields[field])));
    if (!id && !text) co_return RegisteredSchema();
    if (!schema_format(call.format))
        co_return api_error(422, "A schema needs the Content-Type of avro, jsonschema or protobuf");
    if (!id) {
        auto parse = [&] {
            return schemas::parse_schema(*schema_format(call.format), *text, {},
                                         schemas::Validation::stored_schema);
        };
        const Result<schemas::SchemaPtr> schema = co_await run_on_worker(call.runtime(), parse);
        if (!schema)
            co_return api_error(kInvalidSchema, "Invalid schema: " + schema.error().detail);
        co_return RegisteredSchema{kUnregistered, *schema};
    }
    const schemas::SchemaTag tag{*id, {}, {}};
    CO_TRY(RegisteredSchema found, co_await call.find_schema(field, tag));
    if (found.schema->format() == schema_format(call.format)) co_return found;
    co_return api_error(kInvalidSchema,
                        fmt::format("Schema {} has the type {}, unlike the Content-Type", found.id,
                                    format_name(found.schema->format())));
}

class Production {
public:
    explicit Production(Call& call) : call_(call) {}

    Task<ApiResult<void>> encode();
    Task<> send_all();
    [[nodiscard]] std::string response() const;
    [[nodiscard]] Duration throttle() const { return throttle_; }

private:
    struct Position {
        int32_t partition = 0;
        int64_t offset = -1;
    };

    void describe_topic();
    /// Only if the records fit them, so that a bad request leaves no version behind.
    Task<ApiResult<void>> register_schemas(std::span<const Json> records);
    /// The first batch of each of the partitions.
    Task<Status> send(BrokerId leader, std::vector<int32_t> partitions);

    Call& call_;
    Encoding encoding_;
    /// What is not stored yet, and the last error of each partition.
    EncodedBatches batches_;
    std::map<int32_t, Error> errors_;
    std::vector<Position> positions_;
    Duration throttle_{};
};

void Production::describe_topic() {
    const broker::MetadataView& view = call_.services().metadata;
    const TopicOverrides& overrides =
        view.image().config(metadata::ResourceType::topic, call_.topic->name);
    const size_t count = call_.topic->partitions.size();
    encoding_.format = call_.format;
    encoding_.partition_count = static_cast<int32_t>(count);
    encoding_.partition = call_.partition;
    encoding_.max_batch_bytes = static_cast<size_t>(
        topic_number(view.settings(), overrides, topic_setting::kMaxMessageBytes));
    encoding_.now = call_.runtime().wall_time();
    const uint64_t first = call_.runtime().random() % count;
    for (size_t i = 0; i < count; ++i) {
        encoding_.keyless_partition = static_cast<int32_t>((first + i) % count);
        if (call_.leader_of(encoding_.keyless_partition) != kNoBroker) break;
    }
}

Task<ApiResult<void>> Production::register_schemas(std::span<const Json> records) {
    if (std::ranges::count(encoding_.schemas, kUnregistered, &RegisteredSchema::id) == 0)
        co_return ApiResult<void>();
    auto convert = [&] { return encode_records(records, encoding_); };
    CO_TRY_STATUS(co_await run_on_worker(call_.runtime(), convert));
    for (size_t field = 0; field < kFields.size(); ++field) {
        RegisteredSchema& used = encoding_.schemas[field];
        if (used.id != kUnregistered) continue;
        CO_TRY(used, co_await call_.register_schema(field, used.schema->text()));
    }
    co_return ApiResult<void>();
}

Task<ApiResult<void>> Production::encode() {
    const bool is_long = call_.request.body.size() > kMaxInlineBytes;
    auto parse = [this] { return web::parse_body(call_.request.body); };
    CO_TRY(Json body, co_await run_on_worker(call_.runtime(), parse, is_long));
    CO_TRY(const std::span<const Json> records, records_in(body));
    for (size_t field = 0; field < kFields.size(); ++field) {
        CO_TRY(encoding_.schemas[field], co_await schema_in(call_, body, field));
    }
    describe_topic();
    CO_TRY_STATUS(co_await register_schemas(records));
    positions_.resize(records.size());
    auto convert = [&] {
        const Json freed_here = std::move(body);
        return encode_records(records, encoding_);
    };
    CO_TRY(batches_, co_await run_on_worker(call_.runtime(), convert,
                                            is_long || schema_format(call_.format)));
    for (const auto& [partition, batches] : batches_) {
        for (const EncodedBatch& batch : batches) {
            for (const size_t record : batch.records) positions_[record].partition = partition;
        }
    }
    co_return ApiResult<void>();
}

Task<Status> Production::send(BrokerId leader, std::vector<int32_t> partitions) {
    protocol::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = kProduceTimeout.count();
    request.topic_data.emplace_back().name = call_.topic->name;
    for (const int32_t partition : partitions)
        request.topic_data.back().partition_data.push_back(
            {partition, batches_.at(partition).front().bytes});
    auto response = co_await call_.shared.leaders.send(leader, call_.user, std::move(request));
    if (response && (response->responses.size() != 1 ||
                     response->responses[0].partition_responses.size() != partitions.size()))
        response =
            fail(ErrorCode::network_exception, "the leader's response does not match the request");
    if (!response) {
        for (const int32_t partition : partitions) errors_[partition] = response.error();
        co_return Status();
    }
    throttle_ =
        std::max<Duration>(throttle_, std::chrono::milliseconds(response->throttle_time_ms));
    for (size_t i = 0; i < partitions.size(); ++i) {
        const auto& result = response->responses[0].partition_responses[i];
        if (result.error_code != 0) {
            errors_[partitions[i]] = {ErrorCode{result.error_code},
                                      result.error_message.value_or("")};
            continue;
        }
        errors_.erase(partitions[i]);
        std::deque<EncodedBatch>& batches = batches_.at(partitions[i]);
        int64_t offset = result.base_offset;
        for (const size_t record : batches.front().records) positions_[record].offset = offset++;
        batches.pop_front();
    }
    co_return Status();
}

Task<> Production::send_all() {
    const Instant deadline = call_.runtime().now() + kProduceTimeout;
    const auto is_retried = [](const auto& entry) { return was_not_stored(entry.second.code); };
    while (true) {
        Status may_retry;
        if (std::ranges::any_of(errors_, is_retried))
            may_retry = co_await call_.back_off(kProduceBackoff, deadline);
        std::map<BrokerId, std::vector<int32_t>> by_leader;
        for (const auto& [partition, batches] : batches_) {
            const auto error = errors_.find(partition);
            if (!batches.empty() && (error == errors_.end() || (may_retry && is_retried(*error))))
                by_leader[call_.leader_of(partition)].push_back(partition);
        }
        if (by_leader.empty()) break;
        std::vector<Task<Status>> sends;
        sends.reserve(by_leader.size());
        for (auto& [leader, partitions] : by_leader)
            sends.push_back(send(leader, std::move(partitions)));
        (void)co_await when_all(call_.runtime(), std::move(sends));
    }
}

std::string Production::response() const {
    JsonWriter out;
    out.open('{').key("offsets").open('[');
    for (const Position& position : positions_) {
        if (position.offset >= 0) {
            out.open('{')
                .key("partition")
                .number(position.partition)
                .key("offset")
                .number(position.offset);
            out.key("error_code").null().key("error").null().close('}');
            continue;
        }
        const web::ApiError error = kafka_error(errors_.at(position.partition));
        out.open('{').key("partition").null().key("offset").null();
        out.key("error_code").number(error.code).key("error").text(error.message).close('}');
    }
    out.close(']');
    for (size_t field = 0; field < kFields.size(); ++field) {
        const RegisteredSchema& used = encoding_.schemas[field];
        out.key(fmt::format("{}_schema_id", kFields[field]))
            .raw(used.schema ? std::to_string(used.id) : "null");
    }
    return out.close('}').take();
}

}  // namespace

BodyTask produce_records(Call& call) {
    Production production(call);
    const auto bytes = static_cast<int64_t>(call.request.body.size());
    (void)co_await call.shared.produced_bytes.take(bytes);
    const ApiResult<void> encoded = co_await production.encode();
    call.shared.produced_bytes.give_back(bytes);
    CO_TRY_STATUS(encoded);
    co_await production.send_all();
    auto print = [&] { return production.response(); };
    std::string response =
        co_await run_on_worker(call.runtime(), print, call.request.body.size() > kMaxInlineBytes);
    call.throttle = production.throttle();
    co_return response;
}

}  // namespace ottla::rest

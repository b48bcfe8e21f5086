// SPDX-License-Identifier: Apache-2.0
// Produces the records of a request with acks=all; delivery.h decides about retries. The status is 200 only if every
// record is stored, because log shippers do not read the body.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/json_writer.h"
#include "base/settings/topic.h"
#include "client/retry.h"
#include "client/topic_requests.h"
#include "features/rest/call.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"

namespace ottla::rest {

namespace {

constexpr std::chrono::milliseconds kProduceTimeout{10'000};
/// Without progress. It is longer than the wait for a leader that does not respond.
constexpr Duration kRetryTimeout = std::chrono::seconds(20);
constexpr size_t kMaxInlineBytes = 4096;
constexpr int32_t kUnregistered = -1;

/// Nothing if all are stored. An error that a retry may cure decides about the status.
std::optional<web::ApiError> request_error(std::span<const Delivery::Outcome> outcomes) {
    const auto rank = [](const Delivery::Outcome& one) {
        return std::tuple(one.offset < 0, !client::is_record_error(one.error.code),
                          is_transient(one.error.code));
    };
    const Delivery::Outcome& worst = *std::ranges::max_element(outcomes, {}, rank);
    if (worst.offset >= 0) return std::nullopt;
    const web::ApiError error = kafka_error(worst.error);
    return web::ApiError{client::is_record_error(worst.error.code) ? kRecordRejected : error.code,
                         fmt::format("{} of {} records failed, see 'offsets'. Record {}: {}",
                                     std::ranges::count(outcomes, -1, &Delivery::Outcome::offset),
                                     outcomes.size(), &worst - outcomes.data(), error.message)};
}

Task<ApiResult<RegisteredSchema>> schema_in(const Call& call, const Json& body, size_t field) {
    CO_TRY(const auto id, web::integer_in(body, fmt::format("{}_schema_id", kFields[field])));
    const std::string name = fmt::format("{}_schema", kFields[field]);
    CO_TRY(const auto text, web::text_in(body, name));
    if (!id && !text) co_return RegisteredSchema();
    if (!schema_format(call.format))
        co_return api_error(422, "A schema needs the Content-Type of avro, jsonschema or protobuf");
    if (!id) {
        auto parse = [&]() -> Result<schemas::SchemaPtr> {
            // Unlike a record, a schema does not keep an unpaired surrogate.
            TRY(const Json given, Json::parse(web::json_text(*body.find(name))));
            return schemas::parse_schema(*schema_format(call.format),
                                         given.kind() == Json::Kind::text ? given.value() : *text,
                                         {}, schemas::Validation::stored_schema);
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
    /// Returns the body of the response.
    Task<std::string> deliver(client::Sequencer& producer);

private:
    using Batches = std::map<int32_t, Buffer>;

    void describe_topic();
    /// Only if the records fit them, so that a bad request leaves no version behind.
    Task<ApiResult<void>> register_schemas(std::span<const Json> records);
    /// These add a response for each batch.
    Task<Status> send(BrokerId leader, Batches batches);
    Task<> send_round(Batches round);
    std::string respond(std::span<const Delivery::Outcome> outcomes);

    Call& call_;
    Encoding encoding_;
    EncodedBatches batches_;
    size_t record_count_ = 0;
    std::vector<Delivery::Response> responses_;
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
    auto parse = [this] { return web::parse_body(call_.request.body, true); };
    CO_TRY(Json body, co_await run_on_worker(call_.runtime(), parse, is_long));
    CO_TRY(const std::span<const Json> records, records_in(body));
    for (size_t field = 0; field < kFields.size(); ++field) {
        CO_TRY(encoding_.schemas[field], co_await schema_in(call_, body, field));
    }
    describe_topic();
    CO_TRY_STATUS(co_await register_schemas(records));
    record_count_ = records.size();
    auto convert = [&] {
        const Json freed_here = std::move(body);
        return encode_records(records, encoding_);
    };
    CO_TRY(batches_, co_await run_on_worker(call_.runtime(), convert,
                                            is_long || schema_format(call_.format)));
    co_return ApiResult<void>();
}

Task<Status> Production::send(BrokerId leader, Batches batches) {
    auto request = client::produce_request({call_.topic->name}, batches, kProduceTimeout);
    auto response = co_await call_.shared.leaders.send(leader, call_.user, std::move(request));
    if (response && response->responses.size() == 1) {
        call_.throttle = std::max<Duration>(call_.throttle,
                                            std::chrono::milliseconds(response->throttle_time_ms));
        for (Delivery::Response& one : response->responses[0].partition_responses) {
            if (batches.erase(one.index) != 0) responses_.push_back(std::move(one));
        }
    }
    for (const auto& [partition, bytes] : batches) {
        Delivery::Response& failed = responses_.emplace_back();
        failed.index = partition;
        failed.error_code =
            std::to_underlying(response ? ErrorCode::network_exception : response.error().code);
        failed.error_message =
            response ? "the leader's response lacks the partition" : response.error().detail;
    }
    co_return Status();
}

Task<> Production::send_round(Batches round) {
    std::map<BrokerId, Batches> by_leader;
    for (auto& [partition, bytes] : round)
        by_leader[call_.leader_of(partition)][partition] = std::move(bytes);
    std::vector<Task<Status>> sends;
    sends.reserve(by_leader.size());
    for (auto& [leader, batches] : by_leader) sends.push_back(send(leader, std::move(batches)));
    (void)co_await when_all(call_.runtime(), std::move(sends));
}

Task<std::string> Production::deliver(client::Sequencer& producer) {
    const bool is_long = call_.request.body.size() > kMaxInlineBytes;
    Delivery delivery(producer, call_.topic->id, std::move(batches_), record_count_);
    auto take_responses = [&] {
        bool has_progress = false;
        for (const Delivery::Response& one : std::exchange(responses_, {}))
            has_progress = delivery.on_response(one) || has_progress;
        return has_progress;
    };
    Instant deadline = call_.runtime().now() + kRetryTimeout;
    for (Backoff backoff(call_.runtime(), kDefaultBackoff); !delivery.is_done();) {
        co_await send_round(delivery.next_round());
        const bool has_errors =
            std::ranges::any_of(responses_, [](const auto& one) { return one.error_code != 0; });
        const bool has_progress =
            co_await run_on_worker(call_.runtime(), take_responses, has_errors);
        if (has_progress) {
            deadline = call_.runtime().now() + kRetryTimeout;
            continue;
        }
        const Status waited = co_await call_.back_off(backoff.next(), deadline);
        if (!waited) delivery.give_up();
    }
    auto print = [&] { return respond(delivery.outcomes()); };
    co_return co_await run_on_worker(call_.runtime(), print, is_long);
}

std::string Production::respond(std::span<const Delivery::Outcome> outcomes) {
    JsonWriter out;
    out.open('{');
    if (const std::optional<web::ApiError> error = request_error(outcomes)) {
        call_.status = error->status();
        out.key("error_code").number(error->code).key("message").text(error->message);
    }
    out.key("offsets").open('[');
    for (const Delivery::Outcome& outcome : outcomes) {
        if (outcome.offset >= 0) {
            out.open('{').key("partition").number(outcome.partition);
            out.key("offset").number(outcome.offset);
            out.key("error_code").null().key("error").null().close('}');
            continue;
        }
        const web::ApiError error = kafka_error(outcome.error);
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
    client::Sequencer producer = co_await call.shared.producers.take(call.user);
    std::string response = co_await production.deliver(producer);
    call.shared.producers.release(std::move(producer));
    co_return response;
}

}  // namespace ottla::rest

// SPDX-License-Identifier: Apache-2.0
// Reads a partition from an offset, without a group. A waiting request polls: a long poll would block one of the few
// connections to the leader.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/numbers.h"
#include "client/topic_requests.h"
#include "config/node_facts.h"
#include "features/rest/call.h"
#include "ottla/workers.h"

namespace ottla::rest {

namespace {

constexpr int64_t kDefaultReadBytes = 1024 * 1024;
constexpr int64_t kDefaultWaitMs = 1000;
constexpr int64_t kMaxWaitMs = 60'000;
constexpr BackoffPolicy kPolling{std::chrono::milliseconds(10), std::chrono::milliseconds(200)};
constexpr size_t kMaxSchemasPerRead = 100;
constexpr std::string_view kNoRecords = "[]";

ApiResult<int64_t> number_parameter(const http::Request& request,
                                    std::string_view name,
                                    std::optional<int64_t> otherwise) {
    const std::optional<std::string> text = request.parameter(name);
    const std::optional<int64_t> number = text ? whole_number<int64_t>(*text) : otherwise;
    if (number >= 0) return *number;
    return api_error(400, fmt::format("The parameter '{}' must be a number from 0 on", name));
}

/// By the field, and the guid and the id of its tag. The subjects of keys and values may be in different contexts.
using FoundSchemas = std::map<std::tuple<size_t, std::string_view, int32_t>, RegisteredSchema>;

/// A long also begins with a zero byte, and what follows can be the id of an unrelated schema: one for values, or one for
/// another topic's keys. In a copy of a topic, the values have the other topic's schema too.
bool has_long_key(const FetchedRecord& record,
                  std::string_view topic,
                  std::array<std::string_view, 2> subjects) {
    const FetchedField& key = record.fields[0];
    if (!key.schema || key.schema_header || key.bytes->size() != sizeof(int64_t)) return false;
    const auto is_own = [&](size_t field) {
        return subjects[field].substr(subjects[field].rfind(':') + 1) ==
               fmt::format("{}-{}", topic, kFields[field]);
    };
    return subjects[0].ends_with("-value") ||
           (subjects[0].ends_with("-key") && !is_own(0) && is_own(1));
}

Task<ApiResult<void>> attach_schemas(const Call& call, FetchedRecord& record, FoundSchemas& found) {
    std::array<std::string_view, 2> subjects;
    for (size_t index = 0; index < kFields.size(); ++index) {
        FetchedField& field = record.fields[index];
        const auto tag = field.bytes ? field.framed().tag() : std::nullopt;
        if (!tag) continue;
        RegisteredSchema& registered = found[{index, tag->guid, tag->id}];
        if (!registered.schema) {
            CO_TRY(registered, co_await call.find_schema(index, *tag));
        }
        field.schema = registered.schema;
        subjects[index] = registered.subject;
    }
    if (has_long_key(record, call.topic->name, subjects)) record.fields[0].schema = nullptr;
    co_return ApiResult<void>();
}

BodyTask convert(const Call& call, std::vector<FetchedRecord> records) {
    FoundSchemas found;
    for (size_t i = 0; i < records.size() && schema_format(call.format); ++i) {
        const ApiResult<void> attached = co_await attach_schemas(call, records[i], found);
        if (!attached && i == 0)
            co_return api_error(attached.error().code,
                                fmt::format("Cannot convert the record at offset {}. {}",
                                            records[i].offset, attached.error().message));
        if (!attached || found.size() > kMaxSchemasPerRead) records.resize(i);
        if (i % 1000 == 999) co_await call.runtime().yield();
    }
    auto print = [&] {
        return print_records(std::exchange(records, {}), call.format, call.topic->name,
                             *call.partition);
    };
    co_return co_await run_on_worker(call.runtime(), print);
}

web::ApiError read_error(const Call& call, ErrorCode code, int64_t offset) {
    std::string detail = fmt::format("cannot read offset {}", offset);
    if (code == ErrorCode::offset_out_of_range) {
        detail += fmt::format("; GET /topics/{}/partitions/{}/offsets has the valid range",
                              call.topic->name, *call.partition);
    }
    return kafka_error({code, std::move(detail)});
}

BodyTask read_once(Call& call, int64_t& next, size_t max_bytes) {
    const auto bytes = static_cast<int32_t>(max_bytes);
    auto request = client::fetch_request(
        {call.topic->name},
        {{.partition = *call.partition, .fetch_offset = next, .partition_max_bytes = bytes}},
        {client::Isolation::read_committed});
    const auto response = co_await call.shared.leaders.send(call.leader_of(*call.partition),
                                                            call.user, std::move(request));
    if (!response) co_return std::unexpected(kafka_error(response.error()));
    call.throttle = std::chrono::milliseconds(response->throttle_time_ms);
    if (response->responses.empty() || response->responses[0].partitions.empty())
        co_return std::string(kNoRecords);
    const auto& data = response->responses[0].partitions[0];
    if (data.error_code != 0)
        co_return std::unexpected(read_error(call, ErrorCode{data.error_code}, next));
    if (!data.records || data.records->empty()) co_return std::string(kNoRecords);
    auto unpack = [&] {
        return unpack_records(data, next, max_bytes,
                              call.services().node.memory.max_decompressed_bytes);
    };
    auto records = co_await run_on_worker(call.runtime(), unpack);
    if (!records) co_return std::unexpected(kafka_error(records.error()));
    co_return co_await convert(call, *std::move(records));
}

}  // namespace

BodyTask read_records(Call& call) {
    CO_TRY(int64_t next, number_parameter(call.request, "offset", std::nullopt));
    CO_TRY(const int64_t wait_ms, number_parameter(call.request, "timeout", kDefaultWaitMs));
    CO_TRY(const int64_t bytes, number_parameter(call.request, "max_bytes", kDefaultReadBytes));
    const Instant deadline =
        call.runtime().now() + std::chrono::milliseconds(std::min(wait_ms, kMaxWaitMs));
    for (Backoff backoff(call.runtime(), kPolling);;) {
        const int64_t before = next;
        (void)co_await call.shared.reads.take(1);
        ApiResult<std::string> body = co_await read_once(
            call, next, std::clamp(static_cast<size_t>(bytes), 1UZ, web::kMaxBodyBytes));
        call.shared.reads.give_back(1);
        if ((body ? *body != kNoRecords : body.error().code != kRetriableKafkaError) ||
            call.throttle > Duration())
            co_return body;
        // The client cannot learn that aborted records were skipped, so they do not count against the timeout.
        if (body && next != before) continue;
        next = before;
        const Status waited = co_await call.back_off(backoff.next(), deadline);
        if (!waited) co_return body;
    }
}

}  // namespace ottla::rest

// SPDX-License-Identifier: Apache-2.0
// Keys and values inside the JSON of the REST API, and the record batches behind them. Everything here takes time in
// proportion to its input, so it runs on a worker.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/fetch.h"
#include "schemas/wire.h"
#include "web/api_error.h"

namespace ottla::rest {

using web::api_error;
using web::ApiResult;

// The error codes of Confluent's REST Proxy.
inline constexpr int kTopicNotFound = 40401;
inline constexpr int kPartitionNotFound = 40402;
inline constexpr int kFormatNotAcceptable = 40601;
inline constexpr int kKeySchemaMissing = 42201;
inline constexpr int kValueSchemaMissing = 42202;
inline constexpr int kConversionFailed = 42203;
inline constexpr int kInvalidSchema = 42205;
inline constexpr int kRecordRejected = 42206;
inline constexpr int kKafkaError = 50002;
inline constexpr int kRetriableKafkaError = 50003;

enum class Format : uint8_t { binary, json, avro, json_schema, protobuf };
/// In the order of Format. The last two mean binary.
inline constexpr std::string_view kRecordTypes[] = {"application/vnd.kafka.binary.v2+json",
                                                    "application/vnd.kafka.json.v2+json",
                                                    "application/vnd.kafka.avro.v2+json",
                                                    "application/vnd.kafka.jsonschema.v2+json",
                                                    "application/vnd.kafka.protobuf.v2+json",
                                                    "application/vnd.kafka.v2+json",
                                                    "application/json"};

std::optional<Format> format_of(std::string_view media_type);
/// Nothing for the formats without a schema.
std::optional<schemas::Format> schema_format(Format format);

/// Arrays of two have the key first.
inline constexpr std::array<std::string_view, 2> kFields = {"key", "value"};

struct RegisteredSchema {
    int32_t id = 0;
    /// Null if there is none.
    schemas::SchemaPtr schema;
    /// The topic's own if that has the schema, else any that does.
    std::string subject{};
};

struct Encoding {
    Format format = Format::binary;
    std::array<RegisteredSchema, 2> schemas{};
    int32_t partition_count = 1;
    /// From the path. It overrides those of the records.
    std::optional<int32_t> partition{};
    int32_t keyless_partition = 0;
    size_t max_batch_bytes = SIZE_MAX;
    WallTime now{};
};

struct EncodedBatch {
    Buffer bytes;
    /// The positions of its records in the request.
    std::vector<size_t> records;
};
/// By partition, in the order of the request.
using EncodedBatches = std::map<int32_t, std::deque<EncodedBatch>>;

/// The member `records` of a produce request.
ApiResult<std::span<const Json>> records_in(const Json& body);
/// One bad record fails all.
ApiResult<EncodedBatches> encode_records(std::span<const Json> records, const Encoding& encoding);

struct FetchedField {
    std::optional<std::string> bytes;
    std::optional<std::string> schema_header;
    /// For the caller to fill in.
    schemas::SchemaPtr schema;

    [[nodiscard]] schemas::FramedPayload framed() const { return {*bytes, schema_header}; }
};

struct FetchedRecord {
    int64_t offset = 0;
    std::array<FetchedField, 2> fields;
};

/// The committed records from `next` on, up to `max_bytes` but at least one. If there are none, `next` has moved past
/// what was skipped.
Result<std::vector<FetchedRecord>> unpack_records(
    const protocol::FetchResponse::PartitionData& data,
    int64_t& next,
    size_t max_bytes,
    size_t max_batch_bytes);
/// The JSON array. It ends before a record that is not in that format, and fails if that is the first.
ApiResult<std::string> print_records(std::span<const FetchedRecord> records,
                                     Format format,
                                     std::string_view topic,
                                     int32_t partition);

}  // namespace ottla::rest

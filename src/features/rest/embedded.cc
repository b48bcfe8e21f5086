// SPDX-License-Identifier: Apache-2.0
#include "features/rest/embedded.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/base64.h"
#include "base/java_text.h"
#include "base/json_document.h"
#include "base/json_writer.h"
#include "client/abort_filter.h"
#include "client/key_partition.h"
#include "records/records.h"

namespace ottla::rest {

namespace {

using Bytes = std::optional<std::string>;
using KeyAndValue = std::array<Bytes, 2>;

/// Defaults and field names can make the result far larger than its source.
constexpr size_t kMaxConvertedBytes = 2 * web::kMaxBodyBytes;
constexpr size_t kMaxRecords = 50'000;
/// An upper bound.
constexpr size_t kRecordFraming = 24;

size_t size_of(const Bytes& bytes) { return bytes ? bytes->size() : 0; }
OptionalBytes view_of(const Bytes& bytes) {
    return bytes ? OptionalBytes(as_bytes(*bytes)) : std::nullopt;
}
Bytes copy_of(const OptionalBytes& bytes) { return bytes ? Bytes(as_text(*bytes)) : std::nullopt; }

ApiResult<Bytes> encode_field(
    const Json& record, size_t index, size_t field, const Encoding& encoding, size_t& work) {
    const Json* const given = web::member_of(record, kFields[field]);
    if (given == nullptr) return std::nullopt;
    if (encoding.format == Format::json) return web::json_text(*given);
    if (encoding.format == Format::binary) {
        if (Bytes bytes = record.text(kFields[field]).and_then(from_any_base64)) return bytes;
        return api_error(422,
                         fmt::format("The {} of record {} must be base64", kFields[field], index));
    }
    const RegisteredSchema& registered = encoding.schemas[field];
    if (!registered.schema)
        return api_error(
            field == 0 ? kKeySchemaMissing : kValueSchemaMissing,
            fmt::format("The request has {0}s, but neither {0}_schema nor {0}_schema_id",
                        kFields[field]));
    Result<std::string> bytes =
        schemas::encode_framed(*registered.schema, registered.id, web::json_text(*given), {},
                               schemas::Unions::wrapped, &work);
    if (bytes) return *std::move(bytes);
    return api_error(kConversionFailed,
                     fmt::format("The {} of record {} does not fit its schema: {}", kFields[field],
                                 index, bytes.error().detail));
}

ApiResult<int32_t> choose_partition(const Json& record,
                                    const Bytes& key,
                                    const Encoding& encoding) {
    if (encoding.partition) return *encoding.partition;
    TRY(const auto named, web::integer_in(record, "partition"));
    if (!named)
        return key ? client::partition_of_key(*key, encoding.partition_count)
                   : encoding.keyless_partition;
    if (*named >= 0 && *named < encoding.partition_count) return *named;
    return api_error(kPartitionNotFound, fmt::format("Partition {} not found.", *named));
}

/// Takes as many records from the front of `positions` as fit.
ApiResult<EncodedBatch> take_batch(std::span<const size_t>& positions,
                                   const std::vector<KeyAndValue>& encoded,
                                   const Encoding& encoding,
                                   Codecs& codecs) {
    BatchBuilder builder(codecs, {});
    std::vector<size_t> taken;
    for (; !positions.empty(); positions = positions.subspan(1)) {
        const auto& [key, value] = encoded[positions.front()];
        if (!taken.empty() && builder.size() + size_of(key) + size_of(value) + kRecordFraming >
                                  encoding.max_batch_bytes)
            break;
        builder.append(encoding.now, view_of(key), view_of(value));
        taken.push_back(positions.front());
    }
    Result<Buffer> bytes = builder.finish();
    if (!bytes) return api_error(kKafkaError, bytes.error().detail);
    return EncodedBatch{*std::move(bytes), std::move(taken)};
}

FetchedRecord copy_record(const Record& record, int64_t offset) {
    FetchedRecord copy{offset, {}};
    copy.fields[0].bytes = copy_of(record.key);
    copy.fields[1].bytes = copy_of(record.value);
    for (const RecordHeader& header : record.headers) {
        if (header.key == schemas::kKeySchemaHeader)
            copy.fields[0].schema_header = copy_of(header.value);
        if (header.key == schemas::kValueSchemaHeader)
            copy.fields[1].schema_header = copy_of(header.value);
    }
    return copy;
}

Result<std::string> print_field(const FetchedField& field,
                                Format format,
                                bool is_key,
                                size_t& work) {
    if (!field.bytes) return std::string("null");
    if (format == Format::binary) return json_string(to_base64(*field.bytes));
    if (field.schema)
        return schemas::decode_framed(*field.schema, field.framed(), schemas::Unions::wrapped,
                                      &work);
    if (format == Format::json) {
        const Result<Json> json =
            parse_json_document(*field.bytes, {.max_values = web::kMaxBodyValues});
        if (json) return *field.bytes;
        if (!is_key) return std::unexpected(json.error());
    }
    // Most topics have plain strings for keys, whatever their values are.
    if (is_key && is_utf8(*field.bytes) && !field.framed().tag()) return json_string(*field.bytes);
    return fail(ErrorCode::malformed,
                format == Format::json ? "it is not JSON" : "it names no registered schema");
}

}  // namespace

std::optional<Format> format_of(std::string_view media_type) {
    const auto index = std::ranges::find(kRecordTypes, media_type) - std::begin(kRecordTypes);
    if (index == std::ssize(kRecordTypes)) return std::nullopt;
    return index > std::to_underlying(Format::protobuf) ? Format::binary
                                                        : static_cast<Format>(index);
}

std::optional<schemas::Format> schema_format(Format format) {
    switch (format) {
        case Format::avro: return schemas::Format::avro;
        case Format::json_schema: return schemas::Format::json;
        case Format::protobuf: return schemas::Format::protobuf;
        default: return std::nullopt;
    }
}

ApiResult<std::span<const Json>> records_in(const Json& body) {
    const Json* const records = body.find("records");
    if (records == nullptr || records->kind() != Json::Kind::list || records->items().empty())
        return api_error(422, "'records' must be an array with at least one record");
    if (records->items().size() > kMaxRecords)
        return api_error(413, fmt::format("A request may have at most {} records", kMaxRecords));
    const auto is_known = [](const std::string& name) {
        return name == "key" || name == "value" || name == "partition";
    };
    for (const Json& record : records->items()) {
        // With a misspelled `value`, a record would be a tombstone.
        if (record.kind() != Json::Kind::object || !std::ranges::all_of(record.keys(), is_known))
            return api_error(
                422, fmt::format("Record {} must be an object with only key, value and partition",
                                 &record - records->items().data()));
    }
    return records->items();
}

ApiResult<EncodedBatches> encode_records(std::span<const Json> records, const Encoding& encoding) {
    std::vector<KeyAndValue> encoded(records.size());
    std::map<int32_t, std::vector<size_t>> by_partition;
    size_t bytes = 0;
    size_t work = 0;
    for (size_t i = 0; i < records.size(); ++i) {
        for (size_t field = 0; field < kFields.size(); ++field) {
            TRY(encoded[i][field], encode_field(records[i], i, field, encoding, work));
            bytes += size_of(encoded[i][field]);
        }
        if (bytes > kMaxConvertedBytes)
            return api_error(413, fmt::format("The encoded records have more than {} bytes",
                                              kMaxConvertedBytes));
        if (work > schemas::kMaxConversionWork)
            return api_error(413,
                             "Converting the records takes too many steps: send fewer at a time");
        TRY(const int32_t partition, choose_partition(records[i], encoded[i][0], encoding));
        by_partition[partition].push_back(i);
    }
    EncodedBatches batches;
    Codecs codecs;
    for (const auto& [partition, all] : by_partition) {
        for (std::span<const size_t> positions = all; !positions.empty();) {
            TRY(batches[partition].emplace_back(),
                take_batch(positions, encoded, encoding, codecs));
        }
    }
    return batches;
}

Result<std::vector<FetchedRecord>> unpack_records(
    const protocol::FetchResponse::PartitionData& data,
    int64_t& next,
    size_t max_bytes,
    size_t max_batch_bytes) {
    const Buffer bytes = data.records ? data.records->flatten() : Buffer();
    std::vector<FetchedRecord> found;
    size_t taken = 0;
    Codecs codecs;
    client::AbortFilter aborts(data);
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    BatchStep step = cursor.next();
    for (; step == BatchStep::batch; step = cursor.next()) {
        const BatchView batch = cursor.batch();
        const int64_t from = std::exchange(next, std::max(next, batch.offset_end().value()));
        if (aborts.is_aborted(batch) || batch.is_control() || batch.record_count() == 0) continue;
        TRY(const auto plain, codecs.records_of(batch, max_batch_bytes));
        RecordIterator records(batch, plain);
        for (Record record; records.next(record);) {
            const int64_t offset = (batch.base_offset() + record.offset_delta).value();
            if (offset < from) continue;
            taken += record.size;
            if (!found.empty() && (taken > max_bytes || found.size() == kMaxRecords)) return found;
            found.push_back(copy_record(record, offset));
        }
        TRY_STATUS(records.finish());
    }
    if (step == BatchStep::corrupt) return std::unexpected(cursor.error());
    return found;
}

ApiResult<std::string> print_records(std::span<const FetchedRecord> records,
                                     Format format,
                                     std::string_view topic,
                                     int32_t partition) {
    JsonWriter out;
    out.open('[');
    size_t work = 0;
    for (const FetchedRecord& record : records) {
        const Result<std::string> key = print_field(record.fields[0], format, true, work);
        const Result<std::string> value = print_field(record.fields[1], format, false, work);
        if (!key || !value) {
            if (&record != records.data()) break;
            return api_error(
                kConversionFailed,
                fmt::format("Cannot convert the {} at offset {}: {}", key ? "value" : "key",
                            record.offset, (key ? value : key).error().detail));
        }
        out.open('{').key("topic").text(topic).key("key").raw(*key).key("value").raw(*value);
        out.key("partition").number(partition).key("offset").number(record.offset).close('}');
        if (out.written().size() > kMaxConvertedBytes || work > schemas::kMaxConversionWork) break;
    }
    return out.close(']').take();
}

}  // namespace ottla::rest

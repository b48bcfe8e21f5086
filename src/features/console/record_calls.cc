// SPDX-License-Identifier: Apache-2.0
// The calls that read partitions. A call does a bounded amount of work and says how far it got; the page continues from
// there. Keys, values and headers are sent as base64, so no byte is lost or interpreted. Those that name a
// schema are also sent as JSON, which is then what a search sees.
#include "base/json_scan.h"
#include "base/json_writer.h"
#include "client/record_decoder.h"
#include "client/topic_requests.h"
#include "features/console/calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.h"
#include "controller/access_rules.h"
#include "features/console/record_filter.h"
#include "features/console/registry_client.h"
#include "features/console/transaction_states.h"
#include "ottla/workers.h"
#include "records/records.h"
#include "shard/partition_table.h"
#include "shard/topic_client.h"

namespace ottla::console {

namespace {

using FetchedPartition = protocol::FetchResponse::PartitionData;

constexpr int16_t kFetchVersion = 12;
constexpr size_t kMaxRanges = 1000;
constexpr size_t kMaxScannedBytes = 4UZ * 1024 * 1024;
constexpr size_t kMaxResultBytes = 1024UZ * 1024;
constexpr size_t kMinBatchLimit = 32UZ * 1024 * 1024;
/// The JSON of a larger batch is parsed on a worker thread.
constexpr size_t kMaxInlineJsonBytes = 16UZ * 1024;
constexpr int64_t kPreviewBytes = 2048;
constexpr int64_t kMaxFieldBytes = 4LL * 1024 * 1024;
constexpr size_t kMaxHeaders = 100;

/// The offsets [next, end) of a partition, and what a call has seen of them.
struct Range {
    int32_t partition = 0;
    int64_t next = 0;
    int64_t end = 0;
    /// If given, no leader of another epoch is read: its offsets may hold other records.
    int32_t leader_epoch = -1;
    int64_t scanned = 0;
    /// Of those, the records that the filter could not read.
    int64_t unreadable = 0;
    WallTime first_timestamp = kNoTimestamp;
    WallTime last_timestamp = kNoTimestamp;
};

/// The key and the value.
using DecodedRecord = std::array<std::optional<client::DecodedPart>, 2>;

client::RecordPart part_of(std::string_view topic, const Record& record, bool is_key) {
    client::RecordPart part{topic, is_key};
    const OptionalBytes bytes = is_key ? record.key : record.value;
    if (!bytes) return part;
    part.framed.bytes = as_text(*bytes);
    for (const RecordHeader& header : record.headers) {
        if (header.key == part.header_name()) part.framed.header = header.value.transform(as_text);
    }
    return part;
}

/// A top-level string loses its quotes, so that `key = abc` finds it.
RecordFilter::Match match_decoded(const RecordFilter& filter,
                                  Record record,
                                  const DecodedRecord& decoded) {
    std::array<std::string, 2> strings;
    for (size_t i = 0; i < decoded.size(); ++i) {
        if (!decoded[i] || !decoded[i]->json) continue;
        const std::string& json = *decoded[i]->json;
        const bool is_string = json.starts_with('"') && !scan_json(json, &strings[i]);
        (i == 0 ? record.key : record.value) = as_bytes(is_string ? strings[i] : json);
    }
    const auto is_protobuf = [](const std::optional<client::DecodedPart>& part) {
        return part && part->json && part->entry->format == schemas::Format::protobuf;
    };
    return filter.match(record, {is_protobuf(decoded[0]), is_protobuf(decoded[1])});
}

/// It is exact, unless an end of the range cuts a batch that compaction has thinned.
void count_batch(const BatchView& batch, Range& range) {
    const int64_t from = std::max(range.next, batch.base_offset().value());
    range.next = std::min(range.end, batch.offset_end().value());
    range.scanned += std::clamp<int64_t>(range.next - from, 0, batch.record_count());
}

class RecordScan {
public:
    RecordScan(Caller& caller,
               RegistryClient& registry,
               metadata::TopicPtr topic,
               RecordFilter filter,
               const Json& params)
        : caller_(caller),
          has_registry_(registry.is_enabled()),
          decoder_(registry, schemas::Unions::plain),
          topic_(std::move(topic)),
          filter_(std::move(filter)),
          is_committed_(params.text("isolation") == "read_committed"),
          only_counts_(params.find("onlyCount") != nullptr),
          field_bytes_(static_cast<size_t>(std::clamp<int64_t>(
              params.integer("maxFieldBytes").value_or(kPreviewBytes), 0, kMaxFieldBytes))) {
        records_.open('[');
    }

    /// One Fetch request. It advances `range.next` unless the call's budget is used up.
    Task<Status> scan(Range& range);
    [[nodiscard]] bool is_full() const {
        return scanned_bytes_ >= kMaxScannedBytes || records_.written().size() >= kMaxResultBytes ||
               is_done_decoding();
    }
    std::string take_records() { return records_.close(']').take(); }

private:
    Task<Result<FetchedPartition>> fetch(const Range& range);
    Task<Status> scan_batch(const BatchView& batch, Range& range);
    Status scan_records(const BatchView& batch, std::span<const std::byte> plain, Range& range);
    /// Nothing if a schema has to be loaded first, which is then in `missing_`.
    std::optional<DecodedRecord> decode(const Record& record);
    [[nodiscard]] bool is_done_decoding() const {
        return decoded_bytes_ >= kMaxScannedBytes || (decoded_bytes_ > 0 && decoder_.is_full());
    }
    void write_bytes(OptionalBytes bytes,
                     size_t max_bytes,
                     const std::optional<client::DecodedPart>& decoded = {});
    void write_record(const BatchView& batch,
                      const Record& record,
                      const DecodedRecord& decoded,
                      int32_t partition);

    Caller& caller_;
    const bool has_registry_;
    client::RecordDecoder decoder_;
    std::optional<client::RecordPart> missing_;
    size_t decoded_bytes_ = 0;
    const metadata::TopicPtr topic_;
    const RecordFilter filter_;
    const bool is_committed_;
    /// It then reads only the headers of batches, and returns no record.
    const bool only_counts_;
    const size_t field_bytes_;
    size_t scanned_bytes_ = 0;
    /// Of the last fetch.
    TransactionStates transactions_;
    JsonWriter records_;
};

Task<Result<FetchedPartition>> RecordScan::fetch(const Range& range) {
    // A guess at the size of the range; a whole batch is returned in any case.
    const auto bytes = static_cast<int32_t>(std::min<int64_t>(range.end - range.next, 1024) * 1024);
    const auto request = client::fetch_request(
        {topic_->name},
        {{.partition = range.partition,
          .current_leader_epoch = range.leader_epoch,
          .fetch_offset = range.next,
          .partition_max_bytes = bytes}},
        {is_committed_ ? client::Isolation::read_committed : client::Isolation::read_uncommitted});
    Buffer body = protocol::encode(kFetchVersion, request).flatten();
    CO_TRY(body, co_await caller_.send(protocol::ApiKey::fetch, kFetchVersion, std::move(body)));
    CO_TRY(auto response, protocol::decode<protocol::FetchResponse>(body, kFetchVersion));
    if (response.responses.empty() || response.responses[0].partitions.empty()) {
        co_return fail(ErrorCode::throttling_quota_exceeded,
                       "the fetch quota of this user is exceeded");
    }
    FetchedPartition& data = response.responses[0].partitions[0];
    if (data.error_code != 0) {
        const auto code = static_cast<ErrorCode>(data.error_code);
        co_return fail(code,
                       fmt::format("cannot read partition {}: {}", range.partition, name_of(code)));
    }
    co_return std::move(data);
}

Task<Status> RecordScan::scan(Range& range) {
    CO_TRY(FetchedPartition data, co_await fetch(range));
    const Buffer bytes = data.records ? data.records->flatten() : Buffer();
    const int64_t readable_end = is_committed_ ? data.last_stable_offset : data.high_watermark;
    if (range.next >= readable_end) range.next = range.end;
    scanned_bytes_ += bytes.size() / 4;
    const broker::PartitionKey key{topic_->id, PartitionIndex{range.partition}};
    CO_TRY(transactions_, co_await TransactionStates::load(caller_.frontend(), key, bytes.span()));
    BatchCursor batches(bytes.span(), BatchCursor::Crc::check);
    size_t yielded_at = scanned_bytes_;
    BatchStep step = batches.next();
    for (; step == BatchStep::batch && range.next < range.end; step = batches.next()) {
        const BatchView batch = batches.batch();
        const bool is_hidden = is_committed_ && transactions_.of(batch) == "aborted";
        if (is_hidden || batch.is_control() || batch.record_count() == 0) {
            range.next = batch.offset_end().value();
            continue;
        }
        if (only_counts_) {
            count_batch(batch, range);
            continue;
        }
        CO_TRY_STATUS(co_await scan_batch(batch, range));
        if (is_full()) break;
        if (scanned_bytes_ - yielded_at < 16UZ * 1024) continue;
        yielded_at = scanned_bytes_;
        co_await caller_.runtime().yield();
    }
    if (step == BatchStep::corrupt) co_return std::unexpected(batches.error());
    co_return Status();
}

Task<Status> RecordScan::scan_batch(const BatchView& batch, Range& range) {
    const size_t max_bytes =
        std::max(kMinBatchLimit, caller_.services().node.memory.max_decompressed_bytes);
    CO_TRY(const auto plain, caller_.services().codecs.records_of(batch, max_bytes));
    scanned_bytes_ += plain.size();
    if (decoder_.is_empty() && (plain.size() <= kMaxInlineJsonBytes || !filter_.has_conditions())) {
        const Status scanned = scan_records(batch, plain, range);
        if (!missing_) co_return scanned;
    }
    const std::vector<std::byte> copy(plain.begin(),
                                      plain.end());  // The codecs reuse their buffer.
    auto work = [&] { return scan_records(batch, copy, range); };
    while (true) {
        const Status scanned = co_await run_on_worker(caller_.runtime(), work);
        if (!missing_) co_return scanned;
        (void)co_await decoder_.load(*missing_);  // Each record shows why it was not decoded.
    }
}

std::optional<DecodedRecord> RecordScan::decode(const Record& record) {
    DecodedRecord decoded;
    if (!has_registry_) return decoded;
    const std::array parts{part_of(topic_->name, record, true),
                           part_of(topic_->name, record, false)};
    for (const client::RecordPart& part : parts) {
        if (decoder_.needs_load(part)) missing_ = part;
    }
    if (missing_) return std::nullopt;
    for (size_t i = 0; i < parts.size(); ++i) {
        decoded[i] = decoder_.decode(parts[i]);
        if (!decoded[i]) continue;
        // A record that fails in the decoder may have caused much work before.
        const size_t failure_cost =
            decoded[i]->entry == nullptr ? 1 : 4096 + 256 * parts[i].framed.bytes.size();
        decoded_bytes_ += decoded[i]->json ? decoded[i]->json->size() : failure_cost;
    }
    return decoded;
}

Status RecordScan::scan_records(const BatchView& batch,
                                std::span<const std::byte> plain,
                                Range& range) {
    missing_.reset();
    RecordIterator records(batch, plain);
    Record record;
    while (records.next(record)) {
        const int64_t offset = (batch.base_offset() + record.offset_delta).value();
        if (offset < range.next) continue;
        const bool stops = offset >= range.end || records_.written().size() >= kMaxResultBytes ||
                           is_done_decoding();
        const std::optional<DecodedRecord> decoded = stops ? std::nullopt : decode(record);
        if (!decoded) {
            range.next = offset;
            return {};
        }
        if (range.scanned++ == 0) range.first_timestamp = record.timestamp;
        range.last_timestamp = record.timestamp;
        const RecordFilter::Match match = match_decoded(filter_, record, *decoded);
        if (match == RecordFilter::Match::unreadable) ++range.unreadable;
        if (match == RecordFilter::Match::yes)
            write_record(batch, record, *decoded, range.partition);
    }
    range.next = batch.offset_end().value();
    return records.finish();
}

/// Null, or the first bytes, the whole size, and what a schema makes of them.
void RecordScan::write_bytes(OptionalBytes bytes,
                             size_t max_bytes,
                             const std::optional<client::DecodedPart>& decoded) {
    if (!bytes) {
        records_.null();
        return;
    }
    records_.open('[').text(to_base64(as_text(*bytes).substr(0, max_bytes)));
    records_.number(bytes->size());
    if (decoded && decoded->json) {
        const client::SchemaEntry& entry = *decoded->entry;
        records_.open('{').key("json").text(std::string_view(*decoded->json).substr(0, max_bytes));
        records_.key("isCut")
            .flag(decoded->json->size() > max_bytes)
            .key("type")
            .text(format_name(entry.format));
        records_.key("id")
            .number(entry.id)
            .key("subject")
            .text(entry.subject)
            .key("version")
            .number(entry.version)
            .close('}');
    } else if (decoded) {
        records_.open('{').key("error").text(decoded->json.error().detail).close('}');
    }
    records_.close(']');
}

void RecordScan::write_record(const BatchView& batch,
                              const Record& record,
                              const DecodedRecord& decoded,
                              int32_t partition) {
    JsonWriter& out = records_;
    out.open('{').key("partition").number(partition);
    out.key("offset").number((batch.base_offset() + record.offset_delta).value());
    out.key("timestamp").number(record.timestamp.value());
    out.key("codec").number(static_cast<int>(batch.codec()));
    out.key("producerId").number(batch.producer_id().value());
    out.key("transactional").flag(batch.is_transactional());
    out.key("transaction").text(transactions_.of(batch));
    out.key("key");
    write_bytes(record.key, field_bytes_, decoded[0]);
    out.key("value");
    write_bytes(record.value, field_bytes_, decoded[1]);
    out.key("headerCount").number(record.headers.count()).key("headers").open('[');
    size_t written = 0;
    for (const RecordHeader& header : record.headers) {
        if (written++ == kMaxHeaders) break;
        out.open('[');
        write_bytes(as_bytes(header.key), field_bytes_ / 16);
        write_bytes(header.value, field_bytes_ / 16);
        out.close(']');
    }
    out.close(']').close('}');
}

struct UnreadTime {
    WallTime timestamp = kNoTimestamp;
    /// It is "found", "undecided", "none" or "unknown"; see client::FirstUnread.
    std::string_view state = "unknown";
    /// Of the transaction that leaves it undecided.
    int64_t producer_id = -1;
};

/// Returns the time of the first batch from that offset on that counts as lag.
Task<UnreadTime> timestamp_at(const broker::PartitionTable& partitions,
                              broker::PartitionKey key,
                              Offset offset) {
    using enum client::FirstUnread::State;
    constexpr int kMaxReads = 16;
    const auto read = [&](client::PartitionRead one) {
        return broker::read_local_replica(partitions, key, one);
    };
    const auto first = co_await client::find_first_unread(read, offset, kMaxReads);
    if (!first || first->state == unfinished) co_return UnreadTime();
    if (first->state == none) co_return UnreadTime{kNoTimestamp, "none"};
    const BatchView batch(first->batch.span());
    const bool has_first =
        batch.timestamp_type() == TimestampType::create_time && !batch.delete_horizon();
    co_return UnreadTime{has_first ? batch.base_timestamp() : batch.max_timestamp(),
                         first->state == found ? "found" : "undecided",
                         first->state == found ? -1 : batch.producer_id().value()};
}

Result<std::span<const Json>> ranges_in(const Json& params) {
    const Json* const ranges = params.find("partitions");
    if (ranges == nullptr || ranges->items().size() > kMaxRanges) {
        return fail(ErrorCode::invalid_request,
                    "partitions must be a list of at most 1000 entries");
    }
    return ranges->items();
}

int32_t index_in(const Json& entry, std::string_view key) {
    return static_cast<int32_t>(
        std::clamp<int64_t>(entry.integer(key).value_or(-1), -1, INT32_MAX));
}

int64_t offset_in(const Json& entry, std::string_view key) {
    return std::max<int64_t>(entry.integer(key).value_or(0), 0);
}

}  // namespace

JsonTask call_records(Calls& calls, Caller& caller, const Json& params) {
    CO_TRY(const std::span<const Json> wanted, ranges_in(params));
    CO_TRY(metadata::TopicPtr topic, caller.topic_in(params));
    // Without a range no Fetch would check it, and an idle tail would not learn that it lost the right.
    if (wanted.empty() &&
        !caller.services().metadata.access().allow(caller.actor(), security::Operation::read,
                                                   security::ResourceType::topic, topic->name))
        co_return std::unexpected(controller::not_authorized(security::ResourceType::topic));
    CO_TRY(RecordFilter filter, RecordFilter::parse(params));
    RegistryClient registry(calls.registry(), caller);
    RecordScan scan(caller, registry, std::move(topic), std::move(filter), params);
    JsonWriter out;
    out.open('{').key("partitions").open('[');
    for (const Json& entry : wanted) {
        Range range{index_in(entry, "partition"), offset_in(entry, "offset"),
                    offset_in(entry, "end"), index_in(entry, "currentLeaderEpoch")};
        Status scanned;
        if (range.next < range.end && !scan.is_full()) {
            scanned = co_await scan.scan(range);
            co_await caller.runtime().yield();
        }
        const ErrorCode code = scanned ? ErrorCode::none : scanned.error().code;
        if (code == ErrorCode::topic_authorization_failed ||
            code == ErrorCode::throttling_quota_exceeded) {
            co_return std::unexpected(scanned.error());
        }
        out.open('{').key("next").number(range.next).key("scanned").number(range.scanned);
        out.key("unreadable").number(range.unreadable);
        out.key("firstTimestamp").number(range.first_timestamp.value());
        out.key("lastTimestamp").number(range.last_timestamp.value());
        out.key("error").text(scanned ? "" : scanned.error().detail).close('}');
    }
    co_return out.close(']').key("records").raw(scan.take_records()).close('}').take();
}

JsonTask call_timestamps(Calls& /*calls*/, Caller& caller, const Json& params) {
    CO_TRY(const std::span<const Json> wanted, ranges_in(params));
    JsonWriter out;
    out.open('{')
        .key("now")
        .number(caller.runtime().wall_time().value())
        .key("timestamps")
        .open('[');
    std::vector<std::string> states;
    JsonWriter producers;
    producers.open('[');
    for (const Json& entry : wanted) {
        const Result<metadata::TopicPtr> topic = caller.topic_in(entry);
        UnreadTime time;
        if (topic) {
            const broker::PartitionKey key{(*topic)->id,
                                           PartitionIndex{index_in(entry, "partition")}};
            const auto work =
                [key, offset = Offset{offset_in(entry, "offset")}](server::Frontend& there) {
                    return timestamp_at(there.services().partitions, key, offset);
                };
            time = co_await caller.frontend().on(caller.services().router.owner_of(key), work);
            co_await caller.runtime().yield();
        }
        out.number(time.timestamp.value());
        states.emplace_back(time.state);
        producers.number(time.producer_id);
    }
    out.close(']').key("states").list(states);
    co_return out.key("producerIds").raw(producers.close(']').take()).close('}').take();
}

}  // namespace ottla::console

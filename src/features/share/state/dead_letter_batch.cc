// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/dead_letter_batch.h"

#include "records/records.h"

namespace ottla::share {

namespace {

/// More than the framing and the headers of a dead letter take, without the topic and the group.
constexpr size_t kLetterOverhead = 384;

/// False: the batch is full.
bool add_letter(BatchBuilder& builder,
                const DeadLetterParams& params,
                const DeadRecord& dead,
                const Record& original,
                const DeadLetterOrigin& origin) {
    const size_t bytes =
        original.size + params.topic.size() + params.group.size() + kLetterOverhead;
    if (builder.count() > 0 && builder.size() + bytes > params.max_bytes) return false;
    const std::string partition = std::to_string(params.partition.value());
    const std::string offset = std::to_string(dead.offset.value());
    const std::string deliveries = std::to_string(dead.deliveries);
    std::string_view cause = dead.was_rejected ? "Offset rejected by client."
                                               : "Offset delivery count exceeded the threshold.";
    if (dead.has_expired) cause = "expired";
    const std::string identity = origin.text();
    const RecordHeader headers[] = {
        {"__dlq.errors.topic", as_bytes(params.topic)},
        {"__dlq.errors.partition", as_bytes(partition)},
        {"__dlq.errors.offset", as_bytes(offset)},
        {"__dlq.errors.group", as_bytes(params.group)},
        {"__dlq.errors.delivery.count", as_bytes(deliveries)},
        {"__dlq.errors.message", as_bytes(cause)},
        {DeadLetterOrigin::kHeader, as_bytes(identity)},
    };
    builder.append(params.now, original.key, original.value, headers);
    return true;
}

}  // namespace

Result<Buffer> dead_letter_batch(const DeadLetterParams& params,
                                 std::span<const DeadRecord> records,
                                 Codecs& codecs) {
    BatchBuilder builder(codecs, {});
    auto next = records.begin();
    if (params.originals.batches().empty()) {
        while (next != records.end() && add_letter(builder, params, *next, {}, params.origin))
            ++next;
    }
    for (const LogBatch& place : params.originals.batches()) {
        if (next == records.end() || place.end <= next->offset) continue;
        const Buffer bytes = params.originals.piece.bytes_of(place);
        const BatchView batch(bytes.span());
        const auto plain = codecs.records_of(batch, params.max_decompressed_bytes);
        RecordIterator originals(batch, plain.value_or(std::span<const std::byte>()));
        Record original;
        bool has_original = originals.next(original);
        for (; next != records.end() && next->offset < batch.offset_end(); ++next) {
            const int64_t delta = next->offset - batch.base_offset();
            while (has_original && original.offset_delta < delta)
                has_original = originals.next(original);
            const bool is_found = has_original && original.offset_delta == delta;
            DeadLetterOrigin origin = params.origin;
            origin.is_aborted = is_found && !place.is_deliverable;
            origin.was_open = is_found && batch.is_transactional() && !params.originals.are_stable;
            if (!add_letter(builder, params, *next, is_found ? original : Record(), origin))
                return builder.finish();
        }
    }
    if (builder.count() == 0) add_letter(builder, params, records.front(), {}, params.origin);
    return builder.finish();
}

}  // namespace ottla::share

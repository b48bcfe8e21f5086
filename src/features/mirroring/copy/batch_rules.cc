// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/batch_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "client/abort_filter.h"
#include "records/control.h"
#include "records/producer_fields.h"
#include "records/records.h"

namespace ottla::mirroring {
namespace {

bool is_transaction_marker(const BatchView& batch) {
    if (!batch.is_transactional() || batch.codec() != Codec::none || batch.last_offset_delta() != 0)
        return false;
    RecordIterator records(batch, batch.payload());
    Record record;
    if (!records.next(record)) return false;
    const Result<ControlRecord> control = parse_control(record);
    return control && parse_end_transaction(*control);
}

bool has_valid_header(const BatchView& batch, Offset previous_end) {
    return batch.base_offset() >= previous_end && batch.base_offset() < kMaxSourceOffset &&
           batch.known_codec() && batch.last_offset_delta() >= 0 &&
           batch.last_offset_delta() < INT32_MAX && batch.record_count() >= 0 &&
           batch.record_count() - 1 <= batch.last_offset_delta();
}

/// One batch for each run of consecutive offsets.
Status rebuild_from(const BatchView& batch,
                    Offset from,
                    Decoder decoder,
                    std::vector<Buffer>& into) {
    TRY(const auto plain, decoder.codecs.records_of(batch, decoder.max_bytes));
    RecordIterator records(batch, plain);
    Record record;
    bool has_record = records.next(record);
    const auto offset = [&] { return batch.base_offset() + record.offset_delta; };
    while (has_record && offset() < from) has_record = records.next(record);
    while (has_record) {
        if (offset() < from || offset() > batch.last_offset())
            return fail(ErrorCode::corrupt_message,
                        "the offsets of a batch's records are out of order");
        BatchBuilder builder(decoder.codecs, {.compression = {batch.codec(), {}},
                                              .timestamp_type = batch.timestamp_type(),
                                              .log_append_time = batch.max_timestamp(),
                                              .base_offset = offset()});
        for (from = offset(); has_record && offset() == from && from <= batch.last_offset();
             from = from + 1) {
            builder.append(record);
            has_record = records.next(record);
        }
        TRY(into.emplace_back(), builder.finish());
    }
    return records.finish();
}

}  // namespace

Result<Selection> select_batches(const Fetched& fetched, Offset from, const TestFaults& faults) {
    Selection selection{.next = from};
    const Buffer bytes = fetched.records ? fetched.records->flatten() : Buffer();
    if (bytes.size() > batch_layout::kMagic &&
        bytes.span()[batch_layout::kMagic] < std::byte{kBatchMagic})
        return fail(ErrorCode::unsupported_for_message_format,
                    "it has the message format of Kafka before 0.11");
    const Offset stable{fetched.last_stable_offset < 0
                            ? fetched.high_watermark
                            : std::min(fetched.last_stable_offset, fetched.high_watermark)};
    client::AbortFilter aborts(fetched);
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    Offset previous_end{0};
    BatchStep step = cursor.next();
    for (; step == BatchStep::batch && has_valid_header(cursor.batch(), previous_end);
         step = cursor.next()) {
        const BatchView& batch = cursor.batch();
        // Event Hubs reports a last stable offset below the end. Only a transaction's records can be undecided.
        const bool is_decided = !batch.is_transactional() || batch.is_control();
        if (batch.offset_end() > (is_decided ? Offset{fetched.high_watermark} : stable))
            return selection;
        previous_end = batch.offset_end();
        const bool is_marker = batch.is_control() && is_transaction_marker(batch);
        // Other control batches do not end a transaction.
        const bool is_dropped =
            (batch.is_control() && !is_marker && batch.record_count() > 0) ||
            (aborts.is_aborted(batch) && !faults.planted("mirror-aborted-records"));
        if (batch.offset_end() <= from) continue;
        if (batch.base_offset() > selection.next) selection.compacted_end = batch.base_offset();
        if (batch.record_count() <= batch.last_offset_delta())
            selection.compacted_end = batch.offset_end();
        selection.next = batch.offset_end();
        if (!is_dropped && batch.record_count() > 0)
            selection.batches.push_back(bytes.slice(cursor.position(), batch.size()));
    }
    if (selection.next > from || step == BatchStep::end || step == BatchStep::torn)
        return selection;
    return fail(ErrorCode::corrupt_message,
                step == BatchStep::corrupt ? cursor.error().detail : "its header is invalid");
}

Status rewrite_batch(const Buffer& batch, Offset from, Decoder decoder, std::vector<Buffer>& into) {
    const BatchView view(batch.span());
    if (view.base_offset() < from) return rebuild_from(view, from, decoder, into);
    if (view.producer_id() == kNoProducer && !view.is_transactional() && !view.delete_horizon()) {
        into.push_back(batch);
        return {};
    }
    const BlockRef block = make_block(batch.size());
    std::ranges::copy(batch.span(), block->data());
    // This cluster's cleaner has not seen the tombstones yet, so their time must not be running.
    remove_producer({block->data(), batch.size()}, batch_layout::kDeleteHorizon);
    into.emplace_back(block, 0, batch.size());
    return {};
}

Buffer filler_batch(Offset end) {
    std::array<std::byte, kBatchHeaderBytes> header{};
    write_batch_header(
        header,
        {.base_offset = end - 1, .base_timestamp = kNoTimestamp, .max_timestamp = kNoTimestamp});
    return Buffer::copy_of(header);
}

}  // namespace ottla::mirroring

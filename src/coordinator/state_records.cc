// SPDX-License-Identifier: Apache-2.0
#include "coordinator/state_records.h"

#include <fmt/format.h>

#include "records/batch_limit.h"
#include "records/control.h"
#include "records/records.h"

namespace ottla::coordinator {

namespace {

/// Sizes, deltas and counts of one record, at most.
constexpr size_t kRecordOverhead = 40;
/// Kafka's own limit of a batch is far below.

size_t size_of(const StateRecord& record) {
    return kRecordOverhead + record.key.size() + (record.value ? record.value->size() : 0);
}

/// A slice where the bytes are part of the piece, a copy where they were compressed.
Buffer keep(const Buffer& piece, std::span<const std::byte> bytes) {
    const std::less_equal<const std::byte*> before;
    const std::byte* end = piece.data() + piece.size();
    const bool is_part = before(piece.data(), bytes.data()) && before(bytes.data(), end);
    if (!is_part) return Buffer::copy_of(bytes);
    return piece.slice(static_cast<size_t>(bytes.data() - piece.data()), bytes.size());
}

Status replay_control(const BatchView& batch, const Record& record, Machine& machine) {
    TRY(const ControlRecord control, parse_control(record));
    if (control.type != ControlType::abort && control.type != ControlType::commit) return {};
    const RecordPlace marker{batch.base_offset() + record.offset_delta, batch.producer_id()};
    machine.end_transaction(marker, control.type == ControlType::commit);
    return {};
}

Status skip_or_fail(Offset at, const Error& error, MalformedRecords& malformed) {
    const std::string what =
        fmt::format("the record at offset {} is malformed: {}", at.value(), error.detail);
    if (malformed.skippable.contains(at)) {
        malformed.skipped.push_back(what);
        return {};
    }
    malformed.failed_at = at;
    return fail(ErrorCode::malformed, what);
}

Status replay_batch(const Buffer& piece,
                    const BatchView& batch,
                    Offset from,
                    Machine& machine,
                    Codecs& codecs,
                    MalformedRecords& malformed) {
    const auto plain = codecs.records_of(batch, kMaxStoredBatchBytes);
    if (!plain) return skip_or_fail(batch.base_offset(), plain.error(), malformed);
    RecordIterator records(batch, *plain);
    for (Record record; records.next(record);) {
        const Offset at = batch.base_offset() + record.offset_delta;
        if (at < from) continue;
        Status done;
        if (batch.is_control()) {
            done = replay_control(batch, record, machine);
        } else if (record.key) {
            StateRecord state{keep(piece, *record.key), std::nullopt};
            if (record.value) state.value = keep(piece, *record.value);
            const ProducerId transaction =
                batch.is_transactional() ? batch.producer_id() : kNoProducer;
            done = machine.replay({at, transaction, record.timestamp}, state);
        }
        if (!done) TRY_STATUS(skip_or_fail(at, done.error(), malformed));
    }
    const Status finished = records.finish();
    return finished ? finished : skip_or_fail(batch.base_offset(), finished.error(), malformed);
}

}  // namespace

size_t batch_end(std::span<const StateRecord> records, size_t first, size_t max_bytes) {
    size_t bytes = kBatchHeaderBytes + size_of(records[first]);
    size_t end = first + 1;
    while (end < records.size() && bytes + size_of(records[end]) <= max_bytes) {
        bytes += size_of(records[end++]);
    }
    return end;
}

Result<Buffer> build_batch(std::span<const StateRecord> records,
                           const Write& write,
                           WallTime now,
                           Codecs& codecs,
                           Codec codec) {
    BatchOptions options;
    options.compression.codec = codec;
    options.transactional = write.transaction != kNoProducer;
    options.producer_id = write.transaction;
    options.producer_epoch = write.transaction_epoch;
    BatchBuilder batch(codecs, options);
    for (const StateRecord& record : records) {
        OptionalBytes value;
        if (record.value) value = record.value->span();
        batch.append(now, record.key.span(), value);
    }
    return batch.finish();
}

Result<Offset> replay_batches(const Buffer& piece,
                              Offset from,
                              Machine& machine,
                              Codecs& codecs,
                              MalformedRecords& malformed) {
    BatchCursor cursor(piece.span());
    Offset next = from;
    while (true) {
        const BatchStep step = cursor.next();
        if (step == BatchStep::corrupt) return std::unexpected(cursor.error());
        if (step != BatchStep::batch) return next;
        TRY_STATUS(replay_batch(piece, cursor.batch(), from, machine, codecs, malformed));
        next = cursor.batch().offset_end();
    }
}

}  // namespace ottla::coordinator

// SPDX-License-Identifier: Apache-2.0
#include "storage/state/producer_batches.h"

#include "records/control.h"
#include "records/records.h"

namespace ottla::storage {

ProducerBatch producer_batch(const BatchView& batch) {
    ProducerBatch view;
    view.producer = batch.producer_id();
    view.epoch = batch.producer_epoch();
    view.first_sequence = batch.base_sequence();
    view.last_sequence = batch.last_sequence();
    view.first_offset = batch.base_offset();
    view.last_offset = batch.last_offset();
    view.max_timestamp = batch.max_timestamp();
    view.transactional = batch.is_transactional();
    view.control = batch.is_control();
    return view;
}

std::optional<AbortedTransaction> apply_batch(ProducerState& producers,
                                              const BatchView& batch,
                                              WallTime appended_at) {
    if (!batch.has_producer()) return std::nullopt;
    ProducerBatch header = producer_batch(batch);
    header.appended_at = appended_at;
    if (!batch.is_control()) {
        producers.appended(header);
        return std::nullopt;
    }
    RecordIterator records(batch, batch.payload());
    Record record;
    // A cleaning leaves a marker without its record when the whole transaction is gone.
    if (batch.record_count() == 0 || !records.next(record)) return std::nullopt;
    const auto control = parse_control(record);
    if (!control) return std::nullopt;
    const auto end = parse_end_transaction(*control);
    if (!end) return std::nullopt;
    const CompletedTransaction done =
        producers.marker_appended(header, !end->committed, end->coordinator_epoch);
    if (done.first == kNoOffset || !done.aborted) return std::nullopt;
    const Offset stable = producers.first_open_transaction().value_or(done.last + 1);
    return AbortedTransaction{done.producer, done.first, done.last, stable};
}

void apply_batch(ProducerState& producers,
                 const BatchView& batch,
                 SegmentIndexes& indexes,
                 WallTime appended_at) {
    if (const auto aborted = apply_batch(producers, batch, appended_at))
        indexes.add_aborted(*aborted);
}

}  // namespace ottla::storage

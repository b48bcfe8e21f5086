// SPDX-License-Identifier: Apache-2.0
// How a stored batch changes the producer state of its log.
#pragma once

#include <optional>

#include "records/batch.h"
#include "storage/segment/producer_state.h"
#include "storage/segment/segment_indexes.h"

namespace ottla::storage {

ProducerBatch producer_batch(const BatchView& batch);
/// Returns the transaction that a marker has ended, if it had records in this log.
/// Returns the transaction that the batch aborts, if any.
std::optional<AbortedTransaction> apply_batch(ProducerState& producers,
                                              const BatchView& batch,
                                              WallTime appended_at = kNoTimestamp);
/// The same, and an aborted transaction is added to the `indexes` of the batch's segment.
void apply_batch(ProducerState& producers,
                 const BatchView& batch,
                 SegmentIndexes& indexes,
                 WallTime appended_at = kNoTimestamp);

}  // namespace ottla::storage

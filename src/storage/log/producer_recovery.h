// SPDX-License-Identifier: Apache-2.0
// What the batches of a log say about its producers: how a batch changes producer state, and how the
// state is made anew from the newest snapshot that fits and the batches behind it, after a start or
// a truncation.
#pragma once

#include <optional>

#include "ottla/task.h"
#include "records/batch.h"
#include "storage/segment/producer_state.h"

namespace ottla::storage {

class Segment;
struct LogParts;

/// The producer-state view of a stored batch's header.
ProducerBatch producer_batch(const BatchView& batch);
/// Data, markers and everything else of a stored batch go where they belong; the transaction that a
/// marker ended, if it had data here.
std::optional<CompletedTransaction> feed_producers(ProducerState& producers,
                                                   const BatchView& batch,
                                                   WallTime appended_at = kNoTimestamp);
/// The same, and when a transaction was aborted the index of `segment`, which holds the batch.
void feed_segment(ProducerState& producers,
                  const BatchView& batch,
                  Segment& segment,
                  WallTime appended_at = kNoTimestamp);

/// The log's producers are those of its records, and its segments know their aborted transactions.
/// `unindexed_from`: no segment knows the aborted transactions from there on.
Task<Status> rebuild_producers(LogParts& log, Offset unindexed_from = Offset{INT64_MAX});
/// Producer state as it was when the record at `base` came.
Task<Result<ProducerState>> producers_at(LogParts& log, Offset base);

}  // namespace ottla::storage

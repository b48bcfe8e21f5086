// SPDX-License-Identifier: Apache-2.0
// Rebuilds the producer state of a log from the newest snapshot that fits and the batches behind it, after a start or for a
// truncation.
//
// A snapshot below the log's start contributes nothing, as in Kafka. The deleted batches behind it may have ended a
// transaction, continued a sequence or begun an epoch, so its state would reject valid batches.
#pragma once

#include <optional>

#include "ottla/task.h"
#include "records/batch.h"
#include "storage/flush/log_files.h"
#include "storage/read/log_reader.h"
#include "storage/segment/producer_state.h"

namespace ottla::storage {

/// Of a log that is loading: its producers become those of its records, and its segments learn their aborted transactions.
/// `unindexed_from`: no segment knows the aborted transactions from there on.
Task<Status> rebuild_producers(LogFiles& files,
                               LogReader& reader,
                               Offset unindexed_from = Offset{INT64_MAX});
/// The producer state for a log that is about to be truncated to `end`.
Task<Result<ProducerState>> producers_after_truncation(const LogState& log,
                                                       LogReader& reader,
                                                       Offset end);
/// Producer state as it was when the record at `base` came.
Task<Result<ProducerState>> producers_at(const LogState& log, LogReader& reader, Offset base);
/// The same as the bytes of a snapshot file.
Task<Result<Buffer>> producer_snapshot_at(const LogState& log, LogReader& reader, Offset base);

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// Between a machine's records and the batches of its log.
// pure
#pragma once

#include <span>

#include "coordinator/machine.h"
#include "records/codec.h"

namespace ottla::coordinator {

/// The end of the longest run of records from `first` on that fits into `max_bytes`; at least one.
size_t batch_end(std::span<const StateRecord> records, size_t first, size_t max_bytes);
/// One batch of these, for the log to number.
Result<Buffer> build_batch(std::span<const StateRecord> records,
                           const Write& write,
                           WallTime now,
                           Codecs& codecs,
                           Codec codec = Codec::none);
/// Replays whole batches; the offset behind the last. Control records other than the end of a
/// transaction are skipped. Errors name the offset.
Result<Offset> replay_batches(const Buffer& piece, Offset from, Machine& machine, Codecs& codecs);

}  // namespace ottla::coordinator

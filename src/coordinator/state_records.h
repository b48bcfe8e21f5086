// SPDX-License-Identifier: Apache-2.0
// Between a machine's records and the batches of its log.
// pure
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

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

/// The malformed records of one load. If a batch cannot be decoded, its first offset stands for the rest of it.
struct MalformedRecords {
    /// The operator has given these up. One that turns out to be valid is replayed all the same.
    std::set<Offset> skippable;
    /// It has a sentence for each record that was skipped.
    std::vector<std::string> skipped{};
    /// The record at this offset has ended the replay.
    std::optional<Offset> failed_at{};
};

/// Replays whole batches; the offset behind the last. Control records other than the end of a
/// transaction are skipped.
Result<Offset> replay_batches(const Buffer& piece,
                              Offset from,
                              Machine& machine,
                              Codecs& codecs,
                              MalformedRecords& malformed);

}  // namespace ottla::coordinator

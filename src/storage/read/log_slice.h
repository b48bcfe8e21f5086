// SPDX-License-Identifier: Apache-2.0
// The parameters and results of reading a log.
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/types.h"
#include "storage/segment/transaction_index.h"

namespace ottla::storage {

/// Whole batches, the first of which may start below the offset asked for.
struct LogSlice {
    Chain bytes;
    /// The offset behind the last batch; `from` itself when there is none.
    Offset next{0};
    /// A batch was there but larger than max_bytes (and at_least_one was not set).
    bool first_too_large = false;
};

/// Whom a read from segment files is for.
enum class ReadUse : uint8_t {
    internal,
    fetch,  ///< the next records are read ahead
    /// The same, and the bytes go unread to a plaintext socket, so they may be a File::map_cached.
    fetch_unread,
};

/// What a read_committed reader needs: records, and the aborted transactions that overlap them.
struct CommittedSlice {
    LogSlice records;
    std::vector<AbortedTransaction> aborted;  ///< by first offset
};

struct TimestampedOffset {
    WallTime timestamp = kNoTimestamp;
    Offset offset = kNoOffset;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    bool operator==(const TimestampedOffset&) const = default;
};

/// The arguments of Log::read_cold.
struct Wanted {
    Offset from{0};
    Offset upper{0};
    size_t max_bytes = 0;
    bool at_least_one = false;
    /// The reader could take the bytes from the page cache without a copy (ReadUse::fetch_unread).
    bool can_send_file = false;

    /// The same reader's next read, if this one ends before `next`.
    [[nodiscard]] Wanted continued_at(Offset next) const {
        return {next, upper, max_bytes, true, can_send_file};
    }
};

}  // namespace ottla::storage

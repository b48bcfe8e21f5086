// SPDX-License-Identifier: Apache-2.0
// The parameters and the result of appending one batch to a log.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "ottla/types.h"
#include "records/batch.h"

namespace ottla::storage {

enum class AppendMode : uint8_t {
    leader,    ///< offsets from log_end and `leader_epoch` are assigned; sequences are checked
    follower,  ///< offsets and epoch inside the batch are kept; base offset must be >= log_end
    mirror,    ///< the offsets are kept as by a follower; otherwise as `leader`
};

struct AppendRequest {
    /// Exactly one batch that records/validate accepted (leader) or a leader sent (follower).
    std::span<const std::byte> batch;
    AppendMode mode = AppendMode::leader;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    /// From ValidatedBatch::restamp.
    std::optional<Restamp> restamp;
    /// If the caller has just read the clock.
    std::optional<WallTime> now;
};

struct AppendResult {
    enum class Verdict : uint8_t { appended, duplicate };
    Verdict verdict = Verdict::appended;
    Offset base_offset;
    Offset last_offset;
    /// The batch's max timestamp as stored; of a duplicate that of the stored batch.
    WallTime timestamp = kNoTimestamp;
};

}  // namespace ottla::storage

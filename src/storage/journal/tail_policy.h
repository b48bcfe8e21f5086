// SPDX-License-Identifier: Apache-2.0
// TailPolicy: how much memory a journal keeps for readers, beyond the budget that its writes need (docs/adr/0043).
// New pages cost CPU time, so the tail grows only for one of three reasons:
//
//   device     It is slow, so a read would take bandwidth that commits need. All records stay for kRetention.
//   consumers  They were at the end of a log, and are falling behind or have paused. Each byte that is appended to it
//              allows two bytes of tail, for kRetention. Chunks mix all logs and leave oldest first, so the tail
//              keeps growing only if half of it is of use. Consumers that keep up need no more memory.
//   misses     A consumer or follower has just missed the tail. That allowance decays.
//
// Invariant: the budget and `extra_bytes` together never exceed StorageSettings::max_tail_bytes, unless the budget does.
// pure
#pragma once

#include <chrono>
#include <cstddef>

#include "storage/journal/journal_memory.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

/// The last time that a consumer had read all of a log.
struct CaughtUp {
    Instant at;
    Offset log_end;

    /// Most of the log's records in memory, [memory_start, end), are newer, and the consumer may still come for them.
    [[nodiscard]] bool is_falling_behind(Offset memory_start, Offset end, Instant now) const;
};

class TailPolicy {
public:
    static constexpr Duration kRetention = std::chrono::seconds(30);
    /// The duration of a small commit.
    static constexpr Duration kSlowDevice = std::chrono::microseconds(750);
    /// A consumer is expected back for this long: the default of max.poll.interval.ms.
    static constexpr Duration kConsumerTimeout = std::chrono::minutes(5);
    /// Smaller batches do not count, because their entries in the LogTail would add much to their size.
    static constexpr size_t kMinBatchBytes = 4096;

    explicit TailPolicy(const StorageSettings& settings) : settings_(settings) {}

    /// A batch of a log whose consumers are falling behind was placed in `chunk`.
    void note_wanted(Chunk& chunk, size_t batch_bytes);
    void note_evicted(const Chunk& chunk);
    /// A reader missed a tail of `memory_bytes`, which would have to be `factor` times as large to serve it.
    /// The tail grows if the limit allows that much, but for one miss to at most twice its size.
    void note_miss(size_t memory_bytes, double factor);
    /// Called once in each checkpoint interval. `is_idle`: nothing was appended since the last call.
    void decay(bool is_idle);

    /// What the tail may hold beyond the budget while `oldest` is its first chunk.
    [[nodiscard]] size_t extra_bytes(const Chunk& oldest, Instant now) const;

private:
    const StorageSettings& settings_;
    /// The sum of Chunk::wanted_bytes.
    size_t wanted_bytes_ = 0;
    size_t missed_bytes_ = 0;
    Duration idle_time_{};
};

}  // namespace ottla::storage

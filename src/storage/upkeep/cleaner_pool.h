// SPDX-License-Identifier: Apache-2.0
// CleanerPool: what the log cleaners of all shards and directories share: log.cleaner.dedupe.buffer.size and
// log.cleaner.io.max.bytes.per.second. It belongs to one shard, and the others reach it by messages (cleaner_lease.h).
//
// An eighth of the buffer is reserved, in equal parts for each cleaner, so that a log with few keys never waits for
// another shard. The rest is lent (dedupe_ledger.h). The pool only counts; each cleaner allocates its own map.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "ottla/sync.h"
#include "ottla/task.h"
#include "storage/segment/log_config.h"
#include "storage/upkeep/dedupe_ledger.h"

namespace ottla::storage {

inline size_t reserved_dedupe_bytes(const StorageSettings& settings) {
    return settings.faults.cleaner_borrows_all ? 0 : settings.cleaner_map_bytes / 8;
}

inline size_t shared_dedupe_bytes(const StorageSettings& settings) {
    return settings.cleaner_map_bytes - reserved_dedupe_bytes(settings);
}

class CleanerPool {
public:
    enum class Change : uint8_t { grow, request, shrink };

    CleanerPool(Runtime& runtime, const StorageSettings& settings)
        : runtime_(runtime), shard_(runtime.shard()), settings_(settings), changed_(runtime) {}

    /// From any shard.
    [[nodiscard]] ShardIndex shard() const { return shard_; }
    /// Calls that function of the ledger. Returns the loan, once the cleaner does not wait any more.
    Task<size_t> change_loan(std::string cleaner, Change change, size_t bytes);
    /// Counts bytes that were read or written. Returns how long their cleaner has to pause.
    Task<Duration> charge_io(size_t bytes);

private:
    Runtime& runtime_;
    const ShardIndex shard_;
    const StorageSettings& settings_;
    DedupeLedger ledger_;
    Event changed_;
    /// When all bytes so far are paid for at `rate_`.
    Instant paid_at_;
    uint64_t rate_ = 0;
};

}  // namespace ottla::storage

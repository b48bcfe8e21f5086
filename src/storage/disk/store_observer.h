// SPDX-License-Identifier: Apache-2.0
// What the log directories of a shard report: failures, full disks, corruption and maintenance.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "ottla/result.h"
#include "ottla/types.h"
#include "storage/segment/directory_sync.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/producer_budget.h"

namespace ottla::storage {

/// Something in a file that is not what was written there.
struct Damage {
    enum class Kind : uint8_t {
        batch,  ///< records are lost here
        index,  ///< rebuilt from the log
        state,  ///< a snapshot or checkpoint: rebuilt, or done without
        file,   ///< cannot be read at all: gone, not ours to read, on a failing disk
    };
    Kind kind = Kind::batch;
    std::string path;
    uint64_t position = 0;
    /// What it is, and what was done about it.
    std::string what;
};

/// How much of it was found since the start.
struct DamageCounts {
    uint64_t batches = 0;
    uint64_t indexes = 0;
    uint64_t states = 0;
    uint64_t files = 0;
};

/// What a shard sees of its directories; the broker tells the other shards that one went offline.
class StoreObserver : public IndexObserver, public ProducerObserver {
public:
    virtual void directory_failed(const std::string& log_dir, const Error& why) = 0;
    /// Appends are refused with no_space (kafka_storage_error to clients) until there is room again.
    virtual void directory_full(const std::string& /*log_dir*/, const Error& /*why*/) {}
    virtual void directory_has_space(const std::string& /*log_dir*/) {}
    virtual void damage_found(const Damage& /*damage*/) {}
    /// A group of a journal became durable.
    virtual void journal_synced(size_t /*bytes*/, Duration /*took*/) {}
    /// So many bytes of a journal group went to a segment instead.
    virtual void wrote_direct(size_t /*bytes*/) {}
    /// Old segments of a log went; one line for a person.
    virtual void retention_took(const std::string& /*what*/) {}
    /// A timestamp in the future holds up a log's retention; and the number of such logs has changed.
    virtual void retention_blocked(const std::string& /*what*/) {}
    virtual void blocked_logs_changed(int64_t /*delta*/) {}
    /// The cleaner has compacted a log, or has failed to and will retry.
    virtual void log_cleaned(const std::string& /*what*/, uint64_t /*removed_bytes*/) {}
    virtual void cleaning_failed(const std::string& /*what*/) {}
    /// The number of logs whose last cleaning failed has changed by `delta`.
    virtual void uncleanable_logs_changed(int64_t /*delta*/) {}

protected:
    ~StoreObserver() = default;
};

/// One directory as LogDirectory opened it; what a shard needs to begin its journal there.
struct ServedDirectory {
    std::string path;
    Uuid directory_id;
    /// Sums of segments count only in the one they were written in (directory_sums.h).
    Uuid generation_id;
    /// It could not be opened. It is offline for this run, and `directory_id` may be zero.
    std::optional<Error> failure;
    std::shared_ptr<SyncState> sync_state = std::make_shared<SyncState>();
};

}  // namespace ottla::storage

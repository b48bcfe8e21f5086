// SPDX-License-Identifier: Apache-2.0
// What storage/ is told from outside: the topic's settings for one log, and the process's settings
// for a shard's share of storage. The names and defaults are Kafka's; values are checked
// by whoever parsed them. `durability` has no key of its own: relaxed is the broker's setting or an
// explicit flush.messages=9223372036854775807 on the topic. pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include "ottla/test_faults.h"
#include "ottla/types.h"

namespace ottla::storage {

enum class Durability : uint8_t {
    strict,   ///< An acknowledged record survives a power cut (log_ends.h).
    relaxed,  ///< An acknowledged record survives kill -9, but perhaps not a power cut.
};

struct TieringConfig {
    /// Its oldest records may be in the remote store only, and the tiering feature applies its retention.
    bool is_enabled = false;
    bool is_copy_disabled = false;
    bool deletes_on_disable = false;
    /// -1: no limit.
    int64_t local_retention_ms = -1;
    int64_t local_retention_bytes = -1;
    /// A segment is copied once it has reached one of the two. -1: not by this one.
    int64_t copy_lag_ms = 0;
    int64_t copy_lag_bytes = -1;
};

struct LogConfig {
    int64_t segment_bytes = 1024LL * 1024 * 1024;
    int64_t segment_ms = 7LL * 24 * 60 * 60 * 1000;
    int64_t segment_jitter_ms = 0;
    int64_t segment_index_bytes = 10LL * 1024 * 1024;
    int64_t index_interval_bytes = 4096;
    int64_t producer_id_expiration_ms = 24LL * 60 * 60 * 1000;
    bool preallocate = false;

    // cleanup.policy; neither is legal too (KIP-1161) and keeps everything.
    bool deletes = true;
    bool compacts = false;
    /// -1: no limit.
    int64_t retention_ms = 7LL * 24 * 60 * 60 * 1000;
    int64_t retention_bytes = -1;
    /// Of tombstones and transaction markers, from when a cleaning first saw that they may go.
    int64_t delete_retention_ms = 24LL * 60 * 60 * 1000;
    int64_t min_compaction_lag_ms = 0;
    int64_t max_compaction_lag_ms = std::numeric_limits<int64_t>::max();
    /// min.cleanable.dirty.ratio, in millionths.
    int64_t min_cleanable_dirty_millionths = 500'000;
    Durability durability = Durability::strict;
    TieringConfig tiering{};
};

struct StorageSettings {
    /// Journal chunks of this shard: the hot tail. Appends are pushed back when it is full of
    /// unflushed bytes.
    size_t chunk_budget_bytes = 32UZ * 1024 * 1024;
    size_t chunk_bytes = 1024UZ * 1024;
    /// A fixed commit window (commit_planner.h). Nothing: it follows the disk, from a quarter of a chunk to a whole one.
    std::optional<size_t> commit_window_bytes;
    /// A log with so many bytes in one journal group writes them to its segment instead (direct_writer.h).
    /// Nothing: never.
    std::optional<size_t> direct_write_min_bytes;
    /// That happens only under a backlog, and the size rises if the device is short of operations (commit_planner.h).
    bool follows_device = false;
    /// Shards share their commits only on a device that is slower than this, and if a commit would have so many
    /// appends on average (commit_planner.h).
    Duration shared_commit_min_latency = std::chrono::microseconds(500);
    double shared_commit_min_appends = 1;
    size_t shared_commit_file_bytes = 8UZ * 1024 * 1024;
    /// The most that a busy log reserves ahead of its direct writes.
    uint64_t direct_reserve_bytes = 16ULL * 1024 * 1024;
    /// For records that consumers are about to fetch from the disk (read_cache.h).
    size_t read_ahead_bytes = 0;
    /// Buffers of the segment reads that are in progress in one log directory. Further reads wait.
    size_t cold_read_bytes = 32UZ * 1024 * 1024;
    /// Trusted records of this size or more are sent from the page cache (mapped_read.h).
    size_t send_file_min_bytes = 64UZ * 1024;
    /// The first journal file is small, so that a first start is instant; multiples of 4 KiB.
    uint64_t journal_first_file_bytes = 4ULL * 1024 * 1024;
    uint64_t journal_file_bytes = 32ULL * 1024 * 1024;
    /// Replay is bounded by it: at 75 % checkpoints hurry, at 100 % appends are pushed back.
    uint64_t journal_limit_bytes = 128ULL * 1024 * 1024;
    /// False: the journal goes round in three or four files of the first size (journal_sizes.h).
    bool journal_grows = true;
    /// A start keeps so much of the journals in memory between finding and applying it, or what the
    /// chunks of all shards may take if that is more.
    size_t replay_bytes = 0;
    Duration checkpoint_interval = std::chrono::seconds(5);
    /// Removed records leave the journal's files within about eight times this (journal_eraser.h).
    Duration erase_interval = std::chrono::seconds(30);
    /// A flush waits this long for more bytes of a log, unless room runs short: one write of a
    /// second's bytes costs as much as one of 20 ms. Readers and replay do not mind (memory, checkpoints).
    Duration flush_delay = std::chrono::seconds(1);
    /// Flushes of different logs that may be on their way at once.
    size_t flush_lanes = 4;
    size_t flush_piece_bytes = 1024UZ * 1024;
    /// More dirty files than this are synced by one sync_all of the directory.
    size_t sync_all_above = 64;
    /// Segment files that stay open, of one log directory (open_files.h).
    size_t open_files = 512;
    /// Indexes of closed segments that stay in memory (index_cache.h).
    size_t index_cache_bytes = 8UZ * 1024 * 1024;
    /// The state of idempotent producers in all logs of the shard (producer_budget.h).
    size_t producer_state_bytes = std::numeric_limits<size_t>::max();
    /// A log with more producers has them in snapshot files, so that catalogues stay short.
    size_t catalogue_max_producers = 400;
    /// Such a log gets a new snapshot when it has grown by this many bytes for each of its producers.
    uint64_t snapshot_bytes_per_producer = 2048;
    /// log.retention.check.interval.ms.
    Duration retention_check_interval = std::chrono::minutes(5);
    /// log.cleaner.enable, .backoff.ms, .dedupe.buffer.size, .io.buffer.size, .io.max.bytes.per.second.
    /// The dedupe buffer and the rate are those of the whole node (cleaner_pool.h).
    bool cleaner_enabled = true;
    Duration cleaner_backoff = std::chrono::seconds(15);
    size_t cleaner_map_bytes = 128UZ * 1024 * 1024;
    size_t cleaner_io_bytes = 512UZ * 1024;
    uint64_t cleaner_bytes_per_second = std::numeric_limits<uint64_t>::max();
    /// A cleaning that makes no progress for this long loses the memory that it has borrowed.
    Duration cleaner_stall_timeout = std::chrono::minutes(2);
    /// ottla.scrub.bytes.per.second (this shard's share; 0: never), .interval.ms.
    uint64_t scrub_bytes_per_second = 8ULL * 1024 * 1024;
    Duration scrub_interval = std::chrono::hours(7 * 24);
    /// Appends leave this much of the disk free (disk_room.h).
    std::optional<uint64_t> disk_reserve_bytes;
    /// How often free space is looked at while appends come, and a full disk is tried again.
    Duration disk_interval = std::chrono::milliseconds(500);
    /// The log directories whose files take memory, with what one journal may take there (journal_sizes.h).
    std::map<std::string, uint64_t> journal_memory_bytes;
    /// Of this process; they write to the same disks.
    uint32_t shards = 1;
    TestFaults faults;
};

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "config/storage_settings.h"

#include <algorithm>
#include <charconv>
#include <limits>

#include "base/interval.h"
#include "base/settings/logs.h"
#include "config/descriptors.h"
#include "ottla/file.h"

namespace ottla::broker {
namespace {

/// On a cloud volume, writing this much twice costs about one operation.
constexpr size_t kMinRunBytes = 24UZ * 1024;
constexpr size_t kMaxFlushLanes = 16;

/// A decimal of Kafka's, "1.7976931348623157E308" for no limit. Kafka's cleaner does not pause for a negative one either.
uint64_t bytes_per_second(const std::string& text) {
    double value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value);
    constexpr double kMost = 1e18;
    const bool is_limit = value >= 0 && value < kMost;
    return is_limit ? static_cast<uint64_t>(std::max(value, 1.0))
                    : std::numeric_limits<uint64_t>::max();
}

}  // namespace

storage::StorageSettings storage_settings(const Settings& settings, const NodeFacts& facts) {
    storage::StorageSettings storage;
    storage.faults = facts.faults;
    storage.cleaner_enabled = settings.flag(setting::kLogCleanerEnable);
    storage.cleaner_backoff = interval_of(settings.number(setting::kLogCleanerBackoffMs));
    storage.cleaner_map_bytes = static_cast<size_t>(
        std::max<int64_t>(settings.number(setting::kLogCleanerDedupeBufferSize), 1 << 20));
    storage.cleaner_io_bytes = static_cast<size_t>(
        std::max<int64_t>(settings.number(setting::kLogCleanerIoBufferSize), 64 * 1024));
    storage.cleaner_bytes_per_second =
        bytes_per_second(settings.text(setting::kLogCleanerIoMaxBytesPerSecond));
    storage.retention_check_interval =
        interval_of(settings.number(setting::kLogRetentionCheckIntervalMs));
    const auto scrub = static_cast<uint64_t>(settings.number(setting::kOttlaScrubBytesPerSecond));
    storage.scrub_bytes_per_second = scrub == 0 ? 0 : scrub / facts.shard_count + 1;
    storage.scrub_interval = interval_of(settings.number(setting::kOttlaScrubIntervalMs));
    storage.shards = facts.shard_count;
    const int64_t reserve = settings.number(setting::kOttlaDiskReserveBytes);
    if (reserve >= 0) storage.disk_reserve_bytes = static_cast<uint64_t>(reserve);
    storage.open_files = share_descriptors(settings, facts.shard_count).segments;
    storage.index_cache_bytes = facts.memory.index_cache_bytes;
    storage.producer_state_bytes = facts.memory.producer_state_bytes;
    if (facts.memory.uses_huge_pages) storage.chunk_bytes = kHugePageBytes;
    // A shard has the following once for each log directory.
    const size_t directories = log_directory_count(settings);
    storage.chunk_budget_bytes =
        std::min(facts.memory.hot_tail_bytes,
                 std::max(facts.memory.max_tail_bytes / directories, 2 * storage.chunk_bytes));
    storage.read_ahead_bytes = facts.memory.read_ahead_bytes / directories;
    storage.cold_read_bytes = facts.memory.client_bytes / 2 / directories;
    const int64_t direct_min = settings.number(setting::kOttlaDirectWriteMinBytes);
    if (direct_min > 0) storage.direct_write_min_bytes = static_cast<size_t>(direct_min);
    storage.follows_device = !settings.is_set(setting::kOttlaDirectWriteMinBytes);
    if (storage.follows_device) storage.direct_write_min_bytes = kMinRunBytes;
    // With fewer, the commits of the shards seldom meet.
    storage.shared_commit_min_appends = 2;
    // Each holds a descriptor, and may hold a copy of a piece.
    storage.flush_lanes =
        std::clamp(std::min(storage.open_files / 8, storage.chunk_budget_bytes / kHugePageBytes),
                   storage.flush_lanes, kMaxFlushLanes);
    const int64_t window = settings.number(setting::kOttlaCommitWindowBytes);
    if (window > 0) storage.commit_window_bytes = static_cast<size_t>(window);
    storage.journal_file_bytes = facts.memory.journal_file_bytes;
    storage.journal_memory_bytes = facts.memory.journal_memory_bytes;
    storage.replay_bytes = facts.memory.replay_bytes;
    storage.cleaner_map_bytes =
        std::min(storage.cleaner_map_bytes, facts.memory.cleaner_map_bytes * facts.shard_count);
    return storage;
}

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
// LogReader: every read of one log that may need its segments: records, aborted transactions, and the search by time. It
// owns what is known about corrupt ranges. It sees the log through a LogView, and the bytes through SegmentSources.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "storage/read/read_cache.h"
#include "storage/read/read_context.h"
#include "storage/segment/abort_bounds.h"
#include "storage/segment/segment_scan.h"

namespace ottla::storage {

/// The first record of `batch` at or after `at` whose offset is not below `log_start`.
Result<std::optional<TimestampedOffset>> first_record_at(const BatchView& batch,
                                                         WallTime at,
                                                         Offset log_start,
                                                         Codecs& codecs);
/// The same for a caller that has decompressed the batch's records into `plain`.
Result<std::optional<TimestampedOffset>> first_record_at(const BatchView& batch,
                                                         std::span<const std::byte> plain,
                                                         WallTime at,
                                                         Offset log_start);

/// What the readers of all logs in one directory share.
struct ReadCaches {
    explicit ReadCaches(DirectoryContext& directory)
        : read_cache(directory),
          buffers(directory.runtime(), static_cast<int64_t>(directory.settings().cold_read_bytes)) {
    }

    ReadCache read_cache;
    RecentReads recent_reads;
    Budget buffers;
};

class LogReader {
public:
    /// Reads hold a pass of `users`, for which the deletion of the log waits.
    LogReader(DirectoryContext& directory,
              ReadCaches& caches,
              const LogView& view,
              IndexLoader& indexes,
              Gate& users);
    LogReader(const LogReader&) = delete;
    LogReader& operator=(const LogReader&) = delete;

    /// `is_fetch`: the read goes through the ReadCache.
    Task<Result<LogSlice>> read_cold(Wanted wanted, bool is_fetch);
    void prefetch(const Wanted& wanted);
    /// Visits the batches that end in (from, end], in segments and in memory, and passes over corrupt ones.
    Task<Status> visit_batches(Offset from, Offset end, BatchVisitor& visitor);
    [[nodiscard]] SoundWalk walk(SealedSegment segment,
                                 size_t piece_bytes = SoundWalk::kWalkPiece) {
        return {log_.view, damage_, std::move(segment), piece_bytes};
    }

    /// Those that overlap [from, to), ordered by first offset.
    Task<Result<std::vector<AbortedTransaction>>> aborted_transactions(Offset from, Offset to);
    /// The first record whose timestamp is at least `at`.
    Task<Result<std::optional<TimestampedOffset>>> offset_for_timestamp(WallTime at);
    Task<Result<std::optional<TimestampedOffset>>> max_timestamp();

    [[nodiscard]] LogDamage& damage() { return damage_; }
    [[nodiscard]] const ReadCache& cache() const { return read_cache_; }
    [[nodiscard]] const ReadContext& context() const { return log_; }

private:
    /// They hold for that segment while its indexes have that version.
    struct KnownBounds {
        std::weak_ptr<const SegmentSource> segment;
        uint64_t version = 0;
        AbortBounds bounds;
    };

    [[nodiscard]] std::optional<AbortBounds> known_bounds(const SourcePtr& segment) const;
    /// Its indexes are loaded.
    void remember_bounds(const SourcePtr& segment);
    Task<Result<LogSlice>> read_any(Offset from);
    Task<Result<Offset>> search_start(WallTime at, Offset from);

    LogDamage damage_;
    const ReadContext log_;
    ReadCache& read_cache_;
    /// By base offset. At most twice as many as the log has segments with aborts.
    std::map<Offset, KnownBounds> abort_bounds_;
};

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/log_copy.h"

#include <algorithm>
#include <map>

#include "base/growing_buffer.h"
#include "records/batch.h"
#include "records/producer_fields.h"

namespace ottla::remote {

size_t unmerged_extents(std::span<const Extent> extents, size_t large_bytes) {
    constexpr size_t kFanout = 4;
    size_t kept = extents.size();
    uint64_t behind = 0;
    for (size_t i = extents.size(); i-- > 0 && extents[i].size < large_bytes;) {
        if (extents.size() - i > kFanout && extents[i].size * kFanout <= behind) kept = i;
        behind += extents[i].size;
    }
    return kept;
}

bool is_past_compaction_lag(const PartitionBackup& copy, int64_t max_lag_ms, WallTime now) {
    if (copy.extents.empty()) return false;
    // A value that the copy has was removed after its first extent was written.
    const WallTime written = backup_name(copy.extents.front().key).value_or(BackupName()).time;
    return now.value() - written.value() >= max_lag_ms;
}

bool is_oversized(const PartitionBackup& copy, uint64_t log_bytes, size_t large_bytes) {
    constexpr size_t kSpareExtents = 64;
    const uint64_t bytes = copy.content_bytes();
    return bytes > 2 * log_bytes ||
           copy.extents.size() > kSpareExtents + (kSpareExtents * bytes / large_bytes);
}

void rewind_copy(PartitionBackup& copy, const CopiedLog& log, size_t large_bytes, WallTime now) {
    std::vector<Extent>& extents = copy.extents;
    CHECK(log.is_known_intact.size() == extents.size() + 1, "the log was compared with this copy");
    // The cleaner first saw a tombstone behind that end after `written`. The factor allows for the clocks of two leaders.
    const auto has_tombstones = [&](size_t index, WallTime written) {
        return log.is_known_intact[index] ||
               now.value() - written.value() < log.delete_retention_ms / 2;
    };
    const bool can_extend = copy.end > log.start && copy.end <= log.end &&
                            copy.last_epoch == log.epoch_at_copy_end &&
                            has_tombstones(extents.size(), copy.written);
    size_t kept = can_extend ? extents.size() : 0;
    if (kept > 0 && copy.end < log.end)
        kept = 1 + unmerged_extents(std::span(extents).subspan(1), large_bytes);
    while (kept > 0 && kept < extents.size() &&
           !has_tombstones(kept - 1, extents[kept - 1].written))
        ++kept;
    if (can_extend && kept == extents.size()) return;
    extents.resize(kept);
    copy.end = extents.empty() ? log.start : std::max(extents.back().end, log.start);
}

Result<Buffer> committed_batches(const Buffer& batches,
                                 const std::vector<storage::AbortedTransaction>& aborted,
                                 bool keeps_producers) {
    std::map<std::pair<ProducerId, Offset>, Offset> starts;
    for (const storage::AbortedTransaction& one : aborted)
        starts[{one.producer, one.last}] = one.first;
    GrowingBuffer out(batches.size());
    BatchCursor cursor(batches.span(), BatchCursor::Crc::check);
    while (cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        const auto next = starts.lower_bound({batch.producer_id(), batch.base_offset()});
        const bool is_aborted = batch.is_transactional() && next != starts.end() &&
                                next->first.first == batch.producer_id() &&
                                next->second <= batch.last_offset();
        if (is_aborted || batch.is_control() || batch.record_count() == 0) continue;
        out.append(batch.bytes());
        if (batch.has_producer() && !keeps_producers)
            remove_producer({out.data() + out.size() - batch.size(), batch.size()});
    }
    if (cursor.next() != BatchStep::end)
        return fail(ErrorCode::corrupt, "the log has a corrupt batch");
    return out.size() == batches.size() ? out.take() : Buffer::copy_of(out.span());
}

}  // namespace ottla::remote

// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_search.h"

#include <optional>
#include <vector>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"

namespace ottla::storage {
namespace {

constexpr size_t kScanBytes = 1024UZ * 1024;
/// From an index entry on the batch that is looked for is near.
constexpr size_t kSearchBytes = 64UZ * 1024;

BatchPlace place_of(const LogParts& log, const TailBatch& batch) {
    return {log.segments[log.segments.index_of(batch.segment_base)], batch.position, batch.base};
}

/// In the file of `segment`, from `entry` of its index on; nothing if it has none.
Task<Result<std::optional<BatchPlace>>> locate_in(LogParts& log,
                                                  std::shared_ptr<Segment> segment,
                                                  OffsetIndex::Entry entry,
                                                  Offset offset) {
    if (!log.segments.holds(*segment)) co_return std::nullopt;  // Retention was quicker.
    const Offset limit = log.limit_of(log.segments.index_of(segment->base()));
    SoundWalk walk(log, segment, log.readable_end(*segment), limit, kSearchBytes);
    walk.begin_at(entry);
    for (;;) {
        const Offset floor = walk.offset();
        CO_TRY(const Buffer bytes, co_await walk.next());
        BatchCursor cursor(bytes.span());
        BatchStep step = cursor.next();
        // Where in damaged bytes the offset would be nobody knows: all of them go.
        const bool hurt = step != BatchStep::batch || offset < cursor.batch().base_offset();
        if (walk.hole() && hurt) co_return BatchPlace{segment, *walk.hole(), floor};
        if (bytes.empty()) co_return std::nullopt;
        for (; step == BatchStep::batch; step = cursor.next()) {
            const BatchView& batch = cursor.batch();
            if (batch.last_offset() < offset) continue;
            co_return BatchPlace{segment, walk.position() + cursor.position(), batch.base_offset()};
        }
    }
}

}  // namespace

Task<Result<BatchPlace>> locate(LogParts& log, Offset offset) {
    const LogTail& tail = log.flush.tail();
    if (!tail.empty() && offset >= tail.front().base) {
        co_return place_of(log, tail.at(tail.find(offset)));
    }
    // A copy: retention may take segments away meanwhile.
    const std::vector<std::shared_ptr<Segment>> held = log.segments.from(offset);
    for (const std::shared_ptr<Segment>& segment : held) {
        // From the first unflushed batch on all is in memory, and perhaps no file is there; of that
        // batch a part may be written, as far as its blocks go.
        const TailBatch* const unwritten = log.flush.next();
        const bool flushed = unwritten == nullptr || segment->base() <= unwritten->segment_base;
        if (!flushed || log.readable_end(*segment) == 0) continue;
        OffsetIndex::Entry from{segment->base(), 0};
        if (segment == held.front()) {
            CO_TRY(from, co_await log.indexes.search_start(segment, offset));
        }
        CO_TRY(const std::optional<BatchPlace> found,
               co_await locate_in(log, segment, from, offset));
        if (found) co_return *found;
    }
    // The cleaner left none in the files; perhaps one is only in memory yet.
    const uint64_t number = tail.find(offset);
    if (number == tail.end()) {
        co_return BatchPlace{log.segments.back(), log.segments.active().size(), log.ends.end()};
    }
    co_return place_of(log, tail.at(number));
}

Task<Result<LogSlice>> read_any(LogParts& log, Offset from) {
    auto warm = log.self->read(from, kScanBytes, log.ends.end(), true);
    if (warm || warm.error().code != ErrorCode::would_block) co_return warm;
    co_return co_await log.self->read_cold(from, kScanBytes, log.ends.end(), true);
}

Task<Status> visit_batches(LogParts& log, Offset from, Offset end, BatchVisitor& visitor) {
    while (from < end) {
        const auto slice = co_await read_any(log, from);
        const bool damaged = !slice && slice.error().code == ErrorCode::corrupt;
        if (damaged && log.damage.behind(from) > from) {
            from = log.damage.behind(from);
            continue;
        }
        if (!slice) co_return std::unexpected(slice.error());
        if (slice->bytes.empty()) co_return Status();
        for (const Buffer& piece : slice->bytes.pieces()) {
            BatchCursor cursor(piece.span());
            while (cursor.next() == BatchStep::batch) visitor.visit(cursor.batch(), 0);
        }
        from = slice->next;
        if (from < end) co_await log.home.runtime().yield();  // Reads from memory never wait.
    }
    co_return Status();
}

}  // namespace ottla::storage

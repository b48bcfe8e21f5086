// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_search.h"

#include <optional>
#include <vector>

namespace ottla::storage {
namespace {

/// From an index entry on the batch that is looked for is near.
constexpr size_t kSearchBytes = 64UZ * 1024;

BatchPlace place_of(const LogInstance& log, const TailBatch& batch) {
    return {log.state().segments()[log.state().segments().index_of(batch.segment_base)],
            batch.position, batch.base};
}

/// In the file of `segment`, from `entry` of its index on; nothing if it has none.
Task<Result<std::optional<BatchPlace>>> locate_in(LogInstance& log,
                                                  std::shared_ptr<Segment> segment,
                                                  OffsetIndex::Entry entry,
                                                  Offset offset) {
    if (!log.state().segments().holds(*segment)) co_return std::nullopt;  // Retention was quicker.
    const size_t index = log.view().index_of(segment->base());
    SoundWalk walk = log.reader().walk(log.view().segment(index), kSearchBytes);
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

Task<Result<BatchPlace>> locate(LogInstance& log, Offset offset) {
    const LogTail& tail = log.state().flush().tail();
    if (!tail.empty() && offset >= tail.front().base) {
        co_return place_of(log, tail.at(tail.find(offset)));
    }
    // A copy: retention may take segments away meanwhile.
    const std::vector<std::shared_ptr<Segment>> held = log.state().segments().from(offset);
    for (const std::shared_ptr<Segment>& segment : held) {
        // From the first unflushed batch on all is in memory, and perhaps no file is there; of that
        // batch a part may be written, as far as its blocks go.
        const TailBatch* const unwritten = log.state().flush().next();
        const bool flushed = unwritten == nullptr || segment->base() <= unwritten->segment_base;
        if (!flushed || log.state().flush().readable_end(segment->base(), segment->size()) == 0)
            continue;
        OffsetIndex::Entry from{segment->base(), 0};
        if (segment == held.front()) {
            CO_TRY(from, co_await log.indexes().search_start(segment, offset));
        }
        CO_TRY(const std::optional<BatchPlace> found,
               co_await locate_in(log, segment, from, offset));
        if (found) co_return *found;
    }
    // The cleaner left none in the files; perhaps one is only in memory yet.
    const uint64_t number = tail.find(offset);
    if (number == tail.end()) {
        co_return BatchPlace{log.state().segments().back(), log.state().segments().active().size(),
                             log.state().ends().end()};
    }
    co_return place_of(log, tail.at(number));
}

}  // namespace ottla::storage

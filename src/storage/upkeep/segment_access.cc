// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/segment_access.h"

#include <memory>
#include <utility>

#include "storage/log/log_instance.h"
#include "storage/log/producer_recovery.h"

namespace ottla::storage {

namespace {

std::unexpected<Error> segments_changed(const LogState& log) {
    return fail(ErrorCode::would_block, "the segments of " + log.identity().path + " have changed");
}

Result<SealedSegment> find_closed(const LogState& log, const ClosedSegment& wanted) {
    TRY_STATUS(log.usable());
    SealedSegment found = log.flushed_part(log.segments().index_of(wanted.base));
    if (found.base() != wanted.base || found.limit() != wanted.end ||
        found.size() != wanted.bytes || wanted.end <= log.ends().start())
        return segments_changed(log);
    return found;
}

}  // namespace

Task<Result<std::vector<SegmentFacts>>> list_segments(LogInstance& log) {
    const Gate::Pass pass = log.users().enter();
    std::vector<SegmentFacts> segments;
    const uint64_t generation = log.state().segments().generation();
    // A copy: segments come and go while a file's time is asked for.
    const std::vector<std::shared_ptr<Segment>> held = log.state().segments().all();
    for (const auto& segment : held) {
        SegmentFacts info{segment->base(), segment->size(), segment->extent().max_timestamp};
        if (info.bytes > 0 && info.largest_timestamp < WallTime{0}) {
            const Result<FileStatus> file =
                co_await log.directory().files().status(segment->log_path());
            info.largest_timestamp = file ? file->modified : log.directory().runtime().wall_time();
        }
        segments.push_back(info);
    }
    CO_TRY_STATUS(log.state().usable());
    if (generation != log.state().segments().generation()) co_return segments_changed(log.state());
    co_return segments;
}

Task<Result<std::vector<SegmentFacts>>> list_segments(Log& log) {
    co_return co_await list_segments(log.instance());
}

std::optional<WallTime> first_active_timestamp(Log& log) {
    const auto first = log.instance().state().segments().all().back()->extent().first_timestamp;
    return first >= WallTime{0} ? first : std::nullopt;
}

Task<Result<SegmentSideFiles>> read_side_files(Log& log, ClosedSegment segment) {
    LogInstance& instance = log.instance();
    const LogState& state = instance.state();
    const Gate::Pass pass = instance.users().enter();
    CO_TRY(const SealedSegment sealed, find_closed(state, segment));
    const Result<Buffer> snapshot =
        co_await producer_snapshot_at(state, instance.reader(), segment.end);
    const Result<IndexPin> indexes = co_await instance.indexes().ensure(sealed.source());
    CO_TRY_STATUS(find_closed(state, segment));
    if (!snapshot) co_return std::unexpected(snapshot.error());
    if (!indexes) co_return std::unexpected(indexes.error());
    // The final entry is added when the files are written, which may be later.
    TimeIndex times = indexes->times();
    const auto& extent = state.segments()[state.segments().index_of(segment.base)]->extent();
    times.maybe_append(extent.max_timestamp, extent.offset_of_max_timestamp);
    co_return SegmentSideFiles{
        {indexes->offsets().bytes(), times.bytes(), indexes->transactions().bytes(), segment.bytes},
        *snapshot};
}

Task<Result<LogSlice>> read_closed_segment(Log& log,
                                           ClosedSegment segment,
                                           uint64_t position,
                                           Offset floor) {
    CHECK(position < segment.bytes, "a read begins inside its segment");
    LogInstance& instance = log.instance();
    const Gate::Pass pass = instance.users().enter();
    CO_TRY(const SealedSegment sealed, find_closed(instance.state(), segment));
    SoundWalk walk = instance.reader().walk(sealed);
    walk.continue_at(position, floor);
    Result<Buffer> bytes = co_await walk.next();
    CO_TRY_STATUS(find_closed(instance.state(), segment));
    if (!bytes) co_return std::unexpected(bytes.error());
    if (walk.met_damage() || bytes->empty())
        co_return fail(ErrorCode::corrupt, sealed.log_path() + " is corrupt and is not uploaded");
    co_return LogSlice{*std::move(bytes), walk.offset()};
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_indexes.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/log/producer_recovery.h"
#include "storage/read/cold_read.h"
#include "storage/segment/piece_check.h"
#include "storage/state/log_sums.h"
#include "storage/state/producer_batches.h"

namespace ottla::storage {
namespace {

/// Notes in `scratch` what a segment's indexes should say.
class IndexBuilder {
public:
    IndexBuilder(ActiveSegment& scratch, ProducerState state)
        : scratch_(scratch), state_(std::move(state)) {}
    void note(std::span<const std::byte> bytes, uint64_t position) {
        BatchCursor cursor(bytes);
        while (cursor.next() == BatchStep::batch) {
            scratch_.note_found(cursor.batch(), position + cursor.position());
            apply_batch(state_, cursor.batch(), scratch_.indexes());
        }
    }

private:
    ActiveSegment& scratch_;
    ProducerState state_;
};

std::shared_ptr<Segment> as_local(SourcePtr source) {
    std::shared_ptr<Segment> segment = std::dynamic_pointer_cast<Segment>(std::move(source));
    CHECK(segment != nullptr, "a LogView has only local segments");
    return segment;
}

}  // namespace

LogIndexes::LogIndexes(LogFiles& files, LogReader& reader)
    : log_(files.state()),
      files_(files),
      reader_(reader),
      rebuilding_ended_(log_.directory().runtime()) {}

Task<Result<IndexPin>> LogIndexes::ensure(SourcePtr source) {
    const std::shared_ptr<Segment> segment = as_local(std::move(source));
    IndexPin pin(segment);
    const Offset base = segment->base();
    while (!segment->indexes().is_loaded()) {
        if (log_.is_deleted()) co_return std::unexpected(log_.usable().error());
        if (!log_.segments().holds(*segment)) {
            co_return fail(ErrorCode::offset_out_of_range,
                           fmt::format("{} was deleted in the meantime", segment->log_path()));
        }
        if (rebuilding_.contains(base)) {
            CO_TRY_STATUS(co_await rebuilding_ended_.wait());
            continue;
        }
        // What else could tell a wrong time, or a transaction that is somebody else's?
        const auto sums = co_await load_sums(log_, segment);
        Status loaded;
        if (!sums) loaded = std::unexpected(sums.error());
        if (sums) loaded = co_await segment->load_indexes(*sums);
        // Its files may have been going already.
        if (loaded || segment->indexes().is_loaded() || !log_.segments().holds(*segment)) continue;
        if (!is_rebuildable(loaded.error())) co_return std::unexpected(loaded.error());
        if (!rebuilding_.insert(base).second) continue;
        log_.directory().report(
            {Damage::Kind::index, segment->log_path(), 0,
             fmt::format(
                 "an index of {} cannot be loaded ({}): rebuilding all indexes of the segment",
                 segment->log_path(), loaded.error().detail)});
        const Status done = co_await rebuild(segment);
        end_rebuilding(base);
        CO_TRY_STATUS(done);
    }
    keep(*segment);
    co_return pin;
}

Task<Status> LogIndexes::ensure_checksums(SourcePtr source) {
    const std::shared_ptr<Segment> segment = as_local(std::move(source));
    if (segment->indexes().checksums_were_sought() || segment == log_.segments().back())
        co_return Status();
    const uint64_t cuts = log_.segments().cuts();
    CO_TRY(auto sums, co_await load_sums(log_, segment));
    // After a truncation the reader starts again, and the sums may be those of a longer segment.
    if (segment->indexes().checksums_were_sought() || cuts != log_.segments().cuts())
        co_return Status();
    // In a log without gaps a batch is known by its neighbours.
    const bool needed = sums && sums->has_gaps;
    segment->indexes().take_checksums(needed ? std::make_shared<const SegmentSums>(*std::move(sums))
                                             : nullptr);
    co_return Status();
}

Task<Status> LogIndexes::save_sums(std::shared_ptr<Segment> segment, SegmentSums sums) {
    const uint64_t cuts = log_.segments().cuts();
    const auto is_current = [&] {
        return log_.segments().holds(*segment) && cuts == log_.segments().cuts();
    };
    CO_TRY_STATUS(co_await files_.queue().take());
    Status done;
    if (log_.usable() && is_current() && segment->size() == sums.log_bytes) {
        done = co_await log_.directory().files().put(sums_path(log_, *segment), sums_bytes(sums));
        if (done && sums.has_gaps && is_current()) {
            segment->indexes().take_checksums(std::make_shared<const SegmentSums>(std::move(sums)));
        }
    }
    files_.queue().give_back();
    co_return done;
}

Task<Status> LogIndexes::drop_sums(std::shared_ptr<Segment> segment) {
    segment->indexes().take_checksums(nullptr);
    CO_TRY_STATUS(co_await files_.queue().take());
    Status done;
    if (log_.usable() && log_.segments().holds(*segment))
        done = co_await remove_file(log_.directory().files(), sums_path(log_, *segment));
    files_.queue().give_back();
    co_return done;
}

void LogIndexes::end_rebuilding(Offset base) {
    rebuilding_.erase(base);
    rebuilding_ended_.notify_all();
}

Task<Result<OffsetIndex::Entry>> LogIndexes::search_start(std::shared_ptr<Segment> segment,
                                                          Offset offset) {
    CO_TRY(const IndexPin pin, co_await ensure(segment));
    const OffsetIndex::Entry entry = pin.offsets().lookup(offset);
    if (!log_.segments().holds(*segment)) co_return entry;  // Retention has deleted it.
    const SealedSegment flushed = log_.flushed_part(log_.segments().index_of(segment->base()));
    CO_TRY(const bool right, co_await leads_right(reader_.context().view, flushed, entry));
    if (right) co_return entry;
    // Bytes that are not synced may have been lost on their way to the disk, which says nothing about the index.
    if (reader_.damage().may_be_lost(entry.offset + 1))
        co_return OffsetIndex::Entry{segment->base(), 0};
    distrust(segment,
             fmt::format("the index points to byte {} for offset {}, but no matching batch is "
                         "there",
                         entry.position, entry.offset.value()));
    // Who cuts the log cuts its index too: the right one.
    while (rebuilding_.contains(segment->base())) {
        CO_TRY_STATUS(co_await rebuilding_ended_.wait());
    }
    co_return OffsetIndex::Entry{segment->base(), 0};
}

void LogIndexes::distrust(SourcePtr source, std::string why) {
    std::shared_ptr<Segment> segment = as_local(std::move(source));
    const Offset base = segment->base();
    // Entered here: a task that has not begun yet must not find them closed behind it.
    Gate::Pass alive = log_.directory().gate().enter();
    Gate::Pass inside = reader_.context().users.enter();
    const bool open = alive && inside && !log_.is_deleted();
    if (!open || !rebuilding_.insert(base).second) return;
    log_.directory().report(
        {Damage::Kind::index, segment->log_path(), 0,
         fmt::format("an index of {} is corrupt ({}): rebuilding all indexes of the segment",
                     segment->log_path(), why)});
    auto building = rebuild_in_background(std::move(segment), std::move(alive), std::move(inside));
    log_.directory().runtime().spawn(std::move(building));
}

/// The passes are held until it is over.
Task<> LogIndexes::rebuild_in_background(std::shared_ptr<Segment> segment,
                                         [[maybe_unused]] Gate::Pass alive,
                                         [[maybe_unused]] Gate::Pass inside) {
    // What fails here is tried again by the next reader that the index leads to the wrong place.
    static_cast<void>(co_await rebuild(segment));
    end_rebuilding(segment->base());
}

Task<Status> LogIndexes::rebuild(std::shared_ptr<Segment> segment) {
    const uint64_t before = log_.segments().generation();
    const size_t index = log_.segments().index_of(segment->base());
    if (log_.segments()[index] != segment) co_return Status();
    const bool closed = index + 1 < log_.segments().size();
    const SegmentLimits limits = segment_limits(log_.config());
    SegmentIndexes rebuilt(segment->base(), limits.index_bytes);
    ActiveSegment scratch(rebuilt, limits, WallTime{0});
    const SealedSegment flushed = log_.flushed_part(index);
    SoundWalk walk = reader_.walk(flushed);
    CO_TRY(ProducerState state, co_await producers_at(log_, reader_, segment->base()));
    IndexBuilder builder(scratch, std::move(state));
    for (;;) {
        auto piece = co_await walk.next();
        if (log_.segments().generation() != before) co_return Status();
        CO_TRY(const Buffer bytes, std::move(piece));
        if (bytes.empty()) break;
        builder.note(bytes.span(), walk.position());
        co_await log_.directory().runtime().yield();
        CO_TRY_STATUS(log_.usable());
    }
    CO_TRY_STATUS(co_await files_.queue().take());
    Status done = log_.usable();
    if (done && log_.segments().generation() == before) {
        segment->adopt_indexes(scratch, flushed.size(), walk.offset(), closed);
        log_.segments().note_rebuilt_indexes();
        if (closed) done = co_await segment->write_indexes();
        if (closed && done) done = co_await renew_sums(log_, segment);
        files_.folder().names_changed();
        if (!log_.is_loading()) files_.folder().request_sync();
    }
    files_.queue().give_back();
    co_return done;
}

}  // namespace ottla::storage

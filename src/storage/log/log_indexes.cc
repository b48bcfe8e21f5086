// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_indexes.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/directory/shard_directory.h"
#include "storage/load/log_load.h"
#include "storage/log/log_parts.h"
#include "storage/log/producer_recovery.h"
#include "storage/segment/piece_check.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

/// Notes in `scratch` what a segment's indexes should say.
class IndexBuilder {
public:
    IndexBuilder(Segment& scratch, ProducerState state)
        : scratch_(scratch), state_(std::move(state)) {}
    void note(std::span<const std::byte> bytes, uint64_t position) {
        BatchCursor cursor(bytes);
        while (cursor.next() == BatchStep::batch) {
            scratch_.note_found(cursor.batch(), position + cursor.position());
            feed_segment(state_, cursor.batch(), scratch_);
        }
    }

private:
    Segment& scratch_;
    ProducerState state_;
};

}  // namespace

LogIndexes::LogIndexes(LogParts& log) : log_(log), rebuilding_ended_(log.home.runtime()) {}

Task<Result<IndexPin>> LogIndexes::ensure(std::shared_ptr<Segment> segment) {
    IndexPin pin(segment);
    const Offset base = segment->base();
    while (!segment->indexes().is_loaded()) {
        if (log_.deleted) co_return std::unexpected(log_.usable().error());
        if (!log_.segments.holds(*segment)) {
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
        if (loaded || segment->indexes().is_loaded() || !log_.segments.holds(*segment)) continue;
        if (!is_rebuildable(loaded.error())) co_return std::unexpected(loaded.error());
        if (!rebuilding_.insert(base).second) continue;
        log_.home.report(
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

void LogIndexes::end_rebuilding(Offset base) {
    rebuilding_.erase(base);
    rebuilding_ended_.notify_all();
}

void LogIndexes::keep(Segment& segment) const {
    // The last one grows. One that a log does not hold any more has no files to load them from.
    const bool closed = log_.segments.holds(segment) && &segment != log_.segments.back().get();
    if (closed) log_.home.index_cache().keep(segment);
}

Task<Result<OffsetIndex::Entry>> LogIndexes::search_start(std::shared_ptr<Segment> segment,
                                                          Offset offset) {
    CO_TRY(const IndexPin pin, co_await ensure(segment));
    const OffsetIndex::Entry entry = pin.offsets().lookup(offset);
    CO_TRY(const bool right, co_await leads_right(segment, entry));
    if (right) co_return entry;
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

Task<Result<bool>> LogIndexes::leads_right(std::shared_ptr<Segment> segment,
                                           OffsetIndex::Entry entry) {
    if (entry.position == 0) co_return true;
    PieceRules rules;
    rules.floor = segment->base();
    rules.limit = log_.limit_of(log_.segments.index_of(segment->base()));
    rules.epochs = log_.epochs.certain();
    rules.landmark = {0, entry.offset};
    const uint64_t end = log_.readable_end(*segment);
    if (entry.position >= end) co_return false;
    rules.room = end - entry.position;
    size_t length = std::min<uint64_t>(kBatchHeaderBytes, rules.room);
    CO_TRY(const Buffer head, co_await segment->read(entry.position, length));
    const PieceVerdict seen = check_piece(head.span(), rules);
    if (seen.damage || !seen.cut_last || *seen.cut_last > entry.offset) co_return seen.led_right;
    length = std::min<uint64_t>(seen.needed, rules.room);
    CO_TRY(const Buffer bytes, co_await segment->read(entry.position, length));
    co_return check_piece(bytes.span(), rules).led_right;
}

void LogIndexes::distrust(std::shared_ptr<Segment> segment, std::string why) {
    const Offset base = segment->base();
    // Entered here: a task that has not begun yet must not find them closed behind it.
    Gate::Pass alive = log_.home.gate().enter();
    Gate::Pass inside = log_.users.enter();
    const bool open = alive && inside && !log_.deleted;
    if (!open || !rebuilding_.insert(base).second) return;
    log_.home.report(
        {Damage::Kind::index, segment->log_path(), 0,
         fmt::format("an index of {} is corrupt ({}): rebuilding all indexes of the segment",
                     segment->log_path(), why)});
    auto building = rebuild_in_background(std::move(segment), std::move(alive), std::move(inside));
    log_.home.runtime().spawn(std::move(building));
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
    const uint64_t before = log_.segments.generation();
    const uint64_t end = log_.readable_end(*segment);
    const size_t index = log_.segments.index_of(segment->base());
    if (log_.segments[index] != segment) co_return Status();
    const bool closed = index + 1 < log_.segments.size();
    Segment scratch(log_.home.files(), log_.identity.path, segment->base(), log_.limits(),
                    WallTime{0});
    SoundWalk walk(log_, segment, end, log_.limit_of(index));
    CO_TRY(ProducerState state, co_await producers_at(log_, segment->base()));
    IndexBuilder builder(scratch, std::move(state));
    for (;;) {
        auto piece = co_await walk.next();
        if (log_.segments.generation() != before) co_return Status();
        CO_TRY(const Buffer bytes, std::move(piece));
        if (bytes.empty()) break;
        builder.note(bytes.span(), walk.position());
        co_await log_.home.runtime().yield();
        CO_TRY_STATUS(log_.usable());
    }
    CO_TRY_STATUS(co_await log_.lane.take());
    Status done = log_.usable();
    if (done && log_.segments.generation() == before) {
        segment->adopt_indexes(scratch, end, walk.offset(), closed);
        if (closed) done = co_await segment->write_indexes();
        if (closed && done) done = co_await renew_sums(log_, segment);
        log_.folder.names_changed();
        const bool served = log_.home.find(log_.identity.instance) == &log_;
        if (served) log_.home.checkpointer().note_dirty(log_);
    }
    log_.lane.give_back();
    co_return done;
}

}  // namespace ottla::storage

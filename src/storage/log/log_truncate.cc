// SPDX-License-Identifier: Apache-2.0
// A log loses its end. Memory shows it at once; the files follow in the lane, and producer state is
// made anew.
#include <fmt/format.h>

#include <algorithm>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_search.h"
#include "storage/log/producer_recovery.h"
#include "storage/move/log_move.h"

namespace ottla::storage {

void LogParts::cut(const BatchPlace& place) {
    const Offset boundary = place.base;
    FileEffect effect;
    effect.kind = FileEffect::Kind::truncate;
    effect.segment = place.segment;
    effect.position = place.position;
    for (const TailBatch& batch : flush.truncate(boundary)) release(batch);
    effects.forget_snapshots_above(boundary);
    effect.snapshots = snapshots.truncate(boundary);
    effect.removed = segments.cut_behind(*place.segment);
    for (const auto& segment : effect.removed) segment->file().let_go();
    segments.active().note_truncate(boundary, place.position);
    damage.truncate(place.segment, place.position);
    ends.truncate(boundary);
    cleaning.end = std::min(cleaning.end, ends.end());
    home.journal().lower_marks(identity.instance, ends.end());
    epochs.truncate_end(boundary);
    JournalGroup& group = journal.add(EntryKind::truncate, boundary, segments.active());
    journal.mark(group, ends.end());
    effect.group = &group;
    effects.add(std::move(effect));
    if (move.current != nullptr) move.current->log_was_cut(ends.end());
    // An emptied log goes on in another segment, and this one then lies below its start. The journal
    // has to know that for as long as it knows about the cut.
    if (ends.end() == ends.start() && segments.front()->base() < ends.start()) release_head();
}

Error LogParts::passed_by_start(Offset offset) const {
    return {ErrorCode::offset_out_of_range,
            fmt::format("{}: the log start offset has advanced past {} in the meantime",
                        identity.path, offset.value())};
}

Task<Status> LogParts::truncate(Offset offset) {
    CO_TRY_STATUS(usable());
    epochs.end_begun();  // Another leader says where the log ends.
    if (offset >= ends.end()) co_return Status();
    if (offset < ends.start()) {
        co_return fail(ErrorCode::offset_out_of_range,
                       fmt::format("{}: cannot truncate to offset {}, below the log start offset "
                                   "{}",
                                   identity.path, offset.value(), ends.start().value()));
    }
    auto located = co_await locate(*this, offset);
    // Retention may have taken what was about to be read.
    if (!located && offset < ends.start()) co_return std::unexpected(passed_by_start(offset));
    if (!located) co_return std::unexpected(located.error());
    BatchPlace place = *located;
    if (place.base > offset) {
        // The cleaner left nothing up to there: the log ends where it was told to, in the segment
        // that holds that offset.
        place.base = offset;
        const std::shared_ptr<Segment>& floor = segments[segments.index_of(offset)];
        if (place.segment != floor) place = {floor, floor->size(), offset};
    }
    CO_TRY([[maybe_unused]] const IndexPin pin, co_await indexes.ensure(place.segment));
    CO_TRY_STATUS(usable());
    // Its start may have moved meanwhile: refused then, as if it had done so before.
    const bool passed = offset < ends.start() || !segments.holds(*place.segment);
    if (passed) co_return std::unexpected(passed_by_start(offset));
    cut(place);
    const bool late_flush = home.settings().faults.late_flush_undoes_truncation;
    if (late_flush && flush.is_under_way() && place.segment->file().is_open()) {
        // The planted bug: the file is cut beside a write that is on its way, and not in the lane.
        effects.last().position = UINT64_MAX;
        CO_TRY_STATUS(co_await place.segment->file().truncate(place.position));
    }
    const bool keeps_producers = home.settings().faults.keep_producers_over_truncation;
    Status rebuilt;
    Offset start{0};
    do {
        start = ends.start();
        rebuilt = co_await find_largest_time();
        if (rebuilt && !keeps_producers) rebuilt = co_await rebuild_producers(*this);
        // Retention may take what was about to be read: then from where the log begins now.
    } while (!rebuilt && rebuilt.error().code == ErrorCode::offset_out_of_range &&
             ends.start() != start);
    // Of producers as they were before the cut nobody may make a snapshot.
    const bool disk = !rebuilt && (rebuilt.error().code == ErrorCode::io_error ||
                                   rebuilt.error().code == ErrorCode::kafka_storage_error);
    if (disk) home.fail_with(rebuilt.error());
    co_return rebuilt;
}

namespace {

class LargestTime final : public BatchVisitor {
public:
    void visit(const BatchView& batch, uint64_t) override {
        if (batch.max_timestamp() <= time) return;
        time = batch.max_timestamp();
        offset = batch.last_offset();
    }
    WallTime time = kNoTimestamp;
    Offset offset{0};
};

}  // namespace

/// Behind the last entry of the time index a larger one may be left, which only the batches know.
Task<Status> LogParts::find_largest_time() {
    const std::shared_ptr<Segment> last = segments.back();
    const Offset indexed = last->indexes().times().last().offset;
    const Offset from = std::max({indexed, last->base(), ends.start()});
    LargestTime largest;
    CO_TRY_STATUS(co_await visit_batches(*this, from, ends.end(), largest));
    last->note_largest_time(largest.time, largest.offset);
    co_return Status();
}

}  // namespace ottla::storage

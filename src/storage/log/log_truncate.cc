// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_truncate.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "storage/log/log_search.h"
#include "storage/log/producer_recovery.h"

namespace ottla::storage {

namespace {

Error passed_by_start(const LogState& log, Offset offset) {
    return {ErrorCode::offset_out_of_range,
            fmt::format("{}: the log start offset has advanced past {} in the meantime",
                        log.identity().path, offset.value())};
}

class LargestTime final : public BatchVisitor {
public:
    void visit(const BatchView& batch, uint64_t) override {
        if (batch.max_timestamp() > entry.timestamp)
            entry = {batch.max_timestamp(), batch.last_offset()};
    }
    TimeIndex::Entry entry;
};

/// Of the batches in front of `place`, in its segment. Behind the last entry of the time index only they know it.
Task<Result<TimeIndex::Entry>> largest_time_before(LogInstance& instance, BatchPlace place) {
    const TimeIndex& times = place.segment->indexes().times();
    size_t kept = times.size();
    while (kept > 0 && times.entry(kept - 1).offset >= place.base) --kept;
    LargestTime largest;
    largest.entry = {kNoTimestamp, place.segment->base()};
    if (kept > 0) largest.entry = times.entry(kept - 1);
    const Offset from = std::max(largest.entry.offset, instance.state().ends().start());
    CO_TRY_STATUS(co_await instance.reader().visit_batches(from, place.base, largest));
    co_return largest.entry;
}

struct CutPoint {
    BatchPlace place;
    /// A cut changes the indexes of its segment.
    IndexPin indexes;
};

/// Its start may have moved meanwhile: refused then, as if it had done so before.
Status check_cut(const LogState& log, Offset offset, const BatchPlace& place) {
    TRY_STATUS(log.usable());
    if (offset >= log.ends().start() && log.segments().holds(*place.segment)) return {};
    return std::unexpected(passed_by_start(log, offset));
}

/// Where a truncation to `offset` ends the log. A caller that suspends calls check_cut again.
Task<Result<CutPoint>> find_cut(LogInstance& instance, Offset offset) {
    const LogState& log = instance.state();
    auto located = co_await locate(instance, offset);
    // Retention may have taken what was about to be read.
    if (!located && offset < log.ends().start())
        co_return std::unexpected(passed_by_start(log, offset));
    if (!located) co_return std::unexpected(located.error());
    BatchPlace place = *located;
    if (place.base > offset) {
        // The cleaner left nothing up to there: the log ends where it was told to, in the segment
        // that holds that offset.
        place.base = offset;
        const std::shared_ptr<Segment>& floor = log.segments()[log.segments().index_of(offset)];
        if (place.segment != floor) place = {floor, floor->size(), offset};
    }
    CO_TRY(IndexPin pin, co_await instance.indexes().ensure(place.segment));
    CO_TRY_STATUS(check_cut(log, offset, place));
    co_return CutPoint{.place = std::move(place), .indexes = std::move(pin)};
}

Task<Result<Truncation>> prepare_truncation(LogInstance& instance, BatchPlace place) {
    const LogState& log = instance.state();
    CO_TRY(const TimeIndex::Entry largest, co_await largest_time_before(instance, place));
    if (log.directory().settings().faults.planted("keep-producers-over-truncation"))
        co_return Truncation{std::move(place), log.producers(), largest};
    CO_TRY(ProducerState producers,
           co_await producers_after_truncation(log, instance.reader(), place.base));
    co_return Truncation{std::move(place), std::move(producers), largest};
}

/// offset_out_of_range: retention has deleted what was about to be read.
Task<Status> try_truncate(LogInstance& instance, Offset offset) {
    LogState& log = instance.state();
    CO_TRY(const CutPoint cut, co_await find_cut(instance, offset));
    Result<Truncation> truncation = co_await prepare_truncation(instance, cut.place);
    // A replica that cannot be truncated cannot follow its leader.
    const bool is_of_disk =
        !truncation && (truncation.error().code == ErrorCode::io_error ||
                        truncation.error().code == ErrorCode::kafka_storage_error);
    if (is_of_disk) log.directory().fail_with(truncation.error());
    CO_TRY_STATUS(truncation);
    CO_TRY_STATUS(check_cut(log, offset, cut.place));
    log.truncate(*std::move(truncation));
    const bool late_flush =
        log.directory().settings().faults.planted("late-flush-undoes-truncation");
    if (late_flush && log.flush().is_under_way() && cut.place.segment->file().is_open()) {
        // The planted bug: the file is cut beside a write that is on its way, and not in the lane.
        log.effects().last().position = UINT64_MAX;
        CO_TRY_STATUS(co_await cut.place.segment->file().truncate(cut.place.position));
    }
    co_return Status();
}

}  // namespace

Task<Status> truncate_log(LogInstance& instance, Offset offset) {
    CHECK(instance.shape().free() == 0, "one truncation or swap at a time");
    LogState& log = instance.state();
    CO_TRY_STATUS(log.usable());
    log.begin_epoch(kNoLeaderEpoch);  // Another leader says where the log ends.
    if (offset >= log.ends().end()) co_return Status();
    if (offset < log.ends().start()) {
        co_return fail(
            ErrorCode::offset_out_of_range,
            fmt::format("{}: cannot truncate to offset {}, below the log start offset "
                        "{}",
                        log.identity().path, offset.value(), log.ends().start().value()));
    }
    for (;;) {
        const Offset start = log.ends().start();
        const Status done = co_await try_truncate(instance, offset);
        const bool was_overtaken = !done && done.error().code == ErrorCode::offset_out_of_range &&
                                   log.ends().start() != start && log.ends().start() <= offset;
        if (!was_overtaken) co_return done;
    }
}

Task<Status> wait_for_restart(LogState& log) {
    CO_TRY_STATUS(co_await log.directory().journal().wait_durable(log.marked_group()));
    // What the leader has deleted was committed.
    log.note_high_watermark(log.ends().start());
    co_return log.usable();
}

Task<Status> restart_log(LogInstance& instance, Offset offset) {
    CHECK(instance.shape().free() == 0, "one truncation or swap at a time");
    LogState& log = instance.state();
    CO_TRY_STATUS(log.usable());
    log.begin_epoch(kNoLeaderEpoch);
    std::optional<CutPoint> cut;
    while (!cut && log.ends().start() < log.ends().end()) {
        const Offset start = log.ends().start();
        Result<CutPoint> found = co_await find_cut(instance, start);
        if (!found && log.ends().start() != start) continue;  // Retention has moved the start.
        CO_TRY(cut, std::move(found));
    }
    log.restart(offset, cut ? &cut->place : nullptr);
    co_return co_await wait_for_restart(log);
}

}  // namespace ottla::storage

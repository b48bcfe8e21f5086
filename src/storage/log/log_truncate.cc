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
        if (batch.max_timestamp() <= time) return;
        time = batch.max_timestamp();
        offset = batch.last_offset();
    }
    WallTime time = kNoTimestamp;
    Offset offset{0};
};

/// Behind the last entry of the time index a larger one may be left, which only the batches know.
Task<Status> find_largest_time(const LogState& log, LogReader& reader) {
    const std::shared_ptr<Segment> last = log.segments().back();
    const Offset indexed = last->indexes().times().last().offset;
    const Offset from = std::max({indexed, last->base(), log.ends().start()});
    LargestTime largest;
    CO_TRY_STATUS(co_await reader.visit_batches(from, log.ends().end(), largest));
    last->note_largest_time(largest.time, largest.offset);
    co_return Status();
}

struct CutPoint {
    BatchPlace place;
    /// A cut changes the indexes of its segment.
    IndexPin indexes;
};

/// Where a truncation to `offset` ends the log. The result is valid until the caller suspends.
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
    CO_TRY_STATUS(log.usable());
    // Its start may have moved meanwhile: refused then, as if it had done so before.
    const bool passed = offset < log.ends().start() || !log.segments().holds(*place.segment);
    if (passed) co_return std::unexpected(passed_by_start(log, offset));
    co_return CutPoint{.place = std::move(place), .indexes = std::move(pin)};
}

/// Removes all batches and all producers, and moves the log end to `offset`.
Task<Status> leap(LogInstance& instance, Offset offset) {
    LogState& log = instance.state();
    while (log.ends().start() < log.ends().end()) {
        const Offset start = log.ends().start();
        const Result<CutPoint> cut = co_await find_cut(instance, start);
        if (!cut && log.ends().start() != start) continue;  // Retention has moved the start.
        if (!cut) co_return std::unexpected(cut.error());
        log.leap_to(offset, &cut->place);
        co_return Status();
    }
    if (offset > log.ends().end()) log.leap_to(offset, nullptr);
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
    CO_TRY(const CutPoint cut, co_await find_cut(instance, offset));
    const BatchPlace& place = cut.place;
    log.cut(place);
    const bool late_flush =
        log.directory().settings().faults.planted("late-flush-undoes-truncation");
    if (late_flush && log.flush().is_under_way() && place.segment->file().is_open()) {
        // The planted bug: the file is cut beside a write that is on its way, and not in the lane.
        log.effects().last().position = UINT64_MAX;
        CO_TRY_STATUS(co_await place.segment->file().truncate(place.position));
    }
    const bool keeps_producers =
        log.directory().settings().faults.planted("keep-producers-over-truncation");
    Status rebuilt;
    Offset start{0};
    do {
        start = log.ends().start();
        rebuilt = co_await find_largest_time(log, instance.reader());
        if (rebuilt && !keeps_producers)
            rebuilt = co_await rebuild_producers(instance.files(), instance.reader());
        // Retention may take what was about to be read: then from where the log begins now.
    } while (!rebuilt && rebuilt.error().code == ErrorCode::offset_out_of_range &&
             log.ends().start() != start);
    // Of producers as they were before the cut nobody may make a snapshot.
    const bool disk = !rebuilt && (rebuilt.error().code == ErrorCode::io_error ||
                                   rebuilt.error().code == ErrorCode::kafka_storage_error);
    if (disk) log.directory().fail_with(rebuilt.error());
    co_return rebuilt;
}

Task<Status> restart_log(LogInstance& instance, Offset offset) {
    CHECK(instance.shape().free() == 0, "one truncation or swap at a time");
    LogState& log = instance.state();
    CO_TRY_STATUS(log.usable());
    log.begin_epoch(kNoLeaderEpoch);
    CO_TRY_STATUS(co_await leap(instance, offset));
    // In memory, the start never passes the durable end.
    CO_TRY_STATUS(co_await log.directory().journal().wait_durable(log.marked_group()));
    CO_TRY_STATUS(log.delete_before(offset));
    // What the leader has deleted was committed.
    log.note_high_watermark(offset);
    co_return Status();
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/log_lane.h"

#include <algorithm>

#include "storage/flush/log_flush.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {

LogLane::LogLane(LogState& log, LogFolder& folder)
    : log_(log), folder_(folder), turn_(log.directory().runtime(), 1) {}

bool LogLane::has_work(size_t least) const {
    if (!log_.effects().empty())
        return log_.effects().is_due(log_.directory().journal().progress().durable_through);
    return log_.flush().has_work(least, log_.ends().durable());
}

bool LogLane::can_step(size_t min_bytes) const {
    return !log_.is_deleted() && !log_.directory().error() && has_work(min_bytes);
}

Task<Status> LogLane::run(size_t least) {
    while (can_step(least)) CO_TRY_STATUS(co_await step());
    co_return Status();
}

Task<Status> LogLane::step() {
    CHECK(!log_.is_deleted(), "the files of a deleted log are not written");
    if (log_.effects().empty()) {
        CO_TRY_STATUS(co_await flush_piece(log_));
        co_return co_await finish_segments();
    }
    FileEffect effect = log_.effects().take_first();
    const Status done = co_await perform(effect);
    if (!done && done.error().code == ErrorCode::no_space) {
        put_back(std::move(effect));
        co_return done;
    }
    // Undone stays counted: the journal must not forget an entry whose effect failed.
    CO_TRY_STATUS(done);
    if (effect.group != nullptr) log_.directory().journal().effect_done(*effect.group);
    // Closed segments have waited for it, and no flush may follow.
    if (effect.kind == FileEffect::Kind::truncate) CO_TRY_STATUS(co_await finish_segments());
    co_return Status();
}

/// A snapshot that a truncation or retention took meanwhile is not wanted any more.
void LogLane::put_back(FileEffect effect) {
    const bool unwanted =
        effect.kind == FileEffect::Kind::snapshot && !log_.snapshots().has(effect.offset);
    if (!unwanted) log_.effects().put_back(std::move(effect));
}

Task<Status> LogLane::perform(FileEffect& effect) {
    switch (effect.kind) {
        case FileEffect::Kind::make_directory: co_return co_await folder_.make();
        case FileEffect::Kind::make_segment: {
            folder_.names_changed();
            if (!log_.segments().holds(*effect.segment))
                co_return Status();  // Truncated away meanwhile.
            auto made = co_await effect.segment->file().open(true);
            if (!made) co_return std::unexpected(made.error());
            co_return Status();
        }
        case FileEffect::Kind::truncate: co_return co_await truncate_files(effect);
        case FileEffect::Kind::snapshot: {
            log_.snapshots().add(effect.offset);
            co_return co_await folder_.write_snapshot(effect.offset, effect.bytes);
        }
        case FileEffect::Kind::remove_head: co_return co_await remove_head(effect);
    }
    co_return Status();
}

Task<Status> LogLane::truncate_files(FileEffect& effect) {
    CHECK(effect.segment != nullptr, "a truncation ends in a segment");
    for (auto& segment : effect.removed) CO_TRY_STATUS(co_await segment->remove_files());
    effect.removed.clear();
    folder_.names_changed();
    FileSystem& files = log_.directory().files();
    for (const Offset at : effect.snapshots) {
        const std::string name = offset_file_name(at, kSnapshotSuffix);
        CO_TRY_STATUS(co_await remove_file(files, log_.path_of(name)));
    }
    effect.snapshots.clear();
    Segment& segment = *effect.segment;
    if (!log_.segments().holds(segment)) co_return Status();  // Truncated again.
    CO_TRY_STATUS(co_await forget_sums(log_, segment));
    CO_TRY_STATUS(co_await segment.file().open(true));
    CO_TRY(const FileStatus status, co_await files.status(segment.log_path()));
    // Bytes of batches that were appended since go there after this, in the same lane.
    if (status.size <= effect.position) co_return Status();
    CO_TRY_STATUS(co_await segment.file().truncate(effect.position, /*was_served=*/true));
    // If the write-back of later batches fails, a reader must not get the truncated ones from the disk.
    co_return co_await segment.file().sync(log_.directory().syncs());
}

/// `effect.segment` has left the log but may still have files. It is kept for the retry after a full disk.
Task<Status> LogLane::remove_head(FileEffect& effect) {
    const SegmentList& segments = log_.segments();
    // Not the log's start: a later entry may have moved that, which no disk holds yet.
    while (effect.segment || (segments.size() > 1 && segments[1]->base() <= effect.offset)) {
        if (!effect.segment) {
            const TailBatch* const unwritten = log_.flush().next();
            const bool unflushed =
                unwritten != nullptr && unwritten->segment_base == segments.front()->base();
            if (unflushed) break;  // The next one that moves the start takes it along.
            effect.segment = log_.take_first_segment();
        }
        Segment& gone = *effect.segment;
        folder_.names_changed();
        CO_TRY_STATUS(co_await gone.remove_files());
        const std::string name = offset_file_name(gone.base(), kSnapshotSuffix);
        log_.snapshots().forget(gone.base());
        CO_TRY_STATUS(co_await remove_file(log_.directory().files(), log_.path_of(name)));
        effect.segment.reset();
    }
    co_return Status();
}

Task<Status> LogLane::replace_segments(std::vector<std::shared_ptr<Segment>> old,
                                       std::shared_ptr<Segment> fresh) {
    CHECK(is_taken(), "a log's files have one writer");
    const Offset base = fresh->base();
    log_.replace_segments(old, std::move(fresh));
    log_.directory().listener().on_segment_finished(log_.identity().instance, base);
    folder_.names_changed();
    // As at the start of a segment no producer state is kept elsewhere.
    for (size_t i = 1; i < old.size(); ++i) {
        const Offset at = old[i]->base();
        if (!log_.snapshots().has(at)) continue;
        const std::string name = offset_file_name(at, kSnapshotSuffix);
        const Status removed = co_await remove_file(log_.directory().files(), log_.path_of(name));
        // One that stays for want of space stays known: a truncation below it takes it along.
        if (removed) log_.snapshots().forget(at);
        if (!removed && removed.error().code != ErrorCode::no_space) co_return removed;
    }
    co_return Status();
}

Task<Status> LogLane::finish_segments() {
    const SegmentList& segments = log_.segments();
    for (size_t i = 0; i + 1 < segments.size(); ++i) {
        Segment& segment = *segments[i];
        if (segment.indexes().is_finished()) continue;
        const TailBatch* const unwritten = log_.flush().next();
        const bool unflushed = unwritten != nullptr && unwritten->segment_base <= segment.base();
        // The file is trimmed to the size in memory, which a truncation cuts before it is durable.
        if (unflushed || log_.effects().has_truncation()) co_return Status();
        folder_.names_changed();
        // One that a leap of offsets left empty has no file yet, and its indexes alone are nothing.
        if (segment.size() == 0) {
            CO_TRY([[maybe_unused]] const auto made, co_await segment.file().open(true));
        }
        CO_TRY_STATUS(co_await segment.write_indexes());
        CO_TRY_STATUS(co_await forget_sums(log_, segment));
        log_.directory().listener().on_segment_finished(log_.identity().instance, segment.base());
    }
    co_return Status();
}

Task<Status> LogLane::finish() {
    if (log_.is_deleted()) co_return Status();
    CO_TRY_STATUS(co_await run());
    CO_TRY_STATUS(co_await finish_segments());
    const std::shared_ptr<Segment> active = log_.segments().back();
    // A log that never had a record needs no files: Kafka, too, makes them when it opens the log.
    const bool blank =
        log_.segments().size() == 1 && log_.ends().end() == Offset{0} && !active->file().exists();
    if (!active->indexes().is_finished() && !blank) {
        if (active->size() == 0) {
            CO_TRY([[maybe_unused]] auto file, co_await active->file().open(true));
        }
        CO_TRY_STATUS(co_await active->write_indexes());
    }
    const Offset end = log_.ends().end();
    if (end > log_.snapshots().newest()) {
        log_.snapshots().add(end);
        Buffer bytes = log_.producers().snapshot();
        CO_TRY_STATUS(co_await folder_.write_snapshot(end, bytes));
    }
    co_return Status();
}

}  // namespace ottla::storage

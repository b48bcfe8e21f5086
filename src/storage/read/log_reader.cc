// SPDX-License-Identifier: Apache-2.0
#include "storage/read/log_reader.h"

#include <algorithm>

#include "records/batch_limit.h"
#include "records/records.h"
#include "storage/read/cold_read.h"

namespace ottla::storage {

namespace {

constexpr size_t kScanBytes = 1024UZ * 1024;

/// How many entries of an index `is_before` accepts. They are its first ones.
size_t count_entries(const auto& index, auto is_before) {
    size_t low = 0;
    for (size_t high = index.size(); low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (is_before(index.entry(middle))) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/// Reads without the ReadCache. `piece_bytes`: how much to read, if an index tells that.
Task<Result<LogSlice>> read_uncached(const ReadContext& log,
                                     Wanted wanted,
                                     std::optional<size_t> piece_bytes) {
    ColdRead reading(log, wanted);
    if (piece_bytes) reading.set_piece_bytes(*piece_bytes);
    auto slice = co_await reading.run();
    if (!slice) reading.report_unreadable(slice.error());
    co_return slice;
}

/// Reads from `from` on. It expects that to lie between these positions of its segment.
Task<Result<LogSlice>> read_between(const ReadContext& log,
                                    Offset from,
                                    uint64_t begin,
                                    uint64_t end) {
    constexpr uint64_t kMinBytes = 16UZ * 1024;
    const size_t bytes =
        std::clamp<uint64_t>(end - std::min(begin, end), kMinBytes, 2 * kScanBytes);
    return read_uncached(log, {from, log.view.end(), bytes, true}, bytes);
}

/// Whether its first batch begins at `offset` or earlier.
bool begins_by(const LogSlice& slice, Offset offset) {
    if (slice.bytes.empty()) return false;
    BatchCursor cursor(slice.bytes.pieces().front().span());
    return cursor.next() == BatchStep::batch && cursor.batch().base_offset() <= offset;
}

/// The first read of a search for `at`, up to the first batch that the indexes know to reach that
/// time. It skips no record from `from` on that does. Copying and verifying bytes is nearly all of
/// a lookup's cost, so it reads that batch alone where it can.
Task<Result<LogSlice>> read_up_to_time(const ReadContext& log, Offset from, WallTime at) {
    const SealedSegment segment = log.view.segment(log.view.index_of(from));
    const auto indexes = co_await log.indexes.ensure(segment.source());
    if (!indexes) co_return co_await read_between(log, from, 0, kScanBytes);
    const TimeIndex& times = indexes->times();
    const OffsetIndex& offsets = indexes->offsets();
    const uint64_t begin = offsets.lookup(from).position;
    const size_t earlier = count_entries(times, [&](auto one) { return one.timestamp < at; });
    if (earlier == times.size()) co_return co_await read_between(log, from, begin, segment.size());
    const Offset reached = times.entry(earlier).offset;
    const size_t next = count_entries(offsets, [&](auto one) { return one.offset <= reached; });
    const uint64_t end = next < offsets.size() ? offsets.entry(next).position : segment.size();
    // No record up to this offset reaches the time.
    const Offset passed = earlier > 0 ? times.entry(earlier - 1).offset : kNoOffset;
    if (from < reached && next >= 2 && offsets.entry(next - 2).offset == passed) {
        // Between two index entries there may still be small batches without one.
        auto slice = co_await read_between(log, reached, offsets.entry(next - 1).position, end);
        if (slice && begins_by(*slice, passed + 1)) co_return slice;
    }
    co_return co_await read_between(log, from, begin, end);
}

/// The highest timestamp of the records at or after `from`.
Result<WallTime> latest_in(const Chain& batches, Offset from, Codecs& codecs) {
    WallTime latest = kNoTimestamp;
    const Buffer bytes = batches.flatten();
    BatchCursor cursor(bytes.span());
    while (cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        if (batch.record_count() == 0) continue;
        if (batch.base_offset() >= from) {
            latest = std::max(latest, batch.max_timestamp());
            continue;
        }
        TRY(const auto plain, codecs.records_of(batch, kMaxStoredBatchBytes));
        RecordIterator records(batch, plain);
        for (Record record; records.next(record);) {
            if (batch.base_offset() + record.offset_delta >= from)
                latest = std::max(latest, record.timestamp);
        }
        TRY_STATUS(records.finish());
    }
    return latest;
}

}  // namespace

Result<std::optional<TimestampedOffset>> first_record_at(const BatchView& batch,
                                                         WallTime at,
                                                         Offset log_start,
                                                         Codecs& codecs) {
    TRY(const auto plain, codecs.records_of(batch, kMaxStoredBatchBytes));
    return first_record_at(batch, plain, at, log_start);
}

Result<std::optional<TimestampedOffset>> first_record_at(const BatchView& batch,
                                                         std::span<const std::byte> plain,
                                                         WallTime at,
                                                         Offset log_start) {
    RecordIterator records(batch, plain);
    Record record;
    while (records.next(record)) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (record.timestamp >= at && offset >= log_start) {
            return TimestampedOffset{record.timestamp, offset, batch.leader_epoch()};
        }
    }
    TRY_STATUS(records.finish());
    return std::nullopt;
}

LogReader::LogReader(DirectoryContext& directory,
                     ReadCaches& caches,
                     const LogView& view,
                     IndexLoader& indexes,
                     Gate& users)
    : damage_(directory, view),
      log_{directory, caches.recent_reads, caches.buffers, view, indexes, damage_, users},
      read_cache_(caches.read_cache) {}

Task<Result<LogSlice>> LogReader::read_cold(Wanted wanted, bool is_fetch) {
    CHECK(is_fetch || !wanted.can_send_file, "only a fetch leaves mapped bytes unread");
    const Gate::Pass pass = log_.users.enter();
    if (is_fetch && log_.view.usable() && log_.view.is_cold(wanted.from))
        co_return co_await read_cache_.read(log_, wanted);
    co_return co_await read_uncached(log_, wanted, std::nullopt);
}

void LogReader::prefetch(const Wanted& wanted) {
    if (wanted.from < wanted.upper && log_.view.usable() && log_.view.is_cold(wanted.from))
        read_cache_.prefetch(log_, wanted);
}

Task<Result<LogSlice>> LogReader::read_any(Offset from) {
    return read_cold({from, log_.view.end(), kScanBytes, true}, /*is_fetch=*/false);
}

std::optional<AbortBounds> LogReader::known_bounds(const SourcePtr& segment) const {
    const auto known = abort_bounds_.find(segment->base());
    if (known == abort_bounds_.end() || known->second.segment.lock() != segment ||
        known->second.version != segment->indexes().version())
        return std::nullopt;
    return known->second.bounds;
}

void LogReader::remember_bounds(const SourcePtr& segment) {
    const LogView& view = log_.view;
    const bool is_closed = view.index_of(segment->base()) + 1 < view.segment_count();
    if (!is_closed || !view.holds(*segment) || known_bounds(segment)) return;
    // Most of them are of deleted segments then.
    if (abort_bounds_.size() >= 2 * view.with_aborts()->size()) abort_bounds_.clear();
    const SegmentIndexes& indexes = segment->indexes();
    abort_bounds_[segment->base()] = {segment, indexes.version(),
                                      AbortBounds::of(indexes.transactions())};
}

Task<Result<std::vector<AbortedTransaction>>> LogReader::aborted_transactions(Offset from,
                                                                              Offset to) {
    CO_TRY_STATUS(log_.view.usable());
    const Gate::Pass pass = log_.users.enter();
    std::vector<AbortedTransaction> found;
    const auto segments = log_.view.with_aborts();
    const Offset base = log_.view.segment(log_.view.index_of(from)).base();
    const auto first = std::ranges::lower_bound(*segments, base, {}, &SegmentSource::base);
    for (const auto& segment : std::span(first, segments->end())) {
        if (const auto bounds = known_bounds(segment); bounds && bounds->first >= to) {
            if (bounds->stable >= to) break;
            continue;
        }
        const auto indexes = co_await log_.indexes.ensure(segment);
        // A truncation takes the markers with the segment. One that retention has deleted is an
        // error, because the caller already has its records.
        if (!indexes && !log_.view.holds(*segment) && segment->base() >= log_.view.end()) break;
        if (!indexes) co_return std::unexpected(indexes.error());
        remember_bounds(segment);
        if (!indexes->transactions().collect(from, to, found)) break;
    }
    std::ranges::sort(found, {}, [](const auto& one) { return std::pair(one.first, one.last); });
    co_return found;
}

/// No record between `from` and the result has a timestamp of `at` or later.
Task<Result<Offset>> LogReader::search_start(WallTime at, Offset from) {
    const LogView& view = log_.view;
    for (size_t i = view.index_of(from); i < view.segment_count(); ++i) {
        const SealedSegment segment = view.segment(i);
        if (segment.max_timestamp() < at) continue;
        const auto indexes = co_await log_.indexes.ensure(segment.source());
        if (!indexes && view.holds(segment)) co_return std::unexpected(indexes.error());
        from = std::max(from, view.start());
        if (!indexes) co_return from;  // Retention has deleted it.
        const Offset not_before = indexes->times().lookup(at).offset;
        co_return std::max(from, indexes->offsets().lookup(not_before).offset);
    }
    co_return view.end();
}

Task<Status> LogReader::visit_batches(Offset from, Offset end, BatchVisitor& visitor) {
    while (from < end) {
        const Gate::Pass pass = log_.users.enter();
        ColdRead reading(log_, {from, std::min(end, log_.view.end()), kScanBytes, true});
        const auto slice = co_await reading.run();
        if (!slice) reading.report_unreadable(slice.error());
        const bool damaged = !slice && (slice.error().code == ErrorCode::corrupt ||
                                        slice.error().code == ErrorCode::kafka_storage_error);
        const Offset behind = reading.damage_end().value_or(log_.damage.behind(from));
        if (damaged && behind > from) {
            from = behind;
            continue;
        }
        if (!slice) co_return std::unexpected(slice.error());
        if (slice->bytes.empty()) co_return Status();
        for (const Buffer& piece : slice->bytes.pieces()) {
            BatchCursor cursor(piece.span());
            while (cursor.next() == BatchStep::batch) visitor.visit(cursor.batch(), 0);
        }
        from = slice->next;
        if (from < end) co_await log_.directory.runtime().yield();  // Reads from memory never wait.
    }
    co_return Status();
}

Task<Result<std::optional<TimestampedOffset>>> LogReader::offset_for_timestamp(WallTime at) {
    CO_TRY_STATUS(log_.view.usable());
    const Gate::Pass pass = log_.users.enter();
    CO_TRY(Offset from, co_await search_start(at, log_.view.start()));
    for (bool is_first = true; from < log_.view.end(); is_first = false) {
        auto reading = is_first ? read_up_to_time(log_, from, at) : read_any(from);
        CO_TRY(const LogSlice slice, co_await std::move(reading));
        for (const Buffer& piece : slice.bytes.pieces()) {
            BatchCursor cursor(piece.span());
            while (cursor.next() == BatchStep::batch) {
                if (cursor.batch().max_timestamp() < at) continue;
                CO_TRY(const auto found, first_record_at(cursor.batch(), at, log_.view.start(),
                                                         log_.directory.codecs()));
                if (found) co_return found;
            }
        }
        if (slice.bytes.empty()) break;
        from = slice.next;
        // The record that gave the first segment its max timestamp may be deleted.
        if (log_.view.segment(log_.view.index_of(from)).max_timestamp() < at) {
            CO_TRY(from, co_await search_start(at, from));
        }
    }
    co_return std::nullopt;
}

Task<Result<std::optional<TimestampedOffset>>> LogReader::max_timestamp() {
    WallTime largest = kNoTimestamp;
    for (size_t i = 0; i < log_.view.segment_count(); ++i) {
        largest = std::max(largest, log_.view.segment(i).max_timestamp());
    }
    if (largest == kNoTimestamp) co_return std::nullopt;
    CO_TRY(const auto found, co_await offset_for_timestamp(largest));
    if (found) co_return found;
    // That record was deleted or compacted. Only the segments that claim a later timestamp than
    // any record so far are read.
    const Gate::Pass pass = log_.users.enter();
    largest = kNoTimestamp;
    for (Offset end = log_.view.end(); end > log_.view.start();) {
        const SealedSegment segment = log_.view.segment(log_.view.index_of(end - 1));
        Offset from = std::max(segment.base(), log_.view.start());
        if (from >= end) break;
        while (from < end && segment.max_timestamp() > largest) {
            CO_TRY(const LogSlice slice, co_await read_any(from));
            if (slice.bytes.empty()) break;
            CO_TRY(const WallTime latest, latest_in(slice.bytes, from, log_.directory.codecs()));
            largest = std::max(largest, latest);
            from = slice.next;
            co_await log_.directory.runtime().yield();
        }
        end = segment.base();
    }
    if (largest == kNoTimestamp) co_return std::nullopt;
    co_return co_await offset_for_timestamp(largest);
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// How a log is read: from the hot tail at once, from segment files otherwise, and by timestamp.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <tuple>

#include "records/records.h"
#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_search.h"
#include "storage/read/cold_read.h"

namespace ottla::storage {
namespace {

constexpr size_t kMaxDecompressed = 256UZ * 1024 * 1024;
/// Truncations under one read_committed; there is one at a time, by a replica that is told to.
constexpr int kMostLooks = 16;
constexpr Duration kPlantedDelay = std::chrono::milliseconds(20);

/// Records are taken to be of equal size.
void note_missed_tail(LogParts& log, Offset from) {
    const LogTail& tail = log.flush.tail();
    if (tail.empty() || from >= tail.front().base) return;
    const auto held = static_cast<double>(log.ends.end() - tail.front().base);
    log.home.journal().note_missed_tail(static_cast<double>(log.ends.end() - from) / held);
}

}  // namespace

Result<LogSlice> Log::read(Offset from, size_t max_bytes, Offset upper, bool at_least_one) const {
    const LogParts& log = *parts_;
    TRY_STATUS(log.usable());
    if (from < log.ends.start() || from > log.ends.end()) {
        return fail(ErrorCode::offset_out_of_range,
                    fmt::format("{}: offset {} is out of range [{}, {}]", path(), from.value(),
                                log.ends.start().value(), log.ends.end().value()));
    }
    LogSlice slice;
    slice.next = from;
    if (from == log.ends.end() || from >= upper) return slice;
    const LogTail& tail = log.flush.tail();
    if (tail.empty() || from < tail.front().base) {
        return fail(ErrorCode::would_block, "not in memory");
    }
    const uint64_t first = tail.find(from);
    uint64_t number = first;
    size_t bytes = 0;
    for (; number < tail.end() && tail.at(number).last < upper; ++number) {
        const bool fits = bytes + tail.at(number).bytes <= max_bytes;
        if (!fits && !(at_least_one && number == first)) {
            slice.first_too_large = number == first;
            break;
        }
        bytes += tail.at(number).bytes;
        slice.next = tail.at(number).last + 1;
    }
    slice.bytes = tail.gather(first, number);
    return slice;
}

size_t Log::bytes_between(Offset from, Offset to) const {
    const LogTail& tail = parts_->flush.tail();
    if (from >= to) return 0;
    if (tail.empty() || from < tail.front().base) return std::numeric_limits<size_t>::max();
    size_t bytes = 0;
    for (uint64_t at = tail.find(from); at < tail.end() && tail.at(at).last < to; ++at) {
        bytes += tail.at(at).bytes;
    }
    return bytes;
}

Task<Result<LogSlice>> Log::read_cold(
    Offset from, size_t max_bytes, Offset upper, bool at_least_one, ReadUse use) {
    LogParts& log = *parts_;
    const Gate::Pass pass = log.users.enter();
    const Wanted wanted{from, upper, max_bytes, at_least_one, use == ReadUse::fetch_unread};
    const bool is_fetch = use != ReadUse::internal && log.usable() && from >= log.ends.start();
    ReadAhead& ahead = log.home.read_ahead();
    bool is_sequential = false;
    if (is_fetch) {
        note_missed_tail(log, from);
        auto taking = ahead.take(log, wanted, is_sequential);
        std::optional<LogSlice> slice = co_await std::move(taking);
        if (slice) co_return *std::move(slice);
    }
    ColdRead reading(log, wanted);
    const VerifiedRange* const range = is_fetch ? reading.find_reusable_range() : nullptr;
    if (range != nullptr) {
        std::optional<Buffer> mapped = co_await reading.map(*range);
        if (mapped) co_return LogSlice{*std::move(mapped), range->next, false};
    }
    auto answer = co_await reading.run();
    if (!answer) reading.report_unreadable(answer.error());
    if (is_fetch && answer && reading.came_from_disk()) {
        ahead.expect(log, wanted.continued_at(answer->next), is_sequential);
    }
    co_return answer;
}

Task<Result<std::vector<AbortedTransaction>>> Log::aborted_transactions(Offset from, Offset to) {
    LogParts& log = *parts_;
    CO_TRY_STATUS(log.usable());
    const Gate::Pass pass = log.users.enter();
    std::vector<AbortedTransaction> found;
    // A copy: segments come and go while indexes are read.
    const std::vector<std::shared_ptr<Segment>> held = log.segments.from(from);
    for (const std::shared_ptr<Segment>& segment : held) {
        const auto indexes = co_await log.indexes.ensure(segment);
        // Cut off meanwhile, and what ended there with it. What retention took is an error: who asks
        // has its records already.
        if (!indexes && !log.segments.holds(*segment) && segment->base() >= log.ends.end()) break;
        if (!indexes) co_return std::unexpected(indexes.error());
        if (!indexes->transactions().collect(from, to, found)) break;
    }
    std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) {
        return std::tie(a.first, a.last) < std::tie(b.first, b.last);
    });
    co_return found;
}

Task<Result<CommittedSlice>> Log::read_committed(
    Offset from, size_t max_bytes, Offset upper, bool at_least_one, ReadUse use) {
    for (int looks = 1;; ++looks) {
        LogParts& log = *parts_;
        const Gate::Pass pass = log.users.enter();
        auto records = read(from, max_bytes, upper, at_least_one);
        if (!records && records.error().code == ErrorCode::would_block) {
            records = co_await read_cold(from, max_bytes, upper, at_least_one, use);
        }
        if (!records) co_return std::unexpected(records.error());
        if (records->bytes.empty()) co_return CommittedSlice{*std::move(records), {}};
        // Nobody ran since the read looked at the log's generation, and nobody runs before the list
        // holds its segments: they are the same. A swap or retention does not hurt it from here on, a
        // truncation takes entries out of them.
        const uint64_t generation = log.segments.generation();
        const uint64_t cuts = log.segments.cuts();
        if (log.home.settings().faults.list_aborted_later) {
            static_cast<void>(co_await log.home.runtime().sleep_for(kPlantedDelay));
        }
        auto aborted = co_await aborted_transactions(from, records->next);
        // Its copy in another directory may have taken its place: that one counts for itself.
        const bool moved = parts_.get() != &log;
        if (aborted && cuts == log.segments.cuts() && !moved) {
            co_return CommittedSlice{*std::move(records), *std::move(aborted)};
        }
        const bool overtaken =
            (moved || generation != log.segments.generation()) && looks < kMostLooks;
        if (overtaken) continue;
        if (!aborted) co_return std::unexpected(aborted.error());
        co_return fail(ErrorCode::kafka_storage_error,
                       fmt::format("{} was truncated repeatedly during the read", path()));
    }
}

namespace {

/// The first record of `batch` at or after `at` whose offset is not below `log_start`.
Result<std::optional<TimestampedOffset>> first_record_at(const BatchView& batch,
                                                         WallTime at,
                                                         Offset log_start,
                                                         Codecs& codecs) {
    TRY(const auto plain, codecs.records_of(batch, kMaxDecompressed));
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

}  // namespace

Task<Result<std::optional<TimestampedOffset>>> Log::offset_for_timestamp(WallTime at) {
    LogParts& log = *parts_;
    CO_TRY_STATUS(log.usable());
    const Gate::Pass pass = log.users.enter();
    Offset from = log.ends.start();
    const auto segment = std::find_if(log.segments.begin(), log.segments.end(),
                                      [at](const auto& one) { return one->max_timestamp() >= at; });
    if (segment != log.segments.end()) {
        const std::shared_ptr<Segment> held = *segment;
        const auto indexes = co_await log.indexes.ensure(held);
        if (indexes) {
            const Offset not_before = indexes->times().lookup(at).offset;
            from = std::max(from, indexes->offsets().lookup(not_before).offset);
        } else if (log.segments.holds(*held)) {
            co_return std::unexpected(indexes.error());
        }
        // Else retention took it: from where the log begins now.
        from = std::max(from, log.ends.start());
    }
    while (from < log.ends.end()) {
        CO_TRY(const LogSlice slice, co_await read_any(log, from));
        for (const Buffer& piece : slice.bytes.pieces()) {
            BatchCursor cursor(piece.span());
            while (cursor.next() == BatchStep::batch) {
                if (cursor.batch().max_timestamp() < at) continue;
                CO_TRY(const auto found,
                       first_record_at(cursor.batch(), at, log.ends.start(), log.home.codecs()));
                if (found) co_return found;
            }
        }
        if (slice.bytes.empty()) break;
        from = slice.next;
    }
    co_return std::nullopt;
}

Task<Result<std::optional<TimestampedOffset>>> Log::max_timestamp() {
    WallTime largest = kNoTimestamp;
    for (const auto& segment : parts_->segments) {
        largest = std::max(largest, segment->extent().max_timestamp);
    }
    if (largest == kNoTimestamp) co_return std::nullopt;
    co_return co_await offset_for_timestamp(largest);
}

}  // namespace ottla::storage

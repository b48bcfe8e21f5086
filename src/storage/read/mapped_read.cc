// SPDX-License-Identifier: Apache-2.0
#include "storage/read/mapped_read.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "storage/read/fetch_route.h"
#include "storage/segment/piece_check.h"
#include "storage/segment/segment_file.h"

namespace ottla::storage {
namespace {

/// Reads batch headers from the page cache, and never waits.
class HeaderReader {
public:
    struct Header {
        Offset base{0};
        Offset last{0};
        /// The position after the batch.
        uint64_t end = 0;
    };

    HeaderReader(File& file, const SealedSegment& segment) : file_(file), segment_(segment) {}

    /// Nothing if the header is not cached, or cannot be that of a batch at or after offset `floor`.
    std::optional<Header> at(uint64_t position, Offset floor) {
        const bool has_it = position >= begin_ && position + kBatchHeaderBytes <= begin_ + size_;
        if (!has_it && !move_to(position)) return std::nullopt;
        const auto bytes = std::span<const std::byte>(window_).subspan(position - begin_);
        const PieceRules rules{
            .floor = floor, .limit = segment_.limit(), .room = segment_.size() - position};
        const Result<size_t> size = check_head(bytes, rules);
        if (!size) return std::nullopt;
        const BatchView batch(bytes.first(kBatchHeaderBytes));
        return Header{batch.base_offset(), batch.last_offset(), position + *size};
    }

private:
    /// With the default index.interval.bytes, a window has all headers between two index entries.
    static constexpr size_t kWindowBytes = 4096 + 2 * kBatchHeaderBytes;
    /// With a much larger interval, a ColdRead is cheaper, and does not run on the shard.
    static constexpr int kMaxWindows = 32;

    bool move_to(uint64_t position) {
        if (++windows_ > kMaxWindows || position + kBatchHeaderBytes > segment_.size())
            return false;
        const size_t length = std::min<uint64_t>(kWindowBytes, segment_.size() - position);
        begin_ = position;
        size_ = file_.read_cached(position, std::span(window_).first(length)).value_or(0);
        return size_ >= kBatchHeaderBytes;
    }

    File& file_;
    const SealedSegment& segment_;
    std::array<std::byte, kWindowBytes> window_{};
    uint64_t begin_ = 0;
    size_t size_ = 0;
    int windows_ = 0;
};

/// How many entries have a position below `position` and an offset below `offset`.
size_t entries_below(const OffsetIndex& index, uint64_t position, Offset offset) {
    const auto numbers = std::views::iota(size_t{0}, index.size());
    const auto end = std::ranges::partition_point(numbers, [&](size_t number) {
        const OffsetIndex::Entry entry = index.entry(number);
        return entry.position < position && entry.offset < offset;
    });
    return static_cast<size_t>(end - numbers.begin());
}

std::optional<Offset> mappable_end_of(const ReadContext& log, const Wanted& wanted) {
    const bool is_planted = log.directory.settings().faults.planted("send-unsynced-unverified");
    return mappable_end(wanted, log.view.start(), is_planted ? wanted.upper : log.view.synced(),
                        log.directory.damage_counts().batches != 0);
}

/// The file that has `wanted.from`, if any of its bytes could be mapped for this reader.
SegmentFile* trusted_file(const ReadContext& log, const Wanted& wanted) {
    if (!mappable_end_of(log, wanted) || !log.view.usable()) return nullptr;
    SegmentFile* const file =
        log.view.segment(log.view.index_of(wanted.from)).source()->local_file();
    return file != nullptr && file->trusted().has_any(log.directory.runtime().now()) ? file
                                                                                     : nullptr;
}

std::optional<LogSlice> map_batches(const ReadContext& log,
                                    const Wanted& wanted,
                                    const OffsetIndex& index,
                                    File& file) {
    const SealedSegment segment = log.view.segment(log.view.index_of(wanted.from));
    HeaderReader headers(file, segment);
    uint64_t begin = index.lookup(wanted.from).position;
    std::optional<HeaderReader::Header> batch = headers.at(begin, segment.base());
    while (batch && batch->last < wanted.from) {
        begin = batch->end;
        batch = headers.at(begin, batch->last + 1);
    }
    // In front of a gap, only a verified read shows that no batch was skipped.
    if (!batch || batch->base > wanted.from) return std::nullopt;

    const TrustedBytes& trusted = segment.source()->local_file()->trusted();
    const uint64_t fitting = begin + std::min<uint64_t>(wanted.max_bytes, segment.size() - begin);
    const uint64_t limit = std::min(trusted.end_from(begin, log.directory.runtime().now()),
                                    wanted.at_least_one ? std::max(fitting, batch->end) : fitting);
    const Offset upper = mappable_end_of(log, wanted).value_or(wanted.from);
    // The batch of the last entry within both limits may end beyond them, but that of the entry before it cannot.
    const size_t entries = entries_below(index, limit, upper);
    if (entries >= 2 && index.entry(entries - 2).position > begin) {
        const OffsetIndex::Entry entry = index.entry(entries - 2);
        batch = headers.at(entry.position, batch->last + 1);
        if (!batch || batch->last > entry.offset) return std::nullopt;
    }
    std::optional<HeaderReader::Header> last;
    while (batch && batch->end <= limit && batch->last < upper) {
        last = batch;
        batch = last->end < limit ? headers.at(last->end, last->last + 1) : std::nullopt;
    }
    if (!last || last->end - begin < log.directory.settings().send_file_min_bytes)
        return std::nullopt;
    Result<Buffer> bytes = file.map_cached(begin, last->end - begin);
    if (!bytes) return std::nullopt;
    return LogSlice{*std::move(bytes), last->last + 1, false};
}

}  // namespace

Task<std::optional<LogSlice>> read_mapped(const ReadContext& log, Wanted wanted) {
    SegmentFile* const file = trusted_file(log, wanted);
    if (file == nullptr) co_return std::nullopt;
    const uint64_t generation = log.view.generation();
    const SourcePtr segment = log.view.segment(log.view.index_of(wanted.from)).source();
    // Loading them would cost more than the copy, and a sequential ColdRead needs none.
    if (!segment->indexes().is_loaded()) co_return std::nullopt;
    const Result<IndexPin> indexes = co_await log.indexes.ensure(segment);
    const auto opened = co_await file->open(false);
    if (!indexes || !opened || generation != log.view.generation() ||
        trusted_file(log, wanted) == nullptr) {
        co_return std::nullopt;
    }
    co_return map_batches(log, wanted, indexes->offsets(), **opened);
}

}  // namespace ottla::storage

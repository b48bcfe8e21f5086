// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/segment_scan.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/piece_check.h"

namespace ottla::storage {
namespace {

constexpr size_t kScanPiece = 1024UZ * 1024;

/// How much to read after `bytes`, a read of `piece` that ends inside the batch at `position`.
/// Nothing if the length of that batch cannot be right.
std::optional<size_t> next_piece(std::span<const std::byte> bytes, size_t position, size_t piece) {
    if (position > 0 || bytes.size() < kBatchPrefixBytes) return kScanPiece;
    const auto length = load_be<int32_t>(bytes.data() + batch_layout::kLength);
    const uint64_t needed = kBatchPrefixBytes + static_cast<uint64_t>(length);
    if (needed <= piece || needed > kLargestBatch) return std::nullopt;
    return needed;
}

/// No checksum covers a base offset; and no index has room for a place beyond 2 GiB.
bool belongs_behind(const SegmentSource& segment,
                    const SegmentEnd& before,
                    const BatchView& batch) {
    const Offset end = before.offset;
    if (before.position > INT32_MAX) return false;
    return batch.base_offset() >= end && batch.base_offset() < segment.indexes().reach() &&
           batch.last_offset() < segment.indexes().reach();
}

Error stray(const SegmentSource& segment, uint64_t position, const BatchView& batch) {
    return {ErrorCode::corrupt,
            fmt::format("{} at byte {}: batch offset {} does not belong in this segment",
                        segment.log_path(), position, batch.base_offset().value())};
}

}  // namespace

Task<Result<SegmentEnd>> scan_segment(SegmentSource& segment,
                                      uint64_t from,
                                      BatchCursor::Crc crc,
                                      BatchVisitor& visitor,
                                      uint64_t limit) {
    SegmentEnd end{from, segment.base(), std::nullopt};
    size_t piece = kScanPiece;
    for (;;) {
        // Nothing is asked for in vain: what is little and cached is read on the spot.
        const size_t wanted = std::min<uint64_t>(piece, limit - std::min(limit, end.position));
        if (wanted == 0) co_return end;
        CO_TRY(const Buffer bytes, co_await segment.read(end.position, wanted));
        if (bytes.empty()) co_return end;
        BatchCursor cursor(bytes.span(), crc);
        const uint64_t start = end.position;
        BatchStep step = cursor.next();
        for (; step == BatchStep::batch; step = cursor.next()) {
            if (!belongs_behind(segment, end, cursor.batch())) {
                end.damage = stray(segment, end.position, cursor.batch());
                co_return end;
            }
            visitor.visit(cursor.batch(), start + cursor.position());
            end.offset = cursor.batch().offset_end();
            end.position = start + cursor.position() + cursor.batch().size();
        }
        if (step == BatchStep::end) {
            piece = kScanPiece;
            continue;
        }
        const bool whole_file = bytes.size() < wanted || start + bytes.size() == limit;
        if (step == BatchStep::torn && !whole_file) {
            // The piece ends inside a batch: from its start again, with room for all of it.
            if (const auto next = next_piece(bytes.span(), end.position - start, piece)) {
                piece = *next;
                continue;
            }
        }
        const std::string why =
            step == BatchStep::torn ? "incomplete batch" : cursor.error().detail;
        end.damage = Error{ErrorCode::corrupt,
                           fmt::format("{} at byte {}: {}", segment.log_path(), end.position, why)};
        co_return end;
    }
}

Task<Result<bool>> has_zeros_only(SegmentSource& segment, uint64_t from) {
    for (;;) {
        CO_TRY(const Buffer bytes, co_await segment.read(from, kScanPiece));
        if (bytes.empty()) co_return true;
        const auto is_zero = [](std::byte one) { return one == std::byte{0}; };
        if (!std::ranges::all_of(bytes.span(), is_zero)) co_return false;
        from += bytes.size();
    }
}

}  // namespace ottla::storage

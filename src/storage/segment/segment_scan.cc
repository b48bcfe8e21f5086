// SPDX-License-Identifier: Apache-2.0
// A segment's file, batch by batch: the walk over it, and the recovery that rebuilds its indexes.
#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/piece_check.h"
#include "storage/segment/segment.h"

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

}  // namespace

/// No checksum covers a base offset; and no index has room for a place beyond 2 GiB.
bool Segment::belongs_behind(const SegmentEnd& before, const BatchView& batch) const {
    const Offset end = before.offset;
    if (before.position > INT32_MAX) return false;
    return batch.base_offset() >= end && batch.base_offset() < reach() &&
           batch.last_offset() < reach();
}

Error Segment::stray(uint64_t position, const BatchView& batch) const {
    return {ErrorCode::corrupt,
            fmt::format("{} at byte {}: batch offset {} does not belong in this segment",
                        log_path(), position, batch.base_offset().value())};
}

Task<Result<SegmentEnd>> Segment::walk(uint64_t from,
                                       BatchCursor::Crc crc,
                                       BatchVisitor& visitor,
                                       uint64_t limit) {
    SegmentEnd end{from, base_, std::nullopt};
    size_t piece = kScanPiece;
    for (;;) {
        // Nothing is asked for in vain: what is little and cached is read on the spot.
        const size_t wanted = std::min<uint64_t>(piece, limit - std::min(limit, end.position));
        if (wanted == 0) co_return end;
        CO_TRY(const Buffer bytes, co_await read(end.position, wanted));
        if (bytes.empty()) co_return end;
        BatchCursor cursor(bytes.span(), crc);
        const uint64_t start = end.position;
        BatchStep step = cursor.next();
        for (; step == BatchStep::batch; step = cursor.next()) {
            if (!belongs_behind(end, cursor.batch())) {
                end.damage = stray(end.position, cursor.batch());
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
                           fmt::format("{} at byte {}: {}", log_path(), end.position, why)};
        co_return end;
    }
}

/// Notes what a walk sees and passes it on.
class SegmentBuilder final : public BatchVisitor {
public:
    SegmentBuilder(Segment& segment, BatchVisitor* next) : segment_(segment), next_(next) {}
    void visit(const BatchView& batch, uint64_t position) override {
        segment_.note_append(batch);
        if (next_ != nullptr) next_->visit(batch, position);
    }

private:
    Segment& segment_;
    BatchVisitor* next_;
};

Task<Result<bool>> Segment::has_zeros_only(uint64_t from) {
    for (;;) {
        CO_TRY(const Buffer bytes, co_await read(from, kScanPiece));
        if (bytes.empty()) co_return true;
        const auto is_zero = [](std::byte one) { return one == std::byte{0}; };
        if (!std::ranges::all_of(bytes.span(), is_zero)) co_return false;
        from += bytes.size();
    }
}

Task<Result<SegmentEnd>> Segment::recover(BatchVisitor* visitor, Offset keep_below, Offset filled) {
    reset_notes();
    lacks_transactions_ = true;
    SegmentBuilder builder(*this, visitor);
    CO_TRY(const FileStatus status, co_await files_.status(log_path()));
    CO_TRY(SegmentEnd end, co_await walk(0, BatchCursor::Crc::check, builder));
    bool torn = end.position < status.size && end.offset >= keep_below;
    if (end.damage && end.offset >= filled) {
        CO_TRY(const bool unused, co_await has_zeros_only(end.position));
        if (unused) end.damage.reset();
        torn = torn || unused;
    }
    if (torn) CO_TRY_STATUS(co_await truncate_file(end.position));
    size_ = torn ? end.position : status.size;
    co_return end;
}

Task<Result<SegmentEnd>> Segment::catch_up(BatchVisitor* visitor, uint64_t end) {
    SegmentBuilder builder(*this, visitor);
    co_return co_await walk(size_, BatchCursor::Crc::check, builder, end);
}

}  // namespace ottla::storage

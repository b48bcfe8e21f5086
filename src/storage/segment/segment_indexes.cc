// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/segment_indexes.h"

#include <utility>

namespace ottla::storage {

Offset SegmentIndexes::reach() const {
    constexpr int64_t kMaxOffsets = int64_t{INT32_MAX} + 1;
    return base_ > Offset{INT64_MAX - kMaxOffsets} ? Offset{INT64_MAX} : base_ + kMaxOffsets;
}

void SegmentIndexes::trim() {
    offsets_.trim();
    times_.trim();
    transactions_.trim();
}

size_t SegmentIndexes::memory_bytes() const {
    const size_t of_checksums =
        checksums_ == nullptr ? 0
                              : sizeof(SegmentSums) + checksums_->chunks.size() * sizeof(HeadChunk);
    return offsets_.memory_bytes() + times_.memory_bytes() + transactions_.memory_bytes() +
           of_checksums;
}

void SegmentIndexes::clear() {
    offsets_.clear();
    times_.clear();
    transactions_.clear();
}

void SegmentIndexes::note_change() {
    CHECK(is_loaded_, "only loaded indexes change");
    is_finished_ = false;
}

void SegmentIndexes::add_position(Offset offset, uint64_t position) {
    note_change();
    offsets_.append(offset, position);
}

void SegmentIndexes::add_time(WallTime timestamp, Offset offset) {
    note_change();
    times_.maybe_append(timestamp, offset);
}

void SegmentIndexes::add_aborted(const AbortedTransaction& aborted) {
    note_change();
    transactions_.append(aborted);
}

void SegmentIndexes::truncate(Offset end) {
    note_change();
    ++version_;
    offsets_.truncate_to(end);
    times_.truncate_to(end);
    transactions_.truncate_to(end);
    forget_checksums();
}

void SegmentIndexes::replace(SegmentIndexes& rebuilt) {
    clear();
    is_loaded_ = true;
    replace_below(rebuilt, 0, base_);
    transactions_ = std::move(rebuilt.transactions_);
}

void SegmentIndexes::replace_below(SegmentIndexes& rebuilt, uint64_t position, Offset offset) {
    CHECK(rebuilt.base_ == base_, "rebuilt indexes belong to the same segment");
    note_change();
    ++version_;
    for (size_t i = 0; i < offsets_.size(); ++i) {
        const OffsetIndex::Entry entry = offsets_.entry(i);
        if (entry.position >= position) rebuilt.add_position(entry.offset, entry.position);
    }
    for (size_t i = 0; i < times_.size(); ++i) {
        const TimeIndex::Entry entry = times_.entry(i);
        if (entry.offset >= offset) rebuilt.add_time(entry.timestamp, entry.offset);
    }
    offsets_ = std::move(rebuilt.offsets_);
    times_ = std::move(rebuilt.times_);
}

void SegmentIndexes::reset(bool is_loaded) {
    clear();
    ++version_;
    is_loaded_ = is_loaded;
    is_finished_ = lacks_transactions_ = false;
}

Status SegmentIndexes::load(const IndexBytes& bytes, const std::optional<SegmentSums>& checksums) {
    CHECK(!is_loaded_, "loading does not overwrite newer entries");
    Status valid = offsets_.load(bytes.offsets.span(), bytes.log_bytes);
    if (valid) valid = times_.load(bytes.times.span());
    if (valid) valid = transactions_.load(bytes.transactions.span(), base_);
    const bool matches =
        !checksums || (checksums->offsets == sum_of(bytes.offsets.span()) &&
                       checksums->times == sum_of(bytes.times.span()) &&
                       checksums->transactions == sum_of(bytes.transactions.span()));
    if (valid && !matches) {
        valid = fail(ErrorCode::corrupt, "the indexes do not match the segment's checksums");
    }
    if (!valid) clear();
    is_loaded_ = valid.has_value();
    return valid;
}

void SegmentIndexes::drop() {
    CHECK(!lacks_transactions_, "incomplete indexes stay in memory");
    clear();
    is_loaded_ = false;
    // Checkchecksums of a segment without gaps are here because they did not match, which must stay known.
    if (checksums_ != nullptr && checksums_->has_gaps) forget_checksums();
}

void SegmentIndexes::take_checksums(std::shared_ptr<const SegmentSums> checksums) {
    CHECK(checksums == nullptr || checksums->base == base_, "checksums belong to their segment");
    checksums_ = std::move(checksums);
    checksums_were_sought_ = true;
}

void SegmentIndexes::forget_checksums() {
    checksums_.reset();
    checksums_were_sought_ = false;
}

bool is_rebuildable(const Error& why) {
    return why.code == ErrorCode::corrupt || why.code == ErrorCode::not_found ||
           why.code == ErrorCode::invalid_argument;
}

}  // namespace ottla::storage

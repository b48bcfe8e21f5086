// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/segment.h"

#include <algorithm>
#include <string_view>

namespace ottla::storage {

namespace {

/// Notes what a walk sees and passes it on.
class SegmentBuilder final : public BatchVisitor {
public:
    SegmentBuilder(ActiveSegment& segment, BatchVisitor* next) : segment_(segment), next_(next) {}
    void visit(const BatchView& batch, uint64_t position) override {
        segment_.note_append(batch);
        if (next_ != nullptr) next_->visit(batch, position);
    }

private:
    ActiveSegment& segment_;
    BatchVisitor* next_;
};

/// Where the zeros begin behind a batch that ends at `filled`, if the lengths lead there from the corrupt batch at `from`.
Task<Result<std::optional<uint64_t>>> find_reserved(Segment& segment,
                                                    uint64_t from,
                                                    Offset filled) {
    SkipBatches nothing;
    CO_TRY(const SegmentEnd end,
           co_await scan_segment(segment, from, BatchCursor::Crc::skip, nothing));
    if (!end.damage || end.position == from || end.offset != filled) co_return std::nullopt;
    CO_TRY(const bool is_unused, co_await has_zeros_only(segment, end.position));
    co_return is_unused ? std::optional(end.position) : std::nullopt;
}

}  // namespace

Segment::Segment(FileSystem& files,
                 std::string directory,
                 Offset base,
                 SegmentLimits limits,
                 WallTime created,
                 OpenFiles* open_files)
    : SegmentSource(base, limits.index_bytes),
      files_(files),
      active_(indexes(), limits, created),
      file_(files, std::move(directory), base, open_files),
      index_store_(files, file_, indexes()) {}

uint64_t Segment::max_entries(uint64_t loaded, uint64_t written) const {
    if (indexes().is_loaded()) return loaded;
    // Each entry covers more than an interval, except for the last one of the time index.
    const int64_t interval = std::max<int64_t>(active_.limits().index_interval_bytes, 1);
    return written > 0 ? written : size() / static_cast<uint64_t>(interval) + 1;
}

uint64_t Segment::offset_index_bytes() const {
    return max_entries(indexes().offsets().size(), index_store_.written().offsets) *
           OffsetIndex::kEntryBytes;
}

uint64_t Segment::time_index_bytes() const {
    return max_entries(indexes().times().size(), index_store_.written().times) *
           TimeIndex::kEntryBytes;
}

bool Segment::has_aborts() const {
    if (!indexes().is_loaded()) return index_store_.has_transaction_file();
    return !indexes().transactions().empty();
}

void Segment::note_truncate(Offset offset, uint64_t position) {
    leave();  // The indexes of an active segment are never dropped.
    active().truncate(offset, position);
    index_store_.on_truncated();
    file_.forget_reservation(file_.has_tail());
}

void Segment::adopt_indexes(ActiveSegment& scan, uint64_t position, Offset offset, bool is_whole) {
    leave();  // Until they are written.
    scan.index_largest_time();
    SegmentExtent merged = extent();
    if (is_whole || scan.extent().max_timestamp > merged.max_timestamp) {
        merged.max_timestamp = scan.extent().max_timestamp;
        merged.offset_of_max_timestamp = scan.extent().offset_of_max_timestamp;
    }
    merged.first_timestamp = scan.extent().first_timestamp;
    active_.resume(merged);
    if (is_whole) {
        indexes().replace(scan.indexes());
    } else {
        indexes().replace_below(scan.indexes(), position, offset);
    }
    index_store_.forget_entries();
}

Task<Status> Segment::trim() {
    if (!file_.has_tail()) co_return Status();
    was_trimmed_ = true;
    co_return co_await file_.truncate(size());
}

Task<Status> Segment::write_indexes() {
    CO_TRY_STATUS(co_await trim());
    active_.index_largest_time();
    const uint64_t covered = size();
    CO_TRY_STATUS(co_await index_store_.write_all());
    indexes().set_finished(covered == size());
    co_return Status();
}

Task<Status> Segment::replace_indexes(DirectorySync& syncs) {
    CO_TRY_STATUS(co_await trim());
    CO_TRY_STATUS(co_await file_.sync(syncs));
    active_.index_largest_time();
    CO_TRY_STATUS(co_await index_store_.replace_all(syncs));
    indexes().set_finished(true);
    co_return Status();
}

Task<Status> Segment::sync(DirectorySync& syncs) {
    CO_TRY_STATUS(co_await file_.sync(syncs));
    co_return co_await index_store_.sync(syncs);
}

void Segment::begin_syncfs() {
    file_.begin_syncfs();
    index_store_.begin_syncfs();
}

Task<Status> Segment::end_syncfs(DirectorySync& syncs) {
    CO_TRY_STATUS(co_await file_.end_syncfs(syncs));
    co_return co_await index_store_.end_syncfs(syncs);
}

void Segment::retire() {
    file_.retire();
    leave();
}

Task<Status> Segment::remove_files() {
    retire();
    file_.let_go();
    for (const std::string_view suffix :
         {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix, kSumsSuffix, kLogSuffix}) {
        CO_TRY_STATUS(co_await remove_file(files_, file_.path(suffix)));
    }
    co_return Status();
}

Task<Result<IndexBytes>> Segment::read_indexes() {
    // Kafka preallocates segment.index.bytes, so no valid index file is larger.
    const auto max_bytes = static_cast<uint64_t>(active_.limits().index_bytes);
    CO_TRY(IndexBytes bytes, co_await index_store_.read(max_bytes + TimeIndex::kEntryBytes));
    bytes.log_bytes = size();
    co_return bytes;
}

bool Segment::has_stored_indexes() const {
    return indexes().is_finished() && index_store_.is_synced() && !file_.is_retired();
}

void Segment::reset(bool has_indexes) {
    leave();
    indexes().reset(has_indexes);
    index_store_.forget_entries();
    file_.forget_reservation(false);
    was_trimmed_ = false;
    active_.resume({.offset_of_max_timestamp = base()});
}

Task<Status> Segment::load() {
    reset(/*has_indexes=*/false);
    CO_TRY(const FileStatus status, co_await files_.status(log_path()));
    SegmentExtent found{.bytes = status.size, .offset_of_max_timestamp = base()};
    active_.resume(found);
    CO_TRY_STATUS(co_await load_indexes());
    indexes().set_finished(true);
    found.max_timestamp = indexes().times().last().timestamp;
    found.offset_of_max_timestamp = indexes().times().last().offset;
    if (size() >= kBatchHeaderBytes) {
        CO_TRY(const Buffer head, co_await read(0, kBatchHeaderBytes));
        if (head.size() == kBatchHeaderBytes) {
            found.first_timestamp =
                WallTime{load_be<int64_t>(head.data() + batch_layout::kMaxTimestamp)};
        }
    }
    active_.resume(found);
    co_return Status();
}

Task<Result<SegmentEnd>> Segment::recover(BatchVisitor* visitor, Offset keep_below, Offset filled) {
    reset(/*has_indexes=*/true);
    indexes().set_lacks_transactions(true);
    CO_TRY(const FileStatus status, co_await files_.status(log_path()));
    CO_TRY(SegmentEnd end, co_await catch_up(visitor, UINT64_MAX));
    bool torn = end.position < status.size && end.offset >= keep_below;
    if (end.damage && end.offset >= filled) {
        CO_TRY(const bool unused, co_await has_zeros_only(*this, end.position));
        if (unused) end.damage.reset();
        torn = torn || unused;
    }
    SegmentExtent found = extent();
    found.bytes = torn ? end.position : status.size;
    if (end.damage && !torn) {
        CO_TRY(const auto reserved, co_await find_reserved(*this, end.position, filled));
        found.bytes = reserved.value_or(found.bytes);
    }
    if (found.bytes < status.size) CO_TRY_STATUS(co_await file_.truncate(found.bytes));
    active_.resume(found);
    co_return end;
}

Task<Result<SegmentEnd>> Segment::catch_up(BatchVisitor* visitor, uint64_t end) {
    SegmentBuilder builder(active_, visitor);
    co_return co_await scan_segment(*this, size(), BatchCursor::Crc::check, builder, end);
}

SegmentEntry Segment::entry(bool is_active) const {
    SegmentEntry entry;
    entry.base = base();
    entry.bytes = size();
    entry.max_timestamp = extent().max_timestamp;
    entry.offset_of_max_timestamp = extent().offset_of_max_timestamp;
    entry.first_timestamp = extent().first_timestamp;
    entry.bytes_since_index_entry = extent().bytes_since_index_entry;
    index_store_.describe(entry, is_active);
    // Until the indexes are synced the trim may not be either, and a power cut could undo it.
    entry.has_tail = file_.has_tail() || (was_trimmed_ && !entry.finished);
    return entry;
}

Task<Status> Segment::restore(SegmentEntry from) {
    reset(/*has_indexes=*/false);
    active_.resume({from.bytes, from.max_timestamp, from.offset_of_max_timestamp,
                    from.first_timestamp, from.bytes_since_index_entry});
    file_.forget_reservation(from.has_tail);
    const auto max_entries = static_cast<uint64_t>(active_.limits().index_bytes);
    co_return co_await index_store_.restore(std::move(from), max_entries);
}

}  // namespace ottla::storage

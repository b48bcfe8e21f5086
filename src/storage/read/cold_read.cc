// SPDX-License-Identifier: Apache-2.0
#include "storage/read/cold_read.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "storage/read/log_damage.h"

namespace ottla::storage {
namespace {

/// One read of a segment file; more when a single batch is larger.
constexpr size_t kLeastRead = 64UZ * 1024;
constexpr size_t kMostRead = 8UZ * 1024 * 1024;

/// What one piece of sound batches has for a reader.
struct PickedBatches {
    size_t begin = 0;  ///< of the wanted batches in the piece
    size_t end = 0;
    Offset next{0};
    bool found = false;      ///< a batch at or behind `from` is in the piece
    bool too_large = false;  ///< the first of them, for max_bytes
    bool has_empty = false;  ///< one of the wanted batches has no records
};

PickedBatches pick_batches(std::span<const std::byte> bytes, const Wanted& wanted) {
    PickedBatches piece;
    piece.next = wanted.from;
    BatchCursor cursor(bytes);
    while (cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        const size_t end = cursor.position() + batch.size();
        if (batch.last_offset() < wanted.from) {
            piece.begin = piece.end = end;
            continue;
        }
        const bool forced = wanted.at_least_one && !piece.found;
        const bool fits = end - piece.begin <= wanted.max_bytes || forced;
        piece.too_large = !piece.found && !fits;
        piece.found = true;
        if (batch.last_offset() >= wanted.upper || !fits) break;
        piece.end = end;
        piece.has_empty = piece.has_empty || batch.record_count() == 0;
        piece.next = batch.offset_end();
    }
    return piece;
}

LogSlice slice_of(const Buffer& bytes, const PickedBatches& piece, const Wanted& wanted) {
    LogSlice slice;
    slice.next = piece.next;
    slice.first_too_large = piece.end == piece.begin && piece.too_large;
    // Readers reserve memory for the records, so those must not keep a much larger buffer alive.
    const Buffer records = bytes.slice(piece.begin, piece.end - piece.begin);
    const bool is_sparse = records.size() < bytes.size() / 4 * 3;
    slice.bytes.append(is_sparse ? Buffer::copy_of(records.span()) : records);
    if (slice.bytes.empty()) slice.next = wanted.from;
    return slice;
}

std::string wrong_entry(const OffsetIndex::Entry& entry) {
    return fmt::format("the index points to byte {} for offset {}, but no matching batch is there",
                       entry.position, entry.offset.value());
}

}  // namespace

LogSlice select_batches(const Buffer& batches, const Wanted& wanted) {
    return slice_of(batches, pick_batches(batches.span(), wanted), wanted);
}

Task<Result<bool>> leads_right(const LogView& log,
                               SealedSegment segment,
                               OffsetIndex::Entry entry) {
    if (entry.position == 0) co_return true;
    PieceRules rules;
    rules.floor = segment.base();
    rules.limit = segment.limit();
    rules.epochs = log.certain_epochs();
    rules.landmark = {0, entry.offset};
    const uint64_t end = segment.size();
    if (entry.position >= end) co_return false;
    rules.room = end - entry.position;
    size_t length = std::min<uint64_t>(kBatchHeaderBytes, rules.room);
    CO_TRY(const Buffer head, co_await segment.read(entry.position, length));
    const PieceVerdict seen = check_piece(head.span(), rules);
    if (seen.damage || !seen.cut_last || *seen.cut_last > entry.offset) co_return seen.led_right;
    length = std::min<uint64_t>(seen.needed, rules.room);
    CO_TRY(const Buffer bytes, co_await segment.read(entry.position, length));
    co_return check_piece(bytes.span(), rules).led_right;
}

ColdRead::ColdRead(const ReadContext& log, const Wanted& wanted)
    : log_(log),
      wanted_(wanted),
      piece_bytes_(std::clamp(wanted.max_bytes, kLeastRead, kMostRead) + kLeastRead) {}

void ColdRead::report_unreadable(const Error& why) const {
    const bool of_file = why.code == ErrorCode::kafka_storage_error ||
                         why.code == ErrorCode::io_error || why.code == ErrorCode::not_found;
    // Damage has been noted; what retention took meanwhile and a lost directory are other stories.
    if (!of_file || met_damage_ || !segment_ || !log_.view.holds(*segment_) || !log_.view.usable())
        return;
    log_.damage.note_unreadable(*segment_, why);
}

Task<Result<LogSlice>> ColdRead::run() {
    const auto& [from, upper, max_bytes, at_least_one, can_send_file] = wanted_;
    fills_cache_ =
        log_.recent_reads.is_shared(log_.view.instance(), log_.directory.runtime().now());
    for (;;) {
        // Another look at everything: memory may have caught up, a truncation may have happened.
        auto warm = log_.view.read_memory(wanted_);
        if (warm || warm.error().code != ErrorCode::would_block) co_return warm;
        if (!placed_ || generation_ != log_.view.generation()) {
            CO_TRY_STATUS(co_await find_place());
            continue;
        }
        segment_ = log_.view.segment(index_);  // More of it may have been flushed.
        const uint64_t end = segment_->size();
        if (position_ >= end) {
            if (index_ + 1 < log_.view.segment_count()) {
                CO_TRY_STATUS(co_await next_segment());
                continue;
            }
            // The cleaner may have left nothing between `from` and the tail.
            const std::optional<Offset> next = log_.view.next_in_memory(from);
            if (!next) co_return LogSlice{{}, from, false};
            co_return log_.view.read_memory({*next, upper, max_bytes, at_least_one});
        }
        const uint64_t room = end - position_;
        const size_t length = std::min<uint64_t>(piece_bytes_, room);
        auto bytes = co_await read_piece(length);
        if (generation_ != log_.view.generation()) continue;
        if (!bytes && bytes.error().code == ErrorCode::not_found && log_.view.is_swapping()) {
            // A shortage has closed the file of a segment that is being replaced (OpenFiles::shed).
            (void)co_await log_.directory.runtime().sleep_for(std::chrono::milliseconds(1));
            continue;
        }
        if (!bytes) co_return fail(ErrorCode::kafka_storage_error, bytes.error().detail);
        const bool whole = bytes->size() == length;
        auto taking = take(*std::move(bytes), room, whole);
        CO_TRY(auto answer, co_await std::move(taking));
        if (answer && generation_ == log_.view.generation()) co_return *std::move(answer);
    }
}

Task<Result<Buffer>> ColdRead::read_piece(size_t length) {
    CHECK(placed_ && position_ + length <= segment_->size(), "a read stays within its segment");
    const auto walk = std::make_shared<CrcWalk>();
    if (fills_cache_) walk->cache_use = CacheUse::fill;
    Budget& buffers = log_.buffers;
    CO_TRY_STATUS(co_await buffers.take(static_cast<int64_t>(length)));
    auto reading = segment_->read(position_, length, walk);
    auto bytes = co_await std::move(reading);
    buffers.give_back(static_cast<int64_t>(length));
    crc_checked_ = walk->checked();
    came_from_disk_ = walk->came_from_disk;
    if (came_from_disk_) log_.directory.activity().add_work(length);
    co_return bytes;
}

void ColdRead::note_verified(uint64_t begin, uint64_t end, Offset next, bool has_empty) {
    if (end - begin < log_.directory.settings().send_file_min_bytes) return;
    const Instant now = log_.directory.runtime().now();
    log_.recent_reads.add(log_.view.instance(), wanted_.from,
                          {next, segment_->base(), end, generation_, now, came_from_disk_});
    SegmentFile* const file = segment_->source()->local_file();
    const bool is_cached = !came_from_disk_ || fills_cache_;
    if (file != nullptr && is_cached && !has_empty) file->trusted().add(begin, end, now);
}

Task<Status> ColdRead::find_place() {
    placed_ = false;
    generation_ = log_.view.generation();
    index_ = log_.view.index_of(wanted_.from);
    segment_ = log_.view.segment(index_);
    start_.reset();
    entry_.reset();
    doubted_ = false;
    // A sequential reader loads no index. Those of the partitions that it reads in turn may not fit the cache together.
    if (segment_->source()->indexes().checksums_were_sought() && continue_earlier_read()) {
        pin_ = IndexPin(segment_->source());
        placed_ = true;
        co_return Status();
    }
    auto indexes = co_await log_.indexes.ensure(segment_->source());
    if (generation_ != log_.view.generation()) co_return Status();
    if (!indexes) co_return std::unexpected(indexes.error());
    pin_ = *std::move(indexes);
    CO_TRY_STATUS(co_await log_.indexes.ensure_checksums(segment_->source()));
    if (generation_ != log_.view.generation()) co_return Status();
    const OffsetIndex::Entry found = pin_.offsets().lookup(wanted_.from);
    position_ = found.position;
    floor_ = segment_->base();
    if (found.position > 0) entry_ = found;
    step_back_to_chunk();
    continue_earlier_read();
    placed_ = true;
    co_return Status();
}

// An index entry names the last offset of its batch, so it leads to the batch before the wanted one.
// With large batches, that would double what a sequential reader takes from the disk.
bool ColdRead::continue_earlier_read() {
    // Checksum chunks and uncertain epochs are verified with the batches in front.
    const LeaderEpochs* const epochs = log_.view.certain_epochs();
    if (segment_->checksums() != nullptr || epochs == nullptr || epochs->doubts(wanted_.from))
        return false;
    const std::optional<RecentRead> earlier = log_.recent_reads.ending_at(
        log_.view.instance(), wanted_.from, log_.directory.runtime().now());
    if (!earlier || earlier->generation != generation_ ||
        earlier->segment_base != segment_->base()) {
        return false;
    }
    position_ = earlier->next_position;
    piece_bytes_ = std::clamp(wanted_.max_bytes, kLeastRead, kMostRead);  // Nothing is skipped.
    floor_ = wanted_.from;
    entry_.reset();
    return true;
}

void ColdRead::step_back_to_chunk() {
    if (segment_->checksums() == nullptr) return;
    position_ = segment_->checksums()->chunk_begin(position_);
    doubted_ = entry_ && position_ < entry_->position;
}

Task<Status> ColdRead::next_segment() {
    CHECK(generation_ == log_.view.generation(), "a segment index is valid for one generation");
    segment_ = log_.view.segment(++index_);
    pin_ = IndexPin(segment_->source());
    position_ = 0;
    floor_ = segment_->base();
    start_.reset();
    entry_.reset();
    doubted_ = false;
    CO_TRY_STATUS(co_await log_.indexes.ensure_checksums(segment_->source()));
    log_.indexes.keep(*segment_->source());
    co_return Status();
}

PieceRules ColdRead::rules(uint64_t room) const {
    PieceRules rules;
    rules.crc_checked = crc_checked_;
    rules.floor = floor_;
    rules.limit = segment_->limit();
    rules.room = room;
    rules.epochs = log_.view.certain_epochs();
    if (entry_ && entry_->position >= position_) {
        rules.landmark = {static_cast<size_t>(entry_->position - position_), entry_->offset};
    }
    if (start_ && start_->position == position_) rules.first_last = start_->offset;
    return rules;
}

PieceVerdict ColdRead::check(std::span<const std::byte> bytes, uint64_t room) const {
    const SegmentSums* const sums = segment_->checksums().get();
    if (sums == nullptr) return check_piece(bytes, rules(room));
    const HeadVerdict heads = check_heads(bytes, position_, *sums);
    PieceRules known = rules(room);
    known.heads_are_right = true;
    PieceVerdict verdict = check_piece(bytes.first(heads.right), known);
    if (verdict.damage || verdict.sound < heads.right) return verdict;
    if (heads.wrong_end) {
        verdict.damage = "the batch headers do not match the segment's checksums";
        verdict.damage_end = *heads.wrong_end;
    } else {
        verdict.needed = heads.needed == 0 ? 0 : heads.needed - heads.right;
        verdict.cut_last.reset();
    }
    return verdict;
}

Task<Result<std::optional<LogSlice>>> ColdRead::take(Buffer bytes, uint64_t room, bool whole) {
    PieceVerdict verdict = check(bytes.span(), room);
    const bool at_entry = entry_ && entry_->position == position_;
    if (at_entry && !doubted_ && !verdict.landed && (verdict.sound > 0 || verdict.damage)) {
        CO_TRY_STATUS(co_await doubt_index());
        co_return std::nullopt;
    }
    if (!whole && !verdict.damage) verdict.damage = "the file is shorter than expected";
    check_doubt(verdict);
    const PickedBatches piece = pick_batches(bytes.span().first(verdict.sound), wanted_);
    if (piece.found) {
        // The batch of the entry cannot lie behind one that ends higher.
        if (doubted_ && entry_) log_.indexes.distrust(segment_->source(), wrong_entry(*entry_));
        note_verified(position_ + piece.begin, position_ + piece.end, piece.next, piece.has_empty);
        co_return slice_of(bytes, piece, wanted_);
    }
    // Only batches before `from`, or the wanted one is cut or damaged: on from there.
    position_ += verdict.sound;
    if (verdict.sound > 0) floor_ = verdict.next;
    if (verdict.damage) {
        std::optional<uint64_t> ends_at;
        if (verdict.damage_end) ends_at = position_ - verdict.sound + *verdict.damage_end;
        CO_TRY_STATUS(co_await pass_damage(*std::move(verdict.damage), ends_at));
        co_return std::nullopt;
    }
    const bool before = verdict.cut_last && *verdict.cut_last < wanted_.from;
    if (verdict.needed > wanted_.max_bytes + sizeof(int64_t) && !wanted_.at_least_one && !before &&
        verdict.cut_last) {
        co_return LogSlice{{}, wanted_.from, true};
    }
    if (verdict.sound > 0) co_return std::nullopt;
    if (bytes.size() == room) {
        co_return fail(ErrorCode::kafka_storage_error,
                       segment_->log_path() + ": the segment's checksums are of another length");
    }
    piece_bytes_ = std::max(verdict.needed, piece_bytes_ * 2);
    co_return std::nullopt;
}

Task<Status> ColdRead::doubt_index() {
    CHECK(entry_ && !doubted_, "an index entry is rejected once");
    const OffsetIndex& index = pin_.offsets();
    const OffsetIndex::Entry before = entry_->offset > segment_->base()
                                          ? index.lookup(entry_->offset - 1)
                                          : OffsetIndex::Entry{segment_->base(), 0};
    doubted_ = true;
    // The one before it has to prove itself as well; two wrong ones, and the walk is a long one.
    CO_TRY(const bool stands, co_await leads_right(log_.view, *segment_, before));
    if (generation_ != log_.view.generation()) co_return Status();
    position_ = stands ? before.position : 0;
    floor_ = segment_->base();
    if (position_ > 0) start_ = before;
    step_back_to_chunk();
    doubted_ = true;
    co_return Status();
}

/// The walk from an earlier place came by: was the index right, and a batch is damaged?
void ColdRead::check_doubt(const PieceVerdict& verdict) {
    if (!doubted_ || !entry_ || position_ + verdict.sound <= entry_->position) return;
    if (!verdict.led_right) log_.indexes.distrust(segment_->source(), wrong_entry(*entry_));
    entry_.reset();
    doubted_ = false;
}

Task<Status> ColdRead::pass_damage(std::string why, std::optional<uint64_t> ends_at) {
    met_damage_ = true;
    FoundDamage found{position_, ends_at, floor_, std::move(why)};
    auto passing = log_.damage.note(*segment_, std::move(found));
    CO_TRY(const DamagedRange damaged, co_await std::move(passing));
    if (generation_ != log_.view.generation()) co_return Status();
    if (wanted_.from < damaged.end) {
        damage_end_ = damaged.end;
        co_return std::unexpected(damaged.error());
    }
    position_ = damaged.resume;
    floor_ = damaged.end;
    if (entry_ && entry_->position < position_) entry_.reset();
    if (!entry_) doubted_ = false;
    co_return Status();
}

}  // namespace ottla::storage

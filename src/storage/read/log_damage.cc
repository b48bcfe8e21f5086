// SPDX-License-Identifier: Apache-2.0
#include "storage/read/log_damage.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::storage {
namespace {

constexpr size_t kSearchPiece = 128UZ * 1024;
constexpr size_t kMostNotes = 256;

/// The base offset of the batch that begins at `position`, if it is sound, and what follows it too, as far as it is
/// there: a record may hold bytes that look like a batch. The offset comes from the verified bytes, because
/// another read may differ if the page cache has lost a write meanwhile.
Task<Result<std::optional<Offset>>> sound_base(SealedSegment segment,
                                               uint64_t position,
                                               uint64_t end,
                                               PieceRules rules) {
    rules.room = end - position;
    rules.landmark.reset();
    size_t length = std::min<uint64_t>(kBatchHeaderBytes, rules.room);
    for (int steps = 0; steps < 3; ++steps) {
        CO_TRY(const Buffer bytes, co_await segment.read(position, length));
        const PieceVerdict verdict = check_piece(bytes.span(), rules);
        if (verdict.damage || bytes.size() < length) co_return std::nullopt;
        if (verdict.sound > 0) co_return BatchView(bytes.span()).base_offset();
        length = std::min<uint64_t>(verdict.needed, rules.room);
    }
    co_return std::nullopt;
}

/// Behind the records that a head names, if its batch can stand there.
std::optional<Offset> offset_behind(const Buffer& head, PieceRules rules) {
    rules.room = UINT64_MAX;
    if (head.size() < kBatchHeaderBytes || !check_head(head.span(), rules)) return std::nullopt;
    return BatchView(head.span()).offset_end();
}

/// Where the next sound batch behind the damage begins, and its first offset; the end and the limit
/// if there is none.
struct Resumption {
    uint64_t position = 0;
    Offset offset{0};
};

Task<Result<Resumption>> find_sound(Runtime& runtime,
                                    SealedSegment segment,
                                    FoundDamage found,
                                    PieceRules rules) {
    const auto offset_at = [](const Buffer& head) {
        return Offset{load_be<int64_t>(head.data() + batch_layout::kBaseOffset)};
    };
    const uint64_t position = found.position;
    const uint64_t end = segment.size();
    CO_TRY(const Buffer head, co_await segment.read(position, kBatchHeaderBytes));
    uint64_t behind = found.ends_at.value_or(position);
    if (behind == position && head.size() == kBatchHeaderBytes) {
        const auto length = load_be<int32_t>(head.data() + batch_layout::kLength);
        behind = position + kBatchPrefixBytes + static_cast<uint64_t>(std::max(length, 0));
    }
    // A damaged length may lead to a later batch by chance: then the one with the next offset lies before that.
    const std::optional<Offset> successor =
        found.ends_at ? std::nullopt : offset_behind(head, rules);
    // The damaged batch has at least one offset, so a batch that claims it has lost its base offset.
    rules.floor = rules.floor + 1;
    std::optional<Resumption> stated;
    if (behind == end) stated = Resumption{end, rules.limit};
    if (behind >= position + kBatchHeaderBytes && behind < end) {
        CO_TRY(const auto base, co_await sound_base(segment, behind, end, rules));
        if (base) stated = Resumption{behind, *base};
    }
    if (stated && (!successor || *successor >= stated->offset)) co_return *stated;
    const Resumption last = stated.value_or(Resumption{end, rules.limit});
    for (uint64_t at = position + 1; at + kBatchHeaderBytes <= last.position;) {
        CO_TRY(const Buffer bytes, co_await segment.read(at, kSearchPiece));
        if (bytes.size() < kBatchHeaderBytes) break;
        const size_t heads = bytes.size() - kBatchHeaderBytes + 1;
        for (size_t i = 0; i < heads; ++i) {
            if (bytes.span()[i + batch_layout::kMagic] != std::byte{kBatchMagic}) continue;
            rules.room = end - (at + i);
            if (!check_head(bytes.span().subspan(i), rules)) continue;
            const Offset base = offset_at(bytes.slice(i, kBatchHeaderBytes));
            if (stated && base != successor) continue;
            CO_TRY(const auto verified, co_await sound_base(segment, at + i, end, rules));
            if (verified == base) co_return Resumption{at + i, base};
        }
        at += heads;
        co_await runtime.yield();
    }
    co_return last;
}

}  // namespace

Error DamagedRange::error() const {
    return {ErrorCode::corrupt, fmt::format("{} at byte {}: {}; the records at offsets [{}, {}) "
                                            "cannot be read",
                                            path, position, why, first.value(), end.value())};
}

SoundWalk::SoundWalk(const LogView& log,
                     LogDamage& damage,
                     SealedSegment segment,
                     size_t piece_bytes)
    : log_(log),
      damage_(damage),
      segment_(std::move(segment)),
      cuts_(log.cuts()),
      piece_bytes_(piece_bytes),
      floor_(segment_.base()),
      last_sound_(floor_) {}

void SoundWalk::begin_at(OffsetIndex::Entry entry) {
    if (entry.position == 0) return;
    entry_ = entry;
    next_position_ = entry.position;
}

Status SoundWalk::check_not_truncated() const {
    if (log_.cuts() == cuts_) return {};
    return fail(ErrorCode::cancelled, fmt::format("{} was truncated while {} was read", log_.path(),
                                                  segment_.log_path()));
}

Task<Result<Buffer>> SoundWalk::next() {
    CO_TRY_STATUS(check_not_truncated());
    size_t length = piece_bytes_;
    hole_.reset();
    while (next_position_ < segment_.size()) {
        PieceRules rules;
        if (entry_) rules.first_last = entry_->offset;
        rules.floor = floor_;
        rules.limit = segment_.limit();
        rules.room = segment_.size() - next_position_;
        rules.epochs = log_.certain_epochs();
        const size_t asked = std::min<uint64_t>(length, rules.room);
        const auto walk = std::make_shared<CrcWalk>();
        walk->cache_use = cache_use_;
        auto read = co_await segment_.read(next_position_, asked, walk);
        CO_TRY_STATUS(check_not_truncated());
        CO_TRY(Buffer bytes, std::move(read));
        if (walk->came_from_disk) damage_.directory().activity().add_work(asked);
        rules.crc_checked = walk->checked();
        PieceVerdict verdict = check_piece(bytes.span(), rules);
        if (bytes.size() < asked && !verdict.damage)
            verdict.damage = "the file is shorter than expected";
        if (verdict.sound > 0) {
            entry_.reset();
            position_ = next_position_;
            next_position_ += verdict.sound;
            floor_ = last_sound_ = verdict.next;
            co_return bytes.slice(0, verdict.sound);
        }
        if (!verdict.damage) {
            length = std::max(verdict.needed, length * 2);
            continue;
        }
        if (entry_) {
            // Which offsets are damaged only the batch before it tells.
            entry_.reset();
            next_position_ = 0;
            continue;
        }
        met_damage_ = true;
        if (!hole_) hole_ = next_position_;
        FoundDamage found{next_position_, std::nullopt, floor_, *std::move(verdict.damage)};
        if (verdict.damage_end) found.ends_at = next_position_ + *verdict.damage_end;
        auto noting = damage_.note(segment_, std::move(found));
        auto noted = co_await std::move(noting);
        CO_TRY_STATUS(check_not_truncated());
        CO_TRY(const DamagedRange damaged, std::move(noted));
        next_position_ = damaged.resume;
        floor_ = damaged.end;
    }
    co_return Buffer{};
}

// LogDamage.

Offset LogDamage::behind(Offset offset) const {
    for (const DamagedRange& range : ranges_) {
        const bool there = !range.segment.expired() && range.first <= offset && offset < range.end;
        if (there) return range.end;
    }
    return offset;
}

const DamagedRange* LogDamage::find(const SourcePtr& segment, uint64_t position) const {
    const auto range = std::ranges::find_if(ranges_, [&](const DamagedRange& one) {
        return one.position == position && one.segment.lock() == segment;
    });
    return range == ranges_.end() ? nullptr : &*range;
}

Task<Result<DamagedRange>> LogDamage::note(SealedSegment segment, FoundDamage found) {
    if (const DamagedRange* const known = find(segment.source(), found.position)) co_return *known;
    PieceRules rules;
    rules.floor = found.floor;
    rules.limit = segment.limit();
    rules.epochs = log_.certain_epochs();
    const uint64_t cuts = log_.cuts();
    CO_TRY(const Resumption next, co_await find_sound(directory_.runtime(), segment, found, rules));
    if (const DamagedRange* const known = find(segment.source(), found.position)) co_return *known;
    DamagedRange range{segment.source(), segment.log_path(), found.position,      next.position,
                       found.floor,      next.offset,        std::move(found.why)};
    if (cuts != log_.cuts()) co_return range;
    std::erase_if(ranges_, [](const DamagedRange& one) { return one.segment.expired(); });
    // The range is empty if it lies behind the last offset of its segment.
    if (!log_.is_loading() && may_be_lost(std::max(range.end, range.first + 1)) &&
        !directory_.settings().faults.planted("lost-write-is-corruption")) {
        co_return fail(ErrorCode::kafka_storage_error, range.error().detail);
    }
    if (ranges_.size() < kMostNotes) ranges_.push_back(range);
    directory_.report({Damage::Kind::batch, range.path, range.position, range.error().detail});
    co_return range;
}

void LogDamage::note_missing(const SealedSegment& segment) {
    CHECK(segment.size() > 0, "a walk gets past a placeholder");
    const DamagedRange& range = ranges_.emplace_back(
        segment.source(), segment.log_path(), 0, segment.size(), segment.base(), segment.limit(),
        "segment files are missing or too short", /*is_missing=*/true);
    directory_.report({Damage::Kind::batch, range.path, 0, range.error().detail});
}

void LogDamage::note_unreadable(const SealedSegment& segment, const Error& why) {
    if (unreadable_.size() >= kMostNotes || !unreadable_.insert(why.detail).second) return;
    directory_.report(
        {Damage::Kind::file, segment.log_path(), 0,
         fmt::format("cannot read {} or one of its indexes, so its records are unavailable: {}",
                     segment.log_path(), why.detail)});
}

void LogDamage::limit(Offset end) {
    for (DamagedRange& range : ranges_) {
        range.end = std::min(range.end, std::max(end, range.first));
    }
}

void LogDamage::truncate(const SourcePtr& segment, uint64_t position) {
    std::erase_if(ranges_, [&segment, position](const DamagedRange& range) {
        return range.resume > position && range.segment.lock() == segment;
    });
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/read/read_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "ottla/sync.h"
#include "storage/read/cold_read.h"

namespace ottla::storage {

namespace {

/// Bounds the number of pieces.
constexpr size_t kMinPieceCost = 64UZ * 1024;

}  // namespace

struct ReadCache::Piece {
    Piece(Runtime& runtime, ReadPosition at) : start(at), since(runtime.now()), done(runtime) {}

    void finish(const ReadContext& log, const ColdRead& reading, const Result<LogSlice>& slice) {
        CHECK(!is_done, "a piece is read once");
        if (slice && slice->bytes.pieces().size() == 1) {
            batches = slice->bytes.pieces().front();
            next = slice->next;
        }
        generation = log.view.generation();
        came_from_disk = reading.came_from_disk();
        is_in_page_cache = reading.is_in_page_cache();
        is_done = true;
        done.notify_all();
    }
    [[nodiscard]] bool is_valid(const ReadContext& log) const {
        return !batches.empty() && (generation == log.view.generation() ||
                                    log.directory.settings().faults.planted("serve-stale-piece"));
    }
    [[nodiscard]] size_t cost() const {
        return std::max(batches.block()->capacity(), kMinPieceCost);
    }

    const ReadPosition start;
    const Instant since;
    Event done;
    /// Empty while it is read, and if that failed.
    Buffer batches;
    Offset next{0};
    uint64_t generation = 0;
    size_t early_bytes = 0;
    size_t kept_bytes = 0;
    bool is_done = false;
    /// It is in `pieces_`. Fetches that already wait for a piece get it even if it is dropped.
    bool is_listed = true;
    /// A reader has reached its end.
    bool is_used = false;
    bool came_from_disk = false;
    bool is_in_page_cache = false;
};

ReadCache::PiecePtr ReadCache::find(const ReadContext& log, Offset from) {
    const auto after = pieces_.upper_bound({log.view.instance(), from});
    if (after == pieces_.begin()) return nullptr;
    const PiecePtr& piece = std::prev(after)->second;
    if (piece->start.instance != log.view.instance()) return nullptr;
    if (!piece->is_done) return piece->start.offset == from ? piece : nullptr;
    if (piece->is_valid(log)) return from < piece->next ? piece : nullptr;
    drop(std::prev(after));
    return nullptr;
}

ReadCache::PiecePtr ReadCache::add(const ReadContext& log, Offset from) {
    const ReadPosition start{log.view.instance(), from};
    if (const auto old = pieces_.find(start); old != pieces_.end()) drop(old);
    return pieces_[start] = std::make_shared<Piece>(directory_.runtime(), start);
}

ReadCache::Pieces::iterator ReadCache::drop(Pieces::iterator at) {
    CHECK(at != pieces_.end(), "a listed piece is in the cache");
    charge(*at->second, 0, 0);
    at->second->is_listed = false;
    return pieces_.erase(at);
}

void ReadCache::drop(const Piece& piece) {
    if (piece.is_listed) drop(pieces_.find(piece.start));
}

void ReadCache::charge(Piece& piece, size_t early_bytes, size_t kept_bytes) {
    CHECK(piece.is_listed, "a piece that was dropped is not charged again");
    CHECK(piece.early_bytes <= early_bytes_ && piece.kept_bytes <= kept_bytes_,
          "the totals include every listed piece");
    early_bytes_ = early_bytes_ - std::exchange(piece.early_bytes, early_bytes) + early_bytes;
    kept_bytes_ = kept_bytes_ - std::exchange(piece.kept_bytes, kept_bytes) + kept_bytes;
}

Task<Result<LogSlice>> ReadCache::read(const ReadContext& log, Wanted wanted) {
    const PiecePtr piece = find(log, wanted.from);
    if (!piece) co_return co_await read_missing(log, wanted);
    // Without memory to keep pieces, only the page cache serves readers that drift apart.
    const bool has_other_reader = piece->early_bytes == 0 || piece->done.has_waiters();
    if (has_other_reader && wanted.can_send_file && directory_.settings().shared_read_bytes == 0)
        log.verified_ranges.note_reread(log.view.instance(), directory_.runtime().now());
    while (!piece->is_done) (void)co_await piece->done.wait();
    std::optional<LogSlice> slice;
    if (piece->is_in_page_cache) {
        ColdRead reading(log, wanted);
        slice = co_await reading.map_verified();
    }
    if (!piece->is_valid(log) || !log.view.usable() || wanted.from < log.view.start())
        co_return co_await read_missing(log, wanted);
    if (!slice) slice = select_batches(piece->batches, wanted);
    const ReaderRole known =
        readers_.find({log.view.instance(), wanted.from}).value_or(ReaderRole::alone);
    advance(log, wanted, slice->next, piece->is_used ? ReaderRole::trailing : known, piece.get());
    co_return *std::move(slice);
}

Task<Result<LogSlice>> ReadCache::read_missing(const ReadContext& log, Wanted wanted) {
    const ReaderRole role = note_miss(log, wanted);
    ColdRead reading(log, wanted);
    std::optional<LogSlice> mapped = co_await reading.map_verified();
    if (mapped) {
        advance(log, wanted, mapped->next, role, nullptr);
        co_return *std::move(mapped);
    }
    const PiecePtr piece = add(log, wanted.from);
    Result<LogSlice> slice = co_await reading.run();
    piece->finish(log, reading, slice);
    if (piece->batches.empty()) drop(*piece);
    if (slice) {
        advance(log, wanted, slice->next, role, piece.get());
    } else {
        reading.report_unreadable(slice.error());
    }
    co_return slice;
}

ReaderRole ReadCache::note_miss(const ReadContext& log, const Wanted& wanted) {
    const ReadPosition at{log.view.instance(), wanted.from};
    const Instant now = directory_.runtime().now();
    const ReaderRole known = readers_.find(at).value_or(ReaderRole::alone);
    if (!log.verified_ranges.find(at.instance, at.offset, now).containing) return known;
    const bool can_share = directory_.settings().shared_read_bytes != 0 &&
                           (known == ReaderRole::trailing || readers_.has_reader_after(at)) &&
                           !log.verified_ranges.is_shared(at.instance, now);
    if (can_share && known != ReaderRole::distant) return ReaderRole::trailing;
    if (wanted.can_send_file) log.verified_ranges.note_reread(at.instance, now);
    return ReaderRole::distant;
}

void ReadCache::advance(
    const ReadContext& log, const Wanted& wanted, Offset next, ReaderRole role, Piece* piece) {
    if (next == wanted.from) return;
    const uint64_t instance = log.view.instance();
    const Instant now = directory_.runtime().now();
    const bool is_sequential = readers_.find({instance, wanted.from}).has_value();
    const bool continues = next < wanted.upper && log.view.is_cold(next);
    readers_.remove({instance, wanted.from});
    if (continues) readers_.add({instance, next}, role, now);

    const std::optional<Offset> needed = readers_.first_needed(instance, now);
    const ReadPosition end{instance, needed.value_or(log.view.end())};
    for (auto at = pieces_.lower_bound({instance, Offset{0}});
         at != pieces_.end() && at->first < end;) {
        at = at->second->is_used && at->second->next <= end.offset ? drop(at) : std::next(at);
    }
    if (piece == nullptr) return;
    if (next >= piece->next && !std::exchange(piece->is_used, true)) keep_if_needed(*piece, needed);
    if (continues && is_sequential && piece->came_from_disk) {
        // The rest of the budget is for the partitions of fetches that are already running.
        read_early(log, wanted.continued_at(next), directory_.settings().read_ahead_bytes / 4 * 3);
    }
}

void ReadCache::keep_if_needed(Piece& piece, std::optional<Offset> needed) {
    if (!piece.is_listed) return;
    if (!needed || *needed >= piece.next || piece.is_in_page_cache) return drop(piece);
    CHECK(piece.is_done && !piece.batches.empty(), "only pieces with records are kept");
    charge(piece, 0, piece.cost());
    if (kept_bytes_ <= directory_.settings().shared_read_bytes) return;
    readers_.leave_behind({piece.start.instance, piece.next});
    drop(piece);
}

void ReadCache::prefetch(const ReadContext& log, const Wanted& wanted) {
    read_early(log, wanted, directory_.settings().read_ahead_bytes);
}

void ReadCache::read_early(const ReadContext& log, const Wanted& wanted, size_t budget) {
    // A read may take a whole block of the pool, however little it returns.
    const size_t cost = std::max(wanted.max_bytes, kHugePageBytes);
    if (early_bytes_ + cost > budget || find(log, wanted.from)) return;
    const ReadPosition at{log.view.instance(), wanted.from};
    const Instant now = directory_.runtime().now();
    if (const auto range = log.verified_ranges.find(at.instance, at.offset, now).containing) {
        if (wanted.can_send_file && range->is_cached) return;
        // The fetch itself will find the piece, so the miss is noted here.
        const ReaderRole role = note_miss(log, wanted);
        readers_.remove(at);
        readers_.add(at, role, now);
    }
    const PiecePtr piece = add(log, wanted.from);
    charge(*piece, cost, 0);
    directory_.runtime().spawn(fill_early(log, wanted, piece));
}

/// Errors are left to the read that the fetch then makes itself.
Task<> ReadCache::fill_early(const ReadContext& log, Wanted wanted, PiecePtr piece) {
    const Gate::Pass in_directory = directory_.gate().enter();
    const Gate::Pass in_log = log.users.enter();
    ColdRead reading(log, wanted);
    Result<LogSlice> slice;
    if (in_directory && in_log) slice = co_await reading.run();
    piece->finish(log, reading, slice);
    if (piece->batches.empty()) drop(*piece);
    if (piece->is_listed) charge(*piece, piece->cost(), 0);
    if (early_bytes_ > directory_.settings().read_ahead_bytes) drop(*piece);
}

void ReadCache::drop_stale() {
    const Instant now = directory_.runtime().now();
    const Duration lifetime = directory_.settings().checkpoint_interval;
    readers_.expire(now, lifetime);
    for (auto at = pieces_.begin(); at != pieces_.end();) {
        const Piece& piece = *at->second;
        const bool is_stale = piece.is_done && now - piece.since >= lifetime;
        if (is_stale && piece.is_used) readers_.leave_behind({piece.start.instance, piece.next});
        at = is_stale ? drop(at) : std::next(at);
    }
}

}  // namespace ottla::storage

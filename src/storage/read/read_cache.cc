// SPDX-License-Identifier: Apache-2.0
#include "storage/read/read_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "ottla/sync.h"
#include "storage/read/cold_read.h"
#include "storage/read/fetch_route.h"
#include "storage/read/mapped_read.h"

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
    bool is_done = false;
    /// It is in `pieces_`. Fetches that already wait for a piece get it even if it is dropped.
    bool is_listed = true;
    bool came_from_disk = false;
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
    charge(*at->second, 0);
    at->second->is_listed = false;
    return pieces_.erase(at);
}

void ReadCache::drop(const Piece& piece) {
    if (piece.is_listed) drop(pieces_.find(piece.start));
}

void ReadCache::charge(Piece& piece, size_t early_bytes) {
    CHECK(piece.is_listed, "a piece that was dropped is not charged again");
    CHECK(piece.early_bytes <= early_bytes_, "the total includes every listed piece");
    early_bytes_ = early_bytes_ - std::exchange(piece.early_bytes, early_bytes) + early_bytes;
}

Task<Result<LogSlice>> ReadCache::read(const ReadContext& log, Wanted wanted) {
    const PiecePtr piece = find(log, wanted.from);
    if (!piece) co_return co_await read_missing(log, wanted);
    const bool has_other_reader =
        !piece->is_done && (piece->early_bytes == 0 || piece->done.has_waiters());
    while (!piece->is_done) (void)co_await piece->done.wait();
    // Readers that share a piece now will drift apart.
    if (has_other_reader && piece->came_from_disk)
        log.recent_reads.note_shared(log.view.instance(), directory_.runtime().now());
    std::optional<LogSlice> slice;
    if (piece->is_valid(log)) slice = co_await read_mapped(log, wanted);
    if (!piece->is_valid(log) || !log.view.usable() || wanted.from < log.view.start())
        co_return co_await read_missing(log, wanted);
    if (!slice) slice = select_batches(piece->batches, wanted);
    advance(log, wanted, slice->next, *piece);
    co_return *std::move(slice);
}

Task<Result<LogSlice>> ReadCache::read_missing(const ReadContext& log, Wanted wanted) {
    log.recent_reads.note_fetch(log.view.instance(), wanted.from, directory_.runtime().now());
    std::optional<LogSlice> mapped = co_await read_mapped(log, wanted);
    if (mapped) co_return *std::move(mapped);
    ColdRead reading(log, wanted);
    const PiecePtr piece = add(log, wanted.from);
    Result<LogSlice> slice = co_await reading.run();
    piece->finish(log, reading, slice);
    if (piece->batches.empty()) drop(*piece);
    if (slice) {
        advance(log, wanted, slice->next, *piece);
    } else {
        reading.report_unreadable(slice.error());
    }
    co_return slice;
}

void ReadCache::advance(const ReadContext& log,
                        const Wanted& wanted,
                        Offset next,
                        const Piece& piece) {
    if (next == wanted.from || next < piece.next) return;
    drop(piece);
    const auto earlier = log.recent_reads.ending_at(piece.start.instance, piece.start.offset,
                                                    directory_.runtime().now());
    const UsedPiece used{.is_sequential = earlier.has_value(),
                         .came_from_disk = piece.came_from_disk,
                         .has_cold_successor = next < wanted.upper && log.view.is_cold(next)};
    read_early(log, wanted.continued_at(next),
               read_ahead_limit(used, directory_.settings().read_ahead_bytes));
}

void ReadCache::prefetch(const ReadContext& log, const Wanted& wanted) {
    read_early(log, wanted, directory_.settings().read_ahead_bytes);
}

void ReadCache::read_early(const ReadContext& log, const Wanted& wanted, size_t budget) {
    // A read may take a whole block of the pool, however little it returns.
    const size_t cost = std::max(wanted.max_bytes, kHugePageBytes);
    if (early_bytes_ + cost > budget || find(log, wanted.from)) return;
    log.recent_reads.note_fetch(log.view.instance(), wanted.from, directory_.runtime().now());
    const PiecePtr piece = add(log, wanted.from);
    charge(*piece, cost);
    directory_.runtime().spawn(fill_early(log, wanted, piece));
}

/// Errors are left to the read that the fetch then makes itself.
Task<> ReadCache::fill_early(const ReadContext& log, Wanted wanted, PiecePtr piece) {
    const Gate::Pass in_directory = directory_.gate().enter();
    const Gate::Pass in_log = log.users.enter();
    ColdRead reading(log, wanted);
    Result<LogSlice> slice;
    if (in_directory && in_log) {
        // Only the page cache knows whether trusted bytes are still there.
        const std::optional<LogSlice> mapped = co_await read_mapped(log, wanted);
        if (!mapped) slice = co_await reading.run();
    }
    piece->finish(log, reading, slice);
    if (piece->batches.empty()) drop(*piece);
    if (piece->is_listed) charge(*piece, piece->cost());
    if (early_bytes_ > directory_.settings().read_ahead_bytes) drop(*piece);
}

void ReadCache::drop_stale() {
    const Instant now = directory_.runtime().now();
    const Duration lifetime = directory_.settings().checkpoint_interval;
    for (auto at = pieces_.begin(); at != pieces_.end();) {
        const Piece& piece = *at->second;
        const bool is_stale = piece.is_done && now - piece.since >= lifetime;
        at = is_stale ? drop(at) : std::next(at);
    }
}

}  // namespace ottla::storage

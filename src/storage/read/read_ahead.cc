// SPDX-License-Identifier: Apache-2.0
#include "storage/read/read_ahead.h"

#include <algorithm>

#include "storage/read/cold_read.h"

namespace ottla::storage {

// A piece that was read for sendfile may be a mapping of the file, which no other reader may touch.
std::list<ReadAhead::Reader>::iterator ReadAhead::find(const ReadContext& log,
                                                       const Wanted& wanted) {
    return std::ranges::find_if(readers_, [&](const Reader& one) {
        return one.instance == log.view.instance() && one.from == wanted.from &&
               one.can_send_file == wanted.can_send_file;
    });
}

Task<std::optional<LogSlice>> ReadAhead::take(const ReadContext& log,
                                              Wanted wanted,
                                              bool& is_expected) {
    const auto reader = find(log, wanted);
    is_expected = reader != readers_.end();
    if (!is_expected) co_return std::nullopt;
    const std::shared_ptr<Prefetch> piece = reader->piece;
    // A fetch whose budget is nearly used up leaves the piece to the next one.
    if (piece && piece->slice && piece->slice->bytes.size() > wanted.max_bytes &&
        !wanted.at_least_one) {
        is_expected = false;
        co_return std::nullopt;
    }
    bytes_ -= reader->cost;
    readers_.erase(reader);
    if (!piece) co_return std::nullopt;
    while (!piece->is_done) (void)co_await piece->done.wait();
    const std::optional<LogSlice>& slice = piece->slice;
    const bool is_valid = slice && log.view.usable() &&
                          piece->generation == log.view.generation() &&
                          wanted.from >= log.view.start() && slice->next <= wanted.upper &&
                          slice->bytes.size() <= wanted.max_bytes;
    if (!is_valid) co_return std::nullopt;
    if (piece->came_from_disk) expect(log, wanted.continued_at(slice->next), true);
    co_return slice;
}

void ReadAhead::expect(const ReadContext& log, const Wanted& wanted, bool reads_now) {
    const size_t budget = directory_.settings().read_ahead_bytes;
    const std::optional<Offset> in_memory = log.view.memory_start();
    const bool is_in_memory = in_memory && wanted.from >= *in_memory;
    if (budget == 0 || wanted.from >= wanted.upper || is_in_memory) return;
    const Instant now = directory_.runtime().now();
    if (wanted.can_send_file && find(log, wanted) != readers_.end()) {
        // Two consumers are in step. One piece serves both, through the page cache.
        return log.verified_ranges.note_reread(log.view.instance(), now);
    }
    if (readers_.size() == kMaxReaders) drop_oldest();
    Reader& reader =
        readers_.emplace_back(log.view.instance(), wanted.from, wanted.can_send_file, now);
    // A read takes a whole block of the pool, however little it returns.
    const size_t cost = std::max(wanted.max_bytes, kHugePageBytes);
    if (!reads_now || cost > budget - bytes_) return;
    bytes_ += reader.cost = cost;
    reader.piece = std::make_shared<Prefetch>(directory_.runtime());
    directory_.runtime().spawn(read(log, wanted, reader.piece));
}

/// Errors are left to the read that the consumer asks for.
Task<> ReadAhead::read(const ReadContext& log, Wanted wanted, std::shared_ptr<Prefetch> piece) {
    const Gate::Pass in_directory = directory_.gate().enter();
    const Gate::Pass in_log = log.users.enter();
    if (in_directory && in_log) {
        ColdRead reading(log, wanted);
        Result<LogSlice> slice = co_await reading.run();
        piece->generation = log.view.generation();
        piece->came_from_disk = reading.came_from_disk();
        if (slice && !slice->bytes.empty()) piece->slice = *std::move(slice);
    }
    piece->is_done = true;
    piece->done.notify_all();
}

void ReadAhead::drop_oldest() {
    bytes_ -= readers_.front().cost;
    readers_.pop_front();
}

void ReadAhead::drop_stale() {
    const Instant now = directory_.runtime().now();
    const Duration lifetime = directory_.settings().checkpoint_interval;
    while (!readers_.empty() && now - readers_.front().since >= lifetime) drop_oldest();
}

}  // namespace ottla::storage

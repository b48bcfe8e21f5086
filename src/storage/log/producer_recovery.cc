// SPDX-License-Identifier: Apache-2.0
#include "storage/log/producer_recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/state/producer_batches.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMostSnapshot = 256ULL * 1024 * 1024;
/// How far below a snapshot batches are looked at again, to fill the windows of its producers.
constexpr uint64_t kScanWindowBytes = 4ULL * 1024 * 1024;

/// Batches from `from` on change the state, those before it only fill windows.
class ProducerFeeder final : public BatchVisitor {
public:
    ProducerFeeder(const LogState& log,
                   ProducerState& producers,
                   Offset from,
                   Offset unindexed_from)
        : log_(log), producers_(producers), from_(from), unindexed_from_(unindexed_from) {}
    void visit(const BatchView& batch, uint64_t) override {
        if (batch.offset_end() > from_) {  // It may begin below the log's start.
            Segment& segment = *log_.segments()[log_.segments().index_of(batch.base_offset())];
            if (segment.indexes().lacks_transactions() || batch.base_offset() >= unindexed_from_) {
                apply_batch(producers_, batch, segment.indexes());
            } else {
                apply_batch(producers_, batch);
            }
        } else if (batch.has_producer() && !batch.is_control()) {
            producers_.remember_older(producer_batch(batch));
        }
    }

private:
    const LogState& log_;
    ProducerState& producers_;
    Offset from_;
    Offset unindexed_from_;
};

class StateFeeder final : public BatchVisitor {
public:
    StateFeeder(ProducerState& state, Offset end) : state_(state), end_(end) {}
    void visit(const BatchView& batch, uint64_t) override {
        if (batch.base_offset() < end_) apply_batch(state_, batch);
    }

private:
    ProducerState& state_;
    Offset end_;
};

/// About kWindowBytes of batches below `from`: where they begin.
Task<Result<Offset>> window_start(const LogState& log, IndexLoader& loader, Offset from) {
    // A copy: retention may take segments away meanwhile.
    const auto first = log.segments().begin();
    const auto behind = static_cast<ptrdiff_t>(log.segments().index_of(from - 1)) + 1;
    const std::vector<std::shared_ptr<Segment>> held(first, first + behind);
    Offset start = from;
    uint64_t found = 0;
    for (size_t i = held.size(); i-- > 0 && found < kScanWindowBytes;) {
        const Segment& segment = *held[i];
        const auto indexes = co_await loader.ensure(held[i]);
        // What retention took, and all before it, is not looked at again.
        if (!indexes && !log.segments().holds(segment)) break;
        if (!indexes) co_return std::unexpected(indexes.error());
        const OffsetIndex& offsets = indexes->offsets();
        const bool whole = i + 1 < held.size();
        const uint64_t end = whole ? segment.size() : offsets.lookup(from).position;
        size_t entry = offsets.size();
        while (entry > 0 && offsets.entry(entry - 1).position + kScanWindowBytes > end + found)
            --entry;
        start = entry == 0 ? segment.base() : offsets.entry(entry - 1).offset;
        found += end;
    }
    co_return start;
}

std::string snapshot_path(const LogState& log, Offset offset) {
    return log.path_of(offset_file_name(offset, kSnapshotSuffix));
}

/// Looks for what compaction leaves of a batch that it removes: a gap, or an empty batch.
class RemovalFinder final : public BatchVisitor {
public:
    explicit RemovalFinder(Offset from) : next(from) {}
    void visit(const BatchView& batch, uint64_t) override {
        has_found = has_found || batch.base_offset() > next || batch.record_count() == 0;
        next = batch.offset_end();
    }
    Offset next;
    bool has_found = false;
};

/// Whether compaction may have removed the marker of a transaction that is open in `snapshot`, taken at `offset`.
/// A crash can set cleaned_end back, so the batches are checked too.
Task<Result<bool>> may_lack_marker(const LogState& log,
                                   LogReader& reader,
                                   const ProducerState& snapshot,
                                   Offset offset) {
    const bool is_compacted = log.config().compacts || log.cleaned_end() >= Offset{0};
    if (!is_compacted || !snapshot.first_open_transaction()) co_return false;
    // The cleaner leaves the active segment alone. The snapshot at a local start has no substitute.
    if (offset >= log.segments().active().base() || log.ends().has_remote_part()) co_return false;
    if (offset < log.cleaned_end()) co_return true;
    RemovalFinder finder(offset);
    while (!finder.has_found && finder.next < log.segments().active().base()) {
        const Offset from = finder.next;
        CO_TRY_STATUS(co_await reader.visit_batches(from, from + 1, finder));
        // Corrupt batches are skipped: they are no sign of compaction.
        if (finder.next <= from) finder.next = reader.damage().behind(from);
        if (finder.next <= from) co_return true;
        co_await log.directory().runtime().yield();
    }
    co_return finder.has_found;
}

/// Of the newest snapshot at or below `at_most` that fits; where the batches that it does not know
/// begin.
Task<Result<Offset>> load_snapshot(LogState& log,
                                   LogReader& reader,
                                   ProducerState& fresh,
                                   Offset at_most) {
    // A copy: the lane makes and removes snapshots meanwhile.
    const std::vector<Offset> known = log.snapshots().offsets();
    for (size_t i = known.size(); i-- > 0;) {
        if (known[i] > at_most) continue;
        const std::string path = snapshot_path(log, known[i]);
        auto bytes = co_await read_file(log.directory().files(), path, kMostSnapshot);
        if (!bytes) continue;
        // A damaged one costs only a longer walk, from the one before it.
        if (const Status loaded = fresh.load_snapshot(bytes->span()); !loaded) {
            // Of a log that is served it may be just about to be written; a truncation below it has
            // to know about it all the same.
            if (!log.is_loading()) continue;
            log.snapshots().forget(known[i]);
            // Snapshots are written in place, and synced only by the next checkpoint.
            if (ProducerState::is_torn_snapshot(bytes->span())) continue;
            log.directory().report({Damage::Kind::state, path, 0,
                                    fmt::format("ignoring the producer snapshot {}: {}", path,
                                                loaded.error().detail)});
            continue;
        }
        // It does not say which transactions ended at or above the high watermark, and with them
        // everything from their beginning on may still change.
        if (known[i] > log.ends().high_watermark() && fresh.has_ended_transactions()) {
            fresh.clear();
            continue;
        }
        if (known[i] < log.ends().start()) fresh.clear();
        // Without its marker, a transaction would stay open and hold back the last stable offset.
        CO_TRY(const bool is_outdated, co_await may_lack_marker(log, reader, fresh, known[i]));
        if (!is_outdated) co_return known[i];
        fresh.clear();
    }
    co_return Offset{0};
}

}  // namespace

Task<Status> rebuild_producers(LogFiles& files, LogReader& reader, Offset unindexed_from) {
    LogState& log = files.state();
    // Until it is complete the old one answers: it says stable of nothing that is not.
    ProducerState fresh(log.directory().settings().faults, log.directory().producer_budget());
    const Offset start = log.ends().start();
    // Segments that were walked have to learn of their aborted transactions too.
    Offset at_most = std::min(log.ends().end(), unindexed_from);
    for (const auto& segment : log.segments()) {
        if (segment->indexes().lacks_transactions()) at_most = std::min(at_most, segment->base());
    }
    CO_TRY(const Offset covered, co_await load_snapshot(log, reader, fresh, at_most));
    const Offset from = std::max(start, covered);
    Offset look_from = from;
    if (fresh.size() > 0) {
        // Batches above the high watermark were not acknowledged, so they will be retried.
        const Offset base = log.segments()[log.segments().index_of(from)]->base();
        const Offset retried = std::min(std::max(log.ends().high_watermark(), base), from);
        CO_TRY(const Offset window, co_await window_start(log, reader.context().indexes, retried));
        if (log.ends().start() > from) {
            co_return fail(ErrorCode::offset_out_of_range,
                           fmt::format("{}: the log start offset changed in the meantime",
                                       log.identity().path));
        }
        look_from = std::clamp(window, log.ends().start(), from);
    }
    ProducerFeeder feeder(log, fresh, from, unindexed_from);
    CO_TRY_STATUS(co_await reader.visit_batches(look_from, log.ends().end(), feeder));
    fresh.note_high_watermark(log.ends().high_watermark());
    log.replace_producers(std::move(fresh));
    // A copy: retention may take segments away meanwhile.
    std::vector<std::shared_ptr<Segment>> closed;
    for (const auto& segment : log.segments()) {
        if (!segment->indexes().lacks_transactions()) continue;
        segment->indexes().set_lacks_transactions(false);
        if (segment != log.segments().back()) closed.push_back(segment);
    }
    co_return co_await files.folder().finish_recovered(std::move(closed));
}

Task<Result<ProducerState>> producers_at(const LogState& log, LogReader& reader, Offset base) {
    ProducerState state(log.directory().settings().faults, log.directory().producer_budget());
    Offset from = log.ends().start();
    const std::vector<Offset> known = log.snapshots().offsets();
    for (size_t i = known.size(); i-- > 0;) {
        if (known[i] > base) continue;
        const auto bytes = co_await read_file(log.directory().files(), snapshot_path(log, known[i]),
                                              kMostSnapshot);
        if (!bytes || !state.load_snapshot(bytes->span())) continue;
        if (known[i] < from) state.clear();
        from = std::max(from, known[i]);
        break;
    }
    StateFeeder feeder(state, base);
    if (from < base) CO_TRY_STATUS(co_await reader.visit_batches(from, base, feeder));
    co_return state;
}

Task<Result<Buffer>> producer_snapshot_at(const LogState& log, LogReader& reader, Offset base) {
    CO_TRY(const ProducerState producers, co_await producers_at(log, reader, base));
    co_return producers.snapshot();
}

}  // namespace ottla::storage

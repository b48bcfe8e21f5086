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

struct ScanOptions {
    /// The scan covers the batches below it.
    Offset end{0};
    /// It starts from a snapshot at or below this offset.
    Offset max_snapshot{0};
    /// The state is for appends and reads, and not only for a snapshot or an index.
    bool is_served = false;
    bool collects_aborted = false;
};

/// What the batches behind a snapshot add to it. It changes nothing in the log.
class ProducerScan final : public BatchVisitor {
public:
    /// A marker, and the base offset of its batch.
    struct Abort {
        Offset at;
        AbortedTransaction transaction;
    };

    ProducerScan(const LogState& log, LogReader& reader, ScanOptions options)
        : producers(log.directory().settings().faults, log.directory().producer_budget()),
          log_(log),
          reader_(reader),
          options_(options) {}

    Task<Status> run();

    ProducerState producers;
    std::vector<Abort> aborted;
    /// The snapshots that could not be parsed. There is no error for one that is only torn.
    std::vector<std::pair<Offset, Status>> invalid_snapshots;

private:
    Task<bool> load_snapshot(Offset offset);
    [[nodiscard]] bool may_lack_marker(Offset snapshot) const;
    Task<Status> scan_from(Offset snapshot);
    void visit(const BatchView& batch, uint64_t position) override;
    /// No batch lies between the last one and `offset`.
    void note_gap_until(Offset offset);

    const LogState& log_;
    LogReader& reader_;
    const ScanOptions options_;
    /// The batches from here on change the state, and those before it only fill windows.
    Offset from_{0};
    Offset next_{0};
    /// A scan has met what compaction leaves of a batch that it removes: a gap, or an empty batch.
    bool has_met_removal_ = false;
};

/// About kScanWindowBytes of batches below `from`: where they begin.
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

Task<Status> ProducerScan::run() {
    // A copy: the lane makes and removes snapshots meanwhile.
    const std::vector<Offset> known = log_.snapshots().offsets();
    for (size_t i = known.size(); i-- > 0;) {
        if (known[i] > options_.max_snapshot) continue;
        const bool is_loaded = co_await load_snapshot(known[i]);
        if (!is_loaded) continue;
        // Without its marker, a transaction would stay open and hold back the last stable offset.
        // A crash can set cleaned_end back, so the batches are checked too.
        const bool is_doubtful = may_lack_marker(known[i]);
        if (is_doubtful && (has_met_removal_ || known[i] < log_.cleaned_end())) continue;
        CO_TRY_STATUS(co_await scan_from(known[i]));
        if (!is_doubtful || !has_met_removal_) co_return Status();
    }
    producers.clear();
    co_return co_await scan_from(Offset{0});
}

/// False if it is of no use. That only costs a longer scan, from the one before it.
Task<bool> ProducerScan::load_snapshot(Offset offset) {
    producers.clear();
    const auto bytes =
        co_await read_file(log_.directory().files(), snapshot_path(log_, offset), kMostSnapshot);
    if (!bytes) co_return false;
    if (const Status loaded = producers.load_snapshot(bytes->span()); !loaded) {
        // Snapshots are written in place, and synced only by the next checkpoint.
        const bool is_torn = ProducerState::is_torn_snapshot(bytes->span());
        invalid_snapshots.emplace_back(offset, is_torn ? Status() : loaded);
        co_return false;
    }
    // It does not say which transactions ended at or above the high watermark, and with them
    // everything from their beginning on may still change.
    const bool is_above_watermark = options_.is_served && offset > log_.ends().high_watermark();
    if (is_above_watermark && producers.has_ended_transactions()) co_return false;
    if (offset < log_.ends().start()) producers.clear();
    co_return true;
}

/// Whether compaction can have removed the marker of a transaction that is open in the loaded snapshot.
bool ProducerScan::may_lack_marker(Offset snapshot) const {
    const bool is_compacted = log_.config().compacts || log_.cleaned_end() >= Offset{0};
    // The cleaner leaves the active segment alone. The snapshot at a local start has no substitute.
    return is_compacted && producers.first_open_transaction() &&
           snapshot < std::min(options_.end, log_.segments().active().base()) &&
           !log_.ends().has_remote_part();
}

Task<Status> ProducerScan::scan_from(Offset snapshot) {
    aborted.clear();
    next_ = from_ = std::max(log_.ends().start(), snapshot);
    Offset first = from_;
    if (options_.is_served && producers.size() > 0) {
        // Batches above the high watermark were not acknowledged, so they will be retried.
        const Offset base = log_.segments()[log_.segments().index_of(from_)]->base();
        const Offset retried = std::min(std::max(log_.ends().high_watermark(), base), from_);
        CO_TRY(const Offset window,
               co_await window_start(log_, reader_.context().indexes, retried));
        // If retention has passed `from_` meanwhile, the read fails.
        first = std::min(std::max(window, log_.ends().start()), from_);
    }
    CO_TRY_STATUS(co_await reader_.visit_batches(first, options_.end, *this));
    note_gap_until(options_.end);
    co_return Status();
}

void ProducerScan::visit(const BatchView& batch, uint64_t /*position*/) {
    if (batch.offset_end() <= from_) {
        if (batch.has_producer() && !batch.is_control())
            producers.remember_older(producer_batch(batch));
        return;
    }
    note_gap_until(batch.record_count() == 0 ? batch.offset_end() : batch.base_offset());
    next_ = batch.offset_end();
    const std::optional<AbortedTransaction> abort = apply_batch(producers, batch);
    if (abort && options_.collects_aborted) aborted.push_back({batch.base_offset(), *abort});
}

void ProducerScan::note_gap_until(Offset offset) {
    const Offset end = std::min(offset, log_.segments().active().base());
    // Corrupt batches are no sign of compaction.
    while (next_ < end && reader_.damage().behind(next_) > next_)
        next_ = reader_.damage().behind(next_);
    has_met_removal_ = has_met_removal_ || next_ < end;
}

}  // namespace

Task<Status> rebuild_producers(LogFiles& files, LogReader& reader, Offset unindexed_from) {
    LogState& log = files.state();
    // Segments that were walked have to learn of their aborted transactions too.
    Offset max_snapshot = std::min(log.ends().end(), unindexed_from);
    for (const auto& segment : log.segments()) {
        if (segment->indexes().lacks_transactions())
            max_snapshot = std::min(max_snapshot, segment->base());
    }
    ProducerScan scan(log, reader,
                      {.end = log.ends().end(),
                       .max_snapshot = max_snapshot,
                       .is_served = true,
                       .collects_aborted = true});
    CO_TRY_STATUS(co_await scan.run());
    for (const auto& [offset, why] : scan.invalid_snapshots) {
        log.snapshots().forget(offset);
        if (why) continue;
        const std::string path = snapshot_path(log, offset);
        log.directory().report(
            {Damage::Kind::state, path, 0,
             fmt::format("ignoring the producer snapshot {}: {}", path, why.error().detail)});
    }
    for (const auto& [at, transaction] : scan.aborted) {
        SegmentIndexes& indexes = log.segments()[log.segments().index_of(at)]->indexes();
        if (indexes.lacks_transactions() || at >= unindexed_from) indexes.add_aborted(transaction);
    }
    scan.producers.note_high_watermark(log.ends().high_watermark());
    log.loading().producers = std::move(scan.producers);
    std::vector<std::shared_ptr<Segment>> closed;
    for (const auto& segment : log.segments()) {
        if (!segment->indexes().lacks_transactions()) continue;
        segment->indexes().set_lacks_transactions(false);
        if (segment->indexes().is_finished()) {
            log.release_indexes(*segment);  // The scan has found nothing that its files lack.
        } else if (segment != log.segments().back()) {
            closed.push_back(segment);
        }
    }
    co_return co_await files.folder().finish_recovered(std::move(closed));
}

Task<Result<ProducerState>> producers_after_truncation(const LogState& log,
                                                       LogReader& reader,
                                                       Offset end) {
    ProducerScan scan(log, reader, {.end = end, .max_snapshot = end, .is_served = true});
    CO_TRY_STATUS(co_await scan.run());
    co_return std::move(scan.producers);
}

Task<Result<ProducerState>> producers_at(const LogState& log, LogReader& reader, Offset base) {
    ProducerScan scan(log, reader, {.end = base, .max_snapshot = base});
    CO_TRY_STATUS(co_await scan.run());
    co_return std::move(scan.producers);
}

Task<Result<Buffer>> producer_snapshot_at(const LogState& log, LogReader& reader, Offset base) {
    CO_TRY(const ProducerState producers, co_await producers_at(log, reader, base));
    co_return producers.snapshot();
}

}  // namespace ottla::storage

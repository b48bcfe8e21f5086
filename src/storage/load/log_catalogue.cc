// SPDX-License-Identifier: Apache-2.0
#include "storage/load/log_catalogue.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/log/producer_recovery.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/state/producer_batches.h"

namespace ottla::storage {
namespace {

/// What the batches behind a picture change.
class Successor final : public BatchVisitor {
public:
    Successor(LoadingLog& log, Segment& segment, bool knows_producers)
        : epochs_(log.epochs.loading()),
          producers_(knows_producers ? &log.producers : nullptr),
          segment_(segment) {}
    void visit(const BatchView& batch, uint64_t) override {
        const auto latest = epochs_.latest();
        const LeaderEpoch own = batch.leader_epoch();
        went_back = went_back || (latest && own >= LeaderEpoch{0} && own < latest->epoch);
        if (own >= LeaderEpoch{0} && (!latest || latest->epoch < own)) {
            epochs_.assign(own, batch.base_offset());
        }
        if (producers_ != nullptr) apply_batch(*producers_, batch, segment_.indexes());
    }
    /// No log does that: one of them is not what was written, and no CRC covers it.
    bool went_back = false;

private:
    LeaderEpochs& epochs_;
    ProducerState* producers_;
    Segment& segment_;
};

Error misfit(const LoadingLog& log, std::string_view why) {
    return {ErrorCode::corrupt,
            fmt::format("{}: the catalogue {}", log.state.identity().path, why)};
}

/// It lies below the log's start. Its files may still be there, and whoever reads them, Kafka say, would take
/// them for the beginning of the log.
Task<Status> drop_segment(LoadingLog& log) {
    const std::shared_ptr<Segment> gone = log.segments.take_last();
    log.files.folder().names_changed();
    CO_TRY_STATUS(co_await gone->remove_files());
    const std::string snapshot = offset_file_name(gone->base(), kSnapshotSuffix);
    co_return co_await remove_file(log.directory.files(), log.state.path_of(snapshot));
}

/// The bytes of a segment that lie behind the picture, after which the log ends; nothing if there are none.
Task<Result<std::optional<Offset>>> take_grown(LoadingLog& log,
                                               GrownSegment grown,
                                               bool knows_producers) {
    SegmentList& segments = log.segments;
    if (segments.empty() || segments.back()->base() != grown.base)
        log.state.add_segment(grown.base);
    const std::shared_ptr<Segment> segment = segments.back();
    if (segment->size() == grown.bytes) co_return std::nullopt;
    if (!segment->indexes().is_loaded()) CO_TRY_STATUS(co_await segment->load_indexes());
    const auto latest = log.epochs.table().latest();
    Successor successor(log, *segment, knows_producers);
    CO_TRY(const SegmentEnd end, co_await segment->catch_up(&successor, grown.bytes));
    if (end.damage) co_return std::unexpected(*end.damage);
    if (successor.went_back) {
        co_return std::unexpected(misfit(log, "has a newer leader epoch than a later batch"));
    }
    if (segment->size() != grown.bytes) {
        co_return std::unexpected(misfit(log, "and the journal disagree on a segment size"));
    }
    if (log.epochs.table().latest() != latest) log.epochs.file_outdated();
    co_return end.offset;
}

/// Segments as the picture shows them and as they have grown since; where the log ends.
Task<Result<Offset>> load_catalogued(LoadingLog& log,
                                     std::shared_ptr<const CatalogueEntry> entry,
                                     Offset log_start) {
    // Where the segment behind each begins: one wholly below the log's start is gone.
    std::vector<Offset> bases;
    for (const SegmentEntry& one : entry->segments) bases.push_back(one.base);
    for (const GrownSegment& one : entry->grown) {
        if (one.base > bases.back()) bases.push_back(one.base);
    }
    size_t at = 0;
    for (const SegmentEntry& one : entry->segments) {
        const bool gone = ++at < bases.size() && bases[at] <= log_start;
        log.state.add_segment(one.base);
        if (gone) {
            CO_TRY_STATUS(co_await drop_segment(log));
            continue;
        }
        CO_TRY_STATUS(co_await log.segments.back()->restore(one));
    }
    Offset log_end = entry->end;
    at = entry->segments.size() - 1;
    for (const GrownSegment& one : entry->grown) {
        if (one.base > bases[at]) ++at;
        if (at + 1 < bases.size() && bases[at + 1] <= log_start) {
            co_return std::unexpected(misfit(log, "lists a segment that no longer exists"));
        }
        CO_TRY(const auto end, co_await take_grown(log, one, entry->producers.has_value()));
        log_end = std::max(log_end, end.value_or(log_end));
    }
    if (log.segments.empty()) co_return std::unexpected(misfit(log, "has no remaining segment"));
    co_return log_end;
}

}  // namespace

Task<Status> load_from_catalogue(LoadingLog& log, FoundLog found) {
    CHECK(found.entry != nullptr, "the log has a catalogue entry");
    CHECK(log.segments.empty(), "a log is loaded once");
    const std::shared_ptr<const CatalogueEntry> held = found.entry;
    const CatalogueEntry& entry = *held;
    if (found.tiered_start && found.log_start > entry.end)
        co_return std::unexpected(misfit(log, "ends before the local log start"));
    LeaderEpochs& epochs = log.epochs.loading();
    epochs.restore(entry.epochs);
    if (entry.epochs_changed) log.epochs.file_outdated();
    if (entry.producers) CO_TRY_STATUS(log.producers.load_image(*entry.producers));
    // A copy, or a follower that starts over, never gets what the log's start has passed: the marker perhaps.
    if (found.log_start > entry.end && log.producers.first_open_transaction()) {
        co_return std::unexpected(misfit(log,
                                         "has an open transaction whose marker may have been "
                                         "deleted"));
    }
    // The deleted batches may have continued any sequence, or begun a new epoch.
    if (found.log_start > entry.end) log.producers.clear();
    CO_TRY(Offset log_end, co_await load_catalogued(log, held, found.log_start));
    Segment& active = log.segments.active();
    if (!active.indexes().is_loaded()) CO_TRY_STATUS(co_await active.load_indexes());
    log_end = std::max({log_end, active.base(), found.log_start});
    if (found.end && log_end != std::max(*found.end, found.log_start)) {
        co_return std::unexpected(misfit(log, "and the next batch disagree on the log end offset"));
    }
    log.set_ends(found, log_end);
    const std::vector<EpochStart> before = epochs.entries();
    epochs.truncate_end(log.ends.end());
    epochs.truncate_start(log.ends.log_start());
    if (epochs.entries() != before) log.epochs.file_outdated();
    for (const Offset snapshot : entry.snapshots) {
        if (snapshot >= log.segments.front()->base()) log.state.snapshots().add(snapshot);
    }
    if (log.ends.has_remote_part()) log.state.snapshots().insert(log.ends.start());
    if (entry.producers) {
        log.producers.note_high_watermark(log.ends.high_watermark());
    } else {
        CO_TRY_STATUS(co_await rebuild_producers(log.files, log.reader, entry.end));
    }
    std::vector<std::shared_ptr<Segment>> closed;
    for (const auto& segment : log.segments) {
        if (segment != log.segments.back() && !segment->indexes().is_finished())
            closed.push_back(segment);
    }
    co_return co_await log.files.folder().finish_recovered(std::move(closed));
}

}  // namespace ottla::storage

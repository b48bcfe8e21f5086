// SPDX-License-Identifier: Apache-2.0
// A log and its catalogue entry: the picture that a checkpoint takes of its memory, and how a start loads it
// from one without opening a file: only what a replay put behind the picture is walked.
//
// Invariant: a log that was loaded so is what reading its files would have made of it. Whatever does not fit
// is `corrupt`, and the files are read (log_load.cc).
#include <fmt/format.h>

#include <algorithm>

#include "storage/directory/shard_directory.h"
#include "storage/load/log_load.h"
#include "storage/log/log_parts.h"
#include "storage/log/producer_recovery.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

/// One that says more of a log is not worth it: the log is read from its files.
constexpr size_t kMostInlined = 1024UZ * 1024;

/// What the batches behind a picture change.
class Successor final : public BatchVisitor {
public:
    Successor(LogParts& log, Segment& segment, bool knows_producers)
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
        if (producers_ != nullptr) feed_segment(*producers_, batch, segment_);
    }
    /// No log does that: one of them is not what was written, and no CRC covers it.
    bool went_back = false;

private:
    LeaderEpochs& epochs_;
    ProducerState* producers_;
    Segment& segment_;
};

Error misfit(const LogParts& log, std::string_view why) {
    return {ErrorCode::corrupt, fmt::format("{}: the catalogue {}", log.identity.path, why)};
}

}  // namespace

CatalogueEntry LogParts::basic_entry() const {
    CatalogueEntry entry;
    entry.name = identity.name;
    entry.topic_id = identity.topic_id;
    entry.recovery_point = ends.synced();
    entry.log_start = ends.start();
    entry.high_watermark = ends.high_watermark();
    entry.cleaned = cleaning.end;
    entry.instance = identity.instance;
    entry.group = home.journal().newest_group();
    entry.complete = true;
    return entry;
}

CatalogueEntry LogParts::entry() const {
    CatalogueEntry entry = basic_entry();
    if (deleted) return entry;
    // Of a log that is read from its files only these say where it ends and who led it: no checksum covers
    // the offset of a last batch, or the file of the epochs.
    entry.log_end = ends.end();
    entry.epochs = epochs.table().entries();
    entry.epochs_known = true;
    // While segments change places the files are neither as they were nor as they will be.
    if (cleaning.swapping) return entry;
    entry.end = ends.end();
    size_t inlined = 0;
    for (const auto& segment : segments) {
        entry.segments.push_back(segment->entry(segment == segments.back()));
        SegmentEntry& said = entry.segments.back();
        if (home.settings().faults.forget_reserved_tail) said.has_tail = false;
        inlined += said.offsets.size() + said.times.size() + said.transactions.size();
    }
    entry.epochs_changed = epochs.is_file_due();
    entry.snapshots = snapshots.possible(effects.snapshots(), ends.end());
    // While they are rebuilt after a truncation they say too much.
    if (!snapshots.is_state_outdated() &&
        producers.size() <= home.settings().catalogue_max_producers) {
        entry.producers = producers.image();
    }
    entry.whole = inlined <= kMostInlined;
    if (entry.whole) entry.log_end.reset();
    entry.epochs_known = !entry.whole;
    return entry;
}

namespace {

/// It lies below the log's start. Its files may still be there, and whoever reads them, Kafka say, would take
/// them for the beginning of the log.
Task<Status> drop_segment(LogParts& log) {
    const std::shared_ptr<Segment> gone = log.segments.take_last();
    log.folder.names_changed();
    CO_TRY_STATUS(co_await gone->remove_files());
    const std::string snapshot = offset_file_name(gone->base(), kSnapshotSuffix);
    co_return co_await remove_file(log.home.files(), log.path_of(snapshot));
}

/// The bytes of a segment that lie behind the picture, after which the log ends; nothing if there are none.
Task<Result<std::optional<Offset>>> take_grown(LogParts& log,
                                               GrownSegment grown,
                                               bool knows_producers) {
    SegmentList& segments = log.segments;
    if (segments.empty() || segments.back()->base() != grown.base) log.add_segment(grown.base);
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
Task<Result<Offset>> load_catalogued(LogParts& log,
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
        log.add_segment(one.base);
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

Task<Status> load_from_catalogue(LogParts& log, FoundLog found) {
    const std::shared_ptr<const CatalogueEntry> held = found.entry;
    const CatalogueEntry& entry = *held;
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
    // Nor the batches there: sequences have gone on.
    if (found.log_start > entry.end) log.producers.forget_below(found.log_start);
    CO_TRY(Offset log_end, co_await load_catalogued(log, held, found.log_start));
    Segment& active = log.segments.active();
    if (!active.indexes().is_loaded()) CO_TRY_STATUS(co_await active.load_indexes());
    log_end = std::max({log_end, active.base(), found.log_start});
    if (found.end && log_end != std::max(*found.end, found.log_start)) {
        co_return std::unexpected(misfit(log, "and the next batch disagree on the log end offset"));
    }
    set_loaded_ends(log, found, log_end);
    const std::vector<EpochStart> before = epochs.entries();
    epochs.truncate_end(log.ends.end());
    epochs.truncate_start(log.ends.start());
    if (epochs.entries() != before) log.epochs.file_outdated();
    for (const Offset snapshot : entry.snapshots) {
        if (snapshot >= log.segments.front()->base()) log.snapshots.add(snapshot);
    }
    if (entry.producers) {
        log.producers.note_high_watermark(log.ends.high_watermark());
    } else {
        CO_TRY_STATUS(co_await rebuild_producers(log, entry.end));
    }
    std::vector<std::shared_ptr<Segment>> closed;
    for (const auto& segment : log.segments) {
        if (segment != log.segments.back() && !segment->indexes().is_finished()) closed.push_back(segment);
    }
    co_return co_await finish_recovered(log, std::move(closed));
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// The load of a log from its files, as load_plan.h has decided it: its segments, and its end, epochs and producer state
// from what they hold. Of a trusted segment only the bytes behind its last index entry are read, if it is the last one.
// A scanned one is verified, cut behind its last valid batch if that may be a torn write, and indexed again.
#include <fmt/format.h>

#include <algorithm>

#include "storage/disk/offset_checkpoint.h"
#include "storage/load/gap_filler.h"
#include "storage/load/log_catalogue.h"
#include "storage/load/log_load.h"
#include "storage/load/missing_records.h"
#include "storage/log/producer_recovery.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

/// At the end of a segment there may be zeros or rubbish instead. Two of offset, length and magic must be plausible.
bool looks_like_head(const BatchView& head, Offset start) {
    constexpr int32_t kLongest = 1 << 24;
    const auto length = load_be<int32_t>(head.bytes().data() + batch_layout::kLength);
    const bool has_magic = head.bytes()[batch_layout::kMagic] == std::byte{kBatchMagic};
    return int{head.base_offset() == start} + int{length > 0 && length < kLongest} +
               int{has_magic} >=
           2;
}

constexpr uint64_t kMaxChecksumBytes = 16ULL * 1024 * 1024;

/// `in_doubt`: the checkpoint file may be older than a truncation here, and describe what was cut. It says
/// nothing of what lies below `log_start`. Below `verified_end` the epochs come from a catalogue,
/// whose checksum outweighs a batch.
class EpochFeeder final : public BatchVisitor {
public:
    EpochFeeder(LeaderEpochs& epochs, bool in_doubt, Offset log_start, Offset verified_end)
        : epochs_(epochs),
          in_doubt_(in_doubt),
          log_start_(log_start),
          verified_end_(verified_end) {}
    void visit(const BatchView& batch, uint64_t) override {
        const LeaderEpoch own = batch.leader_epoch();
        const Offset last = batch.last_offset();
        if (last >= log_start_ && last < verified_end_ && !epochs_.allows(own, last)) {
            has_outvoted = true;
            return;
        }
        // Two sources against one: this batch is damaged, which whoever reads it finds out.
        has_outvoted = has_outvoted || (own != kNoLeaderEpoch && own < confirmed_);
        if (own < confirmed_) return;
        went_back = went_back || own < newest_;
        newest_ = std::max(newest_, own);
        const auto latest = epochs_.latest();
        const bool younger = !latest || latest->epoch < own;
        const bool told = in_doubt_ && batch.last_offset() >= log_start_;
        const Offset at = std::max(batch.base_offset(), log_start_);
        const bool agrees = epochs_.epoch_at(at) == own &&
                            epochs_.epoch_at(std::max(at, batch.last_offset())) == own;
        if (agrees) confirmed_ = own;
        const bool outdated = told && !agrees;
        if (outdated) epochs_.truncate_end(batch.base_offset());
        if (younger || outdated) epochs_.assign(own, batch.base_offset());
        if (!first_epoch) first_epoch = own;
        began_last = younger || outdated;
    }
    /// Of a damaged batch at `start`, in front of `next`, if any: where nobody else knows it and it can be, what its
    /// head says is as good as that of a sound one, which no CRC covers either.
    void visit_damaged(const BatchView& head, Offset start, const Buffer& next) {
        const LeaderEpoch own = head.leader_epoch();
        const auto latest = epochs_.latest();
        const bool younger = own >= LeaderEpoch{0} && (!latest || latest->epoch < own);
        const bool fits = next.empty() ? looks_like_head(head, start)
                                       : own <= BatchView(next.span()).leader_epoch();
        if (younger && fits) epochs_.assign(own, start);
    }
    /// No log does that: one of them is not what was written, and no CRC covers it.
    bool went_back = false;
    /// A batch was passed over as damaged: readers have to hold the epochs against it.
    bool has_outvoted = false;
    std::optional<LeaderEpoch> first_epoch;
    /// Only the last batch itself says that its epoch began there.
    bool began_last = false;

private:
    LeaderEpochs& epochs_;
    const bool in_doubt_;
    const Offset log_start_;
    const Offset verified_end_;
    LeaderEpoch newest_ = kNoLeaderEpoch;
    /// The newest epoch that a batch shares with the one before it, or with the checkpoint file.
    LeaderEpoch confirmed_{0};
};

}  // namespace

/// Loads the segments of one log in order. Lives in the loading task.
class SegmentLoader {
public:
    SegmentLoader(LoadingLog& log, const FoundLog& found, const LoadPlan& plan)
        : log_(log), found_(found), plan_(plan) {}

    /// Behind the last record, as far as damage lets one see.
    [[nodiscard]] Offset end() const { return end_; }

    /// `steps` has one for each segment of the log.
    Task<Status> load_all(std::vector<SegmentStep> steps) {
        CHECK(!steps.empty() && steps.size() == log_.segments.size(), "every segment has a step");
        for (size_t i = 0; i < steps.size(); ++i) {
            const bool is_trusted = steps[i].action == SegmentStep::Action::trust;
            auto loading = is_trusted ? trust(i, steps[i].file.content) : recover(i);
            CO_TRY_STATUS(co_await std::move(loading));
            if (damaged_) co_return co_await drop_behind(i);
        }
        co_return Status();
    }

private:
    Task<Status> trust(size_t index, ListedSegment::Content content) {
        const std::shared_ptr<Segment> segment = log_.segments[index];
        const Status loaded = co_await segment->load();
        if (!loaded && !is_rebuildable(loaded.error())) co_return loaded;
        if (content == ListedSegment::Content::placeholder)
            log_.reader.damage().note_missing(sealed_whole(segment, limit_of(index)));
        if (!loaded) CO_TRY_STATUS(co_await rebuild_unloadable(index, loaded.error()));
        const bool is_missing = content != ListedSegment::Content::records;
        if (plan_.has_unchecked_epochs ||
            (is_missing && limit_of(index) > plan_.verified_epochs_end))
            log_.epochs.loading().doubt_below(limit_of(index));
        if (index + 1 == log_.segments.size()) CO_TRY_STATUS(co_await find_end());
        const bool may_lack = co_await may_lack_aborts(*segment);
        if (may_lack) segment->indexes().set_lacks_transactions(true);
        log_.state.release_indexes(*segment);
        co_return Status();
    }

    /// A segment without aborts has no transaction index, so only a catalogue or its checksums show that one was removed.
    Task<bool> may_lack_aborts(Segment& segment) {
        if (segment.has_aborts()) co_return false;
        if (found_.snapshot_lost) co_return true;
        // Checksums of any generation will do: if they are outdated, that only costs a scan.
        const auto bytes = co_await read_file(log_.directory.files(),
                                              sums_path(log_.state, segment), kMaxChecksumBytes);
        if (!bytes) co_return false;
        const Result<SegmentSums> checksums = parse_sums(bytes->span());
        co_return checksums && checksums->log_bytes == segment.size() &&
            checksums->transactions.size > 0;
    }

    Task<Status> recover(size_t index) {
        CHECK(!damaged_, "no segment after a torn batch is loaded");
        const LeaderEpochs before = log_.epochs.table();
        EpochFeeder epochs(log_.epochs.loading(), true, found_.log_start,
                           plan_.verified_epochs_end);
        // What preallocation left behind them: where the next segment goes on, or the log was known to
        // end. A torn end of the last one goes whatever it holds.
        const bool last = index + 1 == log_.segments.size();
        const Offset filled = last ? plan_.reserved_from : log_.segments[index + 1]->base();
        CO_TRY(const SegmentEnd end,
               co_await log_.segments[index]->recover(&epochs, plan_.keep_below, filled));
        log_.epochs.file_outdated();
        std::optional<std::string> hurt;
        if (end.damage && end.offset < plan_.keep_below) hurt = end.damage->detail;
        if (!end.damage && epochs.went_back) hurt = "the leader epoch decreases";
        if (!end.damage && end.offset > limit_of(index))
            hurt = "its last batch does not belong in this segment";
        if (hurt) {
            // No torn batch: the file was hurt. Nothing is thrown away.
            log_.epochs.loading() = before;
            report_rebuild(index, *hurt);
            co_return co_await rebuild(index, true);
        }
        if (epochs.first_epoch && std::exchange(began_last_, epochs.began_last))
            drop_outlier(before, *epochs.first_epoch);
        if (epochs.has_outvoted) log_.epochs.set_certain(true);
        // If the sync of its trim has failed, the file has its size only in the page cache.
        if (!last) log_.segments[index]->file().forget_reservation(/*has_tail=*/true);
        damaged_ = end.damage.has_value();
        end_ = last && plan_.end && !damaged_ ? *plan_.end : end.offset;
        // Its indexes are written when its aborted transactions are known too.
        co_return co_await log_.segments[index]->sync(log_.directory.syncs());
    }

    /// The last batch of the segment before began the newest epoch of `before`. If `next`, which follows it, goes on
    /// with the epoch in front of it, that batch is damaged: epochs are held against it from now on.
    void drop_outlier(const LeaderEpochs& before, LeaderEpoch next) {
        const std::vector<EpochStart>& known = before.entries();
        if (known.size() < 2 || known[known.size() - 2].epoch != next) return;
        LeaderEpochs mended = before;
        mended.truncate_end(known.back().start);
        for (const EpochStart& one : log_.epochs.table().entries()) {
            if (one.epoch > next) mended.assign(one.epoch, one.start);
        }
        log_.epochs.loading() = std::move(mended);
        log_.epochs.set_certain(true);
    }

    void report_rebuild(size_t index, std::string_view why) {
        const std::string path = log_.segments[index]->log_path();
        log_.directory.report({Damage::Kind::index, path, 0,
                               fmt::format("rebuilding the indexes of {}: {}", path, why)});
    }

    /// A log that never had a record gets none even in a clean stop (LogLane::finish).
    Task<Status> rebuild_unloadable(size_t index, Error why) {
        const bool may_be_missing = !plan_.expects_index_files || log_.segments[index]->size() == 0;
        if (!may_be_missing || why.code != ErrorCode::not_found) report_rebuild(index, why.detail);
        co_return co_await rebuild(index, false);
    }

    /// Indexes and epochs from the batches, over whatever is damaged.
    Task<Status> rebuild(size_t index, bool in_doubt) {
        const std::shared_ptr<Segment> segment = log_.segments[index];
        const bool last = index + 1 == log_.segments.size();
        const SegmentLimits limits = segment_limits(log_.state.config());
        SegmentIndexes rebuilt(segment->base(), limits.index_bytes);
        ActiveSegment scratch(rebuilt, limits, WallTime{0});
        EpochFeeder epochs(log_.epochs.loading(), in_doubt, found_.log_start,
                           plan_.verified_epochs_end);
        SoundWalk walk = log_.reader.walk(sealed_whole(segment, limit_of(index)));
        uint64_t behind = 0;
        for (;;) {
            const Offset offset = walk.offset();
            CO_TRY(const Buffer bytes, co_await walk.next());
            if (bytes.empty() ? segment->size() > behind : walk.position() > behind) {
                CO_TRY(const Buffer head, co_await segment->read(behind, kBatchHeaderBytes));
                if (head.size() == kBatchHeaderBytes) {
                    epochs.visit_damaged(BatchView(head.span()), offset, bytes);
                }
            }
            if (bytes.empty()) break;
            behind = walk.position() + bytes.size();
            BatchCursor cursor(bytes.span());
            while (cursor.next() == BatchStep::batch) {
                scratch.note_found(cursor.batch(), walk.position() + cursor.position());
                epochs.visit(cursor.batch(), 0);
            }
        }
        if (epochs.has_outvoted) log_.epochs.set_certain(true);
        segment->adopt_indexes(scratch, segment->size(), walk.offset(), true);
        segment->indexes().set_lacks_transactions(true);
        log_.epochs.file_outdated();
        end_ = std::max(walk.last_sound(), last ? found_.recovery_point : walk.offset());
        if (last && plan_.end) end_ = *plan_.end;
        log_.reader.damage().limit(end_);
        co_return Status();
    }

    /// Of the last segment, whose files are taken at their word: only what lies behind its index.
    Task<Status> find_end() {
        const std::shared_ptr<Segment> segment = log_.segments.back();
        if (segment->indexes().lacks_transactions()) co_return Status();  // Rebuilt: it is known.
        end_ = segment->base();
        const auto& aborted = segment->indexes().transactions().entries();
        const Offset last_marker = aborted.empty() ? kNoOffset : aborted.back().last;
        if (segment->size() == 0 && aborted.empty()) co_return Status();
        SkipBatches nothing;
        const OffsetIndex::Entry entry = segment->indexes().offsets().last();
        CO_TRY(const SegmentEnd end,
               co_await scan_segment(*segment, entry.position, BatchCursor::Crc::check, nothing));
        end_ = plan_.end.value_or(end.offset);
        const bool fits = end.offset > std::max(entry.offset, last_marker) && end.offset <= end_;
        if (!end.damage && fits) co_return Status();
        const size_t last = log_.segments.size() - 1;
        report_rebuild(last,
                       end.damage ? end.damage->detail : "they do not point to a valid batch");
        co_return co_await rebuild(last, false);
    }

    /// Behind a torn batch nothing can follow: those segments were never acknowledged.
    Task<Status> drop_behind(size_t index) {
        CHECK(damaged_ && index < log_.segments.size(),
              "segments are removed only after a torn batch");
        while (log_.segments.size() > index + 1) {
            CO_TRY_STATUS(co_await log_.segments.back()->remove_files());
            log_.segments.take_last();
        }
        log_.files.folder().names_changed();
        co_return Status();
    }

    /// Every record of the segment is below it.
    [[nodiscard]] Offset limit_of(size_t index) const {
        if (index + 1 < log_.segments.size()) return log_.segments[index + 1]->base();
        return plan_.end.value_or(log_.segments[index]->indexes().reach());
    }

    LoadingLog& log_;
    const FoundLog& found_;
    const LoadPlan& plan_;
    bool damaged_ = false;
    bool began_last_ = false;  ///< of the segment that was walked last: EpochFeeder
    Offset end_{0};
};

namespace {

/// What a catalogue made of it counts for nothing.
void forget_all(LoadingLog& log) {
    log.segments.clear();
    log.state.snapshots().clear();
    log.epochs = {};
    log.producers.clear();
    log.ends = LogEnds();
}

Task<Status> rewrite_topic_id(LoadingLog& log) {
    Buffer text = Buffer::copy_of(partition_metadata_text(log.state.identity().topic_id));
    const std::string path = log.state.path_of(kPartitionMetadataFile);
    log.directory.report(
        {Damage::Kind::state, path, 0,
         fmt::format("{} did not contain the id of this topic: rewriting it", path)});
    co_return co_await log.directory.syncs().replace_file(path, text);
}

/// From the batches: a long walk, but nothing else knows them.
Task<Status> rebuild_epochs(LoadingLog& log) {
    // No local batch tells those of a remote part.
    log.epochs.loading().truncate_end(log.ends.has_remote_part() ? log.ends.start() : Offset{0});
    log.epochs.set_certain(false);  // The walk must not hold batches against half a table.
    EpochFeeder feeder(log.epochs.loading(), false, log.ends.start(), kNoOffset);
    CO_TRY_STATUS(co_await log.reader.visit_batches(log.ends.start(), log.ends.end(), feeder));
    for (const DamagedRange& range : log.reader.damage().ranges()) {
        if (range.is_missing) log.epochs.loading().doubt_below(range.end);
    }
    log.epochs.set_certain(true);
    co_return Status();
}

/// One of an end that a crash took back would describe other records once the log has grown there
/// again. Of the rest, those at the start of a segment and the newest stay, as Kafka keeps them.
Task<Status> sort_out_snapshots(LoadingLog& log, std::vector<Offset> found) {
    CHECK(std::ranges::is_sorted(found), "the newest snapshot is the last");
    FileSystem& files = log.directory.files();
    const Offset log_end = log.ends.end();
    log.state.snapshots().clear();
    const bool taken_back = !found.empty() && found.back() > log_end;
    for (size_t i = 0; i < found.size(); ++i) {
        const bool newest = i + 1 == found.size() || found[i + 1] > log_end;
        const size_t segment = log.segments.index_of(found[i]);
        const bool at_segment = log.segments[segment]->base() == found[i];
        if (found[i] <= log_end && (newest || at_segment)) {
            log.state.snapshots().add(found[i]);
            continue;
        }
        log.files.folder().names_changed();
        const std::string name = offset_file_name(found[i], kSnapshotSuffix);
        CO_TRY_STATUS(co_await remove_file(files, log.state.path_of(name)));
    }
    // Before the log grows: a power cut must not bring one back that then seems to fit.
    if (taken_back)
        CO_TRY_STATUS(co_await log.directory.syncs().sync_folder(log.state.identity().path));
    co_return Status();
}

/// Returns where their records end.
Task<Result<Offset>> load_segments(LoadingLog& log, const FoundLog& found, const LoadPlan& plan) {
    CHECK(log.segments.empty(), "nothing is left of a catalogue entry that did not fit");
    std::vector<SegmentStep> kept;
    for (const SegmentStep& step : plan.segments) {
        log.state.add_segment(step.file.base);
        if (step.file.has_transaction_file)
            log.segments.back()->index_store().expect_transaction_file();
        if (step.action != SegmentStep::Action::remove) {
            kept.push_back(step);
            continue;
        }
        CO_TRY_STATUS(co_await log.segments.back()->remove_files());
        log.segments.take_last();
        log.files.folder().names_changed();
    }
    if (log.segments.empty()) {
        log.state.add_segment(std::max(found.log_start, Offset{0}));
        co_return log.segments.active().base();
    }
    SegmentLoader loader(log, found, plan);
    CO_TRY_STATUS(co_await loader.load_all(std::move(kept)));
    co_return std::max(loader.end(), log.segments.active().base());
}

/// Below the local start the file is never older than a catalogue (log/local_start.h).
void take_remote_epochs(LeaderEpochs& epochs, std::string_view file, Offset local_start) {
    Result<LeaderEpochs> merged = LeaderEpochs::parse(file);
    if (!merged) return;
    merged->truncate_end(local_start);
    for (const EpochStart& entry : epochs.entries()) {
        if (entry.start >= local_start) merged->assign(entry.epoch, entry.start);
        if (entry.unchecked) merged->doubt_below(std::max(entry.start, local_start) + 1);
    }
    epochs = *std::move(merged);
}

/// What `leader-epoch-checkpoint` had.
struct EpochFile {
    std::optional<Buffer> text;
    bool is_unreadable = false;
};

/// From the catalogue, whose checksum the file lacks, or else from the file.
Task<Result<EpochFile>> load_epochs(LoadingLog& log, const FoundLog& found) {
    log.epochs.set_certain(false);
    LeaderEpochs& epochs = log.epochs.loading();
    const std::string path = log.state.path_of(kLeaderEpochFile);
    const auto text = co_await read_file(log.directory.files(), path, kMaxEpochFileBytes);
    // No local batch has the epochs of the remote records, so they cannot be rebuilt.
    if (!text && text.error().code == ErrorCode::io_error && found.tiered_start)
        co_return std::unexpected(text.error());
    EpochFile file;
    if (text) file.text = *text;
    if (found.epochs || found.entry != nullptr) {
        epochs.restore(found.epochs ? *found.epochs : found.entry->epochs);
        if (found.tiered_start && text) take_remote_epochs(epochs, text->text(), found.log_start);
    } else if (text && !text->empty()) {
        auto parsed = LeaderEpochs::parse(text->text());
        if (parsed) epochs = *std::move(parsed);
        file.is_unreadable = !parsed;
    } else if (!text) {
        // A disk that fails to read it is no log without epochs.
        file.is_unreadable = text.error().code != ErrorCode::not_found;
    }
    co_return file;
}

/// After the segments are loaded.
Task<Status> complete_epochs(LoadingLog& log, EpochFile file, bool rebuilds) {
    LeaderEpochs& epochs = log.epochs.loading();
    if (file.is_unreadable) {
        const std::string path = log.state.path_of(kLeaderEpochFile);
        log.directory.report(
            {Damage::Kind::state, path, 0,
             fmt::format("{} cannot be read: rebuilt it from the record batches", path)});
    }
    // A crash may have taken the file: then the segments that were walked know theirs, closed ones do not.
    const LogEnds& ends = log.ends;
    const bool unknown =
        ends.end() > ends.start() && epochs.epoch_at(ends.start()) == kNoLeaderEpoch;
    if (rebuilds || file.is_unreadable || (!file.text && unknown))
        CO_TRY_STATUS(co_await rebuild_epochs(log));
    epochs.truncate_end(ends.end());
    epochs.truncate_start(ends.log_start());
    if (!file.text || epochs.checkpoint() != file.text->text()) log.epochs.file_outdated();
    co_return Status();
}

/// What the catalogue knows of records that no file has: their age for retention, and their producers.
Status restore_lost_state(LoadingLog& log, const FoundLog& found, std::span<const Gap> gaps) {
    for (const Gap& gap : gaps) {
        if (gap.remedy == Gap::Remedy::move_start) continue;
        log.segments[log.segments.index_of(gap.offsets.first)]->note_largest_time(
            gap.max_timestamp, gap.offsets.first);
    }
    const CatalogueEntry* const entry = found.entry.get();
    if (gaps.empty() || entry == nullptr || !entry->producers || entry->end != log.ends.end())
        return {};
    log.producers.clear();
    TRY_STATUS(log.producers.load_image(*entry->producers));
    log.producers.note_high_watermark(log.ends.high_watermark());
    return {};
}

Task<Status> load_from_files(LoadingLog& log,
                             FoundLog found,
                             FolderListing listing,
                             LoadPlan plan) {
    for (const std::string& name : listing.leftovers)
        CO_TRY_STATUS(co_await remove_file(log.directory.files(), log.state.path_of(name)));
    CO_TRY(EpochFile epoch_file, co_await load_epochs(log, found));
    std::vector<Gap> gaps;
    if (plan.source == LoadPlan::Source::incomplete_files) {
        CO_TRY(gaps, co_await fill_gaps(log, found, listing));
        plan = plan_load(found, listing.segments);
        log.files.folder().names_changed();
    }
    CO_TRY(const Offset log_end, co_await load_segments(log, found, plan));
    log.set_ends(found, log_end);
    CO_TRY_STATUS(co_await complete_epochs(log, std::move(epoch_file), plan.rebuilds_epochs));
    if (!plan.has_unchecked_epochs) log.epochs.set_certain(true);
    CO_TRY_STATUS(co_await sort_out_snapshots(log, std::move(listing.snapshots)));
    CO_TRY_STATUS(co_await rebuild_producers(log.files, log.reader));
    co_return restore_lost_state(log, found, gaps);
}

Task<Status> load_as_planned(LoadingLog& log, FoundLog found, FolderListing listing) {
    LoadPlan plan = plan_load(found, listing.segments);
    if (plan.source == LoadPlan::Source::catalogue) {
        const Status loaded = co_await load_from_catalogue(log, found);
        if (loaded || !is_rebuildable(loaded.error())) co_return loaded;
        forget_all(log);
    }
    co_return co_await load_from_files(log, std::move(found), std::move(listing), std::move(plan));
}

}  // namespace

Task<Status> load_log(LogInstance& instance, FoundLog found, bool has_topic_config) {
    LoadingLog log(instance, has_topic_config);
    const std::string& path = log.state.identity().path;
    CO_TRY(FolderListing listing, co_await list_log_folder(log.directory, path));
    if (found.rewrite_topic_id || (!listing.has_topic_id && !found.topic_id.is_zero()))
        CO_TRY_STATUS(co_await rewrite_topic_id(log));
    // Without its topic's config, nobody knows what to put in the place of missing records.
    listing.has_accept_loss_file = listing.has_accept_loss_file && has_topic_config;
    const bool has_accepted = listing.has_accept_loss_file;
    CO_TRY_STATUS(co_await load_as_planned(log, std::move(found), std::move(listing)));
    if (!has_accepted) co_return Status();
    // It must not accept a later loss.
    CO_TRY_STATUS(co_await remove_file(log.directory.files(), log.state.path_of(kAcceptLossFile)));
    co_return co_await log.directory.syncs().sync_folder(path);
}

}  // namespace ottla::storage

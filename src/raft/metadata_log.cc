// SPDX-License-Identifier: Apache-2.0
#include "raft/metadata_log.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "ottla/check.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::raft {
namespace {

constexpr std::string_view kQuorumStateFile = "quorum-state";
constexpr uint64_t kLargestQuorumState = 64ULL * 1024;
constexpr uint64_t kLargestEpochFile = 16ULL * 1024 * 1024;
/// What one append may hold unless a single batch is larger: bytes farther apart were not written
/// under one sync.
constexpr uint64_t kLargestAppend = 8ULL * 1024 * 1024;
constexpr Offset kCutNothing{std::numeric_limits<int64_t>::max()};

/// Gathers what a walk over the log must remember, and finds gaps.
class LogVisitor final : public storage::BatchVisitor {
public:
    LogVisitor(Offset next, storage::LeaderEpochs& epochs, QuorumHistory& quorum)
        : next_(next), epochs_(epochs), quorum_(quorum) {}
    /// Of the batches that end behind `from`.
    void keep(FoundBatches& found, Offset from) {
        found_ = &found;
        found_from_ = from;
    }
    void show(LogInspector* inspector, Offset from) {
        inspector_ = inspector;
        inspected_from_ = from;
    }

    void visit(const BatchView& batch, uint64_t position) override {
        if (!status_) return;
        if (batch.base_offset() != next_) {
            status_ = fail(ErrorCode::corrupt,
                           fmt::format("the batch at byte {} has offset {}, expected {}", position,
                                       batch.base_offset().value(), next_.value()));
            return;
        }
        const auto latest = epochs_.latest();
        if (latest && batch.leader_epoch() < latest->epoch) {
            status_ =
                fail(ErrorCode::corrupt, fmt::format("the leader epoch decreases to {1} at byte "
                                                     "{0}",
                                                     position, batch.leader_epoch().value()));
            return;
        }
        if (!latest || latest->epoch != batch.leader_epoch()) {
            epochs_.assign(batch.leader_epoch(), batch.base_offset());
        }
        if (batch.is_control()) status_ = quorum_.read(batch);
        next_ = batch.offset_end();
        if (status_ && next_ > found_from_) found_->keep(batch);
        if (inspector_ == nullptr || !status_ || next_ <= inspected_from_) return;
        status_ = inspector_->found_batch(batch);
    }

    [[nodiscard]] Offset next() const { return next_; }
    [[nodiscard]] const Status& status() const { return status_; }

private:
    Offset next_;
    storage::LeaderEpochs& epochs_;
    QuorumHistory& quorum_;
    FoundBatches* found_ = nullptr;
    Offset found_from_{0};
    LogInspector* inspector_ = nullptr;
    Offset inspected_from_{0};
    Status status_;
};

class BatchFinder final : public storage::BatchVisitor {
public:
    explicit BatchFinder(Offset base) : base_(base) {}
    void visit(const BatchView& batch, uint64_t position) override {
        if (batch.base_offset() == base_) position_ = position;
    }
    [[nodiscard]] const std::optional<uint64_t>& position() const { return position_; }

private:
    const Offset base_;
    std::optional<uint64_t> position_;
};

/// May the log be cut at the first byte that is no batch? It may if nothing behind it was ever promised:
/// a fetch from there or beyond, our own end in a high watermark, a snapshot. Every promise leaves after
/// a sync of what it describes, here as in Kafka (KafkaRaftClient flushes before its end counts, a
/// follower before its next fetch), and what is synced does not tear. So torn bytes belong to the last
/// append, and no part of that was promised; but damaged bytes of an earlier append were, and cutting
/// them would take back a vote for what others have committed. What tells the two apart is a sound
/// batch behind the damage that must have been written under a later sync:
///   - more than kLargestAppend behind it, whoever wrote;
///   - of a later epoch, if this program wrote: it syncs the first batch of an epoch before anything
///     else of it (append). Kafka's leader flushes all that it has drained of a new epoch at once, and a
///     follower what one fetch brought, of several epochs perhaps: there it proves nothing, and the
///     log is cut as Kafka's own recovery would.
/// quorum-state is no evidence: its epoch and vote are promised before an epoch has a record, and outlive
/// the cut. A snapshot is, and a log that would end below one is refused (load_segments).
bool proves_damage(std::span<const std::byte> rest,
                   Offset end,
                   LeaderEpoch epoch,
                   LastWriter writer) {
    for (size_t at = 1; at + kBatchHeaderBytes <= rest.size(); ++at) {
        if (rest[at + batch_layout::kMagic] != std::byte{kBatchMagic}) continue;
        const auto batch = parse_batch(rest.subspan(at));
        if (!batch || batch->base_offset() <= end || !crc_matches(*batch)) continue;
        const bool later_epoch = batch->leader_epoch() > epoch && writer == LastWriter::ours;
        if (later_epoch || at > kLargestAppend) return true;
    }
    return false;
}

}  // namespace

MetadataLog::MetadataLog(Ports ports, std::string directory, storage::SegmentLimits limits)
    : ports_(ports), syncs_(ports.files), directory_(std::move(directory)), limits_(limits) {}

Task<Result<std::unique_ptr<MetadataLog>>> MetadataLog::open(
    Ports ports,
    std::string directory,
    storage::SegmentLimits limits,
    LogInspector* inspector,
    LastWriter writer,
    std::optional<storage::MetadataEnd> known_end) {
    std::unique_ptr<MetadataLog> log(new MetadataLog(ports, std::move(directory), limits));
    log->last_writer_ = writer;
    log->known_end_ = known_end;
    CO_TRY_STATUS(co_await log->load(inspector));
    co_return log;
}

Error MetadataLog::named(const Error& error, const std::string& path) {
    return {error.code, path + ": " + error.detail};
}

std::string MetadataLog::file(std::string_view name) const {
    return storage::join_path(directory_, name);
}

LeaderEpoch MetadataLog::last_epoch() const {
    const auto latest = epochs_.latest();
    return latest ? std::max(latest->epoch, snapshot_id_.epoch) : snapshot_id_.epoch;
}

Task<Status> MetadataLog::load(LogInspector* inspector) {
    CO_TRY(const auto entries, co_await ports_.files.list(directory_));
    std::vector<Offset> segments;
    std::vector<SnapshotId> snapshots;
    for (const DirectoryEntry& entry : entries) {
        if (const auto base = storage::parse_offset_file(entry.name, storage::kLogSuffix)) {
            segments.push_back(*base);
        } else if (const auto id = parse_snapshot_file(entry.name)) {
            snapshots.push_back(*id);
        }
    }
    CO_TRY_STATUS(co_await load_snapshot(std::move(snapshots)));
    if (inspector != nullptr) {
        const Status accepted = inspector->found_snapshot(snapshot_);
        if (!accepted) {
            co_return std::unexpected(
                named(accepted.error(), file(snapshot_file_name(snapshot_id_))));
        }
    }
    CO_TRY_STATUS(co_await load_segments(std::move(segments), inspector));
    const auto state =
        co_await storage::read_file(ports_.files, file(kQuorumStateFile), kLargestQuorumState);
    if (state) {
        auto parsed = parse_quorum_state(state->text());
        if (!parsed) co_return std::unexpected(named(parsed.error(), file(kQuorumStateFile)));
        quorum_state_ = *parsed;
    } else if (state.error().code != ErrorCode::not_found) {
        co_return std::unexpected(state.error());
    }
    co_return Status();
}

Task<Status> MetadataLog::load_segments(std::vector<Offset> bases, LogInspector* inspector) {
    std::ranges::sort(bases);
    if (!bases.empty() && bases.front() > snapshot_id_.end) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{}: records are missing: the log begins at offset {}, but the "
                                   "latest snapshot ends at offset {}",
                                   directory_, bases.front().value(), snapshot_id_.end.value()));
    }
    if (known_end_ && std::ranges::find(bases, known_end_->segment) == bases.end()) {
        co_return fail(
            ErrorCode::corrupt,
            fmt::format("{}: {} existed at the last clean shutdown and is now missing", directory_,
                        storage::offset_file_name(known_end_->segment, storage::kLogSuffix)));
    }
    CO_TRY_STATUS(co_await skip_segments(bases));
    if (!bases.empty()) end_ = bases.front();
    for (const Offset base : bases) {
        CO_TRY_STATUS(co_await load_segment(base, base == bases.back(), inspector));
    }
    if (end_ < snapshot_id_.end && was_torn_) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{} ends at offset {}, before its snapshot at {}", directory_,
                                   end_.value(), snapshot_id_.end.value()));
    }
    // This node got the snapshot because its log was of no use, and ended before that was removed (begin_again).
    const LeaderEpoch written = epochs_.epoch_at(snapshot_id_.end - 1);
    const bool is_other = written != kNoLeaderEpoch && written != snapshot_id_.epoch;
    if (end_ < snapshot_id_.end || is_other) {
        CO_TRY_STATUS(co_await remove_segments());
        found_ = {};
        quorum_ = {};
        quorum_.read_snapshot(snapshot_id_, snapshot_);
    }
    CO_TRY_STATUS(co_await sync_found());
    co_return Status();
}

/// Those wholly below the snapshot are not read. Which epochs they are of stands in Kafka's file.
Task<Status> MetadataLog::skip_segments(std::vector<Offset>& bases) {
    const auto behind = std::ranges::upper_bound(bases, snapshot_id_.end);
    if (behind - bases.begin() < 2) co_return Status();
    bases.erase(bases.begin(), behind - 1);
    const auto text = co_await storage::read_file(ports_.files, file(storage::kLeaderEpochFile),
                                                  kLargestEpochFile);
    auto known = text ? storage::LeaderEpochs::parse(text->text()) : std::unexpected(text.error());
    // Without it nothing is lost here: a replica that asks where it parts from us gets a snapshot.
    if (!known) co_return Status();
    known->truncate_end(bases.front());
    const auto latest = known->latest();
    if (latest && latest->epoch <= snapshot_id_.epoch) epochs_ = *std::move(known);
    co_return Status();
}

Task<Status> MetadataLog::load_segment(Offset base, bool last, LogInspector* inspector) {
    auto segment = std::make_unique<storage::Segment>(ports_.files, directory_, base, limits_,
                                                      ports_.runtime.wall_time());
    if (base != end_) {
        co_return fail(ErrorCode::corrupt, fmt::format("{} does not begin at offset {}",
                                                       segment->log_path(), end_.value()));
    }
    LogVisitor visitor(end_, epochs_, quorum_);
    visitor.keep(found_, snapshot_id_.end);
    visitor.show(inspector, snapshot_id_.end);
    // Nothing is cut before it is clear that it may be.
    CO_TRY(const storage::SegmentEnd found, co_await segment->recover(&visitor, kCutNothing));
    if (!visitor.status()) {
        co_return std::unexpected(named(visitor.status().error(), segment->log_path()));
    }
    if (found.damage && !last) co_return std::unexpected(*found.damage);
    CO_TRY_STATUS(check_known_end(base, found));
    end_ = visitor.next();
    if (found.damage) {
        was_torn_ = true;
        CO_TRY_STATUS(co_await refuse_provable_damage(*segment, found));
        CO_TRY_STATUS(co_await segment->recover(nullptr));
    }
    segments_.push_back(std::move(segment));
    note_written();
    co_return Status();
}

/// After a clean stop nothing is torn.
Status MetadataLog::check_known_end(Offset base, const storage::SegmentEnd& found) const {
    if (!known_end_ || base != known_end_->segment || found.position >= known_end_->bytes)
        return {};
    if (found.damage) return std::unexpected(*found.damage);
    return fail(ErrorCode::corrupt,
                fmt::format("{} ends at byte {}, but had {} bytes at the last clean shutdown",
                            file(storage::offset_file_name(base, storage::kLogSuffix)),
                            found.position, known_end_->bytes));
}

Task<Status> MetadataLog::refuse_provable_damage(storage::Segment& segment,
                                                 storage::SegmentEnd found) {
    CO_TRY(const FileStatus status, co_await ports_.files.status(segment.log_path()));
    CO_TRY(const Buffer rest, co_await segment.read(found.position, status.size - found.position));
    if (proves_damage(rest.span(), end_, last_epoch(), last_writer_)) {
        co_return std::unexpected(*found.damage);
    }
    co_return Status();
}

/// What an ended process wrote and never synced counts from here on, so it must be durable. Its last
/// sync may have failed and left the bytes in the page cache, where no sync finds them any more: the
/// last append is written again.
Task<Status> MetadataLog::sync_found() {
    if (segments_.empty()) co_return Status();
    storage::Segment& active = *segments_.back();
    const uint64_t size = active.size();
    const uint64_t from = size - std::min(size, kLargestAppend);
    CO_TRY(Buffer last, co_await active.read(from, size - from));
    CO_TRY(const std::shared_ptr<File> file, co_await active.file().open(true));
    if (!last.empty()) CO_TRY_STATUS(co_await active.file().write(from, Chain(std::move(last))));
    CO_TRY_STATUS(co_await syncs_.resize_and_sync(*file, size));
    co_return co_await ports_.files.sync_directory(directory_);
}

Task<Status> MetadataLog::sync_names() {
    storage::Segment& active = *segments_.back();
    if (!active.file().names_changed()) co_return Status();
    CO_TRY_STATUS(co_await ports_.files.sync_directory(directory_));
    active.file().set_names_changed(false);
    co_return Status();
}

void FoundBatches::keep(const BatchView& batch) {
    has_metadata_records_ = has_metadata_records_ || !batch.is_control();
    bytes_ += batch.size();
    if (bytes_ <= kMostBytes) {
        batches_.push_back(Buffer::copy_of(batch.bytes()));
    } else {
        batches_.clear();
    }
}

Task<Status> MetadataLog::roll() {
    begin_segment_ = false;
    if (!segments_.empty()) {
        storage::Segment& old = *segments_.back();
        CO_TRY_STATUS(co_await old.write_indexes());
        CO_TRY_STATUS(co_await old.sync(syncs_));
        CO_TRY_STATUS(co_await sync_names());
    }
    segments_.push_back(std::make_unique<storage::Segment>(ports_.files, directory_, end_, limits_,
                                                           ports_.runtime.wall_time()));
    note_written();
    co_return Status();
}

void MetadataLog::note_written() {
    written_end_ = end_;
    written_bytes_ = segments_.empty() ? 0 : segments_.back()->size();
}

Task<Status> MetadataLog::append(std::vector<Buffer> batches) {
    auto at = batches.begin();
    while (at != batches.end()) {
        const LeaderEpoch epoch = BatchView{at->span()}.leader_epoch();
        auto next = at + 1;
        const auto same = [epoch](const Buffer& one) {
            return BatchView{one.span()}.leader_epoch() == epoch;
        };
        if (epoch == last_epoch()) next = std::find_if_not(next, batches.end(), same);
        CO_TRY_STATUS(co_await append_piece({at, next}));
        at = next;
    }
    co_return Status();
}

Task<Status> MetadataLog::append_piece(std::vector<Buffer> batches) {
    size_t bytes = 0;
    for (const Buffer& batch : batches) bytes += batch.size();
    const BatchView newest{batches.back().span()};
    const WallTime now = ports_.runtime.wall_time();
    if (segments_.empty() || begin_segment_ ||
        segments_.back()->active().must_roll(bytes, newest.last_offset(), newest.max_timestamp(),
                                             now)) {
        CO_TRY_STATUS(co_await roll());
    }
    storage::Segment& active = *segments_.back();
    const uint64_t position = active.size();
    Chain chain;
    for (const Buffer& batch : batches) {
        const BatchView view{batch.span()};
        CHECK(view.base_offset() == end_, "batches of the metadata log follow each other");
        active.active().note_append(view);
        end_ = view.offset_end();
        chain.append(batch);
    }
    CO_TRY_STATUS(co_await active.file().write(position, std::move(chain)));
    note_written();
    CO_TRY_STATUS(co_await active.sync(syncs_));
    CO_TRY_STATUS(co_await sync_names());
    co_return co_await note_epochs(std::move(batches));
}

Task<Status> MetadataLog::note_epochs(std::vector<Buffer> batches) {
    bool changed = false;
    for (const Buffer& batch : batches) {
        const BatchView view{batch.span()};
        const auto latest = epochs_.latest();
        if (latest && latest->epoch == view.leader_epoch()) continue;
        epochs_.assign(view.leader_epoch(), view.base_offset());
        changed = true;
    }
    if (!changed) co_return Status();
    CO_TRY_STATUS(co_await write_epochs());
    const auto known = co_await ports_.files.status(file(storage::kPartitionMetadataFile));
    if (known) co_return Status();
    co_return co_await storage::replace_file(
        ports_.files, file(storage::kPartitionMetadataFile),
        Buffer::copy_of(storage::partition_metadata_text(kMetadataTopicId)));
}

Task<Status> MetadataLog::write_epochs() {
    Buffer text = Buffer::copy_of(epochs_.checkpoint());
    co_return co_await storage::replace_file(ports_.files, file(storage::kLeaderEpochFile), text);
}

/// From the newest segment on, each gone for certain before the next: whatever a crash leaves is a log.
Task<Status> MetadataLog::truncate_to(Offset end) {
    CHECK(end >= snapshot_id_.end, "what a snapshot stands for is committed");
    if (end >= end_) co_return Status();
    while (segments_.back()->base() >= end) {
        CO_TRY_STATUS(co_await segments_.back()->remove_files());
        CO_TRY_STATUS(co_await ports_.files.sync_directory(directory_));
        end_ = segments_.back()->base();
        segments_.pop_back();
        if (segments_.empty()) break;
    }
    if (end < end_) CO_TRY_STATUS(co_await cut(*segments_.back(), end));
    end_ = end;
    note_written();
    epochs_.truncate_end(end);
    co_return co_await write_epochs();
}

Task<Status> MetadataLog::cut(storage::Segment& segment, Offset end) {
    BatchFinder finder(end);
    const uint64_t from = segment.indexes().offsets().lookup(end).position;
    CO_TRY(const storage::SegmentEnd walked,
           co_await scan_segment(segment, from, BatchCursor::Crc::check, finder));
    if (walked.damage) co_return std::unexpected(*walked.damage);
    if (!finder.position()) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{}: cannot truncate to offset {}, where the log diverges from "
                                   "the leader: no batch begins there",
                                   segment.log_path(), end.value()));
    }
    segment.note_truncate(end, *finder.position());
    CO_TRY_STATUS(co_await segment.file().truncate(*finder.position()));
    co_return co_await segment.sync(syncs_);
}

Task<Status> MetadataLog::write_quorum_state(QuorumState state,
                                             int16_t kraft_version,
                                             VoterSet voters) {
    const std::string json = to_json(state, kraft_version, voters);
    CO_TRY_STATUS(co_await storage::replace_file(ports_.files, file(kQuorumStateFile),
                                                 Buffer::copy_of(json)));
    quorum_state_ = state;
    co_return Status();
}

storage::Segment* MetadataLog::segment_of(Offset offset) const {
    storage::Segment* found = nullptr;
    for (const auto& segment : segments_) {
        if (segment->base() <= offset) found = segment.get();
    }
    return found;
}

Task<Result<std::vector<Buffer>>> MetadataLog::read(Offset from, size_t max_bytes) {
    std::vector<Buffer> batches;
    storage::Segment* segment = segment_of(from);
    if (segment == nullptr || from >= written_end_) co_return batches;
    const uint64_t size = segment == segments_.back().get() ? written_bytes_ : segment->size();
    const uint64_t position = segment->indexes().offsets().lookup(from).position;
    // The index points at most one interval before the batch; a larger first batch needs another
    // look.
    uint64_t length = max_bytes + static_cast<uint64_t>(limits_.index_interval_bytes);
    while (batches.empty()) {
        const uint64_t left = size - position;
        const uint64_t take = std::min(length, left);
        CO_TRY(const Buffer bytes, co_await segment->read(position, take));
        BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
        BatchStep step = cursor.next();
        for (; step == BatchStep::batch; step = cursor.next()) {
            if (cursor.batch().offset_end() <= from) continue;
            batches.push_back(bytes.slice(cursor.position(), cursor.batch().size()));
        }
        const bool whole = take == left;
        if (step == BatchStep::corrupt || (whole && batches.empty())) {
            co_return fail(ErrorCode::corrupt,
                           fmt::format("{} is corrupt at byte {}", segment->log_path(),
                                       position + cursor.position()));
        }
        length *= 2;
    }
    co_return batches;
}

Task<Status> MetadataLog::close() {
    if (segments_.empty()) co_return Status();
    CO_TRY_STATUS(co_await segments_.back()->write_indexes());
    CO_TRY_STATUS(co_await segments_.back()->sync(syncs_));
    co_return co_await sync_names();
}

std::optional<storage::MetadataEnd> MetadataLog::file_end() const {
    if (segments_.empty()) return std::nullopt;
    return storage::MetadataEnd{segments_.back()->base(), segments_.back()->size()};
}

}  // namespace ottla::raft

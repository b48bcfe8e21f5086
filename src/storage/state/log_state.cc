// SPDX-License-Identifier: Apache-2.0
#include "storage/state/log_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/coordinator_topics.h"
#include "storage/segment/file_names.h"
#include "storage/state/producer_batches.h"

namespace ottla::storage {

namespace {

/// Enough for the entries of a truncation or a restart.
constexpr size_t kBytesOfChange = 4096;

bool is_internal_log(const TopicPartition& name) {
    return find_system_topic(name.topic) != nullptr;
}

void note_epoch(LogEpochs& epochs, LeaderEpoch epoch, Offset base, bool is_leader) {
    epochs.end_begun();
    if (epoch < LeaderEpoch{0}) return;
    const auto latest = epochs.table().latest();
    if (!latest || latest->epoch < epoch) {
        epochs.assign(epoch, base);
    } else if (is_leader && epoch < latest->epoch) {
        epochs.correct(epoch, base);
    }
}

}  // namespace

SegmentLimits segment_limits(const LogConfig& config) {
    SegmentLimits limits;
    limits.segment_bytes = config.segment_bytes;
    limits.segment_ms = config.segment_ms;
    // What has to be compacted in time must be in a closed segment by then, as Kafka rolls it.
    if (config.compacts && config.max_compaction_lag_ms > 0) {
        limits.segment_ms = std::min(limits.segment_ms, config.max_compaction_lag_ms);
    }
    limits.index_bytes = config.segment_index_bytes;
    limits.index_interval_bytes = config.index_interval_bytes;
    return limits;
}

LogState::LogState(LogIdentity identity,
                   const LogConfig& config,
                   DirectoryContext& directory,
                   DirectorySpace& space,
                   LogStateListener& listener)
    : identity_(std::move(identity)),
      config_(config),
      directory_(directory),
      space_(space),
      listener_(listener),
      log_{.ends = LogEnds(),
           .producers = ProducerState(directory.settings().faults, directory.producer_budget())},
      journal_(identity_, directory.journal()),
      flush_(directory.settings().faults),
      snapshots_(directory.settings().faults) {}

LogContents& LogState::loading() {
    CHECK(is_loading(), "a served log changes only through its journal");
    return log_;
}

void LogState::finish_loading() {
    CHECK(is_loading(), "a log is loaded once");
    CHECK(!log_.segments.empty(), "a served log has an active segment");
    const Segment& active = log_.segments.active();
    log_.ends.apply(end_entry(EntryKind::intent, log_.ends.end(), {active.base(), active.size()}));
    phase_ = Phase::served;
}

void LogState::create(Offset start) {
    loading().ends = LogEnds(start);
    add_segment(start);
    finish_loading();
    effects_.add({.kind = FileEffect::Kind::make_directory,
                  .group = &commit({.kind = EntryKind::create, .offset = start})});
    space_.claim(kDiskCostOfLog);
}

void LogState::configure(const LogConfig& config) {
    config_ = config;
    for (const auto& segment : log_.segments) segment->set_limits(segment_limits(config));
}

JournalGroup& LogState::mark_deleted() {
    CHECK(phase_ == Phase::served, "a log is deleted once");
    phase_ = Phase::deleted;
    return add_entry(EntryKind::erase, Offset{0});
}

SealedSegment LogState::flushed_part(size_t index) const {
    CHECK(index < log_.segments.size(), "an index is used only in its generation");
    const std::shared_ptr<Segment>& segment = log_.segments[index];
    Offset limit = log_.ends.end();
    if (index + 1 < log_.segments.size()) {
        limit = log_.segments[index + 1]->base();
    } else if (flush_.next() != nullptr && flush_.next()->segment_base == segment->base()) {
        limit = flush_.next()->base;
    }
    return {segment, flush_.readable_end(segment->base(), segment->size()), limit,
            segment->extent().max_timestamp};
}

void LogState::release_indexes(SegmentSource& segment) const {
    // A segment that the log no longer has could not load them again.
    if (log_.segments.holds(segment) && &segment != &log_.segments.active()) {
        directory_.index_cache().keep(segment);
    }
}

JournalGroup& LogState::add_entry(EntryKind kind, Offset offset) {
    CHECK(!is_loading(), "loading writes nothing to the journal");
    return journal_.add(end_entry(kind, offset, log_.ends.tail()));
}

JournalGroup& LogState::commit(const JournalEntry& entry) {
    CHECK(!is_loading(), "loading writes nothing to the journal");
    log_.ends.apply(entry);
    JournalGroup& group = journal_.add(entry);
    journal_.mark(group, log_.ends.end());
    return group;
}

void LogState::advance_durable(Offset end) {
    if (!is_deleted() && log_.ends.advance_durable(end)) listener_.on_durable(end);
}

Status LogState::usable() const {
    if (directory_.error()) return std::unexpected(*directory_.error());
    if (is_deleted()) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("{} is deleted", identity_.path));
    }
    return {};
}

std::string LogState::path_of(std::string_view name) const {
    return join_path(identity_.path, name);
}

void LogState::add_segment(Offset base) {
    SegmentLimits own = segment_limits(config_);
    if (config_.segment_jitter_ms > 0) {
        const uint64_t drawn = directory_.runtime().random();
        const int64_t max_jitter =
            std::max<int64_t>(std::min(config_.segment_jitter_ms, own.segment_ms), 1);
        own.jitter_ms = static_cast<int64_t>(drawn % static_cast<uint64_t>(max_jitter));
    }
    log_.segments.add(std::make_shared<Segment>(directory_.files(), identity_.path, base, own,
                                                directory_.runtime().wall_time(),
                                                &directory_.open_files()));
}

void LogState::roll_segment(Offset base) {
    effects_.add_snapshot(base, log_.producers.snapshot());
    add_segment(base);
}

void LogState::roll_to(Offset offset) {
    roll_segment(offset);
    journal_roll(offset);
}

void LogState::journal_roll(Offset offset) {
    JournalGroup& group = commit({.kind = EntryKind::roll, .offset = offset});
    effects_.snapshot_follows(group);
    FileEffect effect;
    effect.kind = FileEffect::Kind::make_segment;
    effect.segment = log_.segments.back();
    effect.group = &group;
    effects_.add(std::move(effect));
}

void LogState::release_head() { move_starts(log_.ends.log_start(), log_.ends.start()); }

void LogState::move_starts(Offset log_start, Offset local_start) {
    FileEffect effect;
    effect.kind = FileEffect::Kind::remove_head;
    // As the segments are now: a truncation or roll that follows may not be durable when this entry is.
    effect.offset = log_.segments[log_.segments.index_of(local_start)]->base();
    if (log_start > log_.ends.log_start()) log_.epochs.truncate_start(log_start);
    if (directory_.settings().faults.planted("forget-log-start")) {
        log_.ends.apply(starts_entry(log_start, local_start));
    } else {
        effect.group = &commit(starts_entry(log_start, local_start));
    }
    effects_.add(std::move(effect));
    listener_.on_start_moved();
}

void LogState::finish_run(const FlushRun& run) {
    const LogTail& tail = flush_.tail();
    const uint64_t end = flush_.finish(run);
    if (end == run.first) return;
    bool has_empty = false;
    for (uint64_t number = run.first; number < end; ++number) {
        has_empty = has_empty || tail.at(number).is_empty;
        release(tail.at(number));
    }
    const TailBatch& last = tail.at(end - 1);
    log_.ends.advance_flushed(last.last + 1);
    TrustedBytes& trusted =
        log_.segments[log_.segments.index_of(last.segment_base)]->file().trusted();
    trusted.forget_from(run.begin);  // What a truncation has cut.
    if (!has_empty) trusted.add(run.begin, last.position_end(), directory_.runtime().now());
}

void LogState::release(const TailBatch& batch) {
    directory_.journal().effect_done(*batch.group);
    space_.release(disk_cost(batch.bytes, batch.reserved));
}

Result<AppendResult> LogState::append(const AppendRequest& request) {
    TRY_STATUS(usable());
    TRY(const BatchView sent, parse_batch(request.batch));
    CHECK(sent.size() == request.batch.size(), "one batch at a time");
    const bool leads = request.mode != AppendMode::follower;
    const bool is_mirrored = request.mode == AppendMode::mirror;
    const Offset base = leads && !is_mirrored ? log_.ends.end() : sent.base_offset();
    if (base < log_.ends.end()) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("{}: batch offset {} is below the log end offset {}",
                                identity_.path, base.value(), log_.ends.end().value()));
    }
    // A marker has no sequence: its coordinator is fenced by epochs.
    if (leads && !sent.is_control()) {
        TRY(const auto duplicate, log_.producers.check(producer_batch(sent)));
        if (duplicate) {
            return AppendResult{AppendResult::Verdict::duplicate, duplicate->first_offset,
                                duplicate->first_offset + sent.last_offset_delta(),
                                duplicate->timestamp};
        }
    }
    if (move_role_ == MoveRole::held_source)
        return fail(ErrorCode::would_block, "the log is being switched to another log directory");
    const Offset last = base + sent.last_offset_delta();
    const WallTime timestamp =
        request.restamp ? request.restamp->max_timestamp : sent.max_timestamp();
    const WallTime now = request.now ? *request.now : directory_.runtime().wall_time();
    Segment& newest = log_.segments.active();
    const bool rolls = newest.active().must_roll(sent.size(), last, timestamp, now);
    const bool reserved = !rolls && newest.size() + sent.size() <= newest.file().reserved_end();
    const uint64_t cost = disk_cost(sent.size(), reserved);
    const bool is_internal =
        !leads || (sent.is_control() && !is_mirrored) || is_internal_log(identity_.name);
    const bool from_reserve = is_internal && space_.admits_from_reserve(sent.size(), cost);
    switch (from_reserve ? DirectorySpace::Room::yes : space_.admits(sent.size(), cost)) {
        case DirectorySpace::Room::yes: break;
        case DirectorySpace::Room::wait:
            return fail(ErrorCode::would_block, "waiting for buffered records to be flushed");
        case DirectorySpace::Room::disk_full:
            note_refused(sent);
            return std::unexpected(space_.full_disk());
    }
    // At the batch, not at the log's end: a follower of a compacted log may have to leap further than
    // the offsets of one segment can.
    if (rolls) roll_segment(base);
    return store(request, base, now, {.in_segment = reserved, .in_journal = from_reserve});
}

AppendResult LogState::store(const AppendRequest& request,
                             Offset base,
                             WallTime now,
                             Reserved reserved) {
    CHECK(phase_ == Phase::served, "only a served log grows");
    const BatchView sent(request.batch);
    const Offset last = base + sent.last_offset_delta();
    const bool leads = request.mode != AppendMode::follower;
    Segment& segment = log_.segments.active();
    const JournalShare share = reserved.in_journal ? JournalShare::reserve : JournalShare::common;
    const Journal::Place place = journal_.add_append(segment, {.bytes = sent.size(),
                                                               .durability = config_.durability,
                                                               .share = share,
                                                               .is_replicated = !leads});
    std::memcpy(place.batch.data(), request.batch.data(), request.batch.size());
    if (leads) assign_offsets(place.batch, base, request.leader_epoch, request.restamp);

    const BatchView stored(place.batch);
    const SegmentPosition at{segment.base(), segment.size()};
    CHECK(at == log_.ends.tail() || at == SegmentPosition(base, 0),
          "a replay finds the batch where the log has it");
    TailBatch entry{base,
                    last,
                    place.group,
                    place.offset_in_chunk,
                    static_cast<uint32_t>(stored.size()),
                    segment.base(),
                    static_cast<uint32_t>(segment.size()),
                    reserved.in_segment,
                    stored.record_count() == 0};
    segment.active().note_append(stored);
    flush_.append(entry);
    space_.claim(disk_cost(entry.bytes, entry.reserved));
    note_epoch(log_.epochs, stored.leader_epoch(), base, leads);
    apply_batch(log_.producers, stored, segment.indexes(), now);
    effects_.snapshot_follows(*place.group);
    log_.ends.apply({.kind = EntryKind::append,
                     .segment_base = at.base,
                     .position = entry.position,
                     .batch = place.batch});
    journal_.mark(*place.group, log_.ends.end(), stored.size());
    if (directory_.settings().faults.planted("acknowledge-before-durable"))
        advance_durable(log_.ends.end());
    return AppendResult{AppendResult::Verdict::appended, base, last, stored.max_timestamp()};
}

Status LogState::delete_before(Offset offset) {
    TRY_STATUS(usable());
    if (offset <= log_.ends.log_start()) return {};
    if (offset > std::max(log_.ends.durable(), log_.ends.start())) {
        return fail(ErrorCode::offset_out_of_range,
                    fmt::format("{}: offset {} is above the last synced offset {}", identity_.path,
                                offset.value(), log_.ends.durable().value()));
    }
    move_starts(offset, std::max(offset, log_.ends.start()));
    return {};
}

void LogState::move_local_start(Offset offset) {
    CHECK(log_.segments[log_.segments.index_of(offset)]->base() == offset,
          "a local start is the base of a segment");
    move_starts(log_.ends.log_start(), offset);
}

void LogState::note_high_watermark(Offset high_watermark) {
    log_.ends.note_high_watermark(high_watermark);
    log_.producers.note_high_watermark(high_watermark);
}

void LogState::expire_producers(WallTime now) {
    log_.producers.expire_before(WallTime{now.value() - config_.producer_id_expiration_ms}, now);
    // Far beyond the default delivery timeouts of clients, so these are the safest to drop.
    constexpr int64_t kIdleMs = 15LL * 60 * 1000;
    log_.producers.drop_idle_before(WallTime{now.value() - kIdleMs});
}

void LogState::truncate(Truncation truncation) {
    journal_.declare(kBytesOfChange);
    log_.producers = std::move(truncation.producers);
    cut(truncation.place);
    log_.segments.active().note_largest_time(truncation.largest_time.timestamp,
                                             truncation.largest_time.offset);
    log_.producers.note_high_watermark(log_.ends.high_watermark());
}

void LogState::cut(const BatchPlace& place) {
    CHECK(!is_swapping_, "a truncation waits for a swap");
    const Offset boundary = place.base;
    FileEffect effect;
    effect.kind = FileEffect::Kind::truncate;
    effect.segment = place.segment;
    effect.position = place.position;
    for (const TailBatch& batch : flush_.truncate(boundary)) release(batch);
    effects_.forget_snapshots_above(boundary);
    effect.snapshots = snapshots_.truncate(boundary);
    effect.removed = log_.segments.cut_behind(*place.segment);
    for (const auto& segment : effect.removed) segment->file().let_go();
    log_.segments.active().note_truncate(boundary, place.position);
    log_.epochs.truncate_end(boundary);
    effect.group =
        &commit(end_entry(EntryKind::truncate, boundary, {place.segment->base(), place.position}));
    directory_.journal().lower_marks(identity_.instance, log_.ends.end());
    log_.cleaned_end = std::min(log_.cleaned_end, log_.ends.end());
    effects_.add(std::move(effect));
    listener_.on_truncated(log_.ends.end());
    // An emptied log goes on in another segment, and this one then lies below its start. The journal
    // has to know that for as long as it knows about the cut.
    if (log_.ends.end() == log_.ends.start() && log_.segments.front()->base() < log_.ends.start())
        release_head();
}

void LogState::drop_backlog() {
    CHECK(is_deleted(), "only a deleted log loses what is not flushed");
    for (const TailBatch& batch : flush_.clear()) release(batch);
    for (const FileEffect& effect : effects_.take_all()) {
        if (effect.group != nullptr) directory_.journal().effect_done(*effect.group);
        if (effect.kind == FileEffect::Kind::make_directory) space_.release(kDiskCostOfLog);
    }
}

/// One journal group has the truncation, the end and the start. A crash that kept only the truncation could leave an
/// ISR member that ends below committed offsets. One that lost the start would bring back open transactions whose
/// markers this log never gets.
void LogState::restart(Offset offset, const BatchPlace* first) {
    journal_.declare(kBytesOfChange);
    if (first != nullptr) cut(*first);
    CHECK(log_.ends.start() == log_.ends.end(), "a restart keeps no record");
    if (offset > log_.ends.end()) {
        log_.producers.clear();
        roll_to(offset);
    }
    if (offset > log_.ends.log_start()) move_starts(offset, offset);
}

void LogState::restart_behind_remote(Offset log_start,
                                     Offset offset,
                                     LeaderEpochs epochs,
                                     ProducerState producers) {
    CHECK(offset > log_.ends.end() && offset >= log_start, "a log restarts behind its end");
    journal_.declare(kBytesOfChange);
    log_.epochs.replace(std::move(epochs));
    log_.producers = std::move(producers);
    add_segment(offset);
    journal_roll(offset);
    // Retention may have rolled the old log just now, and its snapshot would come out of order.
    effects_.forget_snapshots_above(kNoOffset);
    snapshots_.insert(offset);
    move_starts(log_start, offset);
}

/// An epoch without a record needs no file, because a restarted process does not lead it again.
void LogState::begin_epoch(LeaderEpoch epoch) {
    if (epoch == kNoLeaderEpoch) return log_.epochs.end_begun();
    log_.epochs.begin(epoch);
}

Offset LogState::last_stable_offset() const {
    const Offset unstable = producers().first_unstable().value_or(ends().high_watermark());
    // A transaction that began below the log's start has nothing there any more.
    return std::min(std::max(unstable, ends().log_start()), ends().high_watermark());
}

void LogState::note_refused(const BatchView& batch) {
    log_.producers.refused(producer_batch(batch));
}

std::shared_ptr<Segment> LogState::take_first_segment() {
    CHECK(log_.segments.size() > 1 && log_.segments[1]->base() <= log_.ends.start(),
          "a segment is removed only below the log start");
    return log_.segments.take_first();
}

JournalGroup& LogState::begin_swap(Offset end) {
    CHECK(!is_swapping_ && move_role_ == MoveRole::none, "one swap at a time, and none in a move");
    CHECK(end <= log_.ends.synced(), "only synced segments are replaced");
    is_swapping_ = true;
    return commit({.kind = EntryKind::replaced, .offset = end});
}

void LogState::replace_segments(const std::vector<std::shared_ptr<Segment>>& old,
                                std::shared_ptr<Segment> fresh) {
    CHECK(is_swapping_, "the journal knows of a swap before the log does");
    const Offset base = fresh->base();
    log_.segments.replace(old, std::move(fresh));
    flush_.forget_below(log_.segments[log_.segments.index_of(base) + 1]->base());
}

void LogState::end_swap() {
    CHECK(is_swapping_, "a swap ends once");
    is_swapping_ = false;
}

/// All three together, so that a catalogue shows the producers as they were at its high watermark.
void LogState::copy_state_of(const LogState& source) {
    CHECK(source.identity_.name == identity_.name, "a copy is of the same partition");
    log_.epochs.copy(source.epochs());
    log_.producers = source.producers();
    log_.ends.note_high_watermark(std::min(source.ends().high_watermark(), log_.ends.end()));
}

void LogState::forget_producers() {
    CHECK(is_copy(), "a served log keeps its producers");
    log_.producers.clear();
}

JournalGroup& LogState::commit_rename(const std::string& directory_name) {
    CHECK(is_copy(), "only a copy is renamed");
    return journal_.add_rename(directory_name);
}

void LogState::take_name(std::string directory_name) {
    CHECK(is_copy(), "only a copy is renamed");
    identity_.path = join_path(directory_.path(), directory_name);
    identity_.directory_name = std::move(directory_name);
    for (const auto& segment : log_.segments) segment->file().follow_directory(identity_.path);
    move_role_ = MoveRole::none;
}

void LogState::succeed(LogState& source) {
    CHECK(source.move_role_ == MoveRole::held_source, "appends are held while a copy takes over");
    move_role_ = source.move_role_ = MoveRole::none;
    configure(source.config());
    copy_state_of(source);
    log_.cleaned_end = source.cleaned_end();
    log_.producers.take_refused(source.log_.producers);
}

}  // namespace ottla::storage

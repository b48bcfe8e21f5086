// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/coordinator_topics.h"
#include "base/prefetch.h"
#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"
#include "storage/log/producer_recovery.h"
#include "storage/move/log_move.h"

namespace ottla::storage {

Log::Log(std::unique_ptr<LogParts> parts) : parts_(std::move(parts)) { parts_->self = this; }
Log::~Log() = default;

const TopicPartition& Log::name() const { return parts_->identity.name; }
const Uuid& Log::topic_id() const { return parts_->identity.topic_id; }
const std::string& Log::path() const { return parts_->identity.path; }
const std::string& Log::log_dir() const { return parts_->identity.log_dir; }
bool Log::is_offline() const { return parts_->home.error().has_value(); }

Offset Log::log_start() const { return parts_->ends.start(); }
Offset Log::local_log_start() const {
    return std::max(parts_->ends.start(), parts_->segments.front()->base());
}
Offset Log::log_end() const { return parts_->ends.end(); }
Offset Log::durable_end() const { return parts_->ends.durable(); }
Offset Log::flushed_end() const { return parts_->ends.flushed(); }
Offset Log::synced_end() const { return parts_->ends.synced(); }
uint64_t Log::size_bytes() const { return parts_->segments.size_bytes(); }

void Log::observe(LogObserver* observer) { parts_->observer = observer; }
const LogConfig& Log::config() const { return parts_->config; }

void Log::configure(const LogConfig& config) {
    parts_->config = config;
    for (auto& segment : parts_->segments) segment->set_limits(parts_->limits());
}

namespace {
std::unexpected<Error> refuse_for_space(LogParts& log, const BatchView& batch) {
    log.producers.refused(producer_batch(batch));
    return std::unexpected(log.home.space().full_disk());
}

bool is_coordinator_log(const TopicPartition& name) {
    return find_coordinator_topic(name.topic) != nullptr;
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

// Each loop follows one more pointer, and is short enough for the processor to run ahead in it.
void Log::prefetch_for_append(std::span<const Log* const> logs) {
    for (const Log* log : logs) prefetch(log->parts_->segments);
    for (const Log* log : logs) prefetch(*log->parts_);
    for (const Log* log : logs) {
        const LogParts& parts = *log->parts_;
        parts.flush.tail().prefetch_end();
        if (!parts.segments.empty()) prefetch(parts.segments.back());
        prefetch_bytes(parts.epochs.table().entries().data(), 1);
    }
    for (const Log* log : logs) {
        if (!log->parts_->segments.empty()) prefetch(log->parts_->segments.active());
    }
}

Result<AppendResult> Log::append(const AppendRequest& request) {
    LogParts& log = *parts_;
    TRY_STATUS(log.usable());
    TRY(const BatchView sent, parse_batch(request.batch));
    CHECK(sent.size() == request.batch.size(), "one batch at a time");
    const bool leads = request.mode == AppendMode::leader;
    const Offset base = leads ? log.ends.end() : sent.base_offset();
    if (base < log.ends.end()) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("{}: batch offset {} is below the log end offset {}", path(),
                                base.value(), log.ends.end().value()));
    }
    // A marker has no sequence: its coordinator is fenced by epochs.
    if (leads && !sent.is_control()) {
        TRY(const auto duplicate, log.producers.check(producer_batch(sent)));
        if (duplicate) {
            return AppendResult{AppendResult::Verdict::duplicate, duplicate->first_offset,
                                duplicate->first_offset + sent.last_offset_delta(),
                                duplicate->timestamp};
        }
    }
    if (log.move.holds_appends)
        return fail(ErrorCode::would_block, "the log is being switched to another log directory");
    const Offset last = base + sent.last_offset_delta();
    const WallTime timestamp =
        request.restamp ? request.restamp->max_timestamp : sent.max_timestamp();
    const WallTime now = request.now ? *request.now : log.home.runtime().wall_time();
    const bool rolls = log.segments.active().active().must_roll(sent.size(), last, timestamp, now);
    const bool reserved = !rolls && log.segments.active().has_room(sent.size());
    const uint64_t cost = disk_cost(sent.size(), reserved);
    const bool is_internal = !leads || sent.is_control() || is_coordinator_log(name());
    const bool from_reserve = is_internal && log.home.space().admits_from_reserve(sent.size(), cost);
    switch (from_reserve ? DirectorySpace::Room::yes : log.home.space().admits(sent.size(), cost)) {
        case DirectorySpace::Room::yes: break;
        case DirectorySpace::Room::wait:
            return fail(ErrorCode::would_block, "waiting for buffered records to be flushed");
        case DirectorySpace::Room::disk_full: return refuse_for_space(log, sent);
    }
    // At the batch, not at the log's end: a follower of a compacted log may have to leap further than
    // the offsets of one segment can.
    if (rolls) log.roll_segment(base);
    Segment& segment = log.segments.active();
    const Journal::Place place = log.journal.add_append(segment, sent.size());
    if (from_reserve) log.home.journal().charge_reserve(*place.group, sent.size());
    if (!leads) place.group->has_replicated = true;
    std::memcpy(place.batch.data(), request.batch.data(), request.batch.size());
    if (leads) assign_offsets(place.batch, base, request.leader_epoch, request.restamp);

    const BatchView stored(place.batch);
    TailBatch entry{base,
                    last,
                    place.group,
                    place.offset_in_chunk,
                    static_cast<uint32_t>(stored.size()),
                    segment.base(),
                    static_cast<uint32_t>(segment.size()),
                    reserved};
    segment.active().note_append(stored);
    log.flush.append(entry);
    log.home.space().claim(disk_cost(entry.bytes, reserved));
    note_epoch(log.epochs, stored.leader_epoch(), base, leads);
    feed_segment(log.producers, stored, segment, now);
    log.effects.snapshot_follows(*place.group);
    log.ends.extend(last + 1);
    log.journal.mark(*place.group, log.ends.end(), stored.size());
    if (log.home.settings().faults.acknowledge_before_durable) log.advance_durable(log.ends.end());
    return AppendResult{AppendResult::Verdict::appended, base, last, stored.max_timestamp()};
}

Status Log::roll() {
    LogParts& log = *parts_;
    TRY_STATUS(log.usable());
    if (log.segments.active().size() == 0) return {};
    log.roll_to(log.ends.end());
    return {};
}

Status Log::delete_before(Offset offset) {
    LogParts& log = *parts_;
    TRY_STATUS(log.usable());
    if (offset > log.ends.durable()) {
        return fail(ErrorCode::offset_out_of_range,
                    fmt::format("{}: offset {} is above the last synced offset {}", path(),
                                offset.value(), log.ends.durable().value()));
    }
    if (offset <= log.ends.start()) return {};
    log.ends.move_start(offset);
    log.epochs.truncate_start(offset);
    log.release_head();
    if (log.move.current != nullptr) log.move.current->log_changed();
    return {};
}

Result<Offset> Log::delete_records(Offset before) {
    LogParts& log = *parts_;
    const Offset wanted = before == kNoOffset ? log.ends.high_watermark() : before;
    if (wanted < Offset{0} || wanted > log.ends.high_watermark()) {
        return fail(ErrorCode::offset_out_of_range,
                    fmt::format("{}: cannot delete records before offset {}, which is above the "
                                "high watermark {}",
                                path(), wanted.value(), log.ends.high_watermark().value()));
    }
    TRY_STATUS(delete_before(wanted));
    return log.ends.start();
}

Task<Status> Log::sync_start() {
    for (;;) {
        LogParts& log = *parts_;
        CO_TRY_STATUS(log.usable());
        const Gate::Pass pass = log.users.enter();
        // A copy that is about to take its place may have missed the start that is asked for.
        CO_TRY_STATUS(co_await log.shape.take(1));
        log.shape.give_back(1);
        if (parts_.get() != &log) continue;
        co_return co_await log.home.journal().wait_durable(log.journal.marked_group());
    }
}

Task<Status> Log::truncate_to(Offset offset) {
    for (;;) {
        LogParts& log = *parts_;
        CO_TRY_STATUS(log.usable());
        const Gate::Pass pass = log.users.enter();
        CO_TRY_STATUS(co_await log.shape.take(1));
        Status done;
        // Its copy in another directory may have taken its place meanwhile.
        const bool moved = parts_.get() != &log;
        if (!moved) done = co_await log.truncate(offset);
        log.shape.give_back(1);
        if (!moved) co_return done;
    }
}

void Log::note_high_watermark(Offset high_watermark) {
    parts_->ends.note_high_watermark(high_watermark);
    parts_->producers.note_high_watermark(high_watermark);
}
Offset Log::noted_high_watermark() const { return parts_->ends.high_watermark(); }

void Log::expire_producers(WallTime now) {
    parts_->producers.expire_before(
        WallTime{now.value() - parts_->config.producer_id_expiration_ms}, now);
    // Far beyond the default delivery timeouts of clients, so these are the safest to drop.
    constexpr int64_t kIdleMs = 15LL * 60 * 1000;
    parts_->producers.drop_idle_before(WallTime{now.value() - kIdleMs});
}

Offset Log::last_stable_offset() const {
    const Offset unstable =
        parts_->producers.first_unstable().value_or(parts_->ends.high_watermark());
    // A transaction that began below the log's start has nothing there any more.
    return std::min(std::max(unstable, parts_->ends.start()), parts_->ends.high_watermark());
}

std::optional<Offset> Log::first_open_transaction() const {
    return parts_->producers.first_open_transaction();
}

}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
// A partition that follows: what its leader sends costs one look at each batch's header, one checksum and one
// copy. Nothing is decoded, and what was validated once is not validated again.
#include <fmt/format.h>

#include <algorithm>

#include "replication/last_batch.h"
#include "replication/partition.h"
#include "replication/remote_gap.h"

namespace ottla::replication {

namespace {

/// A fetch session tells a log start once, also while the records before it are still being synced here.
Task<> learn_start_later(Gate::Pass inside,
                         Partition& partition,
                         OffsetWaiters& durable,
                         LeaderEpoch epoch,
                         Offset start) {
    if (!inside) co_return;
    const Status synced = co_await durable.wait(start);
    if (synced) partition.learn_ends(epoch, start, start);
}

}  // namespace

bool Partition::may_fetch() const {
    const bool is_synced = log_.durable_end() == log_.log_end() ||
                           surroundings_.terms.faults.planted("fetch-before-sync");
    const bool catches_up = log_.log_end() < leaders_high_watermark_;
    return is_following() && !is_reshaping_ && !gate_.is_closed() && !log_.is_offline() &&
           (is_synced || catches_up) && unsynced_starts_ == 0;
}

FollowerPosition Partition::position() const {
    const Offset end = log_.log_end();
    // The last record's: an epoch without any says nothing about where the logs part.
    const LeaderEpoch last = end > log_.log_start() ? log_.epoch_at(end - 1) : kNoLeaderEpoch;
    const Offset start = has_remote_gap(log_) ? log_.local_log_start() : log_.log_start();
    return {end, last, leadership_.epoch, start};
}

Status Partition::check_follower(LeaderEpoch epoch) const {
    if (is_reshaping_) return fail(ErrorCode::would_block, "the log is being truncated");
    if (is_following() && leadership_.epoch == epoch && !gate_.is_closed()) return {};
    return fail(
        ErrorCode::not_leader_or_follower,
        fmt::format("{} is no longer a follower in leader epoch {}", log_.path(), epoch.value()));
}

Status Partition::append_as_follower(LeaderEpoch epoch, const Buffer& records) {
    TRY_STATUS(check_follower(epoch));
    BatchCursor cursor(records.span(), BatchCursor::Crc::check);
    BatchStep step = cursor.next();
    for (; step == BatchStep::batch; step = cursor.next()) {
        const BatchView& batch = cursor.batch();
        // Of a leader whom the metadata has not shown us yet: our epoch would not tell where it began
        // (KAFKA-18723). It comes again.
        if (batch.leader_epoch() > epoch) return {};
        const storage::AppendRequest request{
            .batch = batch.bytes(), .mode = storage::AppendMode::follower, .restamp = {}};
        TRY_STATUS(log_.append(request));
    }
    if (step == BatchStep::corrupt) return std::unexpected(cursor.error());
    return {};
}

void Partition::learn_ends(LeaderEpoch epoch, Offset high_watermark, Offset log_start) {
    if (!check_follower(epoch) || log_.is_offline()) return;
    // The start first: below it the leader has no epochs left, so nobody knows whether our records were its own.
    const Offset wanted = std::min({log_start, high_watermark, log_.log_end()});
    const Offset start = std::min(wanted, log_.durable_end());
    const bool deletes = start > log_.log_start();
    if (deletes) {
        (void)log_.delete_before(start);
        witness_durable_end();
    }
    leaders_high_watermark_ = std::max(leaders_high_watermark_, high_watermark);
    if (log_.log_end() >= high_watermark) {
        behind_since_.reset();
    } else if (!behind_since_) {
        behind_since_ = runtime_.now();
    }
    follow_high_watermark();
    if (deletes) watches_.stir();  // Consumers that read here.
    if (deletes) runtime_.spawn(report_start());
    if (wanted > start)
        runtime_.spawn(learn_start_later(gate_.enter(), *this, durable_waiters_, epoch, wanted));
}

/// The leader answers DeleteRecords when its followers report the new start: no crash may take it back then.
Task<> Partition::report_start() {
    const Gate::Pass inside = gate_.enter();
    ++unsynced_starts_;
    tell_link(&ReplicaLink::follower_moved);  // No fetch is parked at the leader meanwhile.
    (void)co_await log_.sync_start();         // A log that fails is offline, and fetches no more.
    --unsynced_starts_;
    if (may_fetch()) tell_link(&ReplicaLink::follower_moved);
}

void Partition::follow_high_watermark() {
    // A log that starts over has its new end before its new start, and no records between the two.
    if (is_reshaping_) return;
    const Offset known = std::min(leaders_high_watermark_, log_.durable_end());
    if (known <= log_.noted_high_watermark()) return;
    note_high_watermark(known);
    tell_readers(FetchIsolation::high_watermark);
    tell_readers(FetchIsolation::last_stable_offset);
}

/// Whoever waits for what was cut is told, and a role that the metadata gave meanwhile begins.
void Partition::end_reshaping() {
    CHECK(is_reshaping_ && !replicas_.is_leading(), "a follower is truncated once at a time");
    is_reshaping_ = false;
    witness_durable_end();
    const Error why{ErrorCode::not_leader_or_follower,
                    "the records were truncated after a leader change"};
    durable_waiters_.fail(why, log_.durable_end());
    watches_.stir();
    if (gate_.is_closed()) return;
    if (leadership_.leader == self_) {
        lead();
        tell_link(&ReplicaLink::role_changed);
    } else if (may_fetch()) {
        tell_link(&ReplicaLink::follower_moved);
    }
}

Task<Status> Partition::part_at(LeaderEpoch epoch, storage::EpochEnd leaders) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_follower(epoch));
    Offset end = leaders.end;
    // The leader's newest epoch that is not above ours. If we do not know it, the logs part where the one before
    // it ends here, or even earlier: the next fetch asks about that.
    const storage::EpochEnd own = log_.end_offset_for_epoch(leaders.epoch);
    if (own.end != kNoOffset) {
        end = own.epoch == leaders.epoch ? std::min(own.end, leaders.end) : own.end;
    }
    begin_reshaping();
    if (config_.has_copied_gaps && end > high_watermark() && end < log_.log_end()) {
        // No follower could reach the end of a log that ends in a gap.
        const Result<Buffer> last =
            co_await last_batch(log_, high_watermark(), end, BatchKind::any);
        if (last) end = last->empty() ? high_watermark() : BatchView(last->span()).offset_end();
    }
    Status cut;
    do {  // Retention may move the start meanwhile.
        cut = co_await log_.truncate_to(std::clamp(end, log_.local_log_start(), log_.log_end()));
    } while (!cut && cut.error().code == ErrorCode::offset_out_of_range &&
             end < log_.local_log_start() && !log_.is_offline());
    end_reshaping();
    co_return cut;
}

Task<Status> Partition::restart_behind_remote(LeaderEpoch epoch, storage::RemoteState base) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_follower(epoch));
    begin_reshaping();
    Status restarted = co_await storage::restart_behind_remote(log_, std::move(base));
    end_reshaping();
    co_return restarted;
}

Task<Status> Partition::begin_anew(LeaderEpoch epoch, Offset start, Buffer records) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_follower(epoch));
    if (log_.has_remote_part() && start < log_.local_log_start())
        co_return fail(ErrorCode::would_block,
                       "the log has restarted behind its remote part meanwhile");
    BatchCursor cursor(records.span());
    // DeleteRecords may end within a batch, which is kept whole.
    if (cursor.next() == BatchStep::batch) start = std::min(start, cursor.batch().base_offset());
    begin_reshaping();
    Status begun;
    // Ours may end within that batch, where it parted from the leader's.
    if (start < log_.log_end())
        begun = co_await log_.truncate_to(std::max(start, log_.local_log_start()));
    if (begun) begun = co_await log_.restart_at(std::max(start, log_.log_end()));
    end_reshaping();
    CO_TRY_STATUS(begun);
    co_return append_as_follower(epoch, records);
}

}  // namespace ottla::replication

// SPDX-License-Identifier: Apache-2.0
// How a partition is read: by consumers, by the followers of its leader, and by those who ask for offsets.
#include <fmt/format.h>

#include <algorithm>

#include "replication/empty_batches.h"
#include "replication/partition.h"
#include "replication/remote_gap.h"
#include "storage/load/missing_records.h"

namespace ottla::replication {

namespace {
// ListOffsets' names for positions; the rest are timestamps.
constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

/// After the last fetch of a follower that catches up. A throttle or other partitions may delay its next one.
constexpr Duration kPurgeDelay = std::chrono::minutes(10);

constexpr Duration kRemoteReadTimeout = std::chrono::seconds(15);

Error not_available() {
    return {ErrorCode::offset_not_available,
            "the high watermark of the new leader has not caught up yet"};
}

bool is_electable_follower(const Partition& leader, BrokerId replica) {
    const std::optional<IsrProposal>& proposal = leader.isr_proposal();
    return std::ranges::count(leader.leadership().in_sync_replicas, replica) != 0 ||
           std::ranges::count(leader.leadership().eligible, replica) != 0 ||
           (proposal && std::ranges::count(proposal->members, replica, &IsrMember::id) != 0);
}

bool is_of_consumer(const FetchAsk& ask) {
    return ask.replica <= kNoBroker && ask.use != storage::ReadUse::internal;
}

}  // namespace

Task<Result<storage::CommittedSlice>> Partition::read(FetchAsk ask, Offset upper) {
    if (ask.from < log_.local_log_start() && ask.from >= log_.log_start()) {
        if (ask.replica > kNoBroker) co_return fail(ErrorCode::offset_moved_to_tiered_storage);
        CO_TRY(storage::CommittedSlice remote, co_await read_remote(ask, upper));
        if (!remote.records.bytes.empty() || remote.records.next < log_.local_log_start())
            co_return remote;
        ask.from =
            log_.local_log_start();  // Compaction had left a gap before the topic was tiered.
    }
    if (ask.committed) {
        co_return co_await log_.read_committed(ask.from, ask.max_bytes, upper, ask.at_least_one,
                                               ask.use);
    }
    auto records = log_.read(ask.from, ask.max_bytes, upper, ask.at_least_one);
    if (!records && records.error().code == ErrorCode::would_block) {
        records =
            co_await log_.read_cold(ask.from, ask.max_bytes, upper, ask.at_least_one, ask.use);
    }
    CO_TRY(storage::LogSlice slice, std::move(records));
    co_return storage::CommittedSlice{std::move(slice), {}};
}

Task<Result<storage::CommittedSlice>> Partition::skip_empty_batches(FetchAsk params,
                                                                    Offset upper,
                                                                    storage::CommittedSlice slice) {
    params.may_defer = false;  // A deferred fetch would start over at the empty batches.
    while (has_empty_batch(slice.records.bytes)) {
        const Chain all = std::move(slice.records.bytes);
        slice.records.bytes = without_empty_batches(all, slice.records.next >= upper);
        if (!slice.records.bytes.empty()) break;
        co_await runtime_.yield();
        CO_TRY_STATUS(check_reader(params.current_leader_epoch, params.from_any));
        params.from = slice.records.next;
        CO_TRY(slice, co_await read(params, upper));
        if (slice.records.bytes.empty() && params.at_least_one) {
            // Compaction has left nothing else below `upper`.
            slice.records.bytes = without_empty_batches(all, true);
            break;
        }
    }
    co_return slice;
}

Task<Result<storage::CommittedSlice>> Partition::read_remote(FetchAsk ask, Offset upper) {
    const Instant deadline = runtime_.now() + kRemoteReadTimeout;
    while (ask.from >= log_.log_start()) {
        if (has_remote_gap(log_)) co_return fail(ErrorCode::kafka_storage_error);
        CHECK(surroundings_.remote != nullptr,
              "a log has a remote part only on a node with a store");
        auto slice = surroundings_.remote->read(
            *this, {ask.from, upper, ask.max_bytes, ask.at_least_one}, ask.committed);
        if (slice || slice.error().code != ErrorCode::would_block || ask.may_defer) co_return slice;
        CO_TRY_STATUS(co_await wait_for_remote(deadline));
    }
    co_return fail(ErrorCode::offset_out_of_range);
}

Task<Status> Partition::wait_for_remote(Instant deadline) {
    if (leadership_.leader == kNoBroker) co_return fail(ErrorCode::not_leader_or_follower);
    if (runtime_.now() >= deadline)
        co_return fail(ErrorCode::request_timed_out, "the remote store did not respond in time");
    FetchWaiter waiter(runtime_);
    waiter.set_missing(SIZE_MAX);
    FetchWatch watch;
    watch.waiter = &waiter;
    watches_.add(watch);
    co_await waiter.park(deadline);
    co_return Status();
}

void Partition::wake_remote_readers() {
    ++remote_wakeups_;
    watches_.stir_consumers();
}

Offset Partition::readable_end(FetchIsolation isolation) const {
    switch (isolation) {
        case FetchIsolation::log_end: return log_.log_end();
        case FetchIsolation::high_watermark: break;
        case FetchIsolation::last_stable_offset:
            return std::min(high_watermark(), log_.last_stable_offset());
    }
    return high_watermark();
}

void Partition::tell_readers(FetchIsolation isolation) {
    const Offset now = readable_end(isolation);
    const Offset before = std::exchange(told_ends_[static_cast<size_t>(isolation)], now);
    if (now <= before || !watches_.has(isolation)) return;
    watches_.gained(isolation, log_.bytes_between(before, now));
}

Status Partition::check_reader(LeaderEpoch asked, bool from_any) const {
    if (!from_any || replicas_.is_leading()) return check_leader(asked);
    TRY_STATUS(check_epoch(asked));
    if (gate_.is_closed() || is_reshaping_) {
        return fail(ErrorCode::not_leader_or_follower, "this replica cannot be read now");
    }
    if (log_.is_offline()) {
        return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
    }
    return {};
}

FetchAnswer Partition::look(const FetchAsk& ask) {
    const bool is_follower = ask.replica > kNoBroker;
    const Status served = check_reader(ask.current_leader_epoch, ask.from_any && !is_follower);
    if (!served) return {.error = served.error().code};
    if (is_follower) {
        ErrorCode refused = replicas_.refuses(ask.replica, ask.replica_epoch);
        // Without an epoch in the request nobody can say whose view is the older one.
        if (refused == ErrorCode::unknown_leader_epoch &&
            ask.current_leader_epoch == kNoLeaderEpoch) {
            refused = ErrorCode::not_leader_or_follower;
        }
        if (refused != ErrorCode::none) return {.error = refused};
    }
    FetchAnswer answer;
    const auto missing = is_follower ? storage::missing_records(log_) : std::nullopt;
    if (ask.last_fetched_epoch != kNoLeaderEpoch &&
        !surroundings_.terms.faults.planted("ignore-divergence")) {
        const storage::EpochEnd known = log_.end_offset_for_epoch(ask.last_fetched_epoch);
        // Below the log's start nobody can say where the logs part.
        if (known.end == kNoOffset || ask.from < log_.log_start()) {
            return {.error = ErrorCode::offset_out_of_range};
        }
        // The follower's epoch may be that of the missing records, and then it must not truncate them.
        if (known.epoch < ask.last_fetched_epoch && missing && !missing->has_known_epochs &&
            known.end <= missing->end)
            return {.error = ErrorCode::kafka_storage_error};
        if (known.epoch < ask.last_fetched_epoch || known.end < ask.from) answer.diverging = known;
    }
    if (!answer.diverging) {
        if (ask.from < log_.log_start() || ask.from > log_.log_end()) {
            return {.error = ErrorCode::offset_out_of_range};
        }
        // A follower could not get past them, and must not drop its own copy for this one (leader_check.h).
        if (missing && ask.from < missing->end) return {.error = ErrorCode::kafka_storage_error};
        // Who does not tell where its log starts has lost its place, and nothing before `from` yet.
        const bool has_place = is_follower && ask.replica_log_start != kNoOffset;
        if (has_remote_gap(log_) && ask.from < log_.local_log_start()) {
            // Such a follower cannot catch up, so the leader must not wait for its records.
            const FollowerReport report{ask.replica, ask.replica_epoch, ask.from,
                                        log_.local_log_start()};
            if (has_place) act(replicas_.follower_fetched(report, log_.log_end(), runtime_.now()));
            return {.error = ErrorCode::kafka_storage_error};
        }
        if (is_follower && ask.from < log_.local_log_start())
            return {.error = ErrorCode::offset_moved_to_tiered_storage,
                    .high_watermark = high_watermark(),
                    .log_start = log_.log_start()};
        const FollowerReport report{ask.replica, ask.replica_epoch, ask.from,
                                    ask.replica_log_start};
        // Nobody joins the ISR with records that were deleted here: as leader it would serve them again.
        const bool is_report =
            has_place && (ask.replica_log_start >= log_.log_start() ||
                          std::ranges::count(leadership_.in_sync_replicas, ask.replica) != 0);
        if (is_report) act(replicas_.follower_fetched(report, log_.log_end(), runtime_.now()));
        if (ask.rack && replicas_.is_leading()) {
            answer.preferred = replicas_.nearest(*ask.rack, ask.from);
        }
    }
    answer.readable_end = readable_end(isolation_of(ask));
    answer.high_watermark = high_watermark();
    answer.last_stable_offset = readable_end(FetchIsolation::last_stable_offset);
    answer.log_start = log_.log_start();
    return answer;
}

Task<FetchAnswer> Partition::fetch(FetchAsk ask) {
    const Gate::Pass inside = gate_.enter();
    FetchAnswer answer = look(ask);
    const bool is_told = answer.has_other_word();
    const bool wants_data = ask.max_bytes > 0 || ask.at_least_one;
    if (is_told || ask.from >= answer.readable_end || !wants_data) co_return answer;
    const bool is_follower = ask.replica > kNoBroker;
    const bool catches_up = is_follower && config_.log.compacts &&
                            std::ranges::count(leadership_.in_sync_replicas, ask.replica) == 0;
    if (catches_up) purges_.defer_until(runtime_.now() + kPurgeDelay);
    PurgeInfo purges;
    Result<storage::CommittedSlice> slice;
    Offset local_start;
    // Local retention may delete a segment while it is read.
    const auto has_moved = [&] {
        return !slice && log_.has_remote_part() && local_start != log_.local_log_start();
    };
    do {  // What a follower is told about purges has to describe the records that it gets.
        purges = purges_.info(ask.from);
        local_start = log_.local_log_start();
        slice = co_await read(ask, answer.readable_end);
        if (slice && is_of_consumer(ask) && has_empty_batch(slice->records.bytes))
            slice = co_await skip_empty_batches(ask, answer.readable_end, *std::move(slice));
    } while ((is_follower && purges.count != purges_.info(ask.from).count) || has_moved());
    if (!slice && slice.error().code == ErrorCode::would_block && ask.from < local_start) {
        answer.remote_wait = surroundings_.remote->max_fetch_wait();
        answer.remote_wakeups = remote_wakeups_;
        co_return answer;
    }
    if (is_follower) answer.purges = {catches_up && purges.is_intact, purges.count};
    if (is_follower && config_.has_copied_gaps) {
        // Only committed records are compacted, and an electable replica has all of those.
        answer.purges.is_intact = purges.is_intact ||
                                  (!config_.log.compacts && purges.count == 0) ||
                                  is_electable_follower(*this, ask.replica);
    }
    if (!slice) {
        // Another replica takes over from a damaged one (repair.h): an error after which clients look for the leader.
        const bool moves =
            slice.error().code == ErrorCode::corrupt && leadership_.in_sync_replicas.size() > 1;
        co_return FetchAnswer{.error = moves ? ErrorCode::kafka_storage_error : slice.error().code};
    }
    answer.has_more = slice->records.next < answer.readable_end;
    answer.records_end = slice->records.next;
    answer.records = std::move(slice->records.bytes);
    answer.aborted = std::move(slice->aborted);
    co_return answer;
}

bool Partition::watch(FetchWatch& watch, const FetchView& seen) {
    watch.isolation = seen.isolation;
    const bool is_follower = seen.isolation == FetchIsolation::log_end;
    const bool is_current = readable_end(seen.isolation) == seen.readable_end &&
                            log_.log_start() == seen.log_start &&
                            seen.remote_wakeups.value_or(remote_wakeups_) == remote_wakeups_ &&
                            (!is_follower || high_watermark() == seen.high_watermark);
    if (!check_reader(seen.current_leader_epoch, seen.from_any) || !is_current) return false;
    // Those that wait already count from the same place.
    tell_readers(watch.isolation);
    watches_.add(watch);
    return true;
}

Task<Result<storage::TimestampedOffset>> Partition::list_offsets(ListOffsetsAsk ask) {
    const Gate::Pass inside = gate_.enter();
    // Kafka's debugging replica id gets the range of any replica's own log.
    const bool from_any =
        ask.replica == BrokerId{-2} && (ask.timestamp == kLatest || ask.timestamp == kEarliest);
    CO_TRY_STATUS(check_reader(ask.current_leader_epoch, from_any));
    const bool is_follower = from_any || ask.replica > kNoBroker;
    const FetchIsolation isolation =
        is_follower ? FetchIsolation::log_end : consumer_isolation(ask.committed);
    switch (ask.timestamp) {
        case kLatest:
            if (!is_follower && is_behind()) co_return std::unexpected(not_available());
            co_return storage::TimestampedOffset{kNoTimestamp, readable_end(isolation),
                                                 leadership_.epoch};
        case kEarliest: co_return with_epoch(log_.log_start());
        case kEarliestLocal: co_return with_epoch(log_.local_log_start());
        case kLatestTiered:
        case kEarliestPendingUpload: {
            const auto found = upload_position(ask.timestamp == kEarliestPendingUpload);
            // As in Kafka, a client is told only of an offset that it can fetch.
            if (is_follower || found.offset < readable_end(isolation)) co_return found;
            co_return storage::TimestampedOffset();
        }
        default: co_return co_await find_timestamp(ask, isolation);
    }
}

storage::TimestampedOffset Partition::with_epoch(Offset offset) const {
    // At the log end, that of the next record.
    return {kNoTimestamp, offset,
            offset == log_.log_end() ? leadership_.epoch : log_.epoch_at(offset)};
}

storage::TimestampedOffset Partition::upload_position(bool is_first_pending) {
    if (remote_tier() == nullptr) return {};
    const Offset end = remote_tier()->uploaded_end(*this);
    if (end == kNoOffset && (!is_first_pending || log_.has_remote_part())) return {};
    return with_epoch(is_first_pending ? std::max(end, log_.log_start()) : end - 1);
}

Task<Result<std::optional<storage::TimestampedOffset>>> Partition::search_both_tiers(
    WallTime at, Instant deadline) {
    while (true) {
        const Offset local_start = log_.local_log_start();
        if (has_remote_gap(log_)) co_return fail(ErrorCode::kafka_storage_error);
        if (log_.has_remote_part()) {
            const std::shared_ptr<const RemoteSearch> search =
                surroundings_.remote->search(*this, at);
            while (!search->has_value()) CO_TRY_STATUS(co_await wait_for_remote(deadline));
            CO_TRY(const auto remote, **search);
            if (remote) co_return remote;
        }
        auto local = co_await log_.offset_for_timestamp(at);
        if (!log_.has_remote_part() || log_.local_log_start() == local_start) co_return local;
    }
}

Result<storage::EpochEnd> Partition::end_of_epoch(LeaderEpoch epoch, LeaderEpoch current) const {
    TRY_STATUS(check_leader(current));
    return log_.end_offset_for_epoch(epoch);
}

Task<Result<storage::TimestampedOffset>> Partition::find_timestamp(ListOffsetsAsk ask,
                                                                   FetchIsolation isolation) {
    const int64_t timestamp = ask.timestamp;
    if (timestamp < kMaxTimestamp) {
        co_return fail(ErrorCode::unsupported_version,
                       fmt::format("unsupported special timestamp {}", timestamp));
    }
    auto search = timestamp == kMaxTimestamp
                      ? log_.max_timestamp()
                      : search_both_tiers(WallTime{timestamp}, runtime_.now() + ask.timeout);
    auto found = co_await std::move(search);
    CO_TRY(std::optional<storage::TimestampedOffset> place, std::move(found));
    if (place && place->offset < readable_end(isolation)) co_return *place;
    // It may be committed: the leader before us knew, and told its clients.
    if (isolation != FetchIsolation::log_end && is_behind()) {
        co_return std::unexpected(not_available());
    }
    co_return storage::TimestampedOffset{};
}

Status Partition::advance_log_start(Offset start) {
    TRY_STATUS(check_leader(kNoLeaderEpoch));
    TRY_STATUS(log_.delete_before(start));
    watches_.stir();
    return {};
}

Task<Result<Offset>> Partition::delete_records(Offset before, Instant deadline) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_leader(kNoLeaderEpoch));
    if (config_.log.compacts && !config_.log.deletes) {
        co_return fail(ErrorCode::policy_violation,
                       "records cannot be deleted, because the topic's cleanup.policy does not "
                       "include delete");
    }
    CO_TRY(const Offset start, log_.delete_records(before));
    replicas_.deleted_before(start);
    // Followers that wait for records have to hear of it.
    watches_.stir();
    CO_TRY_STATUS(co_await log_.sync_start());
    CO_TRY_STATUS(check_leader(kNoLeaderEpoch));
    deleted_waiters_.release(replicas_.low_watermark(log_.log_start()));
    auto wait = deleted_waiters_.wait(start);
    auto timed = with_deadline(runtime_, wait, deadline);
    CO_TRY_STATUS(co_await timed);
    co_return start;
}

}  // namespace ottla::replication

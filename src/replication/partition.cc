// SPDX-License-Identifier: Apache-2.0
#include "replication/partition.h"

#include <fmt/format.h>

#include "replication/remote_gap.h"
#include "storage/load/missing_records.h"
#include "storage/segment/producer_state.h"
#include "storage/state/producer_batches.h"

namespace ottla::replication {

Partition::Partition(Runtime& runtime,
                     BrokerId self,
                     storage::Log& log,
                     PartitionConfig config,
                     const ReplicaSurroundings& surroundings)
    : runtime_(runtime),
      self_(self),
      log_(log),
      config_(std::move(config)),
      surroundings_(surroundings),
      replicas_(self, surroundings.terms),
      durable_waiters_(runtime),
      committed_waiters_(runtime),
      deleted_waiters_(runtime),
      gate_(runtime) {
    durable_waiters_.release(log_.durable_end());
    witness_durable_end();
}

void Partition::apply(const Leadership& leadership, PartitionConfig config) {
    const bool led_tiered_log = replicas_.is_leading() && config_.log.tiering.is_enabled;
    config_ = std::move(config);
    log_.configure(config_.log);
    if (surroundings_.terms.faults.planted("apply-min-isr-first") && replicas_.is_leading()) lead();
    const bool is_other =
        leadership.leader != leadership_.leader || leadership.epoch != leadership_.epoch;
    leadership_ = leadership;
    if (leadership.leader != self_) {
        if (is_other) follow();
    } else if (!is_reshaping_) {
        lead();
    }
    if (is_other) watches_.stir();
    if (has_remote_gap(log_) && (led_tiered_log || leadership.replicas.size() == 1))
        (void)advance_log_start(log_.local_log_start());
    tell_link(&ReplicaLink::role_changed);
    if (has_remote_gap(log_)) tell_link(&ReplicaLink::follower_moved);
}

void Partition::apply_brokers(const ActiveBrokersPtr& active) {
    if (leadership_.active && leadership_.active->image_end >= active->image_end) return;
    leadership_.active = active;
    if (replicas_.is_leading()) lead();
}

void Partition::lead() {
    CHECK(!is_reshaping_, "a log is not truncated while its replica leads");
    const bool is_new = !replicas_.is_leading();
    const bool begins = is_new || replicas_.epoch() != leadership_.epoch;
    if (is_new) led_since_ = leadership_.epoch;
    if (begins) log_.begin_epoch(leadership_.epoch);
    if (begins && surroundings_.witness != nullptr) {
        surroundings_.witness->leads_partition(witnessed(), log_.log_end());
    }
    const ReplicaSet::OwnLog log{log_.log_end(), log_.durable_end(), high_watermark()};
    act(replicas_.lead(leadership_, config_.min_in_sync, log, runtime_.now()));
    if (begins) committed_waiters_.release(replicas_.high_watermark());
    if (replicas_.has_full_isr()) purges_.defer_until(Instant{});
}

void Partition::follow() {
    replicas_.resign();
    leaders_high_watermark_ = Offset{0};
    purges_.defer_until(Instant{});
    const Error why{ErrorCode::not_leader_or_follower,
                    "another broker is now the leader of this partition"};
    committed_waiters_.fail(why, high_watermark());
    deleted_waiters_.fail(why, log_.log_start());
}

void Partition::tell_link(void (ReplicaLink::*what)(Partition&)) {
    if (surroundings_.link != nullptr) (surroundings_.link->*what)(*this);
}

void Partition::leave(const Error& why) {
    leadership_.leader = kNoBroker;
    replicas_.resign();
    durable_waiters_.fail(why, log_.durable_end());
    committed_waiters_.fail(why, high_watermark());
    deleted_waiters_.fail(why, log_.log_start());
    watches_.stir();
    tell_link(&ReplicaLink::role_changed);
}

Status Partition::check_epoch(LeaderEpoch asked) const {
    if (asked != kNoLeaderEpoch && asked < leadership_.epoch) {
        return fail(ErrorCode::fenced_leader_epoch,
                    fmt::format("the leader epoch {} in the request is older than the current "
                                "epoch {}",
                                asked.value(), leadership_.epoch.value()));
    }
    if (asked != kNoLeaderEpoch && asked > leadership_.epoch) {
        return fail(ErrorCode::unknown_leader_epoch,
                    fmt::format("the leader epoch {} in the request is newer than this broker's "
                                "epoch {}",
                                asked.value(), leadership_.epoch.value()));
    }
    return {};
}

Status Partition::check_leader(LeaderEpoch asked) const {
    TRY_STATUS(check_epoch(asked));
    if (!replicas_.is_leading() || gate_.is_closed()) {
        return fail(ErrorCode::not_leader_or_follower,
                    "this broker is not the leader of the partition");
    }
    if (log_.is_offline()) {
        return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
    }
    return {};
}

Status Partition::check_written(LeaderEpoch epoch) const {
    if (has_led_since(epoch) && !gate_.is_closed()) return {};
    return fail(ErrorCode::not_leader_or_follower,
                "the partition leader has changed since the records were appended");
}

namespace {

/// Of these Kafka's answers do not say where the log starts.
bool hides_log_start(ErrorCode code) {
    return code == ErrorCode::corrupt_message || code == ErrorCode::message_too_large ||
           code == ErrorCode::record_list_too_large;
}

/// The reason for a refusal may pass before the next batch of the same producer arrives.
void keep_its_turn(storage::Log& log, const Buffer& records) {
    const Result<BatchView> batch = parse_batch(records.span());
    if (!batch || batch->is_transactional()) return;
    const auto checked = log.producers().check(storage::producer_batch(*batch));
    if (checked && !*checked) log.note_refused(*batch);
}

/// Then it is either a retry that nobody waits for, or other records, which a success would lose (docs/adr/0095).
bool repeats_ended_transaction(const storage::Log& log,
                               const BatchView& batch,
                               const storage::AppendResult& stored) {
    const bool is_duplicate = stored.verdict == storage::AppendResult::Verdict::duplicate;
    if (!is_duplicate || !batch.is_transactional()) return false;
    const auto producer = log.producers().find(batch.producer_id());
    const std::optional<Offset> open = producer ? producer->transaction_start : std::nullopt;
    return !open || stored.last_offset < *open;
}

}  // namespace

AppendRefusal Partition::refusal(Error error) const {
    return {std::move(error), {}, gate_.is_closed() ? kNoOffset : log_.log_start()};
}

std::expected<void, AppendRefusal> Partition::check_append(int16_t acks) const {
    if (Status leads = check_leader(kNoLeaderEpoch); !leads) {
        return std::unexpected(AppendRefusal{leads.error(), {}, kNoOffset});
    }
    if (acks == -1 && !replicas_.has_enough_in_sync()) {
        return std::unexpected(refusal(
            {ErrorCode::not_enough_replicas,
             fmt::format("the ISR is too small for acks=all: {} in-sync replicas are required "
                         "(min.insync.replicas)",
                         replicas_.effective_min_in_sync())}));
    }
    return {};
}

void Partition::note_refused(const Buffer& records) {
    if (!gate_.is_closed()) keep_its_turn(log_, records);
}

std::expected<Appended, AppendRefusal> Partition::append_as_leader(const AppendAsk& ask,
                                                                   WallTime now,
                                                                   Codecs& codecs) {
    if (auto possible = check_append(ask.acks); !possible) {
        if (ask.records) note_refused(*ask.records);
        return std::unexpected(std::move(possible).error());
    }
    if (!config_.mirror.empty() && !surroundings_.terms.faults.planted("produce-to-mirror")) {
        return std::unexpected(refusal(
            {ErrorCode::policy_violation,
             fmt::format("topic {} belongs to mirror {}, so it is read-only until it is promoted",
                         log_name().topic, config_.mirror)}));
    }
    ProduceRules rules = config_.rules;
    rules.zstd_allowed = ask.zstd_allowed;
    rules.origin = ask.origin;
    rules.check = ask.check;
    const Buffer none;
    auto batch = validate_produced(ask.records ? *ask.records : none, rules, now, codecs);
    if (!batch) {
        const bool unasked = batch.error().before_log || hides_log_start(batch.error().error.code);
        AppendRefusal why = refusal(std::move(batch.error().error));
        if (unasked) why.log_start = kNoOffset;
        why.records = std::move(batch.error().records);
        return std::unexpected(std::move(why));
    }
    const BatchView view(batch->bytes.span());
    if (ask.must_be_admitted && log_.begins_transaction(view) &&
        !admissions_.admits(view.producer_id(), view.producer_epoch())) {
        return std::unexpected(
            refusal({ErrorCode::invalid_txn_state,
                     "the producer has no ongoing transaction on this partition"}));
    }
    return store(batch->bytes.span(), batch->restamp, now);
}

std::expected<Appended, AppendRefusal> Partition::append_marker(const TransactionMarker& marker,
                                                                WallTime now) {
    if (auto possible = check_append(-1); !possible) {
        return std::unexpected(std::move(possible).error());
    }
    if (!config_.mirror.empty()) {
        // The transaction's records were refused. Its marker would take an offset of the source.
        const auto producer = log_.producers().find(marker.producer);
        if (!producer || !producer->transaction_start)
            return Appended{high_watermark(), high_watermark(), leadership_.epoch,
                            kNoTimestamp,     log_.log_start(), topic_id()};
    }
    if (Status known = log_.producers().check_marker(marker); !known) {
        return std::unexpected(refusal(std::move(known).error()));
    }
    const Buffer batch = build_end_transaction_batch(
        {.producer_id = marker.producer, .producer_epoch = marker.epoch, .timestamp = now},
        marker.end);
    std::optional<Restamp> restamp;
    if (config_.rules.timestamp_type == TimestampType::log_append_time) {
        restamp = Restamp{TimestampType::log_append_time, now};
    }
    auto stored = store(batch.span(), restamp, now);
    if (stored) admissions_.ended(marker);
    return stored;
}

Status Partition::append_mirrored(LeaderEpoch epoch, std::span<const std::byte> batch) {
    TRY_STATUS(check_epoch(epoch));
    if (auto possible = check_append(-1); !possible) return std::unexpected(possible.error().error);
    if (config_.mirror.empty()) return fail(ErrorCode::policy_violation, "the topic is promoted");
    TRY_STATUS(
        log_.append({.batch = batch, .mode = storage::AppendMode::mirror, .leader_epoch = epoch}));
    tell_readers(FetchIsolation::log_end);
    return {};
}

std::expected<Appended, AppendRefusal> Partition::store(std::span<const std::byte> batch,
                                                        const std::optional<Restamp>& restamp,
                                                        WallTime now) {
    CHECK(replicas_.is_leading() && replicas_.epoch() == leadership_.epoch,
          "only the leader of the current epoch assigns offsets");
    const storage::AppendRequest request{.batch = batch,
                                         .mode = storage::AppendMode::leader,
                                         .leader_epoch = leadership_.epoch,
                                         .restamp = restamp,
                                         .now = now};
    auto stored = log_.append(request);
    if (!stored) return std::unexpected(refusal(std::move(stored.error())));
    if (repeats_ended_transaction(log_, BatchView(batch), *stored)) {
        return std::unexpected(refusal(
            {ErrorCode::out_of_order_sequence_number,
             "the producer already used these sequence numbers in a completed transaction"}));
    }
    const Offset end = stored->last_offset + 1;
    tell_readers(FetchIsolation::log_end);
    const bool stamped = config_.rules.timestamp_type == TimestampType::log_append_time ||
                         stored->verdict == storage::AppendResult::Verdict::duplicate;  // Trap 33.
    return Appended{stored->base_offset, end,
                    leadership_.epoch,   stamped ? stored->timestamp : kNoTimestamp,
                    log_.log_start(),    topic_id(),
                    batch.size()};
}

Task<Status> Partition::wait_durable(Offset end, LeaderEpoch epoch) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_written(epoch));
    auto wait = durable_waiters_.wait(end);
    CO_TRY_STATUS(co_await wait);
    co_return check_written(epoch);
}

Task<Status> Partition::wait_committed(Offset end, LeaderEpoch epoch, Instant deadline) {
    const Gate::Pass inside = gate_.enter();
    CO_TRY_STATUS(check_written(epoch));
    auto wait = committed_waiters_.wait(end);
    auto timed = with_deadline(runtime_, wait, deadline);
    CO_TRY_STATUS(co_await timed);
    if (replicas_.is_leading() && !replicas_.has_kept_enough()) {
        co_return fail(ErrorCode::not_enough_replicas_after_append,
                       "the ISR shrank below min.insync.replicas after the append");
    }
    co_return Status();
}

void Partition::stamp_when_durable(OffsetStamp& stamp) {
    if (durable_waiters_.has_reached(stamp.end)) {
        stamp.reached_at = runtime_.now();
    } else {
        durable_stamps_.push_back(stamp);
    }
}

bool Partition::is_committed(Offset end, LeaderEpoch epoch) const {
    return committed_waiters_.has_reached(end) && check_written(epoch) &&
           (!replicas_.is_leading() || replicas_.has_kept_enough());
}

bool Partition::isr_responded(const IsrProposal& sent, const IsrResponse& response) {
    const ReplicaSet::Effects effects = replicas_.responded(sent, response, runtime_.now());
    act(effects);
    return effects.needs_epoch_bump;
}

void Partition::review_replicas() { act(replicas_.review(log_.log_end(), runtime_.now())); }

void Partition::act(const ReplicaSet::Effects& effects) {
    if (effects.proposes) tell_link(&ReplicaLink::isr_proposed);
    if (effects.rereads) watches_.stir();
    if (!deleted_waiters_.empty() && replicas_.is_leading()) {
        deleted_waiters_.release(replicas_.low_watermark(log_.log_start()));
    }
    if (!effects.high_watermark) return;
    const Offset high_watermark = *effects.high_watermark;
    CHECK(high_watermark <= log_.durable_end(), "what is committed is durable on the leader");
    CHECK(high_watermark >= log_.noted_high_watermark(), "the high watermark never goes back");
    note_high_watermark(high_watermark);
    committed_waiters_.release(high_watermark);
    watches_.high_watermark_moved();
    tell_readers(FetchIsolation::high_watermark);
    // It moves with the high watermark only: a transaction has ended once its marker is below that.
    tell_readers(FetchIsolation::last_stable_offset);
}

void Partition::note_high_watermark(Offset end) {
    log_.note_high_watermark(end);
    if (surroundings_.witness == nullptr || end <= log_.log_start()) return;
    // A restarted leader's high watermark may lie in a gap that compaction left, where a copy knows no epochs.
    if (config_.log.compacts && !replicas_.is_leading() && end < log_.durable_end()) return;
    const auto missing = storage::missing_records(log_);
    const bool is_missing = missing && end > missing->first && end <= missing->end;
    if (is_missing && !missing->has_known_epochs) return;
    surroundings_.witness->records_committed(witnessed(), end, log_.epoch_at(end - 1));
}

void Partition::witness_durable_end() const {
    if (surroundings_.witness == nullptr) return;
    const Offset end = log_.durable_end();
    const LeaderEpoch last = end > log_.log_start() ? log_.epoch_at(end - 1) : kNoLeaderEpoch;
    surroundings_.witness->records_durable(witnessed(), end, last);
}

void Partition::durable_end_moved(storage::Log&, Offset durable_end) {
    witness_durable_end();
    durable_waiters_.release(durable_end);
    while (!durable_stamps_.empty() && durable_stamps_.front().end <= durable_end)
        durable_stamps_.pop_front().reached_at = runtime_.now();
    if (replicas_.is_leading()) return act(replicas_.durable(durable_end));
    follow_high_watermark();
    if (may_fetch()) tell_link(&ReplicaLink::follower_moved);
}

void Partition::log_failed(storage::Log&, const Error& why) {
    const Error told{ErrorCode::kafka_storage_error, why.detail};
    durable_waiters_.fail(told, log_.durable_end());
    committed_waiters_.fail(told, high_watermark());
    deleted_waiters_.fail(told, log_.log_start());
    watches_.stir();
    if (log_.is_offline()) tell_link(&ReplicaLink::follower_moved);
}

}  // namespace ottla::replication

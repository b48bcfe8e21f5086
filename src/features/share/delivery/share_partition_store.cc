// SPDX-License-Identifier: Apache-2.0
// How a share partition loads and stores its state, and writes its dead letters.
#include <fmt/format.h>

#include "base/backoff.h"
#include "base/printable.h"
#include "config/node_facts.h"
#include "features/share/coordinator/state_client.h"
#include "features/share/delivery/dead_letters.h"
#include "features/share/delivery/share_partition.h"
#include "features/share/state/delivery_window.h"
#include "shard/metadata_view.h"

namespace ottla::share {

namespace {

constexpr Duration kCoordinatorTimeout = std::chrono::seconds(5);
/// Less than it takes to replace a leader that is cut off.
constexpr Duration kOrderedLease = std::chrono::milliseconds(200);
constexpr size_t kMaxDeadLettersPerBatch = 1000;

}  // namespace

Task<Result<StoredState>> SharePartition::call_coordinator(StateOperation operation,
                                                           StoredState state) {
    state.state_epoch = state_epoch_;
    state.leader_epoch = leader_epoch_;
    // An operator may have set the start offset beyond the log, and then it says nothing of any record.
    state.log_epoch = state.start <= log_end_ ? log_epoch_ : kNoLeaderEpoch;
    const StateRequest request{operation, key_, std::move(state)};
    for (Backoff backoff(runtime_, kFailoverBackoff); !closed_by_;) {
        const Instant began = runtime_.now();
        Result<StoredState> result =
            co_await services_.state.call(request, began + kCoordinatorTimeout);
        if (result) confirmed_at_ = began;
        if (result || result.error().code != ErrorCode::coordinator_not_available) co_return result;
        warn("the share coordinator is not available, retrying: " + result.error().detail);
        co_await pause_until(runtime_.now() + backoff.next());
    }
    co_return std::unexpected(*closed_by_);
}

void SharePartition::fail_with(const Error& error) {
    switch (error.code) {
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::fenced_state_epoch:
            return close({ErrorCode::not_leader_or_follower, error.detail});
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::unknown_topic_or_partition: return close(error);
        // The group has no state here. Any client can cause that, so it is not logged.
        case ErrorCode::invalid_request: break;
        default:
            warn(fmt::format("its state is not accessible: {} ({})", error.detail,
                             name_of(error.code)));
    }
    close({ErrorCode::unknown_server_error, error.detail});
}

Task<> SharePartition::load() {
    const Result<StoredState> stored = co_await read_state();
    if (!stored) fail_with(stored.error());
    refresh();
    if (closed_by_) co_return;
    const TestFaults& faults = services_.shard.node.faults;
    if (options_.delivery.is_queue()) {
        auto queue = std::make_unique<QueueWindow>(*stored, options_.delivery, counters_, faults,
                                                   services_.queue_memory, key_.group);
        queue_ = queue.get();
        window_ = std::move(queue);
    } else {
        window_ = std::make_unique<DeliveryWindow>(*stored, options_.delivery, counters_, faults);
    }
    if (refresh()) react();
}

Task<Result<StoredState>> SharePartition::read_state() {
    CO_TRY(StoredState stored, co_await call_coordinator(StateOperation::read, StoredState()));
    state_epoch_ = stored.state_epoch;
    if (stored.start >= Offset{0}) co_return co_await rewind_to_log(std::move(stored));
    // It is stored at once. Otherwise the next leader would skip to a later "latest".
    CO_TRY(stored.start, co_await initial_offset());
    stored.complete_count = 0;
    refresh();
    CO_TRY_STATUS(co_await call_coordinator(StateOperation::write, stored));
    co_return stored;
}

Task<Result<StoredState>> SharePartition::rewind_to_log(StoredState stored) {
    refresh();
    if (closed_by_) co_return std::unexpected(*closed_by_);
    if (stored.log_epoch == kNoLeaderEpoch || stored.log_epoch >= log_epoch_) co_return stored;
    CO_TRY(const storage::EpochEnd kept,
           led_partition()->end_of_epoch(stored.log_epoch, kNoLeaderEpoch));
    if (kept.end < Offset{0} || !truncate_state(stored, kept.end)) co_return stored;
    warn(fmt::format(
        "the log has lost the records from offset {} on that the group had received; it gets "
        "the new records at those offsets",
        kept.end.value()));
    stored.rewinds = true;
    CO_TRY_STATUS(co_await call_coordinator(StateOperation::write, stored));
    co_return stored;
}

Task<Result<Offset>> SharePartition::initial_offset() {
    replication::ListOffsetsAsk params{
        .timestamp =
            reset_timestamp(services_.shard.metadata.image(), key_.group, runtime_.wall_time())};
    Backoff backoff(runtime_, kFailoverBackoff);
    for (refresh(); !closed_by_; refresh()) {
        const Offset end = readable_end_;
        params.committed = options_.reads_committed;
        const auto found = co_await led_partition()->list_offsets(params);
        if (found) co_return found->offset == kNoOffset ? end : found->offset;
        if (found.error().code != ErrorCode::offset_not_available)
            co_return std::unexpected(found.error());
        co_await pause_until(runtime_.now() + backoff.next());
    }
    co_return std::unexpected(*closed_by_);
}

Task<> SharePartition::write_changes() {
    while (window_ && window_->version() > stored_version_) {
        const uint64_t version = window_->version();
        const auto written =
            co_await call_coordinator(StateOperation::write, window_->take_changes());
        if (written) {
            stored_version_ = version;
            stored_.notify_all();
            if (queue_ == nullptr) continue;
            queue_->set_stored(version);
            react();
        } else {
            fail_with(written.error());
        }
    }
    is_writing_ = false;
    stored_.notify_all();
    react();
}

uint64_t SharePartition::confirm_leadership(std::optional<Instant> since) {
    const bool is_ordered = options_.delivery.orders_by_key;
    if (is_ordered) since = std::max(since.value_or(Instant()), runtime_.now() + -kOrderedLease);
    if (!since) return rejoin_version_;
    const replication::Partition* const partition = led_partition();
    if (partition == nullptr || !window_) return UINT64_MAX;
    if (confirmed_at_ >= *since || partition->leadership().replicas.size() == 1)
        return std::max(rejoin_version_,
                        is_ordered && queue_ != nullptr ? queue_->skip_version() : 0);
    window_->touch();
    react();
    return version();
}

Task<Status> SharePartition::wait_stored(uint64_t version, Instant deadline) {
    while (stored_version_ < version) {
        // A write that is in flight when the leadership moves may still succeed.
        if (closed_by_ && !is_writing_) co_return std::unexpected(*closed_by_);
        if (runtime_.now() >= deadline) {
            co_return fail(ErrorCode::request_timed_out,
                           "the share coordinator has not stored the change yet");
        }
        auto stored = stored_.wait();
        (void)co_await with_deadline(runtime_, stored, deadline);
    }
    co_return Status();
}

Task<> SharePartition::write_dead_letters() {
    Backoff backoff(runtime_, kBackgroundBackoff);
    while (refresh() && window_->has_archiving()) {
        std::vector<DeadRecord> records = window_->archiving(kMaxDeadLettersPerBatch);
        // Archiving is stored first, so a record with a dead letter is never delivered again.
        react();
        (void)co_await wait_stored(version(), kNever);
        if (!window_) break;
        const Result<size_t> written =
            co_await services_.dead_letters.write(key_, log_epoch_, options_, records);
        if (!window_) break;
        const std::string topic = ottla::in_quotes(options_.dead_letter_topic);
        if (written) {
            records.resize(*written);
            counters_.dead_letters += std::ssize(records);
        } else if (const ErrorCode code = written.error().code;
                   code == ErrorCode::invalid_config || code == ErrorCode::invalid_record ||
                   services_.shard.node.faults.planted("drop-dead-letter")) {
            if (code == ErrorCode::invalid_record) records.resize(1);
            services_.dropped_dead_letters.add(records.size());
            warn(fmt::format(
                "offset {} is archived without a dead letter, because topic {} is unfit: {}",
                records.front().offset.value(), topic, written.error().detail));
        } else {
            warn(fmt::format("failed to write to dead-letter topic {}, retrying: {}", topic,
                             written.error().detail));
            co_await pause_until(runtime_.now() + backoff.next());
            continue;
        }
        backoff.reset();
        window_->finish_archiving(records);
    }
    is_writing_dead_letters_ = false;
    react();
}

}  // namespace ottla::share

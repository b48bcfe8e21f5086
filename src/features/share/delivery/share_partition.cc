// SPDX-License-Identifier: Apache-2.0
// The lifecycle of a share partition, its members and its timer.
#include "features/share/delivery/share_partition.h"

#include <fmt/format.h>

#include "base/log_range.h"
#include "base/printable.h"
#include "ottla/log.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "storage/log/cleaned_end.h"

namespace ottla::share {

namespace {

/// Less than the session timeout, after which the group may be empty although a connection is open.
constexpr Duration kIdleTimeout = std::chrono::seconds(30);
constexpr Duration kReadBufferTimeout = std::chrono::milliseconds(500);
/// A queue without members writes this often, to learn that its group was deleted.
constexpr Duration kProbeInterval = std::chrono::minutes(10);
constexpr Duration kWarningInterval = std::chrono::minutes(1);

}  // namespace

SharePartition::SharePartition(DeliveryServices& services,
                               ShareKey key,
                               LeaderEpoch leader_epoch,
                               DeliveryCounters counters)
    : services_(services),
      runtime_(services.shard.ports.runtime),
      key_(std::move(key)),
      leader_epoch_(leader_epoch),
      counters_(counters),
      logged_deletions_(counters.deleted),
      last_used_(runtime_.now()),
      stored_(runtime_),
      reading_(runtime_, 1),
      timer_changed_(runtime_) {
    watch_.waiter = this;
}

void SharePartition::start() {
    spawn(run_timer());
    spawn(load());
}

Task<> SharePartition::run(std::shared_ptr<SharePartition> self, Task<> task) {
    const Gate::Pass inside = self->services_.background.enter();
    Task<> running = std::move(task);  // A local, so that it is destroyed before `self`.
    // The caller finishes first, and whatever else is ready may add its changes to a write.
    co_await self->runtime_.yield();
    co_await std::move(running);
}

void SharePartition::spawn(Task<> task) {
    runtime_.spawn(run(shared_from_this(), std::move(task)));
}

void SharePartition::close(Error why) {
    if (closed_by_) return;
    closed_by_ = std::move(why);
    queue_ = nullptr;
    window_.reset();
    members_.clear();
    watch_.unlink();
    drop_read_buffer();
    wake_all();
    stored_.notify_all();
    timer_changed_.notify_all();
}

replication::Partition* SharePartition::led_partition() const {
    replication::Partition* const partition = services_.shard.partitions.find(key_.partition);
    return partition != nullptr && partition->has_led_since(leader_epoch_) ? partition : nullptr;
}

bool SharePartition::refresh() {
    if (closed_by_) return false;
    replication::Partition* const partition = led_partition();
    if (partition == nullptr) {
        close({ErrorCode::not_leader_or_follower, "this broker no longer leads the partition"});
        return false;
    }
    log_epoch_ = partition->leadership().epoch;
    log_end_ = partition->log().log_end();
    const broker::MetadataView& metadata = services_.shard.metadata;
    if (std::exchange(options_image_end_, metadata.image().end) != metadata.image().end) {
        set_options(group_options(metadata.settings(), metadata.image(), key_.group,
                                  partition->log_name().topic));
    }
    const replication::FetchAsk params{.from = partition->log().log_start(),
                                       .committed = options_.reads_committed};
    const replication::FetchAnswer view = partition->look(params);
    if (view.error != ErrorCode::none) {
        close({view.error, "the partition cannot be read"});
        return false;
    }
    if (!watch_.is_linked()) partition->watch(watch_, replication::FetchView::after(params, view));
    if (std::exchange(readable_end_, view.readable_end) != view.readable_end)
        empty_from_ = Offset{INT64_MAX};
    const Offset cleaned = storage::cleaned_end(partition->log());
    if (!is_removing_compacted_ && std::exchange(cleaned_end_, cleaned) != cleaned &&
        queue_ != nullptr) {
        is_removing_compacted_ = true;
        spawn(remove_compacted());
    }
    if (!window_) return false;
    const uint64_t before = window_->version();
    window_->advance(runtime_.now(), queue_ != nullptr ? runtime_.wall_time() : kNoTimestamp);
    window_->set_log_start(view.log_start);
    if (window_->version() != before) react();
    start_indexing();
    return window_ != nullptr;
}

void SharePartition::set_options(GroupOptions options) {
    if (options == options_) return;
    const auto kind_of = [](const GroupOptions& one) {
        const DeliveryOptions& delivery = one.delivery;
        return std::tuple(delivery.is_queue(), delivery.orders_by_key, delivery.obeys_headers,
                          delivery.is_queue() && one.reads_committed);
    };
    if (window_ && !reload_by_ && kind_of(options) != kind_of(options_))
        reload_by_ = runtime_.now() + options_.delivery.lock_duration;
    options_ = std::move(options);
    watch_.unlink();
    drop_read_buffer();
    if (window_) window_->configure(options_.delivery);
    check_at(runtime_.now());
}

bool SharePartition::is_busy() const {
    return is_writing_ || is_writing_dead_letters_ || (window_ && window_->in_flight() > 0);
}

void SharePartition::react() {
    if (!window_) return;
    const Instant now = runtime_.now();
    if (reload_by_ && now >= *reload_by_) {
        for (const auto& [id, member] : members_) window_->release_all(member.holder);
    }
    const bool has_retries = queue_ != nullptr && queue_->has_retries();
    if (has_retries && !is_writing_ && now >= confirmed_at_ + kProbeInterval) window_->touch();
    if (std::exchange(logged_deletions_, counters_.deleted) != counters_.deleted) {
        warn(fmt::format(
            "retention, DeleteRecords or compaction has removed {} unfinished records so far",
            counters_.deleted));
    }
    if (now >= next_warning_ && late_seconds() >= broker::kLateQueueSeconds &&
        !queue_->has_capacity()) {
        warn(fmt::format("it is {} s late, because waiting records use up {}", late_seconds(),
                         queue_->lacks_memory() && !queue_->is_full()
                             ? "its part of ottla.share.waiting.bytes"
                             : "ottla.share.max.unfinished.records"));
    }
    start_ = window_->start();
    finished_end_ = start_ + window_->complete_count();
    if (window_->version() > stored_version_ && !std::exchange(is_writing_, true))
        spawn(write_changes());
    if (window_->has_archiving() && !std::exchange(is_writing_dead_letters_, true))
        spawn(write_dead_letters());
    const bool has_waiters = !parked_.empty() || !parked_for_bytes_.empty();
    const bool is_idle = now >= last_used_ + kIdleTimeout;
    const bool is_unused =
        !is_busy() && !has_retries && (attached_ == 0 || (is_idle && !has_waiters));
    if (is_unused || (reload_by_ && !is_writing_ && window_->in_flight() == 0))
        return close(Error(ErrorCode::none));

    if (now >= last_used_ + kReadBufferTimeout) drop_read_buffer();
    check_at((is_idle ? now : last_used_) + (read_ahead_ ? kReadBufferTimeout : kIdleTimeout));
    check_at(window_->next_deadline());
    if (reload_by_ && now < *reload_by_) check_at(*reload_by_);
    start_indexing();
    wake_next();
}

void SharePartition::check_at(Instant when) {
    if (when >= next_check_) return;
    next_check_ = when;
    timer_changed_.notify_all();
}

Task<> SharePartition::run_timer() {
    while (!closed_by_) {
        if (runtime_.now() < next_check_) {
            auto changed = timer_changed_.wait();
            auto due = runtime_.sleep_until(next_check_);
            (void)co_await when_any(changed, due);
        } else {
            next_check_ = kNever;
            if (refresh()) react();
        }
    }
}

Task<> SharePartition::pause_until(Instant deadline) {
    while (!closed_by_ && runtime_.now() < deadline) {
        auto closed = stored_.wait();
        (void)co_await with_deadline(runtime_, closed, deadline);
    }
}

void SharePartition::gained(replication::FetchWatch& /*watch*/, size_t /*bytes*/) {
    if (!parked_.empty() || !parked_for_bytes_.empty()) check_at(runtime_.now());
}

void SharePartition::stirred(replication::FetchWatch& /*watch*/) {
    empty_from_ = Offset{INT64_MAX};  // A download may have finished.
    check_at(runtime_.now());
}

void SharePartition::attach(const SessionMember& member) {
    last_used_ = runtime_.now();
    Member& known = members_[member.id];
    known.generation = std::max(known.generation, member.generation);
    if (std::exchange(known.is_attached, true)) return;
    if (known.holder == Holder()) known.holder = Holder{++holders_};
    ++attached_;
    // If the group was empty and its offsets were reset meanwhile, this write is fenced.
    if (window_) window_->touch();
    if (queue_ != nullptr && attached_ == 1) rejoin_version_ = version();
    react();
}

bool SharePartition::is_attached(const SessionMember& member) const {
    const auto known = members_.find(member.id);
    return known != members_.end() && known->second.is_attached &&
           known->second.generation == member.generation;
}

void SharePartition::detach(const SessionMember& member, bool releases) {
    const auto known = members_.find(member.id);
    if (known == members_.end() || known->second.generation > member.generation) return;
    if (std::exchange(known->second.is_attached, false)) --attached_;
    if (releases) {
        if (window_) window_->release_all(known->second.holder);
        members_.erase(known);
    }
    wake_all();  // The member may have a parked fetch.
    react();
}

Status SharePartition::acknowledge(const SessionMember& member, std::span<const AckRange> ranges) {
    if (!refresh()) {
        if (closed_by_ && closed_by_->code != ErrorCode::none) return std::unexpected(*closed_by_);
        return fail(ErrorCode::invalid_record_state,
                    "this member holds no record of the partition");
    }
    last_used_ = runtime_.now();
    const auto known = members_.find(member.id);
    TRY_STATUS(window_->acknowledge(known == members_.end() ? Holder() : known->second.holder,
                                    ranges, last_used_));
    for (const AckRange& range : ranges) {
        if (known == members_.end() || range.type == AckType::renew) continue;
        int64_t& held = known->second.held;
        held -= std::min(held, range.end - range.first);
    }
    react();
    return {};
}

void SharePartition::report(std::vector<broker::ShareDelivery>& deliveries) const {
    replication::Partition* const partition = led_partition();
    if (partition == nullptr || !was_loaded()) return;
    const LogRange range{partition->log().log_start(), partition->high_watermark()};
    deliveries.push_back({.group = key_.group,
                          .topic = partition->log_name().topic,
                          .partition = key_.partition.index,
                          .start_offset = start_,
                          .lag = range.lag(finished_end_),
                          .in_flight = window_ ? window_->in_flight() : 0,
                          .redeliveries = counters_.redeliveries,
                          .accepted = counters_.accepted,
                          .released = counters_.released,
                          .rejected = counters_.rejected,
                          .expired_locks = counters_.expired_locks,
                          .dead_letters = counters_.dead_letters,
                          .expired = counters_.expired,
                          .deleted = counters_.deleted});
    if (queue_ == nullptr) return;
    deliveries.back().waiting_retry = queue_->count(QueueWindow::Place::retry);
    deliveries.back().waiting_delay = queue_->count(QueueWindow::Place::delay);
    deliveries.back().waiting_key = queue_->count(QueueWindow::Place::key);
    deliveries.back().late_seconds = late_seconds();
    deliveries.back().read_end = queue_->index_end();
    deliveries.back().ready = queue_->count(QueueWindow::Place::ready);
}

int64_t SharePartition::late_seconds() const {
    if (queue_ == nullptr || attached_ == 0) return 0;
    return std::chrono::floor<std::chrono::seconds>(queue_->lateness()).count();
}

void SharePartition::warn(std::string_view what) {
    const replication::Partition* const partition = led_partition();
    if (partition == nullptr || closed_by_ || runtime_.now() < next_warning_) return;
    next_warning_ = runtime_.now() + kWarningInterval;
    services_.shard.log.write(
        LogLevel::warning,
        fmt::format("share group {} in {}-{}: {}", ottla::in_quotes(key_.group),
                    partition->log_name().topic, key_.partition.index.value(), what));
}

}  // namespace ottla::share

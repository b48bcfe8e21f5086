// SPDX-License-Identifier: Apache-2.0
#include "features/share/delivery/share_partitions.h"

#include <fmt/format.h>

#include "base/settings/replication.h"
#include "base/settings/share_delivery.h"
#include "config/node_facts.h"
#include "ottla/log.h"
#include "shard/limit_log.h"
#include "shard/partition_table.h"

namespace ottla::share {

namespace {

/// Enough for a coordinator to fail over, and less than the request timeout of clients.
constexpr Duration kAcknowledgeTimeout = std::chrono::seconds(20);
constexpr Duration kConfirmTimeout = std::chrono::seconds(5);
constexpr Duration kRemovalInterval = std::chrono::seconds(10);
constexpr Duration kMetricsRetention = std::chrono::minutes(5);
/// The longest wait of a fetch during a drain. While its fetch is parked, a client can neither
/// acknowledge nor learn the result of the acknowledgements in that fetch.
constexpr Duration kDrainInterval = std::chrono::milliseconds(20);
/// For the responses to the last acknowledgements, before the connections close.
constexpr Duration kDrainLinger = 5 * kDrainInterval;
/// A read buffer may keep two blocks of 2 MiB alive.
constexpr size_t kReadBufferCost = 4UZ * 1024 * 1024;

/// Whether the fetch can go on with this share partition, which may still be loading.
bool check_usable(SharePartition& partition, ShardWork& work, PartitionWork& one) {
    partition.refresh();
    if (partition.is_attached(*work.member)) return true;
    const Error* const error = partition.closed_by();
    if (error != nullptr && error->code != ErrorCode::none) one.fetched = std::unexpected(*error);
    work.is_complete = true;
    return false;
}

}  // namespace

SharePartitions::SharePartitions(const broker::Services& services, StateClient& state)
    : Feature(services),
      max_partitions_(static_cast<size_t>(
          services.node.settings.number(setting::kOttlaShareMaxPartitionsPerShard))),
      background_(runtime()),
      dead_letters_(services),
      services_{services,
                state,
                dead_letters_,
                background_,
                services.metrics.counter(
                    "ottla_share_dead_letters_dropped_total",
                    "Records archived without a dead letter because the topic was unfit."),
                services.node.memory.read_ahead_bytes / kReadBufferCost,
                std::make_shared<QueueMemory>(services.node.memory.queue_bytes)},
      count_(services.metrics.gauge(
          "ottla_share_partitions",
          "Pairs of a share group and a partition that this node has in memory.")),
      stopping_(runtime()) {}

Result<replication::Partition*> SharePartitions::find_led(const PartitionKey& key) const {
    replication::Partition* const partition = services_.shard.partitions.find(key);
    if (partition == nullptr) return std::unexpected(services_.shard.partitions.why_missing(key));
    if (is_stopping_ || !partition->replicas().is_leading()) {
        return fail(ErrorCode::not_leader_or_follower, "this broker does not lead the partition");
    }
    return partition;
}

SharePartitions::Pointer SharePartitions::find(const ShareKey& key) const {
    const auto found = partitions_.find(key);
    return found == partitions_.end() ? nullptr : found->second;
}

Result<SharePartitions::Pointer> SharePartitions::open(const ShareKey& key,
                                                       LeaderEpoch leader_epoch) {
    Pointer old = find(key);
    if (old && old->closed_by() == nullptr) return old;
    if (!old && partitions_.size() >= max_partitions_) {
        services_.shard.limits.reached(broker::Limit::share_partitions, max_partitions_);
        return fail(ErrorCode::unknown_server_error,
                    fmt::format("the broker has reached its limit of {} share partitions per shard "
                                "(ottla.share.max.partitions.per.shard)",
                                max_partitions_));
    }
    auto made = std::make_shared<SharePartition>(services_, key, leader_epoch,
                                                 old ? old->counters() : DeliveryCounters());
    partitions_[key] = made;
    count_.set(std::ssize(partitions_));
    made->start();
    if (!std::exchange(is_removing_, true)) runtime().spawn(remove_closed());
    return made;
}

std::vector<SharePartitions::Pointer> SharePartitions::resolve(ShardWork& work) {
    if (!work.arrived) work.arrived = runtime().now();
    std::vector<Pointer> resolved;
    resolved.reserve(work.partitions.size());
    ShareKey key{work.member->group, {}};
    for (PartitionWork* const one : work.partitions) {
        Pointer& partition = resolved.emplace_back();
        if (!one->is_fetched || !one->fetched) continue;
        key.partition = one->key;
        if (one->arrival_end != kNoOffset) {
            partition = find(key);
            continue;
        }
        const auto led = find_led(one->key);
        Result<Pointer> opened =
            led ? open(key, (*led)->leadership().epoch) : std::unexpected(led.error());
        if (opened) {
            one->arrival_end = (*led)->log().log_end();
            partition = *std::move(opened);
            partition->attach(*work.member);
        } else {
            one->fetched = std::unexpected(opened.error());
            work.is_complete = true;
        }
    }
    return resolved;
}

Task<Status> SharePartitions::acknowledge(ShardWork& work) {
    work.arrived = runtime().now();
    std::vector<PendingWrite> writes;
    for (PartitionWork* const one : work.partitions) {
        if (one->acknowledgements.empty() && !one->is_forgotten) continue;
        const Pointer partition = find({work.member->group, one->key});
        if (!one->acknowledgements.empty()) {
            if (const auto led = find_led(one->key); !led) {
                one->acknowledged = std::unexpected(led.error());
            } else if (!partition) {
                one->acknowledged =
                    fail(ErrorCode::unknown_topic_or_partition,
                         "the group has not fetched the partition from this broker");
            } else {
                one->acknowledged = partition->acknowledge(*work.member, one->acknowledgements);
                if (one->acknowledged) writes.push_back({partition, partition->version(), one});
            }
        }
        if (partition && one->is_forgotten) partition->detach(*work.member, /*releases=*/false);
    }
    if (services_.shard.node.faults.planted("confirm-share-ack-early")) writes.clear();
    for (const PendingWrite& write : writes) {
        write.work->acknowledged = co_await write.partition->wait_stored(
            write.version, *work.arrived + kAcknowledgeTimeout);
    }
    co_return Status();
}

Task<Status> SharePartitions::acquire(ShardWork& work, FetchBudget& budget) {
    const std::vector<Pointer> resolved = resolve(work);
    std::vector<PendingWrite> writes;
    for (size_t i = 0; i < resolved.size() && !budget.is_spent; ++i) {
        const Pointer& partition = resolved[i];
        PartitionWork& one = *work.partitions[i];
        if (!partition || !check_usable(*partition, work, one) || !partition->has_available())
            continue;
        one.taken = {};
        one.fetched = co_await partition->acquire(*work.member, budget, one.taken, one.records);
        if (!one.fetched) work.is_complete = true;
        if (one.taken.ranges.empty()) continue;
        const bool is_old = one.taken.ranges.front().first < one.arrival_end;
        writes.push_back(
            {partition, partition->confirm_leadership(is_old ? work.arrived : std::nullopt), &one});
    }
    const Instant deadline = runtime().now() + kConfirmTimeout;
    for (const PendingWrite& write : writes) {
        // It gives up before the lock ends, which would count as a failed delivery.
        const Instant half_lock =
            runtime().now() + (write.work->taken.lock_end - runtime().now()) / 2;
        const Status confirmed =
            co_await write.partition->wait_stored(write.version, std::min(deadline, half_lock));
        if (confirmed && runtime().wall_time() < write.work->taken.expires_at) continue;
        write.partition->cancel(std::exchange(write.work->taken, {}));
        write.work->records = Chain();
        check_usable(*write.partition, work, *write.work);
    }
    co_return Status();
}

Task<Status> SharePartitions::park(ShardWork& work,
                                   size_t min_bytes,
                                   Instant deadline,
                                   uint64_t ticket) {
    const std::vector<Pointer> resolved = resolve(work);
    Event wake(runtime());
    const auto places = std::make_unique<ParkedFetch[]>(resolved.size());
    parked_[ticket] = &wake;
    while (true) {
        if (services_.is_draining) deadline = std::min(deadline, runtime().now() + kDrainInterval);
        size_t available = 0;
        for (size_t i = 0; i < resolved.size(); ++i) {
            if (!resolved[i] || !check_usable(*resolved[i], work, *work.partitions[i])) continue;
            if (resolved[i]->has_available())
                available += min_bytes > 1 ? resolved[i]->available_bytes() : 1;
            deadline = std::min(deadline, resolved[i]->acknowledge_by(*work.member));
            places[i].wake = &wake;
            resolved[i]->park(places[i], min_bytes > 1);
        }
        work.is_ready = available > 0;
        if (available >= min_bytes || work.is_complete || !parked_.contains(ticket) ||
            runtime().now() >= deadline)
            break;
        auto woken = wake.wait();
        auto due = runtime().sleep_until(deadline);
        (void)co_await when_any(woken, due);
    }
    parked_.erase(ticket);
    co_return Status();
}

Task<Status> SharePartitions::cancel(uint64_t ticket) {
    if (const auto parked = parked_.extract(ticket)) parked.mapped()->notify_all();
    co_return Status();
}

Task<Status> SharePartitions::release(const SessionMember& member, bool waits) {
    std::vector<PendingWrite> writes;
    auto at = partitions_.lower_bound({member.group, {}});
    for (; at != partitions_.end() && at->first.group == member.group; ++at) {
        at->second->detach(member, /*releases=*/true);
        if (waits) writes.push_back({at->second, at->second->version()});
    }
    const Instant deadline = runtime().now() + kConfirmTimeout;
    for (const PendingWrite& write : writes)
        (void)co_await write.partition->wait_stored(write.version, deadline);
    co_return Status();
}

Task<> SharePartitions::remove_closed() {
    const Gate::Pass inside = background_.enter();
    while (!is_stopping_ && !partitions_.empty()) {
        auto stopping = stopping_.wait();
        (void)co_await with_deadline(runtime(), stopping, runtime().now() + kRemovalInterval);
        const bool is_crowded = partitions_.size() > max_partitions_ / 2;
        std::erase_if(partitions_, [is_crowded, now = runtime().now()](const auto& entry) {
            const SharePartition& partition = *entry.second;
            return partition.closed_by() != nullptr &&
                   (is_crowded || !partition.was_loaded() ||
                    now >= partition.last_used() + kMetricsRetention);
        });
        count_.set(std::ssize(partitions_));
    }
    is_removing_ = false;
}

void SharePartitions::report(std::vector<broker::ShareDelivery>& deliveries) const {
    for (const auto& [key, partition] : partitions_) partition->report(deliveries);
}

Task<> SharePartitions::drain() {
    const Settings& settings = services_.shard.node.settings;
    const std::chrono::milliseconds timeout{settings.number(setting::kOttlaShareDrainTimeoutMs)};
    if (timeout.count() == 0 || !settings.flag(setting::kControlledShutdownEnable)) co_return;
    auto work = [timeout](SharePartitions& there) { return there.drain_here(timeout); };
    std::vector<Task<Status>> calls;
    calls.reserve(router().count());
    for (uint32_t shard = 0; shard < router().count(); ++shard)
        calls.push_back(on(ShardIndex{shard}, work));
    const auto drained = co_await when_all(runtime(), std::move(calls));
    if (std::ranges::all_of(drained, [](const Status& one) { return one.has_value(); })) co_return;
    services_.shard.log.write(
        LogLevel::warning,
        fmt::format("share groups still have unfinished records after {} ms "
                    "(ottla.share.drain.timeout.ms); those in flight will be delivered again",
                    timeout.count()));
}

Task<Status> SharePartitions::drain_here(Duration timeout) {
    services_.is_draining = true;
    if (partitions_.empty()) co_return Status();
    for (const auto& [ticket, wake] : parked_) wake->notify_all();
    const Instant deadline = runtime().now() + timeout;
    const auto is_busy = [](const auto& entry) { return entry.second->is_busy(); };
    while (std::ranges::any_of(partitions_, is_busy)) {
        if (runtime().now() >= deadline)
            co_return fail(ErrorCode::request_timed_out, "a share partition is still busy");
        (void)co_await runtime().sleep_for(kDrainInterval);
    }
    (void)co_await runtime().sleep_for(kDrainLinger);
    co_return Status();
}

Task<> SharePartitions::resign() {
    is_stopping_ = true;
    stopping_.notify_all();
    for (const auto& [key, partition] : partitions_) {
        partition->close({ErrorCode::not_leader_or_follower, "the broker is stopping"});
    }
    return dead_letters_.client().close();
}

}  // namespace ottla::share

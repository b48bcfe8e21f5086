// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/partition_reader.h"

#include <algorithm>

#include "contracts/replica_status.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

/// A response counts as full once so many batches did not fit. Each attempt may be a read from the disk.
constexpr size_t kMaxMisfits = 2;
/// A batch above its partition's limit is read for nothing, unless it is the first of the response. A fetch stops
/// reading from the disk once such reads outnumber the useful ones by this much.
constexpr size_t kMaxWastedReads = 8;
/// How many partitions of a fetch are looked at for reads that can run in parallel.
constexpr size_t kPrefetchWindow = 16;

storage::ReadUse use_of(const FetchCaller& caller) {
    return caller.is_plaintext ? storage::ReadUse::fetch_unread : storage::ReadUse::fetch;
}

bool is_mapped(const Chain& records) {
    const auto* const owner = records.pieces().front().block()->home();
    return owner != nullptr && owner->file_origin() != nullptr;
}

replication::FetchAsk params_of(const FetchCaller& caller, const FetchPosition& position) {
    return {.from = position.from,
            .max_bytes = position.max_bytes,
            .current_leader_epoch = position.current_leader_epoch,
            .last_fetched_epoch = position.last_fetched_epoch,
            .replica = caller.replica,
            .replica_epoch = caller.replica_epoch,
            .replica_log_start = position.replica_log_start,
            .from_any = caller.from_any,
            .rack = caller.rack,
            .committed = caller.committed,
            .use = use_of(caller),
            .may_defer = true};
}

}  // namespace

replication::FetchView view_after(const FetchCaller& caller,
                                  const FetchPosition& position,
                                  const replication::FetchAnswer& result) {
    return replication::FetchView::after(params_of(caller, position), result);
}

Task<replication::FetchAnswer> PartitionReader::read_one(replication::Partition& partition,
                                                         const FetchCaller& caller,
                                                         const FetchPosition& position,
                                                         size_t max_bytes,
                                                         bool at_least_one) {
    replication::FetchAsk params = params_of(caller, position);
    params.max_bytes = std::min(params.max_bytes, max_bytes);
    params.at_least_one = at_least_one;
    return caller.is_follower() ? replicas_.read(partition, std::move(params))
                                : partition.fetch(std::move(params));
}

void PartitionReader::prefetch(const FetchCaller& caller,
                               std::span<const FetchPartition> wanted,
                               size_t max_bytes) const {
    // A follower may be throttled, which only its read finds out.
    if (caller.is_follower() || wanted.size() < 2) return;
    for (const auto& [key, position] : wanted.first(std::min(wanted.size(), kPrefetchWindow))) {
        replication::Partition* const partition = partitions_.find(key);
        if (partition == nullptr || position.max_bytes == 0) continue;
        const replication::FetchAnswer view = partition->look(params_of(caller, position));
        if (view.has_other_word() || position.from >= view.readable_end) continue;
        if (position.max_bytes > max_bytes) return;
        max_bytes -= position.max_bytes;
        partition->log().prefetch_cold(position.from, position.max_bytes, view.readable_end,
                                       use_of(caller));
    }
}

Task<std::vector<replication::FetchAnswer>> PartitionReader::read(
    FetchCaller caller, std::vector<FetchPartition> wanted, size_t max_bytes, bool may_exceed) {
    std::vector<replication::FetchAnswer> results;
    results.reserve(wanted.size());
    size_t total = 0;
    size_t misfits = 0;
    size_t wasted_reads_left = kMaxWastedReads;
    // A prefetch of records that can be mapped is wasted, and costs as much as their read. So the prefetches start
    // only after a partition whose records were copied.
    bool expects_mapped = caller.is_plaintext;
    const Instant open_by = runtime().now() + PartitionTable::kOpenTimeout;
    for (const auto& [key, position] : wanted) {
        replication::Partition* partition = partitions_.find(key);
        if (partition == nullptr) partition = co_await partitions_.find_when_open(key, open_by);
        if (partition == nullptr) {
            results.push_back({.error = partitions_.why_missing(key).code});
            continue;
        }
        const bool is_cold = partition->log().is_cold(position.from);
        const bool is_skipped = misfits == kMaxMisfits || (is_cold && wasted_reads_left == 0);
        const size_t left = is_skipped ? 0 : max_bytes - std::min(total, max_bytes);
        if (left != 0 && is_cold && !expects_mapped)
            prefetch(caller, std::span(wanted).subspan(results.size()), left);
        auto reading = read_one(*partition, caller, position, left, total == 0 && may_exceed);
        replication::FetchAnswer result = co_await std::move(reading);
        total += result.records.size();
        if (is_cold && !result.records.empty()) expects_mapped = is_mapped(result.records);
        const bool did_not_fit = left != 0 && result.has_more && result.records.empty();
        if (did_not_fit && left < position.max_bytes) {
            ++misfits;
        } else if (is_cold && did_not_fit && position.max_bytes != 0) {
            --wasted_reads_left;
        } else if (is_cold && !result.records.empty()) {
            ++wasted_reads_left;
        }
        results.push_back(std::move(result));
    }
    co_return results;
}

bool PartitionReader::take_first_views(const FetchCaller& caller,
                                       std::vector<WatchedPartition>& watched,
                                       std::vector<replication::FetchAnswer>& views) const {
    for (auto& [wanted, seen] : watched) {
        if (seen) continue;
        replication::Partition* const partition = partitions_.find(wanted.key);
        if (partition == nullptr) return false;
        const replication::FetchAsk params = params_of(caller, wanted.position);
        views.reserve(watched.size());
        const auto& view = views.emplace_back(partition->look(params));
        if (view.has_other_word() || params.from < view.readable_end) return false;
        seen = replication::FetchView::after(params, view);
    }
    return true;
}

std::vector<replication::FetchWatch> PartitionReader::watch(
    const std::vector<WatchedPartition>& watched, replication::FetchWaiter& waiter) const {
    std::vector<replication::FetchWatch> watches(watched.size());
    for (size_t i = 0; i < watched.size(); ++i) {
        watches[i].waiter = &waiter;
        replication::Partition* const partition = partitions_.find(watched[i].partition.key);
        if (partition == nullptr || !partition->watch(watches[i], *watched[i].seen)) waiter.stir();
    }
    return watches;
}

Task<Status> PartitionReader::cancel(uint64_t ticket) {
    const auto found = waiters_.find(ticket);
    if (found != waiters_.end()) found->second->call_off();
    co_return Status();
}

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
#include "features/share/handlers/share_fetch_set.h"

#include "features/share/delivery/share_partitions.h"

namespace ottla::share {

namespace {

/// Clients ask for 50 MiB and get a few hundred records, so reserving that much would starve others.
constexpr size_t kMaxResponseBytes = 8UZ * 1024 * 1024;

}  // namespace

bool ShareFetchSet::needs_read() const {
    return std::ranges::any_of(shards_, &ShardWork::is_ready);
}

size_t ShareFetchSet::wanted_bytes(size_t max_bytes) const {
    return std::min(max_bytes, kMaxResponseBytes);
}

Task<> ShareFetchSet::read(size_t max_bytes, bool may_exceed) {
    if (budget_.has_taken) co_return;
    budget_.bytes = wanted_bytes(max_bytes);
    budget_.may_exceed = may_exceed;
    budget_.is_spent = false;
    for (ShardWork& work : shards_) {
        if (!work.is_ready) continue;
        auto acquire = [this, &work](SharePartitions& there) {
            return there.acquire(work, budget_);
        };
        (void)co_await context_.on(work.shard, partitions_, acquire);
        if (budget_.is_spent) break;
        work.is_ready = false;
    }
}

broker::FetchProgress ShareFetchSet::progress() const {
    broker::FetchProgress progress{.is_complete = budget_.has_taken,
                                   .has_backlog = budget_.is_spent};
    for (const ShardWork& work : shards_) {
        if (work.is_complete) progress.is_complete = true;
        for (const PartitionWork* one : work.partitions)
            progress.found_bytes += one->records.size();
    }
    progress.available_bytes = progress.found_bytes;
    return progress;
}

Task<> ShareFetchSet::park_on(ShardWork& work,
                              size_t min_bytes,
                              Instant deadline,
                              uint64_t ticket) {
    auto wait = [&](SharePartitions& there) {
        return there.park(work, min_bytes, deadline, ticket);
    };
    context_.session.affinity.note_call(work.shard);
    parked_on_.insert(work.shard);
    (void)co_await partitions_.on(work.shard, wait);
    parked_on_.erase(work.shard);
    returned_.notify_all();
}

Task<bool> ShareFetchSet::park(size_t missing_bytes, Instant deadline) {
    Runtime& runtime = context_.runtime();
    const uint64_t ticket = context_.router().next_ticket();
    // Once all shards have the missing bytes together, one of them has this much.
    const size_t min_bytes =
        std::max<size_t>((missing_bytes + shards_.size() - 1) / shards_.size(), 1);
    for (ShardWork& work : shards_) runtime.spawn(park_on(work, min_bytes, deadline, ticket));
    if (parked_on_.size() == shards_.size() && !context_.session.is_gone) {
        auto returned = returned_.wait();
        auto gone = context_.session.gone.wait();
        (void)co_await when_any(returned, gone);
    }
    if (!parked_on_.empty() && runtime.now() < deadline) {
        auto cancel = [ticket](SharePartitions& there) { return there.cancel(ticket); };
        std::vector<Task<Status>> calls;
        calls.reserve(parked_on_.size());
        for (const ShardIndex shard : parked_on_) calls.push_back(partitions_.on(shard, cancel));
        (void)co_await when_all(runtime, std::move(calls));
    }
    while (!parked_on_.empty()) (void)co_await returned_.wait();
    co_return needs_read() && !context_.session.is_gone;
}

}  // namespace ottla::share

// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/fetch.h"

#include "features/fetch/apis.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

/// Of what the shard has for slow clients.
constexpr size_t kSessionsPart = 8;

FetchSessions::Limits session_limits(const NodeFacts& node) {
    const auto slots =
        static_cast<size_t>(node.settings.number("max.incremental.fetch.session.cache.slots"));
    const size_t share = std::max<size_t>(slots / node.shard_count, 1);
    return {.sessions = std::min(slots, share), .bytes = node.memory.client_bytes / kSessionsPart};
}

}  // namespace

Fetch::Fetch(const Services& services, server::Frontend& frontend, ReplicaStatus& replicas)
    : Feature(services),
      partitions_(services.partitions),
      replicas_(replicas),
      sessions_(session_limits(services.node), runtime().shard(), services.node.shard_count),
      feeds_(services, frontend.memory(), replicas) {
    frontend.add_apis(*this, server::fetch_apis());
}

Task<std::vector<replication::FetchAnswer>> read_group(Fetch& owner,
                                                       std::vector<ReadItem> items,
                                                       size_t max_bytes) {
    std::vector<replication::FetchAnswer> answers;
    answers.reserve(items.size());
    size_t total = 0;
    const Instant patience = owner.runtime().now() + PartitionTable::kOpenTimeout;
    for (ReadItem& item : items) {
        replication::Partition* partition = owner.partitions().find(item.key);
        if (partition == nullptr)
            partition = co_await owner.partitions().find_when_open(item.key, patience);
        if (partition == nullptr) {
            answers.push_back({.error = owner.partitions().why_missing(item.key).code});
            continue;
        }
        item.ask.max_bytes = std::min(item.ask.max_bytes, max_bytes - std::min(total, max_bytes));
        item.ask.at_least_one = total == 0 && item.may_exceed;
        const bool is_follower = item.ask.replica > kNoBroker;
        auto reading =
            is_follower ? owner.replicas().read(*partition, item.ask) : partition->fetch(item.ask);
        replication::FetchAnswer answer = co_await std::move(reading);
        total += answer.records.size();
        answers.push_back(std::move(answer));
    }
    co_return answers;
}

Task<bool> watch_group(Fetch& owner,
                       std::vector<WatchItem> items,
                       size_t missing,
                       Duration patience,
                       uint64_t ticket) {
    const Instant deadline = owner.runtime().now() + patience;
    replication::FetchWaiter waiter(owner.runtime());
    waiter.set_missing(missing);
    const auto watches = std::make_unique<replication::FetchWatch[]>(items.size());
    for (size_t i = 0; i < items.size(); ++i) {
        watches[i].waiter = &waiter;
        replication::Partition* partition = owner.partitions().find(items[i].key);
        if (partition == nullptr || !partition->watch(watches[i], items[i].seen)) waiter.stir();
    }
    owner.parked()[ticket] = &waiter;
    while (!waiter.is_due() && owner.runtime().now() < deadline) {
        auto woke = waiter.wait();
        auto late = owner.runtime().sleep_until(deadline);
        (void)co_await when_any(woke, late);
    }
    owner.parked().erase(ticket);
    co_return waiter.has_news();
}

Task<Looked> look_and_watch_group(
    Fetch& owner, std::vector<ReadItem> items, size_t missing, Duration patience, uint64_t ticket) {
    Looked looked;
    std::vector<WatchItem> watched;
    looked.answers.reserve(items.size());
    watched.reserve(items.size());
    for (const ReadItem& item : items) {
        replication::Partition* partition = owner.partitions().find(item.key);
        if (partition == nullptr) co_return Looked();
        const auto& answer = looked.answers.emplace_back(partition->look(item.ask));
        if (answer.has_other_word() || item.ask.from < answer.readable_end) co_return Looked();
        watched.push_back({item.key, replication::FetchView::after(item.ask, answer)});
    }
    items = std::vector<ReadItem>();  // Not held while it waits.
    looked.has_news = co_await watch_group(owner, std::move(watched), missing, patience, ticket);
    co_return looked;
}

Task<Status> disarm_group(Fetch& owner, uint64_t ticket) {
    const auto found = owner.parked().find(ticket);
    if (found != owner.parked().end()) found->second->call_off();
    co_return Status();
}

}  // namespace ottla::broker

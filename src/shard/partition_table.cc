// SPDX-License-Identifier: Apache-2.0
#include "shard/partition_table.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::broker {

void PartitionTable::set_role(const PartitionKey& key,
                              const replication::Leadership& leadership,
                              replication::PartitionConfig config) {
    const auto open = open_.find(key);
    if (open == open_.end()) {
        Role& role = waiting_[key];
        role.leadership = leadership;
        role.config = std::move(config);
        return;
    }
    open->second->apply(leadership, std::move(config));
}

void PartitionTable::remove(const PartitionKey& key, const Error& why) {
    if (waiting_.erase(key) != 0) changed_.notify_all();
    found_.erase(placement_hash(key));
    auto node = open_.extract(key);
    if (!node.empty()) node.mapped()->leave(why);
    leaving_.emplace(key, node.empty() ? nullptr : std::move(node.mapped()));
}

replication::Partition* PartitionTable::opened(const PartitionKey& key, storage::Log& log) {
    if (leaving_.contains(key)) return nullptr;
    auto node = waiting_.extract(key);
    if (node.empty()) return nullptr;
    Role& role = node.mapped();
    auto made =
        std::make_unique<replication::Partition>(runtime_, self_, log, role.config, surroundings_);
    made->apply(role.leadership, std::move(role.config));
    log.observe(made.get());
    const auto [at, fresh] = open_.emplace(key, std::move(made));
    CHECK(fresh, "a partition is opened once");
    changed_.notify_all();
    return at->second.get();
}

void PartitionTable::cannot_open(const PartitionKey& key) {
    const auto at = waiting_.find(key);
    if (at == waiting_.end() || leaving_.contains(key)) return;
    at->second.failed = true;
    changed_.notify_all();
}

bool PartitionTable::open_again(const PartitionKey& key) {
    const auto at = waiting_.find(key);
    if (at == waiting_.end() || leaving_.contains(key)) return false;
    at->second.failed = false;
    return true;
}

Task<> PartitionTable::let_go(PartitionKey key) {
    // In the order of their removals; only the first of them can have had a log.
    const auto first = leaving_.lower_bound(key);
    if (first == leaving_.end() || first->first != key) co_return;
    if (replication::Partition* const partition = first->second.get()) {
        co_await partition->close();
        partition->log().observe(nullptr);
    }
    leaving_.erase(first);
}

Task<> PartitionTable::close(Error why) {
    waiting_.clear();
    changed_.notify_all();
    while (!open_.empty()) {
        const PartitionKey key = open_.begin()->first;
        remove(key, why);
        co_await let_go(key);
    }
}

replication::Partition* PartitionTable::find(const PartitionKey& key) const {
    return found_.find(open_, key, placement_hash(key));
}

const storage::LogConfig* PartitionTable::config_of_opening(const PartitionKey& key) const {
    const auto at = waiting_.find(key);
    return at == waiting_.end() || at->second.failed ? nullptr : &at->second.config.log;
}

Error PartitionTable::why_missing(const PartitionKey& key) const {
    if (!waiting_.contains(key)) {
        return {ErrorCode::not_leader_or_follower, "this broker does not host the partition"};
    }
    if (is_opening(key)) {
        return {ErrorCode::not_leader_or_follower, "the partition's log is being opened"};
    }
    return {ErrorCode::kafka_storage_error, "the partition's log cannot be opened"};
}

Task<> PartitionTable::wait_while_opening(PartitionKey key, Instant deadline) {
    while (is_opening(key)) {
        auto wait = changed_.wait();
        auto timed = with_deadline(runtime_, wait, std::max(deadline, openings_end_));
        const Status woken = co_await timed;
        if (!woken) co_return;
    }
}

Task<replication::Partition*> PartitionTable::find_when_open(PartitionKey key, Instant deadline) {
    co_await wait_while_opening(key, deadline);
    co_return find(key);
}

}  // namespace ottla::broker

// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/shard_watches.h"

#include <algorithm>

namespace ottla::server {

using broker::ShardWatch;

void ShardWatches::adopt(Shard shard) {
    shard.watch->report_to(changed_);
    shards_.push_back(std::move(shard));
}

void ShardWatches::arm(const broker::FetchCaller& caller,
                       Watched watched,
                       broker::WatchOptions options) {
    const size_t count = watched.groups().size();
    CHECK(count != 0, "something is watched");
    // Once all shards have gained what is missing together, one of them has gained this much.
    options.missing_bytes = (options.missing_bytes + count - 1) / count;
    for (const Shard& adopted : shards_) watched.groups().erase(adopted.watch->owner());
    shards_.reserve(count);
    for (auto& [owner, group] : watched.groups()) {
        auto watch = std::make_shared<ShardWatch>(reader_, owner, caller, std::move(group.items),
                                                  options, changed_);
        shards_.push_back({std::move(watch), std::move(group.places)});
    }
}

Task<> ShardWatches::disarm() {
    for (const Shard& shard : shards_) shard.watch->cancel();
    while (is_armed()) (void)co_await changed_.wait();
}

Task<> ShardWatches::confirm() {
    std::vector<const ShardWatch*> cancelled;
    for (const Shard& shard : shards_) {
        if (shard.watch->is_confirmed()) continue;
        shard.watch->cancel();
        cancelled.push_back(shard.watch.get());
    }
    while (!std::ranges::all_of(cancelled, &ShardWatch::has_reported))
        (void)co_await changed_.wait();
    // Such a change usually reaches the other shards too.
    if (std::ranges::any_of(shards_, &ShardWatch::has_state_change, &Shard::watch))
        co_await disarm();
}

bool ShardWatches::has_ended_before(Instant deadline) const {
    return std::ranges::any_of(shards_, [deadline](const Shard& shard) {
        return shard.watch->has_reported() && shard.watch->deadline() < deadline;
    });
}

bool ShardWatches::is_armed() const {
    return !std::ranges::all_of(shards_, &ShardWatch::has_reported, &Shard::watch);
}

bool ShardWatches::has_update() const {
    return std::ranges::any_of(shards_, &ShardWatch::has_update, &Shard::watch);
}

}  // namespace ottla::server

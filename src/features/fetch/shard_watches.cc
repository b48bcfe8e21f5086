// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/shard_watches.h"

#include <algorithm>

namespace ottla::server {

using broker::ShardWatch;

void ShardWatches::arm(const broker::FetchCaller& caller,
                       Watched watched,
                       broker::WatchOptions options) {
    const size_t count = watched.groups().size();
    CHECK(shards_.empty() && count != 0, "something is watched, once");
    // Once all shards have gained what is missing together, one of them has gained this much.
    options.missing_bytes = (options.missing_bytes + count - 1) / count;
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

bool ShardWatches::try_abandon() {
    // Such a change usually reaches the other shards too.
    if (std::ranges::any_of(shards_, &ShardWatch::has_state_change, &Shard::watch)) return false;
    if (!std::ranges::all_of(shards_, &ShardWatch::is_confirmed, &Shard::watch)) return false;
    for (const Shard& shard : shards_) shard.watch->abandon();
    return true;
}

bool ShardWatches::is_armed() const {
    return !std::ranges::all_of(shards_, &ShardWatch::has_reported, &Shard::watch);
}

bool ShardWatches::has_update() const {
    return std::ranges::any_of(shards_, &ShardWatch::has_update, &Shard::watch);
}

}  // namespace ottla::server

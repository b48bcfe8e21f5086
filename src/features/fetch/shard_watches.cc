// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/shard_watches.h"

namespace ottla::server {

void ShardWatches::arm(const broker::FetchCaller& caller,
                       Watched watched,
                       size_t missing,
                       Instant deadline) {
    CHECK(!is_armed() && !has_update() && !watched.groups().empty(), "something is watched, once");
    ticket_ = reader_.router().next_ticket();
    for (const auto& [owner, group] : watched.groups()) armed_.insert(owner);
    // Once all shards have gained what is missing together, one of them has gained this much.
    const size_t share = (missing + armed_.size() - 1) / armed_.size();
    for (auto& [owner, group] : watched.groups()) {
        reader_.runtime().spawn(watch_on(owner, caller, std::move(group), share, deadline));
    }
}

Task<> ShardWatches::watch_on(ShardIndex owner,
                              broker::FetchCaller caller,
                              Watched::Group group,
                              size_t missing,
                              Instant deadline) {
    auto work = [who = std::move(caller), items = std::move(group.items), missing, deadline,
                 ticket = ticket_](broker::PartitionReader& there) mutable {
        return there.park(std::move(who), std::move(items), missing, deadline, ticket);
    };
    broker::ParkResult result = co_await reader_.on(owner, std::move(work));
    for (size_t i = 0; i < result.first_views.size(); ++i) {
        first_views_.emplace_back(group.places[i], std::move(result.first_views[i]));
    }
    if (result.has_update) updated_.insert(owner);
    armed_.erase(owner);
    changed_.notify_all();
}

Task<> ShardWatches::disarm() {
    std::vector<Task<Status>> calls;
    for (const ShardIndex owner : armed_) {
        auto work = [ticket = ticket_](broker::PartitionReader& there) {
            return there.cancel(ticket);
        };
        calls.push_back(reader_.on(owner, work));
    }
    auto all = when_all(reader_.runtime(), std::move(calls));
    (void)co_await std::move(all);
    while (is_armed()) co_await changed_.wait();
}

}  // namespace ottla::server

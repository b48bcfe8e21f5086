// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/shard_watches.h"

#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"

namespace ottla::server {

/// Once all shards have gained what is missing together, one of them has gained what this returns.
template <class Item>
size_t ShardWatches::begin(ByOwner<Item>& items, size_t missing) {
    CHECK(!is_armed() && !has_news() && !items.groups().empty(), "something is watched, once");
    ticket_ = home_.router().next_ticket();
    for (const auto& [owner, group] : items.groups()) armed_.insert(owner);
    return (missing + armed_.size() - 1) / armed_.size();
}

void ShardWatches::arm(Watched watched, size_t missing, Instant deadline) {
    const size_t share = begin(watched, missing);
    for (auto& [owner, group] : watched.groups()) {
        home_.runtime().spawn(watch_on(owner, std::move(group.items), share, deadline));
    }
}

void ShardWatches::arm(ByOwner<broker::ReadItem> unread, size_t missing, Instant deadline) {
    const size_t share = begin(unread, missing);
    for (auto& [owner, group] : unread.groups()) {
        home_.runtime().spawn(look_on(owner, std::move(group), share, deadline));
    }
}

Task<> ShardWatches::look_on(ShardIndex owner,
                             ByOwner<broker::ReadItem>::Group group,
                             size_t missing,
                             Instant deadline) {
    auto work = [held = std::move(group.items), missing, deadline,
                 ticket = ticket_](broker::Fetch& there) mutable {
        const Duration patience = deadline - there.runtime().now();
        return broker::look_and_watch_group(there, std::move(held), missing, patience, ticket);
    };
    auto looking = home_.on(owner, std::move(work));
    broker::Looked looked = co_await std::move(looking);
    for (size_t i = 0; i < looked.answers.size(); ++i) {
        looks_.emplace_back(group.places[i], std::move(looked.answers[i]));
    }
    report(owner, looked.has_news);
}

Task<> ShardWatches::watch_on(ShardIndex owner,
                              std::vector<broker::WatchItem> items,
                              size_t missing,
                              Instant deadline) {
    auto work = [held = std::move(items), missing, deadline,
                 ticket = ticket_](broker::Fetch& there) mutable {
        const Duration patience = deadline - there.runtime().now();
        return broker::watch_group(there, std::move(held), missing, patience, ticket);
    };
    auto watching = home_.on(owner, std::move(work));
    const bool has_news = co_await std::move(watching);
    report(owner, has_news);
}

void ShardWatches::report(ShardIndex owner, bool has_news) {
    if (has_news) with_news_.insert(owner);
    armed_.erase(owner);
    changed_.notify_all();
}

Task<> ShardWatches::disarm() {
    std::vector<Task<Status>> calls;
    for (const ShardIndex owner : armed_) {
        auto work = [ticket = ticket_](broker::Fetch& there) {
            return broker::disarm_group(there, ticket);
        };
        calls.push_back(home_.on(owner, std::move(work)));
    }
    auto all = when_all(home_.runtime(), std::move(calls));
    (void)co_await std::move(all);
    while (is_armed()) co_await changed_.wait();
}

}  // namespace ottla::server

// SPDX-License-Identifier: Apache-2.0
// A request that names partitions, put to the shards that own them: each shard is asked once, all at the same
// time, and every answer finds its place in the response again.
//
//   ByOwner<Item> asked;                          while the request is walked: asked.add(...)
//   ask(context, std::move(asked), call)          call(Feature&, vector<Item>) gives a Task of as many answers, in order
#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "ottla/allocation_cache.h"
#include "ottla/sync.h"
#include "server/context.h"

namespace ottla::server {

/// Of a partition in a response: its topic's, and its own below that.
struct Place {
    size_t topic = 0;
    size_t partition = 0;
};

template <class Item>
class ByOwner {
public:
    struct Group {
        std::vector<Item> items;
        CachedVector<Place> places;
    };
    using Groups = std::map<ShardIndex,
                            Group,
                            std::less<>,
                            CachedAllocator<std::pair<const ShardIndex, Group>>>;

    void expect_per_owner(size_t items) { expected_ = items; }
    void add(ShardIndex owner, Item item, Place place) {
        Group& group = groups_[owner];
        if (group.items.empty()) {
            group.items.reserve(expected_);
            group.places.reserve(expected_);
        }
        group.items.push_back(std::move(item));
        group.places.push_back(place);
    }
    [[nodiscard]] Groups& groups() { return groups_; }

    /// `answers`: one list for each group, in the order of groups(). They are moved from.
    template <class Answer>
    [[nodiscard]] CachedVector<std::pair<Place, Answer>> with_places(
        std::span<std::vector<Answer>> answers) const {
        size_t count = 0;
        for (const auto& list : answers) count += list.size();
        CachedVector<std::pair<Place, Answer>> placed;
        placed.reserve(count);
        size_t which = 0;
        for (const auto& [owner, group] : groups_) {
            for (size_t i = 0; i < group.places.size(); ++i) {
                placed.emplace_back(group.places[i], std::move(answers[which][i]));
            }
            ++which;
        }
        return placed;
    }

private:
    Groups groups_;
    size_t expected_ = 0;
};

template <class Service, class Item, class Work>
auto call_to_owner(
    const Context& context, Service& local, ShardIndex owner, std::vector<Item> items, Work call) {
    auto work = [held = std::move(call), own = std::move(items)](Service& there) mutable {
        return held(there, std::move(own));
    };
    return context.on(owner, local, std::move(work));
}

template <class Answer, class Service, class Item, class Work>
std::vector<Task<std::vector<Answer>>> calls_to_owners(const Context& context,
                                                       Service& local,
                                                       ByOwner<Item>& asked,
                                                       Work call) {
    std::vector<Task<std::vector<Answer>>> calls;
    calls.reserve(asked.groups().size());
    for (auto& [owner, group] : asked.groups())
        calls.push_back(call_to_owner(context, local, owner, std::move(group.items), call));
    return calls;
}

/// Answers in no particular order, each with its place.
template <class Answer, class Service, class Item, class Work>
Task<CachedVector<std::pair<Place, Answer>>> ask(Context context,
                                                 Service& local,
                                                 ByOwner<Item> asked,
                                                 Work call) {
    if (asked.groups().size() == 1) {
        const auto only = asked.groups().begin();
        auto calling = call_to_owner(context, local, only->first, std::move(only->second.items),
                                     std::move(call));
        std::vector<Answer> answers = co_await std::move(calling);
        co_return asked.with_places(std::span(&answers, 1));
    }
    auto calls = calls_to_owners<Answer>(context, local, asked, std::move(call));
    auto all = when_all(context.runtime(), std::move(calls));
    std::vector<std::vector<Answer>> answers = co_await std::move(all);
    co_return asked.with_places(std::span(answers));
}

/// The same on the feature that serves the request.
template <class Answer, class Feature, class Item, class Work>
auto ask(const FeatureContext<Feature>& context, ByOwner<Item> asked, Work call) {
    // In a unity build, GCC 14 crashes on a coroutine that holds a pointer to a function with private types.
    auto work = [held = std::move(call)](Feature& there, std::vector<Item> items) {
        return held(there, std::move(items));
    };
    return ask<Answer>(context, context.feature(), std::move(asked), std::move(work));
}

}  // namespace ottla::server

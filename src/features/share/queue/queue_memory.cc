// SPDX-License-Identifier: Apache-2.0
#include "features/share/queue/queue_memory.h"

#include <algorithm>
#include <cstdint>
#include <numeric>

#include "ottla/check.h"

namespace ottla::share {

namespace {

/// Of one call of `rebalance`, which takes a few milliseconds for them.
constexpr size_t kMaxEvictions = 20'000;

/// The highest cap on each of the demands with which they fit into `capacity`. SIZE_MAX if they need none.
size_t fair_cap(std::vector<size_t> demands, size_t capacity) {
    std::ranges::sort(demands);
    for (size_t left = demands.size(); const size_t demand : demands) {
        if (demand > capacity / left) return capacity / left;
        capacity -= demand;
        --left;
    }
    return SIZE_MAX;
}

}  // namespace

void QueueMemory::remove(const std::string& group, User& user) {
    std::vector<User*>& users = groups_.at(group);
    std::erase(users, &user);
    if (users.empty()) groups_.erase(group);
}

void QueueMemory::release(size_t records) {
    CHECK(records <= used_, "what is released was charged");
    used_ -= records;
}

void QueueMemory::rebalance(Instant now) {
    if (now < next_rebalance_) return;
    next_rebalance_ = now + kRebalanceInterval;
    std::vector<std::vector<size_t>> demands;
    std::vector<size_t> group_demands;
    for (const auto& [group, users] : groups_) {
        std::vector<size_t>& own = demands.emplace_back();
        for (const User* const user : users) own.push_back(user->demand(now));
        group_demands.push_back(std::reduce(own.begin(), own.end()));
    }
    const size_t group_cap = fair_cap(group_demands, capacity_);
    size_t evictions_left = kMaxEvictions;
    size_t granted = 0;
    for (auto own = demands.begin(); const auto& [group, users] : groups_) {
        const size_t cap = fair_cap(*own, group_cap);
        for (const size_t demand : *own++) granted += std::min(demand, cap);
        for (User* const user : users) evictions_left -= user->set_allowance(cap, evictions_left);
    }
    CHECK(granted <= capacity_, "the parts of all queues fit into the memory");
}

}  // namespace ottla::share

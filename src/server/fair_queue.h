// SPDX-License-Identifier: Apache-2.0
// FairQueue: orders waiters so that each gets the same number of bytes over time (self-clocked fair
// queueing). A waiter has one entry at a time. A small request overtakes large ones, and a large
// one is overtaken by a bounded amount from each other waiter, so nobody starves. pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

namespace ottla::broker {

template <class Waiter>
class FairQueue {
    using Entries = std::multimap<uint64_t, Waiter*>;

public:
    using Position = typename Entries::iterator;

    /// What a waiter remembers between its entries. Without it, one that needs a moment to come back
    /// with its next small request would get one request for each large one of the others.
    struct Account {
        const FairQueue* queue = nullptr;
        uint64_t served_until = 0;
    };
    /// A waiter that got less than the others makes up for at most this much.
    static constexpr uint64_t kMaxArrears = 1024UZ * 1024;

    Position push(Waiter& waiter, Account& account, size_t bytes) {
        if (account.queue != this) account = {this, virtual_time_};
        account.served_until = std::max(account.served_until, virtual_time_ - kMaxArrears) + bytes;
        return entries_.emplace(account.served_until, &waiter);
    }
    void erase(Position position) { entries_.erase(position); }
    [[nodiscard]] Waiter& front() const { return *entries_.begin()->second; }
    Waiter& pop() {
        Waiter& first = front();
        virtual_time_ = std::max(virtual_time_, entries_.begin()->first);
        entries_.erase(entries_.begin());
        return first;
    }
    /// Out of turn: the waiter that would be served last.
    Waiter& pop_back() { return *entries_.extract(std::prev(entries_.end())).mapped(); }
    [[nodiscard]] bool empty() const { return entries_.empty(); }
    [[nodiscard]] size_t size() const { return entries_.size(); }

private:
    Entries entries_;
    uint64_t virtual_time_ = kMaxArrears;
};

}  // namespace ottla::broker

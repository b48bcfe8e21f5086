// SPDX-License-Identifier: Apache-2.0
// FairQueue: orders waiters so that each principal gets the same number of bytes over time. A principal's share is divided
// in the same way among its client ids, and that of a client id among its accounts, such as connections. Each level uses
// self-clocked fair queueing: a small request overtakes large ones, and a large one is overtaken by a bounded amount from
// each other member, so nobody starves. It holds memory only for those who wait.
//
// Invariant: `pop` takes the entries of one account in the order in which they came.
// pure
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "base/client_key.h"
#include "ottla/check.h"

namespace ottla {

/// What a waiter remembers between its entries. Without it, one that needs a moment to come back
/// with its next small request would get one request for each large one of the others.
struct FairAccount {
    struct Served {
        uint64_t clock = 0;
        uint64_t until = 0;
    };

    ClientKey client;
    const void* queue = nullptr;
    /// As a principal, a client id and an account.
    std::array<Served, 3> served{};
};

template <class Waiter>
class FairQueue {
    struct Node;
    struct Entry {
        Waiter* waiter;
        FairAccount* account;
        size_t bytes;
        Node* node;
    };
    using Order = std::multimap<uint64_t, Node*>;
    /// The root, a principal, a client id or an account. Only an account has entries.
    struct Node {
        Node* parent = nullptr;
        uint64_t key = 0;
        /// In the parent's virtual time.
        uint64_t served_until = 0;
        std::optional<typename Order::iterator> place{};
        /// Identifies this node's virtual time.
        uint64_t clock = 1;
        uint64_t virtual_time = kMaxArrears;
        std::map<uint64_t, std::unique_ptr<Node>> children{};
        /// The children, by the time at which their next entry would be served.
        Order order{};
        std::list<Entry> entries{};
    };

public:
    using Position = typename std::list<Entry>::iterator;

    /// A waiter that got less than the others makes up for at most this much.
    static constexpr uint64_t kMaxArrears = 1024UZ * 1024;

    /// How far a waiter that is behind may exceed a memory limit. Memory becomes free in large steps, and a
    /// connection waits with one request at a time, so a few connections could not otherwise take their share.
    static constexpr size_t overdraft_of(size_t limit) {
        return std::min<size_t>(limit / 8, kMaxArrears);
    }

    FairQueue() = default;
    FairQueue(const FairQueue&) = delete;
    FairQueue& operator=(const FairQueue&) = delete;

    Position push(Waiter& waiter, FairAccount& account, size_t bytes) {
        if (account.queue != this) account = {account.client, this};
        Node& principal = child_of(root_, account.client.principal, account.served[0]);
        Node& client = child_of(principal, account.client.client_id, account.served[1]);
        Node& own = child_of(client, reinterpret_cast<uintptr_t>(&account), account.served[2]);
        own.entries.push_back({&waiter, &account, bytes, &own});
        ++size_;
        reorder(&own);
        return std::prev(own.entries.end());
    }
    Waiter& erase(Position position) {
        const Entry entry = *position;
        entry.node->entries.erase(position);
        --size_;
        reorder(entry.node);
        return *entry.waiter;
    }
    [[nodiscard]] Waiter& front() const { return *next_of(&root_).waiter; }
    /// Whether the principal or client id of `front()` would still have got less than another one after `pop`.
    [[nodiscard]] bool is_front_behind() const {
        const Node* const client = next_of(&root_).node->parent;
        return is_behind(*client) || is_behind(*client->parent);
    }
    Waiter& pop() { return take(next_of(&root_).node->entries.begin()); }
    /// The first entry of an account, perhaps out of turn. It counts against the account's share.
    Waiter& take(Position position) {
        const Entry& entry = *position;
        CHECK(position == entry.node->entries.begin(), "an account is served in order");
        size_t level = entry.account->served.size();
        for (Node* node = entry.node; node != &root_; node = node->parent) {
            node->served_until += entry.bytes;
            node->parent->virtual_time = std::max(node->parent->virtual_time, node->served_until);
            entry.account->served[--level] = {node->parent->clock, node->served_until};
        }
        return erase(position);
    }
    /// Out of turn: the waiter that is last on every level.
    Waiter& pop_back() {
        Node* node = &root_;
        while (!node->order.empty()) node = node->order.rbegin()->second;
        return erase(std::prev(node->entries.end()));
    }
    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] size_t size() const { return size_; }

private:
    static bool is_behind(const Node& node) {
        return (*node.place)->first < node.parent->virtual_time;
    }
    static const Entry& next_of(const Node* node) {
        while (!node->order.empty()) node = node->order.begin()->second;
        CHECK(!node->entries.empty(), "every node has a waiter below it");
        return node->entries.front();
    }
    Node& child_of(Node& parent, uint64_t key, FairAccount::Served before) {
        std::unique_ptr<Node>& child = parent.children[key];
        if (child != nullptr) return *child;
        const uint64_t now = parent.virtual_time;
        child = std::make_unique<Node>();
        child->parent = &parent;
        child->key = key;
        child->served_until =
            before.clock == parent.clock ? std::max(before.until, now - kMaxArrears) : now;
        child->clock = ++last_clock_;
        return *child;
    }
    /// The entries of `node` have changed.
    void reorder(Node* node) {
        for (Node* parent = node->parent; parent != nullptr; node = parent, parent = node->parent) {
            if (node->entries.empty() && node->order.empty()) {
                parent->order.erase(*node->place);
                parent->children.erase(parent->children.find(node->key));
                continue;
            }
            const uint64_t due = node->served_until + next_of(node).bytes;
            if (node->place && (*node->place)->first == due) continue;
            if (node->place) parent->order.erase(*node->place);
            node->place = parent->order.emplace(due, node);
        }
    }

    Node root_;
    uint64_t last_clock_ = root_.clock;
    size_t size_ = 0;
};

}  // namespace ottla

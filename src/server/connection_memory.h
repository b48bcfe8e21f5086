// SPDX-License-Identifier: Apache-2.0
// ConnectionMemory: all memory that the connections of one shard can make it hold, divided so that
// nothing waits while it holds what its own completion needs (docs/adr/0102).
//
//   ReceiveMemory    requests that are arriving: Produce, those of other nodes, all others
//   RequestPool      requests being served, one pool for each RequestClass
//   ResponseMemory   responses: to followers, to everybody else
//
// The controller listener has one of its own.
#pragma once

#include <array>

#include "server/receive_memory.h"
#include "server/request_class.h"
#include "server/request_pool.h"
#include "server/response_memory.h"

namespace ottla::broker {

struct MemoryPlan;
struct NodeFacts;

/// How much a shard lets producers write ahead of its followers. Followers should find those records
/// in the hot tail, which also holds what the shard copies from other leaders. The margin is larger
/// where flushes bypass the page cache, because a miss then costs a read from a disk that is busy.
size_t max_unreplicated_bytes(const MemoryPlan& memory);

class ConnectionMemory {
public:
    struct Sizes {
        size_t produce_requests = 0;
        /// Of each of the other classes.
        size_t other_requests = 0;
        size_t arriving_produce = 0;
        /// Of other nodes' requests, and as much again of clients'.
        size_t arriving_other = 0;
        size_t client_responses = 0;
        size_t follower_responses = 0;
        /// How long a connection may make no progress while others wait for memory.
        Duration stall_timeout{};
        /// Beyond each limit on responses, for those of the smallest size.
        size_t response_overdraft = 0;
    };
    /// For the client listeners of one shard.
    static Sizes sizes_of(const NodeFacts& node);

    ConnectionMemory(Runtime& runtime, const Sizes& sizes, LimitLog& limits);

    [[nodiscard]] RequestPool& requests(RequestClass of) {
        return requests_[static_cast<size_t>(of)];
    }
    [[nodiscard]] ReceiveMemory& arriving(RequestClass of) {
        if (of == RequestClass::produce) return arriving_produce_;
        return is_between_nodes(of) ? arriving_from_nodes_ : arriving_other_;
    }
    [[nodiscard]] ResponseMemory& responses(RequestClass of) {
        return of == RequestClass::replication ? follower_responses_ : client_responses_;
    }

private:
    std::array<RequestPool, kRequestClasses> requests_;
    ReceiveMemory arriving_produce_;
    ReceiveMemory arriving_from_nodes_;
    ReceiveMemory arriving_other_;
    ResponseMemory client_responses_;
    ResponseMemory follower_responses_;
};

}  // namespace ottla::broker

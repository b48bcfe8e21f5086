// SPDX-License-Identifier: Apache-2.0
#include "server/connection_memory.h"

#include <algorithm>

#include "base/interval.h"
#include "base/settings/network.h"
#include "base/settings/requests.h"
#include "config/node_facts.h"

namespace ottla::broker {

namespace {

constexpr Duration kStallTimeout = std::chrono::seconds(10);
/// A follower that has stopped reading holds a response on each of its connections. However small
/// the budget is, a few such followers must leave room for the others.
constexpr size_t kMinFollowerResponses = 32UZ * 1024 * 1024;

}  // namespace

size_t max_unreplicated_bytes(const MemoryPlan& memory) {
    return memory.hot_tail_bytes / (memory.is_low ? 6 : 2);
}

ConnectionMemory::Sizes ConnectionMemory::sizes_of(const NodeFacts& node) {
    const int64_t configured = node.settings.number(setting::kQueuedMaxRequestBytes);
    const auto requests = static_cast<size_t>(configured > 0 ? configured / node.shard_count
                                                             : node.memory.request_bytes);
    const size_t produce =
        configured > 0 ? requests / 2 : std::min(requests / 2, max_unreplicated_bytes(node.memory));
    const size_t clients = node.memory.client_bytes;
    const size_t slow = node.memory.slow_client_bytes / 2;
    const size_t arriving = configured > 0 ? std::max(clients / 4, produce) : clients / 4 + slow;
    const int64_t idle = node.settings.number(setting::kConnectionsMaxIdleMs);
    return {.produce_requests = std::max<size_t>(produce, 1),
            .other_requests = std::max<size_t>(requests / 8, 1),
            .arriving_produce = arriving,
            .arriving_other = (clients + slow) / 16,
            .client_responses = clients / 4 * 3,
            .follower_responses = std::max(clients / 2, kMinFollowerResponses),
            .stall_timeout = idle < 0 ? kStallTimeout : std::min(kStallTimeout, interval_of(idle)),
            .response_overdraft = slow};
}

ConnectionMemory::ConnectionMemory(Runtime& runtime, const Sizes& sizes, LimitLog& limits)
    : requests_{{{runtime, sizes.other_requests, limits, Limit::replication_request_memory},
                 {runtime, sizes.other_requests, limits, Limit::internal_request_memory},
                 {runtime, sizes.other_requests, limits, Limit::general_request_memory},
                 {runtime, sizes.other_requests, limits, Limit::fetch_request_memory},
                 {runtime, sizes.produce_requests, limits, Limit::produce_request_memory}}},
      arriving_produce_(runtime, sizes.arriving_produce, sizes.stall_timeout, limits),
      arriving_from_nodes_(runtime, sizes.arriving_other, sizes.stall_timeout, limits),
      arriving_other_(runtime, sizes.arriving_other, sizes.stall_timeout, limits),
      client_responses_(
          runtime, sizes.client_responses, sizes.stall_timeout, limits, sizes.response_overdraft),
      follower_responses_(runtime,
                          sizes.follower_responses,
                          sizes.stall_timeout,
                          limits,
                          sizes.response_overdraft) {}

}  // namespace ottla::broker

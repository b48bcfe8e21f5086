// SPDX-License-Identifier: Apache-2.0
#include "raft/contacts.h"

#include <algorithm>

namespace ottla::raft {
namespace {

/// The longest pause is the shortest one doubled so often.
constexpr int kMaxRetryDoublings = 4;

}  // namespace

bool Contacts::is_free(BrokerId id, Instant now) const {
    const auto found = nodes_.find(id);
    return found == nodes_.end() || (found->second.in_flight == 0 && found->second.free_at <= now);
}

uint64_t Contacts::ask(BrokerId id) {
    nodes_[id].in_flight = ++last_serial_;
    return last_serial_;
}

bool Contacts::answered(BrokerId id, uint64_t serial, bool reached, Instant now) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end() || found->second.in_flight != serial) return false;
    Node& node = found->second;
    node.in_flight = 0;
    if (reached) {
        node.failures = 0;
        node.free_at = now;
    } else {
        node.free_at = now + backoff_ * (1 << std::min(node.failures, kMaxRetryDoublings));
        ++node.failures;
    }
    return true;
}

Instant Contacts::next_free(Instant now) const {
    Instant next = kNever;
    for (const auto& [id, node] : nodes_) {
        if (node.in_flight == 0 && node.free_at > now) next = std::min(next, node.free_at);
    }
    return next;
}

}  // namespace ottla::raft

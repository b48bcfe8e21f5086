// SPDX-License-Identifier: Apache-2.0
// What a fetch asks for: FetchCaller once for the request, and a FetchPosition for each partition.
// Sessions remember positions; the planner reads them.
// pure
#pragma once

#include <memory>
#include <string>

#include "ottla/types.h"
#include "shard/placement.h"

namespace ottla::broker {

struct FetchCaller {
    /// A follower, with the epoch of its registration.
    BrokerId replica = kNoBroker;
    BrokerEpoch replica_epoch{-1};
    /// isolation.level=read_committed
    bool committed = false;
    /// A consumer that may read from any replica (KIP-392), and its rack if it wants a near one.
    bool from_any = false;
    /// Its connection has no TLS, so records can go to it from the page cache.
    bool is_plaintext = false;
    std::shared_ptr<const std::string> rack;

    [[nodiscard]] bool is_follower() const { return replica > kNoBroker; }
};

struct FetchPosition {
    Offset from;
    /// A follower's own log start.
    Offset replica_log_start = kNoOffset;
    uint32_t max_bytes = 0;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    /// Of the last record that the reader has.
    LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;

    bool operator==(const FetchPosition&) const = default;
};

struct FetchPartition {
    PartitionKey key;
    FetchPosition position;

    bool operator==(const FetchPartition&) const = default;
};

}  // namespace ottla::broker

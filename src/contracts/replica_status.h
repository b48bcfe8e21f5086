// SPDX-License-Identifier: Apache-2.0
// ReplicaStatus: what other features need to know about the replication of one shard's partitions.
// Implemented by features/followers.
#pragma once

#include <vector>

#include "ottla/task.h"
#include "replication/isolation.h"
#include "replication/partition.h"

namespace ottla::broker {

class ReplicaStatus {
public:
    [[nodiscard]] virtual replication::Isolation& isolation() = 0;
    /// The replica is damaged and about to go offline, and must take no records.
    [[nodiscard]] virtual bool is_going_offline(replication::Partition& partition) const = 0;
    /// A follower's read. It gets no records of a throttled partition that is over its rate.
    virtual Task<replication::FetchAnswer> read(replication::Partition& partition,
                                                replication::FetchAsk params) = 0;

    /// A leader's connection has just failed and the image still has that broker, so an election is
    /// likely to follow. True for well under a second.
    [[nodiscard]] virtual bool expects_election() const = 0;
    [[nodiscard]] virtual bool follows_any() const = 0;
    /// Brokers that were fenced a moment ago (departures.h).
    [[nodiscard]] virtual std::vector<BrokerId> recently_fenced() const = 0;

protected:
    ~ReplicaStatus() = default;
};

}  // namespace ottla::broker

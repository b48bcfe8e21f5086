// SPDX-License-Identifier: Apache-2.0
// Fetch: the feature that reads partitions for consumers and followers. A request goes through:
//
//   fetch_handler.cc, follower_fetch.cc   its session: which partitions it means, and what the client knows
//   server/fetch_planner.h                read, park and read again, within memory and time
//   partition_reader.h                    on the shard that owns each partition
//
// An idle consumer that repeats its fetch gets the last response again instead (standing_poll.h).
#pragma once

#include "features/fetch/fetch_sessions.h"
#include "features/fetch/follower_sessions.h"
#include "features/fetch/partition_reader.h"
#include "ottla/metrics.h"
#include "shard/feature.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

class Fetch final : public Feature {
public:
    Fetch(const Services& services, server::Frontend& frontend, ReplicaStatus& replicas);

    [[nodiscard]] PartitionTable& partitions() const { return partitions_; }
    [[nodiscard]] PartitionReader& reader() { return reader_; }
    [[nodiscard]] FetchSessions& sessions() { return sessions_; }
    [[nodiscard]] FollowerFetchSessions& follower_sessions() { return follower_sessions_; }
    /// fetch.max.bytes
    [[nodiscard]] size_t max_response_bytes() const { return max_response_bytes_; }
    /// Consumers are sent to a replica in their rack (KIP-392).
    [[nodiscard]] bool is_rack_aware() const { return is_rack_aware_; }
    /// Of consumers. A fetch that has parked has mostly waited for new records.
    [[nodiscard]] Histogram& latency(bool has_parked) {
        return has_parked ? latency_at_end_ : latency_behind_;
    }

private:
    PartitionTable& partitions_;
    const size_t max_response_bytes_;
    const bool is_rack_aware_;
    PartitionReader reader_;
    FetchSessions sessions_;
    FollowerFetchSessions follower_sessions_;
    Histogram& latency_at_end_;
    Histogram& latency_behind_;
};

}  // namespace ottla::broker

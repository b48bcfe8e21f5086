// SPDX-License-Identifier: Apache-2.0
// Fetch: the feature that reads partitions for consumers and followers.
#pragma once

#include <map>

#include "features/fetch/fetch_sessions.h"
#include "features/fetch/replica_feed.h"
#include "features/followers/replica_status.h"
#include "shard/feature.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

class Fetch final : public Feature {
public:
    Fetch(const Services& services, server::Frontend& frontend, ReplicaStatus& replicas);

    [[nodiscard]] FetchSessions& sessions() { return sessions_; }
    [[nodiscard]] ReplicaFeeds& feeds() { return feeds_; }
    [[nodiscard]] PartitionTable& partitions() const { return partitions_; }
    [[nodiscard]] ReplicaStatus& replicas() const { return replicas_; }
    /// Parked fetches, by ticket.
    [[nodiscard]] std::map<uint64_t, replication::FetchWaiter*>& parked() { return parked_; }

private:
    PartitionTable& partitions_;
    ReplicaStatus& replicas_;
    FetchSessions sessions_;
    ReplicaFeeds feeds_;
    std::map<uint64_t, replication::FetchWaiter*> parked_;
};

struct ReadItem {
    PartitionKey key;
    replication::FetchAsk ask;
    /// False: not even the first batch may exceed the limits.
    bool may_exceed = true;
};
/// In order, at most `max_bytes` together; the first batch found comes whatever its size (trap 42).
Task<std::vector<replication::FetchAnswer>> read_group(Fetch& owner,
                                                       std::vector<ReadItem> items,
                                                       size_t max_bytes);

struct WatchItem {
    PartitionKey key;
    replication::FetchView seen;
};
/// Until the partitions gained `missing` bytes together, one of them changed in another way, `patience`
/// is over, or disarm_group was called with this ticket (also before this call: tickets arrive in
/// order). False: all of them are as they were seen.
Task<bool> watch_group(
    Fetch& owner, std::vector<WatchItem> items, size_t missing, Duration patience, uint64_t ticket);
struct Looked {
    /// Without records; none if there was something to tell already.
    std::vector<replication::FetchAnswer> answers;
    bool has_news = true;
};
/// watch_group for a reader that has not seen the partitions yet, and is likely to have read all of them.
Task<Looked> look_and_watch_group(
    Fetch& owner, std::vector<ReadItem> items, size_t missing, Duration patience, uint64_t ticket);
Task<Status> disarm_group(Fetch& owner, uint64_t ticket);

}  // namespace ottla::broker

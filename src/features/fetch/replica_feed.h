// SPDX-License-Identifier: Apache-2.0
// ReplicaFeed: a leader's side of the fetch session of one follower (KIP-227), for partitions of one shard. It
// remembers where the follower stands and watches those partitions, so that a round costs what changed:
//
//   idle    it has everything; the partition's watch tells when there is more      costs nothing
//   noted   the same, but the high watermark or the log's start has moved          told with the next answer
//   due     to be read: it reported something, or there is more                    in order of coming
//   held    there is more, and the partition is throttled (replication_rates.h)
//   sent    it got records, or another word; unless it reports or forgets the partition, that was lost
//
// ReplicaFeeds: the feeds of a shard by session id. An id says which shard has the feed, so that a request finds it
// from the shard of any connection; ids of other sessions (fetch_sessions.h) are smaller. A follower whose
// partitions lie on several shards has no feed: its sessions are those of consumers.
//
// One fetch at a time for a feed. Feeds that nobody used for a while make room. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "ottla/sync.h"
#include "replication/partition.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::broker {

class ConnectionMemory;
class ReplicaStatus;

/// One fetch of a follower, as far as it concerns one shard.
struct FeedAsk {
    struct Wish {
        PartitionKey key;
        replication::FetchAsk ask;
    };
    int32_t session_id = 0;
    /// 0 opens a session, and ends the one of that id.
    int32_t epoch = 0;
    /// Names this fetch, for `wake`.
    uint64_t ticket = 0;
    /// New, or at another place than before.
    std::vector<Wish> wishes;
    std::vector<PartitionKey> forgotten;
    size_t min_bytes = 0;
    size_t max_bytes = 0;
    Duration patience{};
};

struct FeedAnswer {
    PartitionKey key;
    replication::FetchAnswer answer;
};

struct FeedAnswers {
    ErrorCode error = ErrorCode::none;
    int32_t session_id = 0;
    std::vector<FeedAnswer> answers;
};

class ReplicaFeed final : public replication::EndListener {
public:
    explicit ReplicaFeed(const Services& services,
                         ConnectionMemory& memory,
                         ReplicaStatus& replicas);
    ~ReplicaFeed();
    ReplicaFeed(const ReplicaFeed&) = delete;
    ReplicaFeed& operator=(const ReplicaFeed&) = delete;

    Task<std::vector<FeedAnswer>> fetch(FeedAsk ask);
    /// Whoever waits is answered now.
    void wake();
    [[nodiscard]] bool is_busy() const { return is_busy_; }

    void gained(replication::FetchWatch& watch, size_t bytes) override;
    void stirred(replication::FetchWatch& watch) override;
    void high_watermark_moved(replication::FetchWatch& watch) override;

private:
    struct Entry;
    /// An entry's place in one of the lists below.
    struct Place : Link {
        Entry* entry = nullptr;
    };
    struct Entry : replication::FetchWatch {
        PartitionKey key;
        replication::FetchAsk ask;
        Offset told_high_watermark = kNoOffset;
        Offset told_log_start = kNoOffset;
        Place place;
    };
    /// What a fetch has found so far.
    struct Found {
        std::vector<FeedAnswer> answers;
        size_t bytes = 0;
        bool is_urgent = false;
    };

    void change(FeedAsk& ask);
    void put(Entry& entry, LinkList<Place>& where);
    Task<replication::FetchAnswer> read(const Entry& entry, size_t max_bytes, bool at_least_one);
    Task<> read_due(size_t max_bytes, Found& found);
    Task<> wait(Instant deadline);
    /// Told with this answer; nothing if there is no news.
    void tell_noted(Found& found);
    /// Followers throw away the answer to a full fetch that lacks a partition (KIP-227): those whose turn has not
    /// come are told without records, and stay due.
    Task<> tell_others(Found& found);

    const Services& services_;
    ConnectionMemory& memory_;
    ReplicaStatus& replicas_;
    /// Consumers read from followers (KIP-392): they hear of a new high watermark at once.
    const bool is_read_there_;
    std::map<PartitionKey, std::unique_ptr<Entry>> entries_;
    LinkList<Place> due_;
    LinkList<Place> noted_;
    LinkList<Place> held_;
    LinkList<Place> sent_;
    bool is_busy_ = false;
    bool is_woken_ = false;
    Event changed_;
};

class ReplicaFeeds {
public:
    explicit ReplicaFeeds(const Services& services,
                          ConnectionMemory& memory,
                          ReplicaStatus& replicas)
        : services_(services), memory_(memory), replicas_(replicas) {}

    /// Does a feed have this id, and on which shard?
    [[nodiscard]] static bool is_feed(int32_t session_id) { return session_id >= kFirstId; }
    [[nodiscard]] static ShardIndex owner_of(int32_t session_id, uint32_t shards) {
        return ShardIndex{static_cast<uint32_t>(session_id - kFirstId) % shards};
    }

    /// fetch_session_id_not_found, invalid_fetch_session_epoch.
    Task<FeedAnswers> fetch(FeedAsk ask);
    /// Whoever asked is gone.
    void wake(uint64_t ticket);

private:
    static constexpr int32_t kFirstId = 1 << 30;
    struct Known {
        std::shared_ptr<ReplicaFeed> feed;
        int32_t next_epoch = 1;
        uint64_t ticket = 0;
        Instant used;
    };

    std::map<int32_t, Known>::iterator open();
    void make_room();

    const Services& services_;
    ConnectionMemory& memory_;
    ReplicaStatus& replicas_;
    std::map<int32_t, Known> feeds_;
};

}  // namespace ottla::broker

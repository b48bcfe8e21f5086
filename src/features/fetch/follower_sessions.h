// SPDX-License-Identifier: Apache-2.0
// FollowerFetchSession: a leader's side of one follower's fetch session (KIP-227), for partitions of one
// shard. It remembers the follower's positions and keeps watching its partitions between requests, so a
// fetch costs what has changed:
//
//   idle    the follower has everything; the watch reports when there is more      costs nothing
//   noted   the same, but the high watermark or the log start has moved           in the next response
//   due     to be read: the follower reported a position, or there is more        in order of arrival
//   held    there is more, and the partition is throttled                          read again shortly
//   sent    it got records or an error; unless the follower reports or forgets the partition, that was lost
//
// FollowerFetchSessions: the sessions of a shard. An id says which shard has the session, so a request
// finds it from any connection; the ids of other sessions (fetch_sessions.h) are smaller. A follower whose
// partitions lie on several shards gets one of those instead.
//
// Invariant: a session serves one fetch at a time. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "features/fetch/partition_reader.h"
#include "replication/isolation.h"
#include "server/fetch_planner.h"

namespace ottla::broker {

struct FollowerFetchRequest {
    int32_t session_id = 0;
    /// 0 opens a session, and ends the one with that id.
    int32_t epoch = 0;
    /// For PartitionReader::cancel.
    uint64_t ticket = 0;
    FetchCaller caller;
    FetchLimits limits;
    /// New in the session, or at another position than before.
    std::vector<FetchPartition> partitions;
    std::vector<PartitionKey> forgotten;
};

struct FollowerFetchResponse {
    struct Partition {
        PartitionKey key;
        replication::FetchAnswer result;
    };

    ErrorCode error = ErrorCode::none;
    int32_t session_id = 0;
    std::vector<Partition> partitions;
};

class FollowerFetchSession final : public replication::FetchWaiter, private FetchSet {
public:
    FollowerFetchSession(const Services& services, PartitionReader& reader, ResponseMemory& memory);

    Task<std::vector<FollowerFetchResponse::Partition>> fetch(FollowerFetchRequest request);
    [[nodiscard]] bool is_busy() const { return is_busy_; }

private:
    struct Entry;
    /// An entry's place in one of the lists below.
    struct Place : Link {
        Entry* entry = nullptr;
    };
    struct Entry : replication::FetchWatch {
        FetchPartition partition;
        /// What the follower was sent last.
        Offset sent_high_watermark = kNoOffset;
        Offset sent_log_start = kNoOffset;
        Place place;
    };

    // replication::FetchWaiter
    void gained(replication::FetchWatch& watch, size_t /*bytes*/) override { stirred(watch); }
    void stirred(replication::FetchWatch& watch) override;
    void high_watermark_moved(replication::FetchWatch& watch) override;

    // FetchSet
    [[nodiscard]] bool needs_read() const override { return !due_.empty(); }
    [[nodiscard]] size_t wanted_bytes(size_t max_bytes) const override {
        return max_bytes - found_bytes_;
    }
    Task<> read(size_t max_bytes, bool may_exceed) override;
    [[nodiscard]] FetchProgress progress() const override;
    Task<bool> park(size_t missing_bytes, Instant deadline) override;

    void update(const FollowerFetchRequest& request);
    static void put(Entry& entry, LinkList<Place>& list);
    Task<replication::FetchAnswer> read_entry(const Entry& entry,
                                              size_t max_bytes,
                                              bool at_least_one);
    /// The follower has all records of the partition.
    void watch(Entry& entry, const replication::FetchAnswer& result);
    void add_result(Entry& entry, replication::FetchAnswer result);
    void add_noted();
    /// Followers discard the response to a full fetch that lacks a partition (KIP-227). Those that were not
    /// read are added without records, and stay due.
    Task<> add_remaining();

    const MetadataView& metadata_;
    const PartitionTable& partitions_;
    LimitLog& limits_;
    PartitionReader& reader_;
    ResponseMemory& memory_;
    /// Consumers read from followers (KIP-392), so a new high watermark is sent at once.
    const bool sends_high_watermark_at_once_;
    FetchCaller caller_;
    std::map<PartitionKey, std::unique_ptr<Entry>> entries_;
    LinkList<Place> due_;
    LinkList<Place> noted_;
    LinkList<Place> held_;
    LinkList<Place> sent_;
    // Of the fetch that is being served.
    bool is_busy_ = false;
    std::vector<FollowerFetchResponse::Partition> results_;
    size_t found_bytes_ = 0;
    bool is_urgent_ = false;
};

class FollowerFetchSessions {
public:
    FollowerFetchSessions(const Services& services,
                          PartitionReader& reader,
                          ResponseMemory& memory,
                          replication::Isolation& isolation)
        : services_(services), reader_(reader), memory_(memory), isolation_(isolation) {}

    /// Whether an id is of such a session, and which shard has it.
    [[nodiscard]] static bool owns(int32_t session_id) { return session_id >= kFirstId; }
    [[nodiscard]] static ShardIndex shard_of(int32_t session_id, uint32_t shards) {
        return ShardIndex{static_cast<uint32_t>(session_id - kFirstId) % shards};
    }

    /// Errors: fetch_session_id_not_found, invalid_fetch_session_epoch.
    Task<FollowerFetchResponse> fetch(FollowerFetchRequest request);

private:
    static constexpr int32_t kFirstId = 1 << 30;
    struct Slot {
        std::shared_ptr<FollowerFetchSession> session;
        int32_t next_epoch = 1;
        Instant used;
    };

    std::map<int32_t, Slot>::iterator open();
    void evict();

    /// For the sessions, which are made later.
    const Services& services_;
    PartitionReader& reader_;
    ResponseMemory& memory_;
    replication::Isolation& isolation_;
    std::map<int32_t, Slot> slots_;
};

}  // namespace ottla::broker

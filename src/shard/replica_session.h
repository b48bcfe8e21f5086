// SPDX-License-Identifier: Apache-2.0
// ReplicaSession: a follower's side of its fetch session with one leader (KIP-227), for the partitions of one
// shard. It knows what the leader knows, so that a request names only what changed:
//
//   wants(key, position)   fetch it from there            named when the leader knows another position, or none
//   rests(key)             not now: its records are on    forgotten: merely not naming it would make the leader
//                          their way to the disk, ...     send the same bytes again
//
// An idle partition costs nothing, in no round. After records came for a partition it rests until somebody
// wants it again: only that tells the leader what has become durable (DESIGN 8).
//
// A session that broke, or that the leader does not know any more, begins anew with everything that is wanted.
// A leader without room for sessions is asked for everything, each time. pure
#pragma once

#include <map>
#include <optional>
#include <set>

#include "protocol/fetch.h"
#include "replication/follower_position.h"
#include "shard/placement.h"

namespace ottla::broker {

class ReplicaSession {
public:
    using Position = replication::FollowerPosition;

    void wants(const PartitionKey& key, const Position& position);
    void rests(const PartitionKey& key);
    /// The leader forgets the partition with the next request, and gets it again with the one after that. So both
    /// sides send its whole state once more. Does nothing if its state is about to be sent anyway.
    void repeat(const PartitionKey& key);
    /// The next request should not wait at the leader, because it lacks a partition.
    [[nodiscard]] bool is_repeating() const { return !repeated_.empty(); }
    /// The connection ended while a request was under way: nobody knows what the leader knows.
    void broke();

    /// Does a request make sense, and does the leader not know yet what is wanted?
    [[nodiscard]] bool wants_any() const { return !wanted_.empty(); }
    [[nodiscard]] bool is_wanted(const PartitionKey& key, const Position& position) const;
    [[nodiscard]] bool has_changed() const { return !changed_.empty(); }

    /// Fills in session, topics and forgotten partitions; each partition may bring `partition_bytes`.
    void fill_request(protocol::FetchRequest& request, int32_t partition_bytes);
    /// The answer's error, if it has one, ends the session.
    void take_response(const protocol::FetchResponse& response);
    /// Where the leader was asked for it from, in this round; null: it was not.
    [[nodiscard]] const Position* requested(const PartitionKey& key) const;

private:
    std::map<PartitionKey, Position> wanted_;
    /// What the leader's session has.
    std::map<PartitionKey, Position> told_;
    /// Where the two differ.
    std::set<PartitionKey> changed_;
    std::set<PartitionKey> repeated_;
    int32_t id_ = 0;
    int32_t epoch_ = 0;
};

}  // namespace ottla::broker

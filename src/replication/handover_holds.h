// SPDX-License-Identifier: Apache-2.0
// HandoverHolds: the leader's part in a planned change of leader (controller/handovers.h, docs/adr/0280).
//
//   hold      a heartbeat response lists the partition. acks=1 now waits for the high watermark, so the leader has
//             acknowledged by itself nothing beyond its current log end
//   report    heartbeats name the replicas that have reached that end
//   release   the handover is no longer listed, or the controller has changed
//
// Invariant: a hold outlasts every election that a report can cause. A handover that is no longer listed may have ended
// with an election that this broker's metadata does not show yet, so the hold ends only when the metadata has reached the
// offset of that response, or the epoch of a later controller. No timer ends it.
// pure
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/broker_heartbeat.h"
#include "replication/replica_set.h"

namespace ottla::replication {

using HandoverList = protocol::BrokerHeartbeatResponse::OttlaHandovers;
using HandoverReport = protocol::BrokerHeartbeatRequest::OttlaHandoverReport;

class HandoverHolds {
public:
    using Key = std::pair<Uuid, PartitionIndex>;

    /// acks=0 has no response to hold back. What arrives within this time is awaited too, such as the rest of a burst
    /// in a socket's buffer. A producer that never pauses would otherwise prevent the handover.
    static constexpr Duration kMaxWaitForAcks0 = std::chrono::milliseconds(500);

    explicit HandoverHolds(TestFaults faults) : faults_(faults) {}

    /// A list that is older than one before it is ignored.
    void update(const HandoverList& list);
    /// The partitions have the roles of the metadata up to `end`, whose last record is of controller epoch `epoch`.
    void applied(Offset end, LeaderEpoch epoch);
    void appended_with_acks_0(const Key& key, Offset end, Instant now);

    [[nodiscard]] bool empty() const { return holds_.empty(); }
    [[nodiscard]] bool holds(const Key& key) const {
        return holds_.contains(key) && !faults_.planted("acknowledge-during-handover");
    }
    /// The partitions whose handover is still listed.
    [[nodiscard]] std::vector<Key> listed() const;
    /// Nothing until this broker leads in the epoch of the handover and another replica has its records.
    [[nodiscard]] std::optional<HandoverReport> report(const Key& key,
                                                       const ReplicaSet& replicas,
                                                       Offset log_end,
                                                       Instant now);

    bool operator==(const HandoverHolds& other) const {
        return holds_ == other.holds_ && last_id_ == other.last_id_ &&
               applied_end_ == other.applied_end_ && applied_epoch_ == other.applied_epoch_;
    }

private:
    struct Hold {
        int64_t id = 0;
        LeaderEpoch leader_epoch = kNoLeaderEpoch;
        /// What a successor needs. The first report sets it.
        std::optional<Offset> end{};
        Instant awaits_acks_0_until{};
        /// Set once the handover is no longer listed.
        std::optional<Offset> release_at{};

        bool operator==(const Hold&) const = default;
    };

    void release();

    TestFaults faults_;
    std::map<Key, Hold> holds_;
    int64_t last_id_ = 0;
    Offset applied_end_{0};
    LeaderEpoch applied_epoch_{0};
};

}  // namespace ottla::replication

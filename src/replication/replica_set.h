// SPDX-License-Identifier: Apache-2.0
// ReplicaSet: what the leader of one partition knows about its replicas, who of them is in sync, and the
// high watermark that follows.
//
//   high watermark   the smallest *durable* end of every replica that the controller could elect: the ISR, the
//                    eligible leader replicas (ELR, KIP-966) and proposed members (KIP-704). It stands still while
//                    the ISR is below the effective min ISR, and never goes back within a leader epoch
//   joining the ISR  a follower that has reached the high watermark and the start of the leader epoch, and that the
//                    metadata shows as active with the broker epoch of its fetch (KIP-903). After a refusal,
//                    followers are proposed one at a time, because the controller does not say which one it refused
//   leaving it       a follower that has not caught up within replica.lag.time.max.ms
//   slow disks       a follower on a disk that the metadata marks as slow leaves the ISR and stays out, unless it is
//                    needed: without it the active members would be fewer than min ISR or two, or all in one rack
//   deleted records  do not come back with another leader: DeleteRecords waits for every replica that is active or can
//                    be elected, and the others do not join before they have reported the new start
//
// Invariants (docs/adr/0104):
//  - `lead` is the only writer of the ISR, the ELR, min ISR and the active brokers. It takes all of them from one
//    metadata image and then computes the high watermark once. An AlterPartition response changes none of them.
//  - There is one proposal at a time. Its new members count until the metadata shows a higher partition epoch. A
//    refusal clears it only if no earlier attempt has an unknown outcome. Otherwise that attempt may still arrive, and
//    the leader proposes the current ISR in order to raise the partition epoch, which makes it void.
//
// A follower's fetch offset is its durable end, so a fetch is its report; one that has everything need not report again.
// Inputs in, effects out; offsets are exclusive ends. pure
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "metadata/slow_disks.h"
#include "ottla/result.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"

namespace ottla::replication {

/// A broker that may be in sync: registered, not fenced, not about to stop (KIP-841).
struct ActiveBroker {
    /// Of its registration.
    BrokerEpoch epoch{-1};
    std::string rack;
    bool operator==(const ActiveBroker&) const = default;
};

/// The active brokers of one metadata image. Immutable, and shared by all partitions.
struct ActiveBrokers {
    std::map<BrokerId, ActiveBroker> by_id;
    metadata::SlowDisks slow_disks{};
    /// The end offset of that image: tells the newer of two.
    Offset image_end{0};
};
using ActiveBrokersPtr = std::shared_ptr<const ActiveBrokers>;

/// What one metadata image says about one partition.
struct Leadership {
    BrokerId leader = kNoBroker;
    LeaderEpoch epoch = kNoLeaderEpoch;
    int32_t partition_epoch = -1;
    std::vector<BrokerId> replicas;
    std::vector<BrokerId> in_sync_replicas;
    /// May be elected although they are not in sync (KIP-966).
    std::vector<BrokerId> eligible;
    /// Null: no broker is active.
    ActiveBrokersPtr active;
    /// In the order of `replicas`; one that is missing is not assigned.
    std::vector<Uuid> directories{};

    [[nodiscard]] bool is_on_slow_disk(BrokerId replica) const;
    bool operator==(const Leadership&) const = default;
};

/// What all replica sets of a shard go by.
struct ReplicaTerms {
    /// replica.lag.time.max.ms
    Duration max_lag = std::chrono::seconds(30);
    TestFaults faults;
};

/// What a follower tells with each fetch.
struct FollowerReport {
    BrokerId follower = kNoBroker;
    /// Of the registration that it fetches with; -1 from one that does not say.
    BrokerEpoch epoch{-1};
    /// Everything before it is durable there.
    Offset end{0};
    Offset log_start = kNoOffset;
};

struct IsrMember {
    BrokerId id = kNoBroker;
    BrokerEpoch epoch{-1};
    bool operator==(const IsrMember&) const = default;
};

/// The ISR that a leader wants; the epochs name the state that it is to change.
struct IsrProposal {
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    int32_t partition_epoch = -1;
    std::vector<IsrMember> members;
    bool operator==(const IsrProposal&) const = default;
};

/// The outcome of one AlterPartition attempt. An attempt that got no response has request_timed_out.
struct IsrResponse {
    ErrorCode error = ErrorCode::none;
    /// After the change; only without an error.
    int32_t partition_epoch = -1;
};

class ReplicaSet {
public:
    /// What the shell has to act on; nothing when nothing changed.
    struct Effects {
        std::optional<Offset> high_watermark;
        /// proposal() has to be sent once, and the outcome of that attempt given to `responded`.
        bool proposes = false;
        /// The controller took the proposal for no change, as Apache Kafka's does with an ISR of one. The partition
        /// epoch has to be raised in another way.
        bool needs_epoch_bump = false;
        /// A follower reported less than before, perhaps in a late fetch of a connection that it has given up. It
        /// will not say again where it is, so fetches that wait here have to.
        bool rereads = false;
    };
    /// The leader's own log.
    struct OwnLog {
        Offset end{0};
        Offset durable_end{0};
        /// Known from before: of a checkpoint, or of a leader that it followed.
        Offset high_watermark{0};
    };
    /// One replica, as it should be and as it was seen last.
    struct Observed {
        BrokerId id = kNoBroker;
        bool is_in_sync = false;
        bool is_proposed = false;  ///< in sync once the controller agrees
        Offset end = kNoOffset;    ///< durable there; none before its first report
    };

    /// `terms` outlive it.
    ReplicaSet(BrokerId self, const ReplicaTerms& terms) : self_(self), terms_(&terms) {}
    bool operator==(const ReplicaSet&) const = default;

    /// This broker leads with `leadership` and min.insync.replicas of the same image. A new leader epoch forgets what
    /// followers reported; the same epoch keeps it.
    Effects lead(const Leadership& leadership, int32_t min_in_sync, const OwnLog& log, Instant now);
    /// It leads no more.
    void resign();

    /// The leader's own log is durable up to here.
    Effects durable(Offset durable_end);
    /// DeleteRecords has moved the start of the leader's own log.
    void deleted_before(Offset start) { deleted_before_ = start; }
    /// What a fetch of this replica is refused with, if anything: it is none of this partition's, or has
    /// registered again since.
    [[nodiscard]] ErrorCode refuses(BrokerId follower, BrokerEpoch epoch) const;
    /// A follower that is not refused asks for what is behind `report.end`; the leader's log ends at `log_end`.
    Effects follower_fetched(const FollowerReport& report, Offset log_end, Instant now);
    /// Time has passed: followers that lag leave, and those that may join do.
    Effects review(Offset log_end, Instant now);

    /// What is to be asked of the controller; nothing while the ISR is as it should be.
    [[nodiscard]] const std::optional<IsrProposal>& proposal() const { return proposal_; }
    /// The outcome of the one attempt that is in flight.
    Effects responded(const IsrProposal& sent, const IsrResponse& response, Instant now);

    [[nodiscard]] bool is_leading() const { return leading_; }
    [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }
    [[nodiscard]] Offset high_watermark() const { return high_watermark_; }
    /// Where the leader's epoch began: a high watermark below it may be behind what clients saw (KIP-207).
    [[nodiscard]] Offset epoch_start() const { return epoch_start_; }
    /// min(configured, number of replicas).
    [[nodiscard]] size_t effective_min_in_sync() const;
    /// To take records with acks=all.
    [[nodiscard]] bool has_enough_in_sync() const { return isr_.size() >= effective_min_in_sync(); }
    /// To tell that they are committed: the ISR may have shrunk since.
    [[nodiscard]] bool has_kept_enough() const;
    /// The smallest log start of the leader and of the followers that are live or can be elected.
    [[nodiscard]] Offset low_watermark(Offset own_start) const;
    /// A follower in `rack` that a consumer may read from `from` on (KIP-392); kNoBroker: the leader itself.
    [[nodiscard]] BrokerId nearest(const std::string& rack, Offset from) const;
    /// Expected and observed state of all replicas but the leader.
    [[nodiscard]] std::vector<Observed> observe() const;
    /// Neither a follower is missing nor a change under way.
    [[nodiscard]] bool has_full_isr() const {
        return !proposal_ && isr_.size() == followers_.size() + 1;
    }

private:
    struct Follower {
        BrokerEpoch epoch{-1};
        Offset end = kNoOffset;
        Offset log_start = kNoOffset;
        /// When it had everything for the last time that is known.
        std::optional<Instant> caught_up;
        /// The leader's end at its last fetch: having that means that it had everything then.
        Offset seen_end = kNoOffset;
        Instant seen_at;
        /// It has not fetched since it was found to lag.
        bool is_silent = false;
        /// It caught up a short while ago: the high watermark waits for it although it is not in sync yet.
        bool is_near = false;
        bool has_slow_disk = false;
        /// 0 unless the controller has refused it since it was in sync; else its turn among the refused, from 1.
        uint32_t refusals = 0;
        /// Ignores the fields that only measure its lag: tests/sim/search has no clock.
        bool operator==(const Follower& other) const {
            return std::tie(epoch, end, log_start, is_silent, is_near, has_slow_disk, refusals) ==
                   std::tie(other.epoch, other.end, other.log_start, other.is_silent, other.is_near,
                            other.has_slow_disk, other.refusals);
        }
    };

    void take_replicas(const Leadership& leadership, Instant now);
    /// True if a follower has left the ISR.
    bool take_isr(const std::vector<BrokerId>& members, int32_t partition_epoch);
    void clear_proposal();
    Effects refused(Instant now);
    Effects reconsider(Instant now);
    std::optional<Offset> advance();
    bool propose_joining(Instant now);
    bool propose_leaving(Offset log_end, Instant now);
    bool propose_without_slow(Instant now);
    void propose(const std::vector<BrokerId>& members);
    void propose_current_isr();
    [[nodiscard]] BrokerEpoch epoch_of(BrokerId replica) const;
    /// Null unless it is active.
    [[nodiscard]] const ActiveBroker* find_active(BrokerId broker) const;
    [[nodiscard]] bool is_in_sync(BrokerId replica) const;
    /// Committed or proposed.
    [[nodiscard]] bool counts(BrokerId replica) const;
    [[nodiscard]] bool may_be_elected(BrokerId replica) const;
    [[nodiscard]] bool may_join(BrokerId replica, const Follower& follower) const;
    /// Whether an ISR of `members` needs that replica, however slow its disk is. `members` may have it or not.
    [[nodiscard]] bool needs(const std::vector<BrokerId>& members, BrokerId replica) const;
    [[nodiscard]] static bool has_caught_up(const Follower& follower, Instant now, Duration within);

    BrokerId self_;
    const ReplicaTerms* terms_;
    bool leading_ = false;
    LeaderEpoch epoch_ = kNoLeaderEpoch;
    Offset epoch_start_{0};
    int32_t partition_epoch_ = -1;
    int32_t min_in_sync_ = 1;
    std::vector<BrokerId> isr_;
    std::vector<BrokerId> eligible_;
    ActiveBrokersPtr active_;
    std::optional<IsrProposal> proposal_;
    /// Proposed as new members in this partition epoch.
    std::vector<BrokerId> joining_;
    /// An attempt in this partition epoch has an unknown outcome.
    bool has_uncertain_attempt_ = false;
    /// The controller refused somebody that we took for active: our metadata is behind.
    std::optional<Instant> refused_at_;
    std::map<BrokerId, Follower> followers_;
    Offset own_end_{0};
    Offset deleted_before_ = kNoOffset;
    Offset high_watermark_{0};
};

}  // namespace ottla::replication

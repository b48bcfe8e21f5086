// SPDX-License-Identifier: Apache-2.0
// ReplicaSet: what the leader of one partition knows about its replicas, who of them is in sync, and the
// high watermark that follows.
//
//   high watermark   the smallest *durable* end over the maximal ISR: committed members and those that are
//                    proposed (KIP-704), its own included, and whoever is about to join. It stands still
//                    while fewer than the effective min ISR are committed members (strict min ISR, KIP-966),
//                    and never goes back while this broker leads (traps 38, 39, 85)
//   joining the ISR  whose end reached the high watermark and the start of the leader's epoch (trap 86), and
//                    whom the metadata shows as active with the broker epoch that it fetched with (KIP-903)
//                    After a refusal they are proposed one at a time: the controller does not say whom it meant
//   leaving it       who had not caught up within replica.lag.time.max.ms. The high watermark moves on first: it
//                    stood at that follower's end, which would let it join again at once
//   deleted records  do not come back with another leader: DeleteRecords waits for everybody who is active or can be
//                    elected, and the others do not join before they have reported the new start
//
// A follower's fetch offset is its durable end (DESIGN 8), so a fetch is its report; one that has everything
// need not report again. The controller decides about the ISR: a proposal counts until the metadata overrides
// it, or the controller says that it was never carried out (trap 84). There is one at a time.
// Inputs in, effects out; offsets are exclusive ends. pure
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/test_faults.h"
#include "ottla/types.h"

namespace ottla::replication {

/// What the metadata says about one partition.
struct Leadership {
    BrokerId leader = kNoBroker;
    LeaderEpoch epoch = kNoLeaderEpoch;
    int32_t partition_epoch = -1;
    std::vector<BrokerId> replicas;
    std::vector<BrokerId> in_sync_replicas;
    /// May be elected although they are not in sync (KIP-966).
    std::vector<BrokerId> eligible;
    bool operator==(const Leadership&) const = default;
};

/// A broker that may be in sync: registered, not fenced, not about to stop (KIP-841).
struct ActiveBroker {
    /// Of its registration.
    BrokerEpoch epoch{-1};
    std::string rack;
    bool operator==(const ActiveBroker&) const = default;
};

/// What all replica sets of a shard go by.
struct ReplicaTerms {
    std::map<BrokerId, ActiveBroker> active;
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

/// What the controller answers; the rest is empty with an error.
struct IsrAnswer {
    ErrorCode error = ErrorCode::none;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    int32_t partition_epoch = -1;
    std::vector<BrokerId> in_sync_replicas;
};

class ReplicaSet {
public:
    /// What the shell has to act on; nothing when nothing changed.
    struct Effects {
        std::optional<Offset> high_watermark;
        /// proposal() has to reach the controller, and its answer to come back.
        bool proposes = false;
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

    ReplicaSet(BrokerId self, const ReplicaTerms& terms) : self_(self), terms_(terms) {}

    /// This broker leads with `leadership`. A new epoch forgets what followers reported; the same epoch
    /// (another ISR, other replicas) keeps it.
    Effects lead(const Leadership& leadership, const OwnLog& log, Instant now);
    /// It leads no more.
    void resign();

    /// min.insync.replicas as configured.
    Effects set_min_in_sync(int32_t configured);
    /// The leader's own log is durable up to here.
    Effects durable(Offset durable_end);
    /// DeleteRecords has moved the start of the leader's own log.
    void deleted_before(Offset start) { deleted_before_ = start; }
    /// What a fetch of this replica is refused with, if anything: it is none of this partition's, or has
    /// registered again since.
    [[nodiscard]] ErrorCode refuses(BrokerId follower, BrokerEpoch epoch) const;
    /// A follower that is not refused asks for what is behind `report.end`; the leader's log ends at `log_end`.
    Effects follower_fetched(const FollowerReport& report, Offset log_end, Instant now);
    /// Time has passed, or the terms have changed: who lags leaves, who may join does.
    Effects review(Offset log_end, Instant now);

    /// What is to be asked of the controller; nothing while the ISR is as it should be.
    [[nodiscard]] const std::optional<IsrProposal>& proposal() const { return proposal_; }
    /// proposes: it was not decided, ask again.
    Effects answered(const IsrProposal& sent, const IsrAnswer& answer, Instant now);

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
        /// How often the controller refused to let it join since it was in sync.
        uint32_t refusals = 0;
    };

    /// `first`: the high watermark, if it has moved just before.
    Effects reconsider(Instant now, std::optional<Offset> first = {});
    std::optional<Offset> advance();
    bool propose_joining(Instant now);
    bool propose_leaving(Offset log_end, Instant now);
    void propose(const std::vector<BrokerId>& members);
    [[nodiscard]] BrokerEpoch epoch_of(BrokerId replica) const;
    /// The high watermark, if those who left held it back.
    std::optional<Offset> take_isr(const std::vector<BrokerId>& members, int32_t partition_epoch);
    [[nodiscard]] bool is_in_sync(BrokerId replica) const;
    /// Committed or proposed.
    [[nodiscard]] bool counts(BrokerId replica) const;
    [[nodiscard]] bool may_join(BrokerId replica, const Follower& follower) const;
    [[nodiscard]] static bool has_caught_up(const Follower& follower, Instant now, Duration within);

    const BrokerId self_;
    const ReplicaTerms& terms_;
    bool leading_ = false;
    LeaderEpoch epoch_ = kNoLeaderEpoch;
    Offset epoch_start_{0};
    int32_t partition_epoch_ = -1;
    int32_t min_in_sync_ = 1;
    std::vector<BrokerId> isr_;
    std::vector<BrokerId> eligible_;
    std::optional<IsrProposal> proposal_;
    /// The controller refused somebody that we took for active: our metadata is behind.
    std::optional<Instant> refused_at_;
    std::map<BrokerId, Follower> followers_;
    Offset own_end_{0};
    Offset deleted_before_ = kNoOffset;
    Offset high_watermark_{0};
};

}  // namespace ottla::replication

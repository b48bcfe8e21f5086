// SPDX-License-Identifier: Apache-2.0
// Who leads a partition when brokers come and go. The leader is always a member of the ISR that is active and whose
// replica lies in a directory that its broker serves; the preferred order is that of the replicas. Every change of
// leader bumps the leader epoch when it is replayed.
//
// Who leaves an ISR. A member that is away leaves as soon as another one was heard in this controller's term, and
// not before: after a power cut of all nodes the order in which they are missed says nothing about who has the
// records, and the last one to be missed may come back without them. A member that registered again and may lack
// records (an unclean start: one of its disks is missing) leaves at once. The last member stays, so that a
// partition whose only replica is away has no leader (-1) and waits for it. A replica in a directory that is
// offline is away, however well its broker is heard.
//
// Where the cluster finalized eligible.leader.replicas.version (KIP-966) the ISR may become empty:
// who leaves an ISR that falls below min.insync.replicas is eligible, an eligible one leads when
// nobody is in sync, and when nobody is eligible either (their starts were unclean) the
// last leader does, marked as recovering. Without the feature elections are clean, unless somebody
// asks for an unclean one or the topic allows them (unclean.leader.election.enable).
//
// The candidates are ranked by `Rank` in elections.cc. Every election states its cause. A leader that has not failed is
// replaced only after a handover (handovers.h): until then it keeps its leadership and its place in the ISR.
//
// A change of replicas (KIP-455) passes through here too: the new ones are added first, and what is to
// go leaves when all of them are in sync.
// pure
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "controller/broker_sessions.h"
#include "controller/decision.h"
#include "metadata/image.h"
#include "metadata/slow_disks.h"
#include "ottla/test_faults.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

/// How the cluster will be once the records that are being decided are replayed.
struct ElectionView {
    const metadata::MetadataImage& image;
    /// Leaves ISRs and leads nothing; kNoBroker: nobody.
    BrokerId leaving = kNoBroker;
    /// Counts as active and heard although the image says otherwise; kNoBroker: nobody.
    BrokerId coming = kNoBroker;
    // Of topics whose own settings do not say.
    int32_t min_insync_replicas = 1;
    bool unclean_elections = false;
    /// Who was heard; null: everybody.
    const BrokerSessions* sessions = nullptr;
    /// `leaving` may have lost what it had: it is not eligible any more either.
    bool unclean = false;
    /// `leaving` only loses its replicas in these directories; empty: all of them.
    std::span<const Uuid> lost_directories = {};
    TestFaults faults = {};
    /// Null: there are none.
    const metadata::SlowDisks* slow_disks = nullptr;
    /// A leader that has yet to hand over. It may lead even if it is stopping.
    BrokerId staying = kNoBroker;

    [[nodiscard]] bool may_lead(const metadata::Partition& partition, BrokerId broker) const;
    /// Registered, active, and not one that leaves with all its replicas.
    [[nodiscard]] bool is_there(BrokerId broker) const;
    [[nodiscard]] bool is_heard(BrokerId broker) const;
    [[nodiscard]] bool is_slow(const metadata::Partition& partition, BrokerId broker) const {
        return slow_disks != nullptr && slow_disks->has_replica(partition, broker);
    }
};

/// How a leader is chosen (KIP-460).
enum class Election : uint8_t {
    in_order,   ///< who leads stays if it may, else the first in sync in the order of the replicas
    preferred,  ///< the first replica if it may, else as in order
    unclean,  ///< as in order; with nobody in sync left the first live replica, and records may be lost
};

/// How far a leader has come with the handover of one partition.
struct HandoverProgress {
    BrokerId leader = kNoBroker;
    /// Apache Kafka and Ottla up to 0.5.0 do not, and are replaced at once.
    bool takes_part = true;
    /// They have every record that the leader has acknowledged by itself.
    std::vector<BrokerId> successors{};
    /// Otherwise the election waits for the first in the ranking.
    bool accepts_any = false;
    Duration time_announced{};
};

/// What a partition is to become. Whoever wants a change begins with the partition as it is.
struct PartitionGoal {
    PartitionGoal(const metadata::Partition& now, Cause why);

    std::vector<BrokerId> replicas;
    std::vector<BrokerId> removing;
    std::vector<BrokerId> adding;
    std::vector<BrokerId> isr;
    int8_t leader_recovery_state;
    Election election = Election::in_order;
    Cause cause;
    /// Only handovers.cc sets it.
    std::optional<HandoverProgress> progress;
};

/// The partition as it is, with an unclean election if its topic allows them.
PartitionGoal usual_goal(const ElectionView& view,
                         const metadata::Topic& topic,
                         const metadata::Partition& partition,
                         Cause cause);

/// Takes the partition towards the goal, as far as it can go now.
PartitionChange change_partition(const ElectionView& view,
                                 const metadata::Topic& topic,
                                 PartitionIndex index,
                                 const metadata::Partition& partition,
                                 PartitionGoal goal);

/// change_partition with the usual goal.
PartitionChange elect(const ElectionView& view,
                      const metadata::Topic& topic,
                      PartitionIndex index,
                      const metadata::Partition& partition,
                      Cause cause);

/// Of every partition that `leaving` or `coming` makes a difference to.
void append_elections(const ElectionView& view, Cause cause, Changes& changes);

/// min.insync.replicas of this topic.
int32_t configured_min_isr(const ElectionView& view, const metadata::Topic& topic);
/// unclean.leader.election.enable of this topic.
bool allows_unclean_elections(const ElectionView& view, const metadata::Topic& topic);
/// Does the broker lead any partition?
bool leads_any(const metadata::MetadataImage& image, BrokerId broker);

}  // namespace ottla::controller

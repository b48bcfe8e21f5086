// SPDX-License-Identifier: Apache-2.0
// Repair: the steps by which one damaged replica is copied again from its leader (docs/adr/0090).
//
//   go_offline   the metadata assigns it to the lost directory: it leaves the ISR and cannot be elected
//   withdraw     a replica with missing records also leaves the eligible leader replicas
//   truncate     it drops its log from the damage on; ordinary replication brings the records back
//   go_online    the metadata names its real directory again, and it joins the ISR like any follower
//
// A replica whose disk is full takes the first and the last step too, while enough others are in sync to go on
// without it (docs/adr/0098): as a leader it would refuse every record, as a follower hold up every commit.
//
// Invariants: nothing is truncated unless the replica is offline, neither in sync nor eligible, and at least two others
// (and min.insync.replicas) are in sync; one of them may have damage that nobody has found yet. After a truncation it
// stays offline until it has caught up, so no leader takes it into the ISR for what it had before. A leader with too few
// peers for that only gives up its leadership, also to an eligible replica, which may be unable to copy past the damage.
// A replica whose segment files are missing does not count its peers, which may have lost the same files. It asks its
// leader instead (leader_check.h), and is truncated only if the leader has everything that it must copy.
// The same goes for a remote gap (remote_gap.h). All followers may have one at once, so they leave the ISR in turn.
// The shell is features/followers/replica_repairs.h.
// pure
#pragma once

#include <optional>

#include "metadata/image.h"
#include "replication/leader_check.h"

namespace ottla::replication {

class Repair {
public:
    enum class Step : uint8_t { wait, go_offline, withdraw, truncate, go_online, done };

    /// Records from `offset` on cannot be trusted.
    void damaged(Offset offset) { damage_ = std::min(offset, damage_.value_or(offset)); }
    /// Retention took the damaged segment.
    void damage_deleted() { damage_.reset(); }
    /// Told before each `next`.
    void set_lacks_space(bool lacks, Instant now) {
        full_since_ = lacks ? full_since_.value_or(now) : std::optional<Instant>();
    }
    /// Told before each `next`: the other replicas that are outside the ISR for a slow disk, and return when needed.
    void set_slow_peers(int64_t count) { slow_peers_ = count; }
    /// Told before each `next`: the first offset whose segment file is missing, if any, and what the leader has.
    void set_missing(std::optional<Offset> first, LeaderCheck::Verdict leader);
    /// Told before each `next`: what is missing is only a remote gap.
    void set_has_only_gap(bool has, Instant now) {
        gap_since_ = has ? gap_since_.value_or(now) : std::optional<Instant>();
    }
    /// Corruption, apart from missing segments.
    [[nodiscard]] const std::optional<Offset>& damage() const { return damage_; }
    [[nodiscard]] bool is_damaged() const { return damage_ || leader_; }

    [[nodiscard]] Step next(const metadata::Partition& partition,
                            BrokerId self,
                            int32_t min_in_sync,
                            Instant now) const;

    void going_offline() { is_returning_ = false; }
    /// Damage from `end` on is gone.
    void truncated(Offset end);
    /// It has everything below its leader's high watermark.
    void caught_up() { lacks_records_ = false; }
    /// From here on the controller may count on this replica. Trouble that is left waits until `again`, unless a
    /// damaged one is elected meanwhile.
    void going_online(Instant again) {
        is_returning_ = true;
        if (is_damaged() || full_since_) not_before_ = again;
        damaged_returns_ = is_damaged() ? damaged_returns_ + 1 : 0;
    }

private:
    [[nodiscard]] bool waits_for_other_followers(const metadata::Partition& partition,
                                                 BrokerId self,
                                                 int32_t min_in_sync,
                                                 Instant now) const;

    std::optional<Offset> damage_;
    /// Set while segments are missing.
    std::optional<LeaderCheck::Verdict> leader_;
    bool lacks_records_ = false;
    std::optional<Instant> full_since_;
    std::optional<Instant> gap_since_;
    /// At first too: this process does not know what an earlier one has asked the controller for.
    bool is_returning_ = true;
    Instant not_before_;
    int64_t damaged_returns_ = 0;
    int64_t slow_peers_ = 0;
};

}  // namespace ottla::replication

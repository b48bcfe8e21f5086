// SPDX-License-Identifier: Apache-2.0
#include "controller/elections.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "base/settings/topic.h"
#include "controller/placement.h"
#include "controller/slow_disks.h"
#include "metadata/delta.h"
#include "metadata/min_isr.h"
#include "metadata/new_addresses.h"
#include "metadata/shutdown.h"
#include "ottla/check.h"
#include "ottla/settings.h"

namespace ottla::controller {

PartitionGoal::PartitionGoal(const metadata::Partition& now, Cause why)
    : replicas(now.replicas),
      removing(now.removing_replicas),
      adding(now.adding_replicas),
      isr(now.isr),
      leader_recovery_state(now.leader_recovery_state),
      cause(why) {}

PartitionGoal usual_goal(const ElectionView& view,
                         const metadata::Topic& topic,
                         const metadata::Partition& partition,
                         Cause cause) {
    PartitionGoal goal(partition, cause);
    if (allows_unclean_elections(view, topic)) goal.election = Election::unclean;
    return goal;
}

bool ElectionView::is_there(BrokerId broker) const {
    if (broker == kNoBroker) return false;
    if (broker == staying) return true;
    if (broker == leaving && lost_directories.empty()) return false;
    return broker == coming || is_active(image, broker);
}

bool ElectionView::is_heard(BrokerId broker) const {
    if (!is_there(broker)) return false;
    return sessions == nullptr || broker == coming || sessions->is_heard(*image.broker(broker));
}

bool ElectionView::may_lead(const metadata::Partition& partition, BrokerId broker) const {
    if (!is_there(broker)) return false;
    const Uuid directory = partition.directory_of(broker);
    const bool loses_it = broker == leaving &&
                          std::ranges::find(lost_directories, directory) != lost_directories.end();
    return !loses_it && serves(*image.broker(broker), directory);
}

int32_t configured_min_isr(const ElectionView& view, const metadata::Topic& topic) {
    const auto& overrides = view.image.config(metadata::ResourceType::topic, topic.name);
    int32_t needed = view.min_insync_replicas;
    if (const auto own = topic_override(overrides, topic_setting::kMinInsyncReplicas)) {
        std::from_chars(own->data(), own->data() + own->size(), needed);
    }
    return std::max(needed, 1);
}

namespace {

using metadata::kLeaderUnchanged;

/// A replica that has shut down copies nothing more, so the leader only has to report whether it has the records.
constexpr Duration kMaxWaitForReport = std::chrono::seconds(1);

bool holds(const std::vector<BrokerId>& brokers, BrokerId broker) {
    return std::ranges::find(brokers, broker) != brokers.end();
}

std::vector<int32_t> numbers(const std::vector<BrokerId>& brokers) {
    std::vector<int32_t> values;
    for (BrokerId broker : brokers) values.push_back(broker.value());
    return values;
}

/// Who leads, and who may, on the way to a goal.
struct Target {
    BrokerId leader = kNoBroker;
    std::vector<BrokerId> isr;
    std::vector<BrokerId> eligible;
    std::vector<BrokerId> last_known;
    int8_t recovery_state = 0;
    /// The old leader has not been heard, and a broker that may lead has come back.
    bool doubts_leader = false;
};

/// A candidate's place in an election. The smallest wins, and each field decides only if those above it are equal.
struct Rank {
    /// Another candidate is a leader that has yet to hand over.
    bool displaces_staying_leader = false;
    /// A handover takes any successor by now, and the leader has not reported this one.
    bool lacks_records = false;
    /// It is the leader whose disk is full.
    bool is_full = false;
    /// Clients may not find it yet (metadata/new_addresses.h), but they find another candidate.
    bool has_new_address = false;
    /// It is on a slow disk (slow_disks.h), and a candidate that is heard is not.
    bool is_slow = false;
    /// The election is a preferred one, and this is not the first replica.
    bool is_not_preferred = false;
    /// It is not the current leader, or that one is in doubt.
    bool is_not_incumbent = false;
    bool is_not_heard = false;
    /// Among the replicas.
    size_t position = 0;

    auto operator<=>(const Rank&) const = default;
};

/// It is known to have the records.
bool vouches(const ElectionView& view, const metadata::Partition& partition, BrokerId broker) {
    return view.is_heard(broker) && view.may_lead(partition, broker);
}

/// Who is away, or whose directory is, leaves the ISR once somebody vouches for it: elections.h says why.
void drop_absent(const ElectionView& view,
                 const metadata::Topic& topic,
                 const metadata::Partition& partition,
                 std::vector<BrokerId>& isr) {
    const bool may_be_empty = view.image.keeps_eligible_replicas();
    if (view.unclean && (may_be_empty || isr.size() > 1)) std::erase(isr, view.leaving);
    const auto is_there = [&](BrokerId one) { return view.may_lead(partition, one); };
    const auto is_sure = [&](BrokerId one) { return vouches(view, partition, one); };
    const bool all_away = std::ranges::none_of(isr, is_there);
    if (all_away ? !may_be_empty : std::ranges::none_of(isr, is_sure)) return;
    std::erase_if(isr, [&](BrokerId one) {
        return !is_there(one) && (all_away || !stays_for_slow_replica(view, topic, partition, one));
    });
}

/// Too few are left in sync: who was stays eligible until enough are in sync again.
void update_eligible(const ElectionView& view,
                     const metadata::Partition& before,
                     size_t needed,
                     Target& target) {
    if (target.isr.size() >= needed) {
        target.eligible.clear();
        return;
    }
    for (BrokerId broker : before.isr) {
        if (!holds(target.eligible, broker)) target.eligible.push_back(broker);
    }
    std::erase_if(target.eligible, [&](BrokerId broker) {
        return holds(target.isr, broker) || (view.unclean && broker == view.leaving);
    });
}

/// The new replicas are in sync: the old ones may go. Where more leave than come, the ISR must not shrink by it. Nor
/// may it fall below min ISR, because acknowledged records would be left with fewer copies than were promised.
void finish_reassignment(size_t needed, PartitionGoal& goal) {
    if (goal.removing.empty() && goal.adding.empty()) return;
    const auto staying = [&goal](std::vector<BrokerId> brokers) {
        std::erase_if(brokers, [&goal](BrokerId one) { return holds(goal.removing, one); });
        return brokers;
    };
    const std::vector<BrokerId> isr = staying(goal.isr);
    const std::vector<BrokerId> replicas = staying(goal.replicas);
    const auto in_sync = [&isr](BrokerId one) { return holds(isr, one); };
    if (isr.empty() || !std::ranges::all_of(goal.adding, in_sync)) return;
    if (isr.size() < std::min({needed, replicas.size(), goal.isr.size()})) return;
    const bool shrinks = goal.adding.size() < goal.removing.size();
    if (shrinks && !std::ranges::all_of(replicas, in_sync)) return;
    goal.replicas = replicas;
    goal.isr = isr;
    goal.removing.clear();
    goal.adding.clear();
}

/// The move would replace the leader with replicas that clients may not find yet.
bool waits_for_dns(const ElectionView& view,
                   const metadata::Partition& partition,
                   const PartitionGoal& goal) {
    const auto is_new = [&](BrokerId one) { return metadata::has_new_address(view.image, one); };
    const auto cannot_succeed = [&](BrokerId one) {
        return holds(goal.removing, one) || is_new(one);
    };
    return holds(goal.removing, partition.leader) && view.may_lead(partition, partition.leader) &&
           !is_new(partition.leader) && std::ranges::all_of(goal.isr, cannot_succeed);
}

/// `successors`: null unless those that are not among them rank last.
void choose_leader(const ElectionView& view,
                   const metadata::Partition& before,
                   const PartitionGoal& goal,
                   const std::vector<BrokerId>* successors,
                   Target& target) {
    const auto& pool = target.isr.empty() ? target.eligible : target.isr;
    const auto may_lead = [&](BrokerId one) { return view.may_lead(before, one); };
    const auto is_candidate = [&](BrokerId one) {
        return may_lead(one) && (holds(pool, one) || view.faults.planted("elect-outside-isr"));
    };
    const auto is_fast = [&](BrokerId one) {
        return is_candidate(one) && view.is_heard(one) && !view.is_slow(before, one);
    };
    // A handover shows by itself whether the successor is there.
    const auto can_be_found = [&](BrokerId one) {
        return is_candidate(one) && !metadata::has_new_address(view.image, one) &&
               (view.is_heard(one) || is_planned(goal.cause));
    };
    target.doubts_leader = is_candidate(view.coming) && !is_active(view.image, view.coming) &&
                           !view.is_heard(before.leader);
    std::optional<Rank> best;
    for (size_t position = 0; position < goal.replicas.size(); ++position) {
        const BrokerId one = goal.replicas[position];
        if (!is_candidate(one)) continue;
        const bool leads = one == before.leader;
        const Rank rank{
            .displaces_staying_leader = view.staying != kNoBroker && one != view.staying,
            .lacks_records = successors != nullptr && !leads && !holds(*successors, one),
            .is_full = leads && goal.cause == Cause::full_disk,
            .has_new_address = metadata::has_new_address(view.image, one) &&
                               !view.faults.planted("elect-new-address") &&
                               std::ranges::any_of(goal.replicas, can_be_found),
            .is_slow = view.is_slow(before, one) && std::ranges::any_of(goal.replicas, is_fast),
            .is_not_preferred = goal.election == Election::preferred && position > 0,
            .is_not_incumbent = !leads || target.doubts_leader,
            .is_not_heard = !view.is_heard(one),
            .position = position};
        best = std::min(rank, best.value_or(rank));
    }
    target.leader = best ? goal.replicas[best->position] : kNoBroker;

    // Without a candidate, only a replica that may lack committed records can lead.
    const bool last_resort = view.image.keeps_eligible_replicas() && pool.empty() &&
                             before.last_known_eligible.size() == 1 &&
                             may_lead(before.last_known_eligible.front());
    if (target.leader == kNoBroker && last_resort) {
        target.leader = before.last_known_eligible.front();
        target.recovery_state = 1;
    }
    if (target.leader == kNoBroker && goal.election == Election::unclean) {
        const auto first = std::ranges::find_if(goal.replicas, may_lead);
        if (first == goal.replicas.end()) return;
        target.leader = *first;
        target.recovery_state = 1;
        target.isr.clear();
        target.eligible.clear();
    }
    if (target.leader != kNoBroker && target.isr.empty()) {
        std::erase(target.eligible, target.leader);
        target.isr = {target.leader};
    }
}

void update_last_known(const metadata::Partition& before, Target& target) {
    if (target.leader != kNoBroker) {
        target.last_known.clear();
    } else if (target.isr.empty() && !before.isr.empty()) {
        // The last ones in sync may have been unable to lead, with a directory offline.
        target.last_known = {before.leader != kNoBroker ? before.leader : before.isr.front()};
    }
}

/// What elections.h promises. It judges the decision, not the state before it, which another controller may have written.
void check_target(const ElectionView& view,
                  const metadata::Partition& before,
                  const PartitionGoal& goal,
                  const Target& target) {
    const auto was_electable = [&before](BrokerId one) {
        return before.in_isr(one) || holds(before.eligible, one);
    };
    for (const BrokerId one : target.eligible) {
        CHECK(was_electable(one), "only a member of the ISR becomes an eligible leader replica");
        CHECK(holds(goal.replicas, one), "an eligible leader replica is a replica");
    }
    const bool is_unclean = target.recovery_state != 0;
    for (const BrokerId one : target.isr) {
        CHECK(holds(goal.isr, one) || was_electable(one) || (is_unclean && one == target.leader),
              "a replica joins the ISR at its leader's request, from the ELR, or as an unclean "
              "leader");
    }
    if (target.leader == kNoBroker) return;
    CHECK(holds(target.isr, target.leader), "the leader is a member of the ISR");
    CHECK(view.may_lead(before, target.leader), "the leader is active and its replica is online");
}

void set_replicas(const ElectionView& view,
                  const metadata::Partition& before,
                  const PartitionGoal& goal,
                  protocol::PartitionChangeRecord& record) {
    if (goal.removing != before.removing_replicas)
        record.removing_replicas = numbers(goal.removing);
    if (goal.adding != before.adding_replicas) record.adding_replicas = numbers(goal.adding);
    if (goal.replicas == before.replicas) return;
    record.replicas = numbers(goal.replicas);
    record.directories.emplace();
    for (BrokerId broker : goal.replicas) {
        record.directories->push_back(before.has_replica(broker)
                                          ? before.directory_of(broker)
                                          : first_directory(view.image, broker));
    }
    const bool one_left = std::ranges::any_of(
        before.replicas, [&goal](BrokerId one) { return !holds(goal.replicas, one); });
    // A new epoch, so that nothing of who left counts any more.
    if (one_left && record.leader == kLeaderUnchanged) record.leader = before.leader.value();
}

/// A partition as a decision would leave it.
struct Outcome {
    PartitionGoal goal;
    Target target;
};

Outcome outcome_of(const ElectionView& view,
                   const metadata::Topic& topic,
                   const metadata::Partition& partition,
                   PartitionGoal goal,
                   const std::vector<BrokerId>* successors = nullptr) {
    const bool elr = view.image.keeps_eligible_replicas();
    drop_absent(view, topic, partition, goal.isr);
    const int32_t min_isr = configured_min_isr(view, topic);
    const auto needed = static_cast<size_t>(metadata::effective_min_isr(partition, min_isr));
    if (!holds(goal.removing, view.staying) && !waits_for_dns(view, partition, goal))
        finish_reassignment(static_cast<size_t>(min_isr), goal);
    Target target{partition.leader, goal.isr, partition.eligible, partition.last_known_eligible,
                  goal.leader_recovery_state};
    if (elr) update_eligible(view, partition, needed, target);
    std::erase_if(target.eligible, [&goal](BrokerId one) { return !holds(goal.replicas, one); });
    choose_leader(view, partition, goal, successors, target);
    // A leader that is enough by itself commits without the other eligible ones.
    if (target.isr.size() >= needed) target.eligible.clear();
    if (elr) update_last_known(partition, target);
    if (!view.faults.planted("elect-outside-isr")) check_target(view, partition, goal, target);
    return {std::move(goal), std::move(target)};
}

std::optional<protocol::PartitionChangeRecord> record_of(const ElectionView& view,
                                                         const PartitionId& id,
                                                         const metadata::Partition& partition,
                                                         const Outcome& outcome) {
    const Target& target = outcome.target;
    protocol::PartitionChangeRecord record;
    record.topic_id = id.first;
    record.partition_id = id.second.value();
    const protocol::PartitionChangeRecord unchanged = record;
    if (target.leader != partition.leader) record.leader = target.leader.value();
    if (target.isr != partition.isr) record.isr = numbers(target.isr);
    if (target.eligible != partition.eligible) {
        record.eligible_leader_replicas = numbers(target.eligible);
    }
    if (target.last_known != partition.last_known_eligible) {
        record.last_known_elr = numbers(target.last_known);
    }
    if (target.recovery_state != partition.leader_recovery_state) {
        record.leader_recovery_state = target.recovery_state;
    }
    set_replicas(view, partition, outcome.goal, record);
    if (record == unchanged) return std::nullopt;
    return record;
}

/// The replica is online on a broker that is not fenced, although it may be stopping.
bool is_running(const ElectionView& view, const metadata::Partition& partition, BrokerId broker) {
    return view.image.is_alive(broker) &&
           serves(*view.image.broker(broker), partition.directory_of(broker));
}

/// Whether the outcome replaces a leader that has not failed.
bool is_planned_move(const ElectionView& view,
                     const metadata::Partition& partition,
                     const Outcome& outcome) {
    const BrokerId leader = partition.leader;
    if (outcome.target.leader == leader || !is_running(view, partition, leader)) return false;
    const bool fails = leader == view.leaving && !is_planned(outcome.goal.cause) &&
                       !view.may_lead(partition, leader);
    return !fails && !outcome.target.doubts_leader;
}

/// Any decision can uncover a planned move: a follower that joins the ISR may complete a reassignment, for example.
Cause cause_of_move(const ElectionView& view,
                    const metadata::Partition& partition,
                    const Outcome& outcome) {
    const Cause stated = outcome.goal.cause;
    if (!view.is_there(partition.leader)) return Cause::shutdown;
    if (stated == Cause::full_disk) return stated;
    if (metadata::has_new_address(view.image, partition.leader) &&
        holds(outcome.goal.replicas, partition.leader) &&
        !metadata::has_new_address(view.image, outcome.target.leader))
        return Cause::preferred;
    if (view.is_slow(partition, partition.leader) &&
        !view.is_slow(partition, outcome.target.leader))
        return Cause::slow_disk;
    return is_planned(stated) && !is_mandatory(stated) ? stated : Cause::reassignment;
}

/// Whether the next leader has every record that the current one has acknowledged. If nobody can lead now, the next
/// leader is the first to return, so all that can be elected need them, also those that are down.
bool keeps_records(const metadata::Partition& partition,
                   const Outcome& outcome,
                   const std::vector<BrokerId>& successors) {
    if (outcome.target.leader != kNoBroker) return holds(successors, outcome.target.leader);
    const auto has_records = [&](BrokerId one) {
        return one == partition.leader || holds(successors, one);
    };
    return std::ranges::all_of(partition.isr, has_records) &&
           std::ranges::all_of(partition.eligible, has_records);
}

/// How long a move that cannot be dropped waits for a successor.
Duration timeout_of_move(const ElectionView& view,
                         const metadata::Partition& partition,
                         const Outcome& outcome,
                         Cause cause) {
    const auto may_catch_up = [&](BrokerId one) {
        return one != partition.leader && !metadata::has_shut_down(view.image, one);
    };
    const bool awaits_replica = outcome.target.leader != kNoBroker ||
                                std::ranges::any_of(partition.isr, may_catch_up) ||
                                std::ranges::any_of(partition.eligible, may_catch_up);
    return awaits_replica ? handover_timeout(cause) : kMaxWaitForReport;
}

HandoverProgress handover_progress(const ElectionView& view,
                                   BrokerId leader,
                                   const PartitionGoal& goal) {
    if (goal.progress && goal.progress->leader == leader) return *goal.progress;
    return {.leader = leader,
            .takes_part = view.sessions != nullptr &&
                          view.sessions->may_hand_over(*view.image.broker(leader))};
}

}  // namespace

PartitionChange change_partition(const ElectionView& view,
                                 const metadata::Topic& topic,
                                 PartitionIndex index,
                                 const metadata::Partition& partition,
                                 PartitionGoal goal) {
    PartitionChange change{.partition = {topic.id, index}, .cause = goal.cause};
    const auto carry_out = [&](const Outcome& outcome) {
        change.record = record_of(view, change.partition, partition, outcome);
        change.leader = outcome.target.leader;
        change.elects = change.leader != kNoBroker && change.leader != partition.leader;
        return change;
    };
    const Outcome wanted = outcome_of(view, topic, partition, goal);
    if (!is_planned_move(view, partition, wanted)) return carry_out(wanted);

    change.cause = cause_of_move(view, partition, wanted);
    const HandoverProgress progress = handover_progress(view, partition.leader, goal);
    if (!progress.takes_part || view.faults.planted("elect-before-handover") ||
        keeps_records(partition, wanted, progress.successors))
        return carry_out(wanted);
    if (progress.accepts_any) {
        const Outcome other = outcome_of(view, topic, partition, goal, &progress.successors);
        // A successor that clients may not find is only better than a loss of records.
        const bool is_too_early = metadata::has_new_address(view.image, other.target.leader) &&
                                  !metadata::has_new_address(view.image, wanted.target.leader) &&
                                  (!is_mandatory(change.cause) ||
                                   progress.time_announced < handover_timeout(change.cause));
        if (other.target.leader != partition.leader && !is_too_early &&
            holds(progress.successors, other.target.leader))
            return carry_out(other);
    }
    // The topic's owner has accepted what an unclean election loses.
    const bool goes_on =
        is_mandatory(change.cause) || wanted.target.recovery_state > goal.leader_recovery_state;
    change.is_forced = goes_on && progress.time_announced >=
                                      timeout_of_move(view, partition, wanted, change.cause);
    if (change.is_forced) return carry_out(wanted);

    change.leader = wanted.target.leader;
    change.awaited = partition.leader;
    if (!holds(goal.replicas, partition.leader)) return change;
    ElectionView meanwhile = view;
    meanwhile.staying = partition.leader;
    change.record = record_of(view, change.partition, partition,
                              outcome_of(meanwhile, topic, partition, std::move(goal)));
    return change;
}

PartitionChange elect(const ElectionView& view,
                      const metadata::Topic& topic,
                      PartitionIndex index,
                      const metadata::Partition& partition,
                      Cause cause) {
    return change_partition(view, topic, index, partition,
                            usual_goal(view, topic, partition, cause));
}

namespace {

bool leaves(const ElectionView& view, const metadata::Partition& partition) {
    if (view.leaving == kNoBroker || !partition.has_replica(view.leaving)) return false;
    if (!view.lost_directories.empty() &&
        std::ranges::find(view.lost_directories, partition.directory_of(view.leaving)) ==
            view.lost_directories.end()) {
        return false;
    }
    return partition.in_isr(view.leaving) ||
           (view.unclean && holds(partition.eligible, view.leaving));
}

/// Nobody leads, or somebody is in the ISR who is away: `coming` may change that.
bool waits(const ElectionView& view, const metadata::Partition& partition) {
    if (view.coming == kNoBroker || !partition.has_replica(view.coming)) return false;
    if (partition.leader == kNoBroker) return true;
    const auto is_sure = [&](BrokerId one) { return vouches(view, partition, one); };
    return partition.in_isr(view.coming) && !std::ranges::all_of(partition.isr, is_sure);
}

}  // namespace

void append_elections(const ElectionView& view, Cause cause, Changes& changes) {
    for (const auto& [id, topic] : view.image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (!leaves(view, *partition) && !waits(view, *partition)) continue;
            changes.add(elect(view, *topic, index, *partition, cause));
        }
    }
}

bool allows_unclean_elections(const ElectionView& view, const metadata::Topic& topic) {
    const auto& overrides = view.image.config(metadata::ResourceType::topic, topic.name);
    const auto own = topic_override(overrides, topic_setting::kUncleanLeaderElectionEnable);
    return own ? *own == "true" : view.unclean_elections;
}

bool leads_any(const metadata::MetadataImage& image, BrokerId broker) {
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition->leader == broker) return true;
        }
    }
    return false;
}

}  // namespace ottla::controller

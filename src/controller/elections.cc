// SPDX-License-Identifier: Apache-2.0
#include "controller/elections.h"

#include <algorithm>
#include <charconv>

#include "base/settings/topic.h"
#include "controller/placement.h"
#include "controller/slow_disks.h"
#include "metadata/delta.h"
#include "metadata/min_isr.h"
#include "ottla/check.h"
#include "ottla/settings.h"

namespace ottla::controller {

PartitionGoal::PartitionGoal(const metadata::Partition& now)
    : replicas(now.replicas),
      removing(now.removing_replicas),
      adding(now.adding_replicas),
      isr(now.isr),
      leader_recovery_state(now.leader_recovery_state) {}

bool ElectionView::is_there(BrokerId broker) const {
    if ((broker == leaving && lost_directories.empty()) || broker == kNoBroker) return false;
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

void choose_leader(const ElectionView& view,
                   const metadata::Partition& before,
                   const PartitionGoal& goal,
                   Target& target) {
    const auto& pool = target.isr.empty() ? target.eligible : target.isr;
    const auto may_lead = [&](BrokerId one) { return view.may_lead(before, one); };
    const auto electable = [&](BrokerId one) {
        return may_lead(one) && (holds(pool, one) || view.faults.planted("elect-outside-isr"));
    };
    const auto first = [&goal](const auto& may) {
        const auto found = std::ranges::find_if(goal.replicas, may);
        return found == goal.replicas.end() ? kNoBroker : *found;
    };
    const bool prefers = goal.election == Election::preferred && electable(goal.replicas.front());
    // Nobody knows whether that one is still there, and somebody came back who may lead.
    const bool came_back = electable(view.coming) && !is_active(view.image, view.coming);
    const bool doubtful = came_back && !view.is_heard(target.leader);
    if (prefers || doubtful || !electable(target.leader)) {
        target.leader =
            prefers ? goal.replicas.front()
                    : first([&](BrokerId one) { return electable(one) && view.is_heard(one); });
        if (target.leader == kNoBroker) target.leader = first(electable);
    }
    if (target.leader != kNoBroker && view.is_slow(before, target.leader)) {
        const auto is_faster = [&](BrokerId one) {
            return electable(one) && view.is_heard(one) && !view.is_slow(before, one);
        };
        // A preferred election on a slow disk leaves the leader as it is.
        const bool stays = std::ranges::count(goal.replicas, before.leader) > 0 && is_faster(before.leader);
        const BrokerId faster = stays ? before.leader : first(is_faster);
        if (faster != kNoBroker) target.leader = faster;
    }
    const bool last_resort = view.image.keeps_eligible_replicas() && pool.empty() &&
                             before.last_known_eligible.size() == 1 &&
                             may_lead(before.last_known_eligible.front());
    if (target.leader == kNoBroker && last_resort) {
        target.leader = before.last_known_eligible.front();
        target.recovery_state = 1;
    }
    if (target.leader == kNoBroker && goal.election == Election::unclean) {
        target.leader = first(may_lead);
        if (target.leader == kNoBroker) return;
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

}  // namespace

std::optional<protocol::PartitionChangeRecord> change_partition(
    const ElectionView& view,
    const metadata::Topic& topic,
    PartitionIndex index,
    const metadata::Partition& partition,
    PartitionGoal goal) {
    const bool elr = view.image.keeps_eligible_replicas();
    drop_absent(view, topic, partition, goal.isr);
    const int32_t min_isr = configured_min_isr(view, topic);
    const auto needed = static_cast<size_t>(metadata::effective_min_isr(partition, min_isr));
    finish_reassignment(static_cast<size_t>(min_isr), goal);
    Target target{partition.leader, goal.isr, partition.eligible, partition.last_known_eligible,
                  goal.leader_recovery_state};
    if (elr) update_eligible(view, partition, needed, target);
    std::erase_if(target.eligible, [&goal](BrokerId one) { return !holds(goal.replicas, one); });
    choose_leader(view, partition, goal, target);
    // A leader that is enough by itself commits without the other eligible ones.
    if (target.isr.size() >= needed) target.eligible.clear();
    if (elr) update_last_known(partition, target);
    if (!view.faults.planted("elect-outside-isr")) check_target(view, partition, goal, target);

    protocol::PartitionChangeRecord record;
    record.partition_id = index.value();
    record.topic_id = topic.id;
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
    set_replicas(view, partition, goal, record);
    if (record == unchanged) return std::nullopt;
    return record;
}

std::optional<protocol::PartitionChangeRecord> elect(const ElectionView& view,
                                                     const metadata::Topic& topic,
                                                     PartitionIndex index,
                                                     const metadata::Partition& partition) {
    PartitionGoal goal(partition);
    if (allows_unclean_elections(view, topic)) goal.election = Election::unclean;
    return change_partition(view, topic, index, partition, std::move(goal));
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

void append_elections(const ElectionView& view, std::vector<protocol::MetadataRecord>& records) {
    for (const auto& [id, topic] : view.image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (!leaves(view, *partition) && !waits(view, *partition)) continue;
            if (auto change = elect(view, *topic, index, *partition)) {
                records.emplace_back(*std::move(change));
            }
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

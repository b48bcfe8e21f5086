// SPDX-License-Identifier: Apache-2.0
#include "controller/isr_changes.h"

#include <algorithm>

#include "controller/placement.h"
#include "metadata/delta.h"
#include "ottla/check.h"

namespace ottla::controller {
namespace {

using metadata::kLeaderUnchanged;
using metadata::Partition;
using protocol::AlterPartitionRequest;
using protocol::AlterPartitionResponse;
using Wanted = AlterPartitionRequest::PartitionData;
using Told = AlterPartitionResponse::PartitionData;

constexpr int8_t kRecovering = 1;
constexpr int64_t kAnyEpoch = -1;
constexpr int16_t kNamesBrokerEpochs = 3;

std::vector<AlterPartitionRequest::BrokerState> proposed_isr(const Wanted& wanted,
                                                             int16_t version) {
    if (version >= kNamesBrokerEpochs) return wanted.new_isr_with_epochs;
    std::vector<AlterPartitionRequest::BrokerState> states;
    for (const int32_t broker : wanted.new_isr) states.push_back({broker, kAnyEpoch});
    return states;
}

/// The order is Kafka's: a leader whose metadata is old hears that first.
ErrorCode check_epochs(BrokerId leader, const Partition& now, const Wanted& wanted) {
    if (wanted.leader_epoch > now.leader_epoch.value() ||
        wanted.partition_epoch > now.partition_epoch) {
        return ErrorCode::not_controller;
    }
    if (wanted.leader_epoch < now.leader_epoch.value()) return ErrorCode::fenced_leader_epoch;
    if (leader != now.leader) return ErrorCode::invalid_request;
    if (wanted.partition_epoch < now.partition_epoch) return ErrorCode::invalid_update_version;
    return ErrorCode::none;
}

bool is_eligible(const ElectionView& view,
                 const Partition& now,
                 const AlterPartitionRequest::BrokerState& state) {
    const metadata::Broker* const broker = view.image.broker(BrokerId{state.broker_id});
    if (broker == nullptr) return false;
    if (state.broker_epoch != kAnyEpoch && state.broker_epoch != broker->epoch.value()) {
        return false;
    }
    // A replica on a failed disk, or under repair, lacks records that its leader may still count on.
    const bool is_online = serves(*broker, now.directory_of(broker->id));
    return (is_online && is_active(view.image, broker->id)) || now.in_isr(broker->id);
}

ErrorCode check_isr(const ElectionView& view,
                    const Partition& now,
                    const Wanted& wanted,
                    std::span<const AlterPartitionRequest::BrokerState> isr) {
    std::vector<BrokerId> members;
    for (const auto& state : isr) {
        const BrokerId member{state.broker_id};
        const bool twice = std::ranges::find(members, member) != members.end();
        if (twice || !now.has_replica(member)) return ErrorCode::invalid_request;
        members.push_back(member);
    }
    if (std::ranges::find(members, now.leader) == members.end()) return ErrorCode::invalid_request;
    const bool recovers = wanted.leader_recovery_state == kRecovering;
    const bool known_state = wanted.leader_recovery_state == 0 || recovers;
    if (!known_state || (recovers && (isr.size() > 1 || now.leader_recovery_state == 0))) {
        return ErrorCode::invalid_request;
    }
    const bool eligible =
        std::ranges::all_of(isr, [&](const auto& state) { return is_eligible(view, now, state); });
    // The leader counts the members that stay before it drops a slow one, and may not know that one of them is stopping.
    const bool drops_slow = std::ranges::any_of(now.isr, [&](BrokerId one) {
        return view.is_slow(now, one) && std::ranges::count(members, one) == 0;
    });
    const auto stays = [&](BrokerId one) {
        return is_active(view.image, one) && view.may_lead(now, one);
    };
    const bool is_stale = drops_slow && !std::ranges::all_of(members, stays);
    return eligible && !is_stale ? ErrorCode::none : ErrorCode::ineligible_replica;
}

/// The partition as the leader will know it, behind `change`.
void describe(const Partition& now,
              const std::optional<protocol::PartitionChangeRecord>& change,
              Told& told) {
    told.leader_id = now.leader.value();
    told.leader_epoch = now.leader_epoch.value();
    told.partition_epoch = now.partition_epoch;
    told.leader_recovery_state = now.leader_recovery_state;
    for (const BrokerId member : now.isr) told.isr.push_back(member.value());
    if (!change) return;
    ++told.partition_epoch;
    if (change->leader != kLeaderUnchanged) ++told.leader_epoch;
    if (change->isr) told.isr = *change->isr;
    if (change->leader_recovery_state >= 0) {
        told.leader_recovery_state = change->leader_recovery_state;
    }
}

Told alter_one(const ElectionView& view,
               const metadata::Topic& topic,
               const Wanted& wanted,
               int16_t version,
               Changes& changes) {
    Told told;
    told.partition_index = wanted.partition_index;
    const auto refuse = [&told](ErrorCode code) {
        told.error_code = wire_code(code);
        return told;
    };
    const PartitionIndex index{wanted.partition_index};
    const Partition* const now = topic.partition(index);
    if (now == nullptr) return refuse(ErrorCode::unknown_topic_or_partition);
    const auto isr = proposed_isr(wanted, version);
    ErrorCode code = check_epochs(view.coming, *now, wanted);
    if (code == ErrorCode::none) code = check_isr(view, *now, wanted, isr);
    if (code != ErrorCode::none) return refuse(code);

    CHECK(now->leader == view.coming && now->partition_epoch == wanted.partition_epoch,
          "only the leader changes the ISR, and only of the state that it knows");
    // A reassignment that this completes is the only reason to replace the leader that asks.
    PartitionGoal goal = usual_goal(view, topic, *now, Cause::reassignment);
    goal.isr.clear();
    for (const auto& state : isr) goal.isr.emplace_back(state.broker_id);
    goal.leader_recovery_state = wanted.leader_recovery_state;
    PartitionChange change = change_partition(view, topic, index, *now, std::move(goal));
    // A leader proposes the current ISR in order to make its earlier requests void (docs/adr/0104).
    if (!change.record && !view.faults.ignore_unchanged_isr) {
        change.record = {.partition_id = index.value(), .topic_id = topic.id};
    }
    if (change.elects) {
        told.error_code = wire_code(ErrorCode::new_leader_elected);
    } else {
        describe(*now, change.record, told);
    }
    changes.add(std::move(change));
    return told;
}

}  // namespace

Decision<AlterPartitionResponse> alter_partition(const ElectionView& view,
                                                 const AlterPartitionRequest& request,
                                                 int16_t version) {
    Decision<AlterPartitionResponse> decision;
    decision.atomic = false;
    for (const auto& topic : request.topics) {
        auto& of_topic = decision.response.topics.emplace_back();
        of_topic.topic_id = topic.topic_id;
        const metadata::TopicPtr known = view.image.topic(topic.topic_id);
        for (const Wanted& wanted : topic.partitions) {
            if (known != nullptr) {
                of_topic.partitions.push_back(alter_one(view, *known, wanted, version, decision));
                continue;
            }
            Told& told = of_topic.partitions.emplace_back();
            told.partition_index = wanted.partition_index;
            told.error_code = wire_code(ErrorCode::unknown_topic_id);
        }
    }
    return decision;
}

}  // namespace ottla::controller

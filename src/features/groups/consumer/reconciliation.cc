// SPDX-License-Identifier: Apache-2.0
#include "features/groups/consumer/reconciliation.h"

namespace ottla::coordinator {

namespace {

using MemberState = ConsumerMember::State;

/// Who does not say what it reads may read anything.
bool reads_any(const std::optional<Assignment>& reads, const Ownership& of) {
    if (!reads) return true;
    for (const auto& [topic, partitions] : *reads) {
        const auto given_up = of.find(topic);
        if (given_up == of.end()) continue;
        for (const int32_t partition : partitions) {
            if (given_up->second.contains(partition)) return true;
        }
    }
    return false;
}

void move_to_epoch(ConsumerMember& member, int32_t epoch) {
    member.previous_epoch = member.epoch;
    member.epoch = epoch;
}

void add_owned(Ownership& to, const Uuid& topic, int32_t partition, int32_t epoch) {
    to[topic].insert_or_assign(partition, epoch);
}

/// Only the topics that it unsubscribed from go: cheaper than the whole way, and no new target is needed.
ConsumerMember drop_unsubscribed(const ConsumerMember& member, const ReconciliationInput& input) {
    ConsumerMember next = member;
    next.assigned.clear();
    for (const auto& [topic, partitions] : member.assigned) {
        Ownership& to = input.subscribed.contains(topic) ? next.assigned : next.revoking;
        for (const auto& [partition, epoch] : partitions) add_owned(to, topic, partition, epoch);
    }
    if (next.assigned == member.assigned) return member;
    move_to_epoch(next, member.epoch);
    if (reads_any(input.reads, next.revoking)) {
        next.state = MemberState::unrevoked;
    } else {
        next.revoking = member.revoking;
    }
    return next;
}

struct Parts {
    Ownership kept;
    Ownership given_up;
    Ownership gained;
    bool some_unreleased = false;
};

Parts compare(const ConsumerMember& member, const ReconciliationInput& input) {
    Parts parts;
    const auto should_read = [&input](const Uuid& topic, int32_t partition) {
        const auto found = input.target.partitions.find(topic);
        return found != input.target.partitions.end() && input.subscribed.contains(topic) &&
               found->second.contains(partition);
    };
    for (const auto& [topic, partitions] : member.assigned) {
        for (const auto& [partition, epoch] : partitions) {
            Ownership& to = should_read(topic, partition) ? parts.kept : parts.given_up;
            add_owned(to, topic, partition, epoch);
        }
    }
    for (const auto& [topic, partitions] : input.target.partitions) {
        if (!input.subscribed.contains(topic)) continue;
        const auto assigned = member.assigned.find(topic);
        const auto revoking = member.revoking.find(topic);
        for (const int32_t partition : partitions) {
            if (assigned != member.assigned.end() && assigned->second.contains(partition)) continue;
            // What it was giving up itself is free for it.
            const bool was_its =
                revoking != member.revoking.end() && revoking->second.contains(partition);
            if (!was_its && input.group.owner_of(topic, partition) != nullptr) {
                parts.some_unreleased = true;
            } else {
                add_owned(parts.gained, topic, partition, input.target.epoch);
            }
        }
    }
    return parts;
}

ConsumerMember step_towards_target(const ConsumerMember& member, const ReconciliationInput& input) {
    Parts parts = compare(member, input);
    ConsumerMember next = member;
    next.assigned = std::move(parts.kept);
    if (!parts.given_up.empty() && reads_any(input.reads, parts.given_up)) {
        next.state = MemberState::unrevoked;
        next.revoking = std::move(parts.given_up);
        move_to_epoch(next, member.epoch);
        return next;
    }
    for (const auto& [topic, partitions] : parts.gained) {
        for (const auto& [partition, epoch] : partitions) {
            add_owned(next.assigned, topic, partition, epoch);
        }
    }
    next.revoking.clear();
    next.state = parts.some_unreleased ? MemberState::unreleased : MemberState::stable;
    move_to_epoch(next, input.target.epoch);
    return next;
}

}  // namespace

Result<ConsumerMember> reconcile(const ConsumerMember& member, const ReconciliationInput& input) {
    switch (member.state) {
        case MemberState::stable:
            if (member.epoch != input.target.epoch) return step_towards_target(member, input);
            return input.subscription_changed ? drop_unsubscribed(member, input) : member;
        case MemberState::unrevoked:
            if (!reads_any(input.reads, member.revoking)) return step_towards_target(member, input);
            return input.subscription_changed ? drop_unsubscribed(member, input) : member;
        case MemberState::unreleased: return step_towards_target(member, input);
        case MemberState::unknown: break;
    }
    if (!input.reads || !input.reads->empty()) {
        return fail(ErrorCode::fenced_member_epoch,
                    "The member is in a state that this version does not know. It must abandon all "
                    "its partitions and rejoin.");
    }
    return step_towards_target(member, input);
}

}  // namespace ottla::coordinator

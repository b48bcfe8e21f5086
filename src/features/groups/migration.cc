// SPDX-License-Identifier: Apache-2.0
#include "features/groups/migration.h"

#include <fmt/format.h>

#include <algorithm>

#include "features/groups/consumer/client_blobs.h"
#include "features/groups/consumer/consumer_records.h"
#include "features/groups/group_records.h"
#include "protocol/coordinator_record.h"

namespace ottla::coordinator {

namespace {

Result<ConsumerMember> to_consumer(const ClassicMember& classic,
                                   const ClassicGroup& group,
                                   const ClusterFacts& cluster) {
    // A group that has not agreed on a protocol yet is about to; each member's first says as much.
    const std::string protocol = group.protocol().value_or(classic.protocols.front().name);
    TRY(const Subscription subscription, read_subscription(classic.metadata_of(protocol)));
    TRY(const auto assignment, read_assignment(classic.assignment));
    if (assignment.user_data && assignment.user_data->size() > 0) {
        return fail(ErrorCode::unsupported_version,
                    "its assignor stores user data in assignments, which would be lost");
    }
    ConsumerMember member(classic.id);
    member.epoch = group.generation();
    member.previous_epoch = group.generation();
    member.told.instance_id = classic.instance_id;
    member.told.rack_id = subscription.value.rack_id;
    member.told.client_id = classic.client_id;
    member.told.client_host = classic.client_host;
    member.told.rebalance_timeout_ms = classic.rebalance_timeout_ms;
    member.told.subscribed_topic_names = subscription.value.topics;
    std::ranges::sort(member.told.subscribed_topic_names);
    auto& terms = member.told.classic_member_metadata.emplace();
    terms.session_timeout_ms = classic.session_timeout_ms;
    for (const ClassicProtocol& one : classic.protocols) {
        terms.supported_protocols.push_back({one.name, one.metadata});
    }
    for (const auto& [topic, partitions] : by_id(assignment.assigned_partitions, cluster)) {
        for (const int32_t partition : partitions) {
            member.assigned[topic].emplace(partition, group.generation());
        }
    }
    return member;
}

ClassicMember to_classic(const ConsumerMember& member) {
    const auto& terms = *member.told.classic_member_metadata;
    // A record may name a protocol twice: it keeps what the member said.
    return {.id = member.id,
            .instance_id = member.told.instance_id,
            .client_id = member.told.client_id,
            .client_host = member.told.client_host,
            .rebalance_timeout_ms = member.told.rebalance_timeout_ms,
            .session_timeout_ms = terms.session_timeout_ms,
            .protocols = distinct_protocols(terms.supported_protocols)};
}

}  // namespace

Result<std::vector<StateRecord>> upgraded(const ClassicGroup& group, ClusterFacts& cluster) {
    const std::string& id = group.id();
    std::vector<ConsumerMember> members;
    std::set<std::string> topics;
    for (const auto& [name, classic] : group.members()) {
        TRY(ConsumerMember member, to_consumer(classic, group, cluster));
        const std::vector<std::string>& names = member.told.subscribed_topic_names;
        topics.insert(names.begin(), names.end());
        members.push_back(std::move(member));
    }
    std::vector<StateRecord> records{group_tombstone(id)};
    for (const ConsumerMember& member : members) records.push_back(member_record(id, member));
    records.push_back(group_epoch_record(id, group.generation(), cluster.hash_of(topics)));
    for (const ConsumerMember& member : members) {
        records.push_back(target_record(id, member.id, partitions_of(member.assigned)));
    }
    // Nobody knows when it was assigned: the next assignment need not wait.
    records.push_back(target_epoch_record(id, group.generation(), WallTime{0}));
    for (const ConsumerMember& member : members) records.push_back(current_record(id, member));
    return records;
}

bool all_know_one_of(const ConsumerGroup& group, std::set<std::string_view> protocols) {
    for (const auto& [id, member] : group.members()) {
        if (!member.is_classic()) continue;
        std::set<std::string_view> shared;
        for (const auto& known : member.told.classic_member_metadata->supported_protocols) {
            if (protocols.contains(known.name)) shared.insert(known.name);
        }
        protocols = std::move(shared);
    }
    return !protocols.empty();
}

Result<std::vector<StateRecord>> downgraded(const ConsumerGroup& group,
                                            const ClusterFacts& cluster,
                                            WallTime now) {
    ClassicGroup classic(group.id(), now);
    for (const auto& [id, member] : group.members()) {
        if (member.told.instance_id && classic.member_of_instance(*member.told.instance_id))
            return fail(ErrorCode::fenced_instance_id, "two members have the same instance id");
        classic.add(to_classic(member), "consumer", std::nullopt);
    }
    // Joins see to it, but these members may have come from any log.
    std::set<std::string_view> names;
    for (const auto& one : classic.members().begin()->second.protocols) names.insert(one.name);
    if (!all_know_one_of(group, std::move(names))) {
        return fail(ErrorCode::inconsistent_group_protocol,
                    "its members have no protocol in common");
    }
    const std::string protocol = classic.select_protocol();
    protocol::GroupMetadataValue value = classic.to_record(nullptr);
    // The epoch that members were told. With the group's, which the last departure raised, their next heartbeat would
    // get ILLEGAL_GENERATION and they would lose their partitions without committing.
    value.generation = group.assignment_epoch();
    value.protocol = protocol;
    for (auto& member : value.members) {
        member.subscription = classic.find(member.member_id)->metadata_of(protocol);
        TRY(const Subscription subscription, read_subscription(member.subscription));
        member.assignment =
            write_assignment(subscription.version, group.target_of(member.member_id), cluster);
    }
    std::vector<StateRecord> records;
    add_group_tombstones(group, records);
    records.push_back(group_record(group.id(), value));
    return records;
}

}  // namespace ottla::coordinator

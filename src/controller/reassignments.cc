// SPDX-License-Identifier: Apache-2.0
#include "controller/reassignments.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "controller/placement.h"
#include "metadata/name_case.h"

namespace ottla::controller {
namespace {

using metadata::Partition;
using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;
using Reassignable = AlterPartitionReassignmentsRequest::ReassignablePartition;

/// Those of `brokers` that are not among `others`, in the order of their ids as Kafka lists them.
std::vector<BrokerId> without(std::vector<BrokerId> brokers, const std::vector<BrokerId>& others) {
    std::erase_if(brokers, [&others](BrokerId one) {
        return std::ranges::find(others, one) != others.end();
    });
    std::ranges::sort(brokers);
    return brokers;
}

bool is_moving(const Partition& partition) {
    return !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
}

std::vector<int32_t> broker_numbers(const std::vector<BrokerId>& brokers) {
    std::vector<int32_t> values;
    for (BrokerId broker : brokers) values.push_back(broker.value());
    return values;
}

Result<PartitionGoal> reassigned(const metadata::MetadataImage& image,
                                 const Partition& partition,
                                 const std::vector<int32_t>& brokers,
                                 bool may_change_factor) {
    TRY(const std::vector<BrokerId> replicas, check_replicas(image, brokers));
    const size_t factor = partition.replicas.size() - partition.removing_replicas.size();
    if (!may_change_factor && factor != replicas.size()) {
        return fail(ErrorCode::invalid_replication_factor,
                    fmt::format("The replication factor is changed from {} to {}", factor,
                                replicas.size()));
    }
    // Against those that were there before a reassignment that is still under way.
    const std::vector<BrokerId> original = without(partition.replicas, partition.adding_replicas);
    PartitionGoal goal(partition, Cause::reassignment);
    goal.removing = without(partition.replicas, replicas);
    // An abandoned target that cannot lead goes at once. If it stayed, it would count towards min ISR.
    std::erase_if(goal.removing, [&](BrokerId one) {
        return std::ranges::count(original, one) == 0 && !partition.in_isr(one) &&
               std::ranges::count(partition.eligible, one) == 0 &&
               std::ranges::count(partition.last_known_eligible, one) == 0;
    });
    goal.adding = without(replicas, original);
    goal.replicas = replicas;
    std::ranges::copy(goal.removing, std::back_inserter(goal.replicas));
    return goal;
}

Result<PartitionChange> reassign_one(const ElectionView& view,
                                     const std::string& name,
                                     const Reassignable& wanted,
                                     bool may_change_factor) {
    const metadata::TopicPtr topic = view.image.topic(name);
    if (topic == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("Unable to find a topic named {}.", name));
    }
    const PartitionIndex index{wanted.partition_index};
    const Partition* const partition = topic->partition(index);
    if (partition == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("Unable to find partition {}:{}.", name, wanted.partition_index));
    }
    TRY(PartitionGoal goal,
        wanted.replicas ? reassigned(view.image, *partition, *wanted.replicas, may_change_factor)
                        : cancellation_goal(view, *topic, index, *partition));
    TRY_STATUS(metadata::check_own_folders(view.image, {name, index},
                                           without(goal.replicas, partition->replicas)));
    return change_partition(view, *topic, index, *partition, std::move(goal));
}

/// A cancellation that waits for its leader's handover, and its place in the response.
struct AwaitedCancellation {
    size_t topic = 0;
    size_t partition = 0;
    std::vector<BrokerId> added;
};

void report_dropped_cancellations(const std::vector<AwaitedCancellation>& awaited,
                                  const metadata::MetadataImage& image,
                                  AlterPartitionReassignmentsResponse& response) {
    for (const AwaitedCancellation& one : awaited) {
        auto& topic = response.responses[one.topic];
        auto& result = topic.partitions[one.partition];
        const Partition* const now =
            image.partition(topic.name, PartitionIndex{result.partition_index});
        if (now == nullptr || without(one.added, now->replicas) == one.added) continue;
        result.error_code = wire_code(ErrorCode::request_timed_out);
        result.error_message =
            "The reassignment was not cancelled: a new replica leads the partition, and no "
            "original replica caught up with it in time.";
    }
}

}  // namespace

Result<PartitionGoal> cancellation_goal(const ElectionView& view,
                                        const metadata::Topic& topic,
                                        PartitionIndex index,
                                        const Partition& partition) {
    if (!is_moving(partition)) {
        return fail(ErrorCode::no_reassignment_in_progress,
                    fmt::format("No reassignment of partition {}-{} is in progress.", topic.name,
                                index.value()));
    }
    PartitionGoal goal(partition, Cause::cancellation);
    const auto is_new = [&partition](BrokerId one) {
        return std::ranges::find(partition.adding_replicas, one) != partition.adding_replicas.end();
    };
    std::erase_if(goal.replicas, is_new);
    std::erase_if(goal.isr, is_new);
    goal.removing.clear();
    goal.adding.clear();
    if (!goal.isr.empty()) return goal;
    const bool awaits_old_replica = partition.isr.empty() &&
                                    std::ranges::none_of(partition.eligible, is_new) &&
                                    std::ranges::none_of(partition.last_known_eligible, is_new);
    if (awaits_old_replica) return goal;
    const auto may_lead = [&](BrokerId one) { return view.may_lead(partition, one); };
    if (allows_unclean_elections(view, topic) && std::ranges::any_of(goal.replicas, may_lead)) {
        goal.election = Election::unclean;
        return goal;
    }
    return fail(ErrorCode::invalid_replica_assignment,
                "Cannot cancel the reassignment: only the replicas being added are in sync or "
                "eligible to lead, so reverting could lose acknowledged records. Wait until an "
                "original replica rejoins the ISR.");
}

Decision<AlterPartitionReassignmentsResponse> alter_partition_reassignments(
    const ElectionView& view, const AlterPartitionReassignmentsRequest& request) {
    Decision<AlterPartitionReassignmentsResponse> decision;
    decision.response.allow_replication_factor_change = request.allow_replication_factor_change;
    // Each change is decided on the image: two of one partition would not fit each other.
    std::set<std::pair<std::string_view, int32_t>> changed;
    std::vector<AwaitedCancellation> awaited;
    for (const auto& topic : request.topics) {
        auto& of_topic = decision.response.responses.emplace_back();
        of_topic.name = topic.name;
        for (const Reassignable& wanted : topic.partitions) {
            auto& told = of_topic.partitions.emplace_back();
            told.partition_index = wanted.partition_index;
            Result<PartitionChange> change =
                reassign_one(view, topic.name, wanted, request.allow_replication_factor_change);
            const bool changes = change && change->changes_anything();
            if (changes && !changed.emplace(topic.name, wanted.partition_index).second) {
                change = fail(ErrorCode::invalid_request,
                              "The partition appears more than once in the request.");
            }
            if (change && changes && decision.records.size() >= kMaxRecordsPerRequest) {
                change = fail(ErrorCode::policy_violation,
                              fmt::format("Cannot reassign more than {} partitions in a single "
                                          "request.",
                                          kMaxRecordsPerRequest));
            }
            if (!change) {
                told.error_code = wire_code(change.error().code);
                told.error_message = change.error().detail;
                continue;
            }
            if (!wanted.replicas && change->awaited != kNoBroker) {
                const Partition& now = *view.image.partition(topic.name, change->partition.second);
                awaited.push_back({decision.response.responses.size() - 1,
                                   of_topic.partitions.size() - 1,
                                   without(now.adding_replicas, {})});
            }
            decision.add(*std::move(change));
        }
    }
    decision.conclude = std::bind_front(report_dropped_cancellations, std::move(awaited));
    return decision;
}

Decision<ListPartitionReassignmentsResponse> list_partition_reassignments(
    const metadata::MetadataImage& image, const ListPartitionReassignmentsRequest& request) {
    Decision<ListPartitionReassignmentsResponse> decision;
    const auto list = [&decision](const metadata::Topic& topic, const auto& is_wanted) {
        ListPartitionReassignmentsResponse::OngoingTopicReassignment moving;
        moving.name = topic.name;
        for (const auto& [index, partition] : topic.partitions) {
            if (!is_moving(*partition) || !is_wanted(index.value())) continue;
            moving.partitions.push_back({index.value(), broker_numbers(partition->replicas),
                                         broker_numbers(partition->adding_replicas),
                                         broker_numbers(partition->removing_replicas)});
        }
        if (!moving.partitions.empty()) decision.response.topics.push_back(std::move(moving));
    };
    if (!request.topics) {
        for (const auto& [name, topic] : image.topics) list(*topic, [](int32_t) { return true; });
        return decision;
    }
    for (const auto& wanted : *request.topics) {
        const metadata::TopicPtr topic = image.topic(wanted.name);
        if (topic == nullptr) continue;
        const std::set<int32_t> indexes(wanted.partition_indexes.begin(),
                                        wanted.partition_indexes.end());
        list(*topic, [&indexes](int32_t index) { return indexes.contains(index); });
    }
    return decision;
}

}  // namespace ottla::controller

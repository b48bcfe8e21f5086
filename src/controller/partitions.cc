// SPDX-License-Identifier: Apache-2.0
#include "controller/partitions.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/printable.h"
#include "controller/placement.h"
#include "controller/refusal.h"
#include "metadata/delta.h"
#include "metadata/name_case.h"
#include "metadata/topic_guards.h"

namespace ottla::controller {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;
using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using MetadataRecords = std::vector<protocol::MetadataRecord>;

constexpr int8_t kPreferred = 0;
constexpr int8_t kUnclean = 1;

/// How many the topic gets, if that is a number of partitions that it can have.
Result<int32_t> additional_partitions(const metadata::Topic& topic,
                                      const CreatePartitionsRequest::CreatePartitionsTopic& wanted,
                                      size_t max_records) {
    const auto count = static_cast<int32_t>(topic.partitions.size());
    if (wanted.count == count) {
        return fail(ErrorCode::invalid_partitions,
                    fmt::format("Topic already has {} partition(s).", count));
    }
    if (wanted.count < count) {
        return fail(ErrorCode::invalid_partitions,
                    fmt::format("The topic {} currently has {} partition(s); {} would not be an "
                                "increase.",
                                topic.name, count, wanted.count));
    }
    const int32_t additional = wanted.count - count;
    if (wanted.assignments && wanted.assignments->size() != static_cast<size_t>(additional)) {
        return fail(ErrorCode::invalid_replica_assignment,
                    fmt::format("Attempted to add {} additional partition(s), but only {} "
                                "assignment(s) were specified.",
                                additional, wanted.assignments->size()));
    }
    if (static_cast<size_t>(additional) > max_records) {
        return fail(ErrorCode::policy_violation,
                    fmt::format("Cannot create more than {} partitions in a single request.",
                                kMaxRecordsPerRequest));
    }
    return additional;
}

Result<MetadataRecords> new_partitions(const metadata::MetadataImage& image,
                                       const CreatePartitionsRequest::CreatePartitionsTopic& wanted,
                                       size_t max_records) {
    TRY_STATUS(metadata::check_more_partitions(image, wanted.name));
    const metadata::TopicPtr topic = image.topic(wanted.name);
    if (topic == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("Topic {} does not exist.", in_quotes(wanted.name)));
    }
    if (topic->partitions.size() == 0) {
        return fail(ErrorCode::unknown_server_error,
                    fmt::format("Topic {} has no partition to take the replication factor from.",
                                in_quotes(wanted.name)));
    }
    TRY(const int32_t additional, additional_partitions(*topic, wanted, max_records));
    const auto first = static_cast<int32_t>(topic->partitions.size());
    const size_t replicas = topic->partitions.begin()->second->replicas.size();
    std::vector<NewPartition> placed;
    if (wanted.assignments) {
        for (const auto& assignment : *wanted.assignments) {
            const int32_t index = first + static_cast<int32_t>(placed.size());
            TRY(NewPartition one,
                assigned_partition(image, index, assignment.broker_ids, replicas));
            placed.push_back(std::move(one));
        }
    } else {
        // Leaders go on taking turns where the partitions before left off.
        const uint64_t turn = spread_of(topic->id) + static_cast<uint64_t>(first);
        TRY(placed, place_replicas(image, additional, static_cast<int16_t>(replicas), turn));
    }
    MetadataRecords records;
    int32_t index = first;
    for (const NewPartition& one : placed) {
        protocol::PartitionRecord record = new_partition(image, topic->id, index++, one);
        TRY_STATUS(metadata::check_own_folders(image, topic->name, record));
        records.emplace_back(std::move(record));
    }
    return records;
}

}  // namespace

Decision<CreatePartitionsResponse> create_partitions(const metadata::MetadataImage& image,
                                                     const CreatePartitionsRequest& request) {
    std::map<std::string, size_t> times;
    for (const auto& topic : request.topics) ++times[topic.name];
    Decision<CreatePartitionsResponse> decision;
    for (const auto& topic : request.topics) {
        const size_t count = std::exchange(times[topic.name], 0);
        if (count == 0) continue;  // Answered once.
        Result<MetadataRecords> made = fail(ErrorCode::invalid_request, "Duplicate topic name.");
        const size_t max_records = kMaxRecordsPerRequest - decision.records.size();
        if (count == 1) made = new_partitions(image, topic, max_records);
        auto& result = decision.response.results.emplace_back();
        result.name = topic.name;
        if (made) {
            std::ranges::move(*made, std::back_inserter(decision.records));
        } else {
            result.error_code = wire_code(made.error().code);
            result.error_message = made.error().detail;
        }
    }
    if (request.validate_only) decision.records.clear();
    return decision;
}

// Leaders.

namespace {

Status elect_one(const ElectionView& view,
                 Election election,
                 const std::string& name,
                 int32_t index,
                 Changes& changes) {
    const metadata::TopicPtr topic = view.image.topic(name);
    if (topic == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("No such topic as {}", name));
    }
    const metadata::Partition* const partition = topic->partition(PartitionIndex{index});
    if (partition == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("No such partition as {}-{}", name, index));
    }
    const bool prefers = election == Election::preferred;
    const bool is_fine =
        prefers ? partition->leader == partition->replicas.front() : partition->leader != kNoBroker;
    if (is_fine) {
        return fail(ErrorCode::election_not_needed,
                    "Leader election is not needed for this partition.");
    }
    if (!prefers)
        TRY_STATUS(metadata::check_unprotected(view.image, name, "get an unclean leader"));
    PartitionGoal goal(*partition, Cause::requested);
    goal.election = election;
    PartitionChange change =
        change_partition(view, *topic, PartitionIndex{index}, *partition, std::move(goal));
    if (prefers ? change.leader != partition->replicas.front() : change.leader == kNoBroker) {
        return prefers ? fail(ErrorCode::preferred_leader_not_available,
                              "The preferred leader is fenced, shutting down, on a slow disk, at a "
                              "new address or not in the ISR.")
                       : fail(ErrorCode::eligible_leaders_not_available,
                              "No replica of the partition is on a live broker.");
    }
    if (changes.records.size() + changes.handovers.size() >= kMaxRecordsPerRequest) {
        return fail(ErrorCode::policy_violation,
                    fmt::format("Cannot elect more than {} leaders in a single request.",
                                kMaxRecordsPerRequest));
    }
    changes.add(std::move(change));
    return {};
}

/// A preferred election has succeeded only if its handover has.
void report_dropped_handovers(const metadata::MetadataImage& image,
                              ElectLeadersResponse& response) {
    for (auto& topic : response.replica_election_results) {
        for (auto& result : topic.partition_result) {
            const metadata::Partition* const partition =
                image.partition(topic.topic, PartitionIndex{result.partition_id});
            if (result.error_code != 0 || partition == nullptr ||
                partition->leader == partition->replicas.front())
                continue;
            result.error_code = wire_code(ErrorCode::preferred_leader_not_available);
            result.error_message =
                "The preferred leader did not catch up with the current leader in time.";
        }
    }
}

ElectLeadersResponse::PartitionResult result_of(int32_t index, const Status& elected) {
    ElectLeadersResponse::PartitionResult result;
    result.partition_id = index;
    if (!elected) {
        result.error_code = wire_code(elected.error().code);
        result.error_message = elected.error().detail;
    }
    return result;
}

void elect_everywhere(const ElectionView& view,
                      Election election,
                      Decision<ElectLeadersResponse>& decision) {
    for (const auto& [name, topic] : view.image.topics) {
        ElectLeadersResponse::ReplicaElectionResult of_topic;
        of_topic.topic = name;
        for (const auto& [index, partition] : topic->partitions) {
            const Status elected = elect_one(view, election, name, index.value(), decision);
            if (!elected && elected.error().code == ErrorCode::election_not_needed) continue;
            of_topic.partition_result.push_back(result_of(index.value(), elected));
        }
        decision.response.replica_election_results.push_back(std::move(of_topic));
    }
}

}  // namespace

Decision<ElectLeadersResponse> elect_leaders(const ElectionView& view,
                                             const ElectLeadersRequest& request) {
    Decision<ElectLeadersResponse> decision;
    if (request.election_type != kPreferred && request.election_type != kUnclean) {
        decision.response = refuse(request, {ErrorCode::invalid_request,
                                             "The election type must be 0 (preferred) or 1 "
                                             "(unclean)."});
        return decision;
    }
    const auto election =
        request.election_type == kPreferred ? Election::preferred : Election::unclean;
    if (election == Election::preferred) decision.conclude = report_dropped_handovers;
    if (!request.topic_partitions) {
        elect_everywhere(view, election, decision);
        return decision;
    }
    for (const auto& topic : *request.topic_partitions) {
        auto& of_topic = decision.response.replica_election_results.emplace_back();
        of_topic.topic = topic.topic;
        for (const int32_t index : topic.partitions) {
            const Status elected = elect_one(view, election, topic.topic, index, decision);
            of_topic.partition_result.push_back(result_of(index, elected));
        }
    }
    return decision;
}

}  // namespace ottla::controller

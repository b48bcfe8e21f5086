// SPDX-License-Identifier: Apache-2.0
#include "client/administration.h"

#include <fmt/format.h>

#include "protocol/add_raft_voter.h"
#include "protocol/elect_leaders.h"
#include "protocol/remove_raft_voter.h"
#include "protocol/unregister_broker.h"
#include "protocol/unregister_controller.h"

namespace ottla::client {

namespace {

constexpr std::string_view kMetadataTopic = "__cluster_metadata";

Status refused(std::string_view what, int16_t wire, const std::optional<std::string>& why) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    const bool has_words = why && !why->empty();
    return fail(code, fmt::format("{}: {}", what, has_words ? *why : std::string(name_of(code))));
}

int32_t milliseconds_until(Client& client, Instant deadline) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - client.runtime().now());
    return static_cast<int32_t>(std::clamp<int64_t>(left.count(), 0, INT32_MAX));
}

/// The entry of `topic` at the end of a request's list, or a new one there.
template <class Topics, class Name>
auto& entry_of(Topics& topics, Name name, const std::string& topic) {
    if (topics.empty() || topics.back().*name != topic) topics.emplace_back().*name = topic;
    return topics.back();
}

}  // namespace

Task<Result<DescribeClusterResponse>> Administration::cluster(Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    CO_TRY(auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(refused("cannot describe the cluster", answer.error_code, answer.error_message));
    co_return answer;
}

Task<Result<Quorum>> Administration::quorum(Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    co_return co_await describe_quorum(*connection, deadline);
}

Task<Result<Quorum>> describe_quorum(Connection& connection, Instant deadline) {
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({std::string(kMetadataTopic), {{0}}});
    CO_TRY(auto answer, co_await connection.call(std::move(request), deadline));
    CO_TRY_STATUS(
        refused("cannot describe the metadata quorum", answer.error_code, answer.error_message));
    if (answer.topics.empty() || answer.topics[0].partitions.empty()) {
        co_return fail(ErrorCode::malformed,
                       "the DescribeQuorum response does not contain the metadata partition");
    }
    Quorum quorum{std::move(answer.topics[0].partitions[0]), std::move(answer.nodes)};
    CO_TRY_STATUS(refused("cannot describe the metadata quorum", quorum.state.error_code,
                          quorum.state.error_message));
    co_return quorum;
}

Task<Status> Administration::add_voter(Voter voter,
                                       std::string listener,
                                       Endpoint at,
                                       Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::AddRaftVoterRequest request;
    request.timeout_ms = milliseconds_until(client_, deadline);
    request.voter_id = voter.id;
    request.voter_directory_id = voter.directory;
    request.listeners.push_back({std::move(listener), std::move(at.host), at.port});
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    co_return refused(fmt::format("controller {}", voter.id), answer.error_code,
                      answer.error_message);
}

Task<Status> Administration::remove_voter(Voter voter, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::RemoveRaftVoterRequest request;
    request.voter_id = voter.id;
    request.voter_directory_id = voter.directory;
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    co_return refused(fmt::format("controller {}", voter.id), answer.error_code,
                      answer.error_message);
}

Task<Status> Administration::unregister_broker(int32_t id, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    CO_TRY(const auto answer,
           co_await connection->call(protocol::UnregisterBrokerRequest{id}, deadline));
    co_return refused(fmt::format("broker {}", id), answer.error_code, answer.error_message);
}

Task<Status> Administration::unregister_controller(int32_t id, Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    CO_TRY(const auto response,
           co_await connection->call(protocol::UnregisterControllerRequest{id}, deadline));
    co_return refused(fmt::format("controller {}", id), response.error_code,
                      response.error_message);
}

Task<Status> Administration::reassign(std::vector<PartitionReplicas> wanted, Instant deadline) {
    using Request = protocol::AlterPartitionReassignmentsRequest;
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    Request request;
    request.timeout_ms = milliseconds_until(client_, deadline);
    for (PartitionReplicas& one : wanted) {
        auto& topic = entry_of(request.topics, &Request::ReassignableTopic::name, one.topic);
        topic.partitions.push_back({one.partition, std::move(one.replicas)});
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(refused("reassignment", answer.error_code, answer.error_message));
    for (const auto& topic : answer.responses) {
        for (const auto& partition : topic.partitions) {
            CO_TRY_STATUS(refused(fmt::format("{}-{}", topic.name, partition.partition_index),
                                  partition.error_code, partition.error_message));
        }
    }
    co_return Status();
}

Task<Result<std::vector<PartitionReplicas>>> Administration::reassignments(Instant deadline) {
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    protocol::ListPartitionReassignmentsRequest request;
    request.timeout_ms = milliseconds_until(client_, deadline);
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(refused("reassignments", answer.error_code, answer.error_message));
    std::vector<PartitionReplicas> under_way;
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            under_way.push_back({topic.name, partition.partition_index, partition.replicas});
        }
    }
    co_return under_way;
}

Task<Result<std::vector<Election>>> Administration::elect(ElectionType type,
                                                          std::vector<PartitionReplicas> partitions,
                                                          Instant deadline) {
    using Request = protocol::ElectLeadersRequest;
    CO_TRY(Connection * connection, co_await client_.any(deadline));
    Request request;
    request.election_type = static_cast<int8_t>(type);
    request.timeout_ms = milliseconds_until(client_, deadline);
    auto& topics = request.topic_partitions.emplace();
    for (const PartitionReplicas& one : partitions) {
        entry_of(topics, &Request::TopicPartitions::topic, one.topic)
            .partitions.push_back(one.partition);
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(refused("election", answer.error_code, std::nullopt));
    std::vector<Election> elections;
    for (const auto& topic : answer.replica_election_results) {
        for (const auto& partition : topic.partition_result) {
            const auto code = static_cast<ErrorCode>(partition.error_code);
            if (code == ErrorCode::election_not_needed) continue;
            elections.push_back(
                {topic.topic, partition.partition_id, code, partition.error_message.value_or("")});
        }
    }
    co_return elections;
}

}  // namespace ottla::client

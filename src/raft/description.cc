// SPDX-License-Identifier: Apache-2.0
#include "raft/description.h"

namespace ottla::raft {
namespace {

using protocol::DescribeQuorumRequest;
using protocol::DescribeQuorumResponse;

constexpr std::string_view kTopic = "__cluster_metadata";
/// An observer that was silent for longer is none any more.
constexpr Duration kObserverSession = std::chrono::minutes(5);

bool asks_for_the_quorum(const DescribeQuorumRequest& request) {
    return request.topics.size() == 1 && request.topics.front().topic_name == kTopic &&
           request.topics.front().partitions.size() == 1 &&
           request.topics.front().partitions.front().partition_index == 0;
}

DescribeQuorumResponse refuse(const DescribeQuorumRequest& request,
                              ErrorCode code,
                              const std::string& why) {
    DescribeQuorumResponse response;
    for (const auto& topic : request.topics) {
        auto& of_topic = response.topics.emplace_back();
        of_topic.topic_name = topic.topic_name;
        for (const auto& partition : topic.partitions) {
            auto& told = of_topic.partitions.emplace_back();
            told.partition_index = partition.partition_index;
            told.error_code = wire_code(code);
            told.error_message = why;
        }
    }
    return response;
}

/// Moments of this process as the clock on the wall had them.
protocol::describe_quorum_response::ReplicaState state_of(const Follower& follower,
                                                          Instant now,
                                                          WallTime wall) {
    const auto then = [&](Instant when) {
        const Duration ago = now - when;
        return wall.value() - std::chrono::duration_cast<std::chrono::milliseconds>(ago).count();
    };
    protocol::describe_quorum_response::ReplicaState state;
    state.replica_id = follower.key.id.value();
    state.replica_directory_id = follower.key.directory;
    state.log_end_offset = follower.end.value();
    state.last_fetch_timestamp = then(follower.last_fetch);
    if (follower.was_caught_up) state.last_caught_up_timestamp = then(follower.last_caught_up);
    return state;
}

DescribeQuorumResponse::Node node_of(const Voter& voter) {
    DescribeQuorumResponse::Node node;
    node.node_id = voter.key.id.value();
    for (const VoterEndpoint& endpoint : voter.endpoints) {
        node.listeners.push_back({endpoint.listener, endpoint.host, endpoint.port});
    }
    return node;
}

}  // namespace

DescribeQuorumResponse describe_quorum(const Raft& raft,
                                       const DescribeQuorumRequest& request,
                                       WallTime now,
                                       Duration idle) {
    if (!asks_for_the_quorum(request)) {
        return refuse(request, ErrorCode::unknown_topic_or_partition,
                      "The only partition with a quorum is __cluster_metadata-0.");
    }
    if (!raft.is_leader()) {
        return refuse(request, ErrorCode::not_leader_or_follower,
                      "This node is not the leader of the metadata quorum.");
    }
    DescribeQuorumResponse response;
    auto& of_topic = response.topics.emplace_back();
    of_topic.topic_name = kTopic;
    auto& quorum = of_topic.partitions.emplace_back();
    quorum.leader_id = raft.leader().value();
    quorum.leader_epoch = raft.epoch().value();
    quorum.high_watermark = raft.high_watermark().value();
    const VoterSet& voters = raft.voters();
    for (const Voter& voter : voters.voters) {
        auto& state = quorum.current_voters.emplace_back();
        state.replica_id = voter.key.id.value();
        state.replica_directory_id = voter.key.directory;
        state.log_end_offset = kNoOffset.value();
        if (voter.key.id == raft.leader()) {
            state.replica_directory_id = raft.self().directory;
            state.log_end_offset = raft.log_end().value();
            state.last_fetch_timestamp = now.value();
            state.last_caught_up_timestamp = now.value();
        } else if (const Follower* const follower = raft.followers().find(voter.key)) {
            state = state_of(*follower, raft.now() + idle, now);
        }
        response.nodes.push_back(node_of(voter));
    }
    for (const Follower& follower : raft.followers().all()) {
        const bool is_gone = raft.now() - follower.last_fetch > kObserverSession;
        if (voters.has(follower.key) || is_gone) continue;
        quorum.observers.push_back(state_of(follower, raft.now() + idle, now));
    }
    return response;
}

}  // namespace ottla::raft

// SPDX-License-Identifier: Apache-2.0
#include "raft/description.h"

#include <gtest/gtest.h>

namespace ottla::raft {
namespace {

protocol::DescribeQuorumRequest question(const std::string& topic, int32_t partition) {
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({topic, {{partition}}});
    return request;
}

Raft sole_voter() {
    RaftStart start;
    start.self = {BrokerId{7}, Uuid{{1}}};
    Voter voter;
    voter.key = start.self;
    voter.endpoints = {{"CONTROLLER", "localhost", 9093}};
    start.static_voters.voters.push_back(voter);
    auto raft = Raft::create(start);
    CHECK(raft.has_value(), "one voter is enough");
    return *std::move(raft);
}

TEST(DescribeQuorum, TellsHowFarTheLeaderIs) {
    Raft raft = sole_voter();
    const auto before = describe_quorum(raft, question("__cluster_metadata", 0), WallTime{5});
    EXPECT_EQ(ErrorCode{before.topics.at(0).partitions.at(0).error_code},
              ErrorCode::not_leader_or_follower);
    raft.tick(Instant{}, WallTime{1});
    raft.persisted(raft.log_end());
    const auto response = describe_quorum(raft, question("__cluster_metadata", 0), WallTime{5});
    EXPECT_EQ(response.error_code, 0);
    const auto& quorum = response.topics.at(0).partitions.at(0);
    EXPECT_EQ(quorum.leader_id, 7);
    EXPECT_EQ(quorum.leader_epoch, 1);
    EXPECT_EQ(quorum.high_watermark, raft.log_end().value());
    ASSERT_EQ(quorum.current_voters.size(), 1U);
    EXPECT_EQ(quorum.current_voters[0].replica_directory_id, (Uuid{{1}}));
    EXPECT_EQ(quorum.current_voters[0].log_end_offset, raft.log_end().value());
    EXPECT_EQ(quorum.current_voters[0].last_caught_up_timestamp, 5);
    EXPECT_TRUE(quorum.observers.empty());
    ASSERT_EQ(response.nodes.size(), 1U);
    EXPECT_EQ(response.nodes[0].listeners.at(0).port, 9093);
}

TEST(DescribeQuorum, KnowsOnePartition) {
    const Raft raft = sole_voter();
    for (const auto& request : {question("orders", 0), question("__cluster_metadata", 1)}) {
        const auto response = describe_quorum(raft, request, WallTime{5});
        EXPECT_EQ(response.topics.at(0).topic_name, request.topics[0].topic_name);
        EXPECT_EQ(ErrorCode{response.topics[0].partitions.at(0).error_code},
                  ErrorCode::unknown_topic_or_partition);
    }
}

}  // namespace
}  // namespace ottla::raft

// SPDX-License-Identifier: Apache-2.0
// A cluster of three on a bad day, as `ottla cluster health` tells it.
// covers app/cli/survey
#include "app/cli/cluster_checks.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

using Quorum = protocol::DescribeQuorumResponse::PartitionData;

Quorum quorum_of(std::vector<std::pair<int32_t, int64_t>> caught_up) {
    Quorum quorum;
    quorum.leader_id = 1;
    quorum.leader_epoch = 7;
    for (const auto& [id, at] : caught_up) {
        quorum.current_voters.push_back(
            {.replica_id = id, .last_fetch_timestamp = at, .last_caught_up_timestamp = at});
    }
    return quorum;
}
std::string told(const Check& check) {
    return std::string(name_of(check.verdict)) + ": " + check.why;
}

TEST(ClusterChecks, AVoterThatFellSilentIsNamedAndAMajorityIsEnough) {
    EXPECT_EQ(told(check_controller(quorum_of({}))),
              "good: node 1 is the active controller in epoch 7");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, 99'900}, {3, 99'500}}))),
              "good: 3 of 3 are caught up");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, 99'900}, {3, 80'000}}))),
              "weak: 2 of 3 are caught up; lagging or down: 3");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, -1}, {3, 80'000}}))),
              "broken: 1 of 3 are caught up; lagging or down: 2, 3");
    Quorum orphaned = quorum_of({{1, -1}, {2, -1}});
    orphaned.leader_id = -1;
    EXPECT_EQ(told(check_controller(orphaned)), "broken: the metadata quorum has no leader");
}

TEST(ClusterChecks, AFencedBrokerIsWeakAndAPartitionWithoutALeaderIsBroken) {
    protocol::DescribeClusterResponse cluster;
    for (const int32_t id : {1, 2, 3})
        cluster.brokers.push_back({.broker_id = id, .is_fenced = id == 3});
    EXPECT_EQ(told(check_brokers(cluster)), "weak: 2 of 3 are live; fenced: 3");

    protocol::MetadataResponse metadata;
    auto& topic = metadata.topics.emplace_back();
    topic.name = "t";
    for (int32_t index = 0; index < 5; ++index) {
        topic.partitions.push_back(
            {.partition_index = index, .leader_id = 1, .replica_nodes = {1, 3}, .isr_nodes = {1}});
    }
    EXPECT_EQ(told(check_leaders(metadata)), "good: every partition has a leader");
    EXPECT_EQ(told(check_replicas(metadata)),
              "weak: 5 partitions are under-replicated: t-0, t-1, t-2, ...");
    topic.partitions[4].leader_id = -1;
    EXPECT_EQ(told(check_leaders(metadata)), "broken: 1 partitions have no leader: t-4");
}

TEST(ClusterChecks, AVoterIsUnconfirmedUntilItFetchesAgainOrIsOverdue) {
    EXPECT_TRUE(has_unconfirmed_voter(quorum_of({{1, 100'000}, {2, 100'000}}), 100'000));
    EXPECT_FALSE(has_unconfirmed_voter(quorum_of({{1, 100'300}, {2, 100'250}}), 100'000));
    const Quorum overdue = quorum_of({{1, 103'000}, {2, 102'900}, {3, 99'900}});
    EXPECT_FALSE(has_unconfirmed_voter(overdue, 100'000));
    EXPECT_EQ(check_voters(overdue).verdict, Verdict::weak);
}

TEST(ClusterChecks, WithoutAControllerNothingIsCalledGood) {
    Survey survey;
    survey.brokers.push_back({.id = 1, .address = "a:1", .view = survey.cluster});
    survey.brokers.push_back({.id = 2, .address = "localhost:2"});
    protocol::MetadataResponse metadata;
    metadata.topics.emplace_back().name = "t";
    metadata.topics[0].partitions.push_back({.leader_id = 2, .isr_nodes = {1, 2}});
    for (const Check& check : checks_without_controller(survey, metadata, "lost")) {
        EXPECT_EQ(check.verdict, check.what == "controller" ? Verdict::broken : Verdict::unknown);
    }
    EXPECT_EQ(told(check_addresses(survey, nullptr)),
              "good: not checked for brokers that advertise a loopback address on another "
              "machine: 2");

    survey.brokers[1].failure = "connection refused";
    EXPECT_EQ(told(checks_without_controller(survey, metadata, "lost").at(3)),
              "broken: 1 partitions have no leader that responds: t-0");
    EXPECT_EQ(told(check_addresses(survey, nullptr)),
              "broken: broker 2 does not respond at its advertised address localhost:2 "
              "(connection refused)");
}

}  // namespace
}  // namespace ottla::app

// SPDX-License-Identifier: Apache-2.0
// A cluster of three on a bad day, as `ottla cluster health` tells it.
#include "health/cluster.h"

#include <gtest/gtest.h>

namespace ottla::health {
namespace {

Quorum quorum_of(const std::vector<std::pair<int32_t, int64_t>>& caught_up) {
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
    return std::string(verdict_name(check.verdict)) + ": " + check.why;
}

std::string told(const ClusterState& state, std::string_view what) {
    const Assessment assessment = assess(state);
    return told(*std::ranges::find(assessment.checks, what, &Check::what));
}
ClusterState healthy() { return {.quorum = quorum_of({{1, 100'000}})}; }

TEST(ClusterChecks, AVoterThatFellSilentIsNamedAndAMajorityIsEnough) {
    EXPECT_EQ(told(healthy(), "controller"), "good: node 1 is the active controller in epoch 7");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, 99'900}, {3, 99'500}}))),
              "good: 3 of 3 are caught up");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, 99'900}, {3, 80'000}}))),
              "weak: 2 of 3 are caught up; lagging or down: 3");
    EXPECT_EQ(told(check_voters(quorum_of({{1, 100'000}, {2, -1}, {3, 80'000}}))),
              "broken: 1 of 3 are caught up; lagging or down: 2, 3");
    Quorum orphaned = quorum_of({{1, -1}, {2, -1}});
    orphaned.leader_id = -1;
    EXPECT_EQ(told({.quorum = orphaned}, "controller"),
              "broken: the metadata quorum has no leader");
}

TEST(ClusterChecks, AFencedBrokerIsWeakAndAPartitionWithoutALeaderIsBroken) {
    ClusterState state = healthy();
    for (const int32_t id : {1, 2, 3})
        state.survey.cluster.brokers.push_back({.broker_id = id, .is_fenced = id == 3});
    EXPECT_EQ(told(state, "brokers"), "weak: 2 of 3 are live; fenced: 3");
    for (int32_t index = 0; index < 5; ++index)
        state.partitions.add("t", index, {.replicas = 2, .in_sync = 1});
    EXPECT_EQ(told(state, "leaders"), "good: every partition has a leader");
    EXPECT_EQ(told(state, "replicas"),
              "weak: 5 partitions are under-replicated: t-0, t-1, t-2, ...; one more failure stops "
              "writes with acks=all to 5 partitions");
    state.partitions.add("t", 5, {.has_leader = false, .replicas = 1});
    EXPECT_EQ(told(state, "leaders"), "broken: 1 partition has no leader: t-5");
}

TEST(ClusterChecks, ADrainIsAdvisedOnlyIfABrokerCanTakeTheReplicas) {
    const auto with_broker_3_down = [](int32_t brokers, size_t replicas) {
        ClusterState state{.quorum = quorum_of({{1, 100'000}, {2, 99'900}, {3, 80'000}})};
        for (int32_t id = 1; id <= brokers; ++id)
            state.survey.cluster.brokers.push_back({.broker_id = id, .is_fenced = id == 3});
        state.partitions.add("t", 0,
                             {.replicas = replicas, .in_sync = replicas - 1, .min_in_sync = 2});
        std::string text;
        for (const Check& check : assess(state).checks) text += check.title + "\n" + check.advice;
        return text;
    };
    EXPECT_FALSE(with_broker_3_down(3, 3).contains("drain"));
    EXPECT_TRUE(with_broker_3_down(3, 3).contains("needs 3 brokers and only 2 are live"));
    EXPECT_TRUE(with_broker_3_down(3, 3).contains("one more failure stops writes"));
    EXPECT_TRUE(with_broker_3_down(3, 3).contains("one more failure stops the quorum"));
    EXPECT_TRUE(with_broker_3_down(4, 3).contains("ottla broker drain 3"));
    EXPECT_FALSE(with_broker_3_down(5, 4).contains("stops writes"));
}

TEST(ClusterChecks, AMoveIsNoFaultAndHidesNone) {
    ClusterState state = healthy();
    state.partitions.add("t", 0, {.replicas = 3, .adding = 1, .in_sync = 2, .min_in_sync = 2});
    EXPECT_EQ(told(state, "replicas"), "good: all replicas are in sync; reassigning 1 partition");
    EXPECT_TRUE(assess(state).conditions.empty());
    state.partitions.add("u", 0, {.replicas = 2, .adding = 1, .in_sync = 1, .min_in_sync = 2});
    EXPECT_EQ(told(state, "replicas"), "good: all replicas are in sync; reassigning 2 partitions");
    state.partitions.add("t", 1, {.replicas = 3, .adding = 1, .in_sync = 1, .min_in_sync = 2});
    EXPECT_EQ(told(state, "replicas"),
              "broken: 1 partition is under-replicated: t-1; 1 is below min.insync.replicas: t-1");
}

TEST(ClusterChecks, ANodesFaultFailsACheckAndItsWarningDoesNot) {
    const auto verdict = [](const NodeState& node) {
        ClusterState state = healthy();
        state.survey.cluster.ottla_conditions = node.conditions();
        EXPECT_EQ(assess(state).conditions.size(), 1U);
        return assess(state).verdict();
    };
    EXPECT_EQ(verdict({.certificates = {*judge_certificate({"a", 1, 60})}}), Verdict::good);
    EXPECT_EQ(verdict({.certificates = {*judge_certificate({"a", -1, 60})}}), Verdict::weak);
    EXPECT_EQ(verdict({.serves_no_client = true}), Verdict::broken);
    EXPECT_EQ(verdict({.phase = Phase::stopping}), Verdict::weak);
    EXPECT_EQ(verdict({.listeners_without_keys = {"a"}}), Verdict::weak);
    EXPECT_EQ(verdict({.listener_failure = "the port is taken"}), Verdict::weak);
    EXPECT_EQ(verdict({.disks = {{"/d", true}}}), Verdict::broken);
}

TEST(ClusterChecks, AVoterIsUnconfirmedUntilItFetchesAgainOrIsOverdue) {
    EXPECT_TRUE(has_unconfirmed_voter(quorum_of({{1, 100'000}, {2, 100'000}}), 100'000));
    EXPECT_FALSE(has_unconfirmed_voter(quorum_of({{1, 100'300}, {2, 100'250}}), 100'000));
    const Quorum overdue = quorum_of({{1, 103'000}, {2, 102'900}, {3, 99'900}});
    EXPECT_FALSE(has_unconfirmed_voter(overdue, 100'000));
    EXPECT_EQ(check_voters(overdue).verdict, Verdict::weak);
}

TEST(ClusterChecks, WithoutAControllerNothingIsCalledGood) {
    ClusterState state{.quorum = Result<Quorum>(fail(ErrorCode::request_timed_out))};
    Survey& survey = state.survey;
    survey.brokers.push_back({.id = 1, .address = "a:1", .view = survey.cluster});
    survey.brokers.push_back({.id = 2, .address = "localhost:2"});
    EXPECT_TRUE(told(state, "controller").starts_with("broken"));
    for (const char* what : {"voters", "brokers", "leaders", "replicas"})
        EXPECT_TRUE(told(state, what).starts_with("unknown")) << what;
    EXPECT_EQ(told(state, "addresses"),
              "good: not checked for brokers that advertise a loopback address on another "
              "machine: 2");

    survey.brokers[1].failure = "connection refused";
    state.partitions.add("t", 0, {.has_unreachable_leader = true});
    EXPECT_EQ(told(state, "leaders"), "broken: 1 partition has no leader that responds: t-0");
    EXPECT_EQ(told(state, "addresses"),
              "broken: broker 2 does not respond at its advertised address localhost:2 "
              "(connection refused)");
}

}  // namespace
}  // namespace ottla::health

// SPDX-License-Identifier: Apache-2.0
// Who founds a cluster, who joins one, and what contradicts itself.
#include "node/quorum/quorum_setup.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/configured.h"

namespace ottla::node {
namespace {

using raft::Beginning;
using Values = std::map<std::string, std::string>;

Result<QuorumSetup> setup_of(Values values, int32_t node = 1) {
    values.try_emplace("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
    values.try_emplace("controller.listener.names", "CONTROLLER");
    broker::NodeFacts facts;
    facts.settings = test::configured(values);
    facts.id = BrokerId{node};
    facts.host_name = "kafka-1";
    TRY_STATUS(read_roles(facts));
    TRY(facts.controller_listeners, broker::controller_listeners(facts.settings));
    return read_quorum_setup(facts);
}

std::string refusal(const Values& values, int32_t node = 1) {
    const auto setup = setup_of(values, node);
    return setup ? "" : setup.error().detail;
}

TEST(QuorumSetup, WhoKnowsNobodyFoundsAlone) {
    for (const Values& values : {Values{},
                                 {{"controller.quorum.voters", "1@localhost:9093"}},
                                 {{"controller.quorum.bootstrap.servers", "kafka-1:9093"}}}) {
        const auto setup = setup_of(values);
        ASSERT_TRUE(setup) << setup.error().detail;
        EXPECT_EQ(setup->beginning, Beginning::alone);
        EXPECT_TRUE(setup->others.empty());
    }
}

TEST(QuorumSetup, OneOfSeveralVotersFoundsWithTheOthers) {
    const auto setup =
        setup_of({{"controller.quorum.voters", "3@kafka-3:9093,1@kafka-1:9093,2@[::2]:9193"}});
    ASSERT_TRUE(setup) << setup.error().detail;
    EXPECT_EQ(setup->beginning, Beginning::with_others);
    ASSERT_EQ(setup->static_voters.voters.size(), 3U);
    EXPECT_EQ(setup->static_voters.voters[1].endpoints,
              (std::vector<raft::VoterEndpoint>{{"CONTROLLER", "::2", 9193}}));
    EXPECT_EQ(setup->others, (std::vector<Endpoint>{{"::2", 9193}, {"kafka-3", 9093}}));
}

TEST(QuorumSetup, WhoNamesOtherControllersJoinsThem) {
    const auto dynamic =
        setup_of({{"controller.quorum.bootstrap.servers", "kafka-1:9093,kafka-2:9093"}});
    ASSERT_TRUE(dynamic) << dynamic.error().detail;
    EXPECT_EQ(dynamic->beginning, Beginning::joins);
    EXPECT_EQ(dynamic->others, (std::vector<Endpoint>{{"kafka-2", 9093}}));

    const auto broker =
        setup_of({{"process.roles", "broker"}, {"controller.quorum.voters", "2@kafka-2:9093"}});
    ASSERT_TRUE(broker) << broker.error().detail;
    EXPECT_EQ(broker->beginning, Beginning::joins);
}

TEST(QuorumSetup, WhatContradictsItselfIsRefusedInOneSentence) {
    const std::string voters = "controller.quorum.voters";
    EXPECT_TRUE(refusal({{voters, "2@b:9093"}}).contains("does not list this node (1)"));
    EXPECT_TRUE(refusal({{voters, "1@a:9093,1@b:9093"}}).contains("node 1 more than once"));
    EXPECT_TRUE(refusal({{voters, "1@a:9093,b:9093"}}).contains("have the form 1@kafka-1:9093"));
    EXPECT_TRUE(refusal({{voters, "1@a:9093,2@b"}}).contains("has no address"));
    EXPECT_TRUE(refusal({{voters, "1@a:9093"}, {"process.roles", "broker"}})
                    .contains("does not include controller"));
    EXPECT_TRUE(refusal({{voters, "1@a:9093,2@b:9093"}, {"controller.listener.names", ""}})
                    .contains("and to controller.listener.names"));
    EXPECT_TRUE(refusal({{"process.roles", "broker"}}).contains("requires controllers"));
}

}  // namespace
}  // namespace ottla::node

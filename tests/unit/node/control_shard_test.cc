// SPDX-License-Identifier: Apache-2.0
#include "protocol/delete_topics.h"
#include "protocol/describe_configs.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class ControlShard : public ClusterWorld {
protected:
    /// A topic that the active controller's broker leads. Returns that node.
    int32_t lead_on_controller() {
        const int32_t node = quorum().leader_id;
        create("t", {node, node % 3 + 1, kObserver});
        return node;
    }
};

TEST_F(ControlShard, ABusyDataShardCausesNoElectionAndNoFence) {
    lead_on_controller();
    const int32_t epoch = quorum().leader_epoch;
    for (int32_t node = 1; node <= kObserver; ++node) {
        process(node).runtime(0).set_hung(true);
        world_.run_for(3s);
        process(node).runtime(0).set_hung(false);
        world_.run_for(1s);
    }
    EXPECT_EQ(lines_with("was fenced"), 0);
    EXPECT_EQ(quorum().leader_epoch, epoch);
    EXPECT_EQ(state("t").leader_epoch, 0);
}

TEST_F(ControlShard, AHungDataShardCostsTheBrokerItsLeadershipsUntilItRunsAgain) {
    const int32_t node = lead_on_controller();
    process(node).runtime(0).set_hung(true);
    world_.run_for(7s);
    EXPECT_EQ(lines_with("shard 0 has not responded for 5000 ms"), 1);
    EXPECT_EQ(lines_with("has not completed"), 0) << "the disk is not to blame";
    ASSERT_NE(state("t").leader_id, node);
    EXPECT_EQ(write(state("t").leader_id, "t", {"meanwhile"}), 0);
    EXPECT_EQ(quorum().leader_id, node);

    process(node).runtime(0).set_hung(false);
    world_.run_for(10s);
    EXPECT_EQ(state("t", node).isr_nodes.size(), 3U);
}

TEST_F(ControlShard, TopicNamesCollideAcrossDecisionsThatAWorkerReplays) {
    protocol::CreateTopicsRequest creation;
    protocol::DeleteTopicsRequest deletion;
    for (int i = 0; i < 300; ++i) {
        creation.topics.push_back({fmt::format("orders.{}", i), 1, 1});
        deletion.topic_names.push_back(creation.topics.back().name);
    }
    protocol::CreateTopicsRequest colliding;
    colliding.topics.push_back({"orders_7", 1, 1});

    ASSERT_EQ(ask_node(1, 4, creation).topics.at(7).error_code, 0);
    EXPECT_EQ(ask_node(1, 4, colliding).topics.at(0).error_code,
              wire_code(ErrorCode::invalid_topic_exception));
    ASSERT_EQ(ask_node(1, 5, deletion).responses.at(7).error_code, 0);
    EXPECT_EQ(ask_node(1, 4, colliding).topics.at(0).error_code, 0);
}

TEST_F(ControlShard, AResponseThatIsBuiltInSlicesHasEveryEntryInOrder) {
    create("plain", {1});
    create("own", {1}, {{"retention.ms", "4711"}});
    protocol::DescribeConfigsRequest request;
    for (int i = 0; i < 100; ++i) request.resources.push_back({2, fmt::format("missing-{}", i)});
    request.resources[0].resource_name = request.resources[99].resource_name = "plain";
    request.resources[50].resource_name = "own";
    for (const int16_t version : {int16_t{1}, int16_t{4}}) {
        const auto results = ask_node(1, version, request).results;
        ASSERT_EQ(results.size(), request.resources.size());
        std::vector<std::string> retentions;
        for (size_t i = 0; i < results.size(); ++i) {
            EXPECT_EQ(results[i].resource_name, request.resources[i].resource_name);
            for (const auto& config : results[i].configs) {
                if (config.name == "retention.ms") retentions.push_back(config.value.value_or(""));
            }
        }
        EXPECT_EQ(retentions, (std::vector<std::string>{"604800000", "4711", "604800000"}));
    }
}

}  // namespace
}  // namespace ottla::test

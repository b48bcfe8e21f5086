// SPDX-License-Identifier: Apache-2.0
// How many replicas the coordinators' topics get in a cluster that is not complete.
// covers config/internal_topics
#include "config/internal_topics.h"

#include "protocol/find_coordinator.h"
#include "protocol/metadata.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

/// Two of three voters have started.
class InternalTopics : public ClusterWorld {
protected:
    void SetUp() override {
        for (const char* name :
             {"offsets.topic.num.partitions", "transaction.state.log.num.partitions"}) {
            ASSERT_TRUE(settings_.set(name, "1", Settings::Source::file));
        }
        add_machines();
        boot(1);
        boot(2);
        world_.run_for(5s);
    }
    ErrorCode ask_for_coordinator(int8_t type) {
        protocol::FindCoordinatorRequest request;
        request.key = "k";
        request.key_type = type;
        return ErrorCode{ask_node(1, 3, request).error_code};
    }
    void ask_for_coordinators() {
        for (const int8_t type : {int8_t{0}, int8_t{1}}) (void)ask_for_coordinator(type);
    }
    void expect_replicas(size_t count) {
        for (const char* topic : {"__consumer_offsets", "__transaction_state"}) {
            const auto partition = state(topic, 1);
            EXPECT_EQ(partition.replica_nodes.size(), count) << topic;
            EXPECT_GT(partition.leader_id, 0) << topic;
        }
    }
};

TEST_F(InternalTopics, ABrokerThatStartsALittleLaterIsWaitedFor) {
    // The request waits for the topic less long than the topic waits for the broker.
    EXPECT_EQ(ask_for_coordinator(0), ErrorCode::coordinator_not_available);
    boot(3);
    EXPECT_EQ(ask_for_coordinator(1), ErrorCode::none);
    world_.run_for(3s);
    expect_replicas(3);
}

TEST_F(InternalTopics, ABrokerThatNeverComesIsGivenUp) {
    ask_for_coordinators();
    world_.run_for(broker::kWaitForBrokers + 1s);
    expect_replicas(2);
}

TEST_F(InternalTopics, ARegisteredBrokerThatIsDownGetsItsReplicas) {
    boot(3);
    world_.run_for(5s);
    process(3).kill();
    world_.run_for(15s);
    ASSERT_EQ(ask_node(1, 12, protocol::MetadataRequest{}).brokers.size(), 2U);
    ask_for_coordinators();
    world_.run_for(1s);
    expect_replicas(3);
}

TEST(InternalTopicsAlone, ALoneNodeNeverWaits) {
    Settings settings;
    EXPECT_FALSE(broker::expects_more_brokers("__consumer_offsets", settings, {}));
    ASSERT_TRUE(settings.set("controller.quorum.voters", "1@a:9093", Settings::Source::file));
    EXPECT_FALSE(broker::expects_more_brokers("__consumer_offsets", settings, {}));
}

}  // namespace
}  // namespace ottla::test

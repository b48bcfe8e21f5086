// SPDX-License-Identifier: Apache-2.0
// Brokers that come back with less than they had, or to a cluster that has changed meanwhile.
// covers base/interval
#include <gtest/gtest-spi.h>

#include "protocol/alter_partition_reassignments.h"
#include "protocol/create_acls.h"
#include "protocol/delete_records.h"
#include "protocol/delete_topics.h"
#include "protocol/elect_leaders.h"
#include "protocol/incremental_alter_configs.h"
#include "security/permission.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

/// Topic "t" is on two more brokers, 5 and 6, so that the quorum stays.
class ReturningBroker : public ClusterWorld {
protected:
    void begin(const char* min_in_sync) {
        come_back(add_machine());
        come_back(add_machine());
        create("t", {5, 6}, {{"min.insync.replicas", min_in_sync}, {"retention.ms", "-1"}});
        ASSERT_EQ(write(5, "t", {"a", "b", "c"}), 0);
    }
    void come_back(int32_t id) {
        boot(id);
        world_.run_for(5s);
    }
    void configure_nodes(std::string_view name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    /// On machine 7.
    void replace(int32_t id) {
        constexpr std::string_view kKey = "directory.id=";
        const std::string meta = disk(id).contents("/data/meta.properties").value();
        configure_nodes("ottla.lost.directories", meta.substr(meta.find(kKey) + kKey.size(), 22));
        boot_on(add_machine(), id);
        world_.run_for(5s);
    }
    void come_back_empty(const Ids& ids) {
        configure_nodes("ottla.rebuild.lost.directories", "true");
        for (const int32_t id : ids) {
            process(id).machine().power_cut();
            disk(id).wipe("/data");
        }
        for (const int32_t id : ids) boot(id);
        world_.run_for(30s);
    }
    void elect_unclean() {
        protocol::ElectLeadersRequest request;
        request.election_type = 1;
        request.topic_partitions = std::nullopt;
        ask_node(kObserver, 2, request);
        world_.run_for(5s);
    }
    void configure_topic(const char* name, const char* value) {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({2, "t", {{name, 0, value}}});
        ASSERT_EQ(ask_node(kObserver, 1, request).responses.at(0).error_code, 0);
    }
    void delete_before(int64_t offset) {
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 5000;
        request.topics.push_back({"t", {{0, offset}}});
        ASSERT_EQ(ask_node(5, 2, request).topics.at(0).partitions.at(0).error_code, 0);
    }
    /// Both are in sync, and the one on this machine has the offsets from 0 to `end`.
    void expect_complete(int32_t machine, int64_t end) {
        EXPECT_EQ(state("t").isr_nodes.size(), 2U);
        const auto answer = ask_node(machine, 12, fetch_request(12, "t", {}, {{0, 0}}));
        EXPECT_EQ(answer.responses.at(0).partitions.at(0).error_code, 0);
        EXPECT_EQ(answer.responses.at(0).partitions.at(0).high_watermark, end);
    }
    void diverge_below_log_start(int64_t start) {
        begin("1");
        shut_down(6);
        for (int i = 0; i < 5; ++i) ASSERT_EQ(write(5, "t", {"lost"}), 0);
        delete_before(start);
        shut_down(5);
        come_back(6);
        elect_unclean();
        ASSERT_EQ(write(6, "t", {"d"}), 0);
        come_back(5);
    }
};

TEST_F(ReturningBroker, AReplacedProcessDoesNotFetchForItsReplacement) {
    begin("1");
    process(6).pause();
    world_.run_for(15s);
    replace(6);
    process(6).resume();
    world_.run_for(10s);
    EXPECT_EQ(lines_with("another process has registered as broker 6"), 1);
    expect_complete(7, 3);
}

TEST_F(ReturningBroker, WithoutThePartitionsFolderItIsNotEligible) {
    begin("2");
    shut_down(6);
    shut_down(5);
    for (const std::string& path : disk(5).files()) {
        if (path.starts_with("/data/t-0/")) ASSERT_TRUE(disk(5).unlink(path));
    }
    ASSERT_TRUE(disk(5).remove_directory("/data/t-0"));
    come_back(5);
    EXPECT_EQ(state("t").leader_id, -1);
    come_back(6);
    expect_complete(5, 3);
}

TEST_F(ReturningBroker, TheLastLeaderIsNotElectedWithAnEmptyDisk) {
    begin("1");
    shut_down(6);
    shut_down(5);
    come_back(6);
    replace(5);
    EXPECT_EQ(state("t").leader_id, -1);
    elect_unclean();
    expect_complete(7, 3);
}

// covers node/lost_replicas
TEST_F(ReturningBroker, WithTheRebuildSettingAnEmptyLeaderCopiesFromItsSuccessor) {
    begin("1");
    come_back_empty({5});
    EXPECT_EQ(lines_with("copying its 1 replica(s) from their leaders"), 1);
    EXPECT_EQ(lines_with("expands the ISR from [6] to [6, 5]"), 1);
    expect_complete(5, 3);
    come_back_empty({6});
    expect_complete(5, 3);
}

TEST_F(ReturningBroker, WithTheRebuildSettingTheLastCompleteReplicaWaitsForTheOperator) {
    begin("1");
    shut_down(6);
    ASSERT_EQ(write(5, "t", {"d"}), 0);
    come_back_empty({5});
    come_back(6);
    EXPECT_GE(lines_with("waiting for another broker to lead t-0"), 1);
    EXPECT_EQ(state("t").leader_id, -1);
    elect_unclean();
    world_.run_for(15s);
    expect_complete(6, 3);
}

TEST_F(ReturningBroker, WithTheRebuildSettingAPartitionThatLostAllDisksStaysOffline) {
    begin("1");
    come_back_empty({5, 6});
    EXPECT_GE(lines_with("waiting for another broker to lead t-0"), 1);
    EXPECT_EQ(state("t").leader_id, -1);
}

TEST_F(ReturningBroker, WithTheRebuildSettingASoleReplicaIsNotRecreated) {
    begin("1");
    create("solo", {5});
    ASSERT_EQ(write(5, "solo", {"a"}), 0);
    // The fixture reports a start that fails.
    EXPECT_NONFATAL_FAILURE(come_back_empty({5}), "it had the only replica of solo-0");
    EXPECT_EQ(state("solo").leader_id, -1);
}

TEST_F(ReturningBroker, ALogThatDivergesBelowItsStartIsCopiedAgain) {
    diverge_below_log_start(6);
    expect_complete(5, 4);
}

TEST_F(ReturningBroker, AnEmptyLogBeyondItsLeadersEndIsCopiedAgain) {
    diverge_below_log_start(8);
    expect_complete(5, 4);
}

TEST_F(ReturningBroker, ItIsStillEligibleAfterMinIsrChangedAndThenTheOnlyOne) {
    begin("2");
    shut_down(6);
    shut_down(5);
    configure_topic("min.insync.replicas", "1");
    come_back(6);
    ASSERT_EQ(write(6, "t", {"d"}), 0);
    shut_down(6);
    come_back(5);
    EXPECT_EQ(state("t").leader_id, -1) << "5 lacks an acknowledged record";
    come_back(6);
    expect_complete(5, 4);
}

TEST_F(ReturningBroker, ItLeadsAgainWithinSecondsUnlessItKeepsFailing) {
    begin("1");
    world_.run_for(301s);
    for (int restart = 1; restart <= 4; ++restart) {
        shut_down(5);
        ASSERT_EQ(state("t").leader_id, 6);
        come_back(5);
        EXPECT_EQ(state("t").leader_id, restart <= 3 ? 5 : 6) << "restart " << restart;
    }
    world_.run_for(301s);
    EXPECT_EQ(state("t").leader_id, 5);
}

TEST_F(ReturningBroker, UncleanElectionsNeedNoBalancingOfLeaders) {
    configure_nodes("auto.leader.rebalance.enable", "false");
    configure_nodes("leader.imbalance.check.interval.seconds", "2");
    for (const int32_t id : {1, 2, 3}) {
        shut_down(id);
        come_back(id);
    }
    begin("1");
    shut_down(6);
    shut_down(5);
    come_back(6);
    configure_topic("unclean.leader.election.enable", "true");
    world_.run_for(5s);
    EXPECT_EQ(state("t").leader_id, 6);
}

TEST_F(ReturningBroker, ItDeletesWhatWasDeletedOrMovedAway) {
    begin("1");
    create("gone", {5, 6});
    create("kept", {5, 6});
    shut_down(6);
    ASSERT_TRUE(disk(6).exists("/data/gone-0"));
    protocol::DeleteTopicsRequest deletion;
    deletion.topic_names = {"gone"};
    ask_node(kObserver, 4, deletion);
    protocol::AlterPartitionReassignmentsRequest move;
    move.topics.push_back({"t", {{0, Ids{5, 4}}}});
    ask_node(kObserver, 0, move);
    world_.run_for(2s);
    come_back(6);
    EXPECT_FALSE(disk(6).exists("/data/gone-0"));
    EXPECT_FALSE(disk(6).exists("/data/t-0"));
    EXPECT_TRUE(disk(6).exists("/data/kept-0"));
}

TEST_F(ReturningBroker, NobodyWaitsForItsReplicaOnAFailedDisk) {
    configure_nodes("log.dirs", "/data,/second");
    configure_nodes("metadata.log.dir", "/metadata");
    begin("1");
    world_.run_for(10s);
    ASSERT_TRUE(disk(6).exists("/data/t-0")) << "no topic is placed with the metadata";
    disk(6).faults.only_under = "/data";
    disk(6).faults.write_error = 1'000'000;
    for (const char* topic : {"u", "v"}) create(topic, {6});
    world_.run_for(3s);
    EXPECT_EQ(state("t").isr_nodes, Ids{5});
    const Duration before = world_.now();
    EXPECT_EQ(write(5, "t", {"d"}), 0);
    EXPECT_LT(world_.now() - before, 1s);
}

TEST_F(ReturningBroker, NeedsNoPermissionToDescribeTheCluster) {
    const auto roll = [this] {
        for (int32_t id = 1; id <= kObserver; ++id) {
            shut_down(id);
            come_back(id);
        }
    };
    configure_nodes("authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    configure_nodes("allow.everyone.if.no.acl.found", "true");
    configure_nodes("super.users", "User:ANONYMOUS");
    roll();
    protocol::CreateAclsRequest request;
    request.creations.push_back(
        {.resource_type = static_cast<int8_t>(security::ResourceType::cluster),
         .resource_name = "kafka-cluster",
         .principal = "User:ANONYMOUS",
         .host = "*",
         .operation = static_cast<int8_t>(security::Operation::cluster_action),
         .permission_type = 3});
    ASSERT_EQ(ask_node(1, 3, request).results.at(0).error_code, 0);
    configure_nodes("super.users", "User:admin");
    roll();
    create("t", {kObserver, 1, 2});
    EXPECT_EQ(write(kObserver, "t", {"a"}), 0);
}

TEST_F(ReturningBroker, ToldNeverOrAtOnceItDoesNotSpin) {
    for (const char* name : {"replica.lag.time.max.ms", "leader.imbalance.check.interval.seconds",
                             "log.retention.check.interval.ms", "log.cleaner.backoff.ms",
                             "connections.max.idle.ms", "offsets.retention.check.interval.ms"}) {
        configure_nodes(name, "9223372036854775807");
    }
    configure_nodes("broker.heartbeat.interval.ms", "0");
    begin("2");
    const uint64_t before = world_.events();
    world_.run_for(1s);
    EXPECT_LT(world_.events() - before, 200'000U);
    EXPECT_EQ(state("t").isr_nodes.size(), 2U);
}

}  // namespace
}  // namespace ottla::test

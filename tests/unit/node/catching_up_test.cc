// SPDX-License-Identifier: Apache-2.0
// Followers that are behind their leader's log start or its cleaner, or have a bad disk.
// It covers features/followers/continuation and replication/purges.
#include "protocol/alter_partition_reassignments.h"
#include "protocol/delete_records.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class CatchingUp : public ClusterWorld {
protected:
    static constexpr std::string_view kCopiedAgain = "to replicate it again";

    void SetUp() override {}
    void start_with(const std::map<std::string, std::string>& settings) {
        for (const auto& [name, value] : settings)
            ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
        ClusterWorld::SetUp();
    }

    void create_table(const std::string& delete_retention_ms, Ids replicas = {1, 2, 3}) {
        create("t", std::move(replicas),
               {{"cleanup.policy", "compact"},
                {"segment.ms", "1"},
                {"min.cleanable.dirty.ratio", "0"},
                {"follower.replication.throttled.replicas", "*"},
                {"delete.retention.ms", delete_retention_ms}});
    }
    void put(const std::string& key, std::optional<std::string> value) {
        Codecs codecs;
        BatchBuilder batch(codecs, {});
        batch.append(laptop_.runtime(0).wall_time(), as_bytes(key),
                     value ? OptionalBytes(as_bytes(*value)) : std::nullopt);
        const auto response =
            ask_node(state("t").leader_id, 9, produce_request(9, "t", {}, 0, *batch.finish()));
        ASSERT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
    }
    /// Several cleanings of everything written so far.
    void compact() {
        for (int round = 0; round < 4; ++round) {
            put("filler", "x");
            world_.run_for(20s);
        }
    }
    /// The last record of `key` on a broker: its value, "tombstone" or "nothing".
    std::string last_record(int32_t broker, std::string_view key) {
        std::string last = "nothing";
        for (int64_t from = 0;;) {
            const auto response = ask_node(broker, 12, fetch_request(12, "t", {}, {{0, from}}));
            const auto& data = response.responses.at(0).partitions.at(0);
            EXPECT_EQ(data.error_code, 0);
            if (!data.records || data.records->empty()) return last;
            const Buffer bytes = data.records->flatten();
            for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;) {
                from = cursor.batch().offset_end().value();
                RecordIterator records(cursor.batch(), cursor.batch().payload());
                for (Record record; records.next(record);) {
                    if (!record.key || as_text(*record.key) != key) continue;
                    last = record.value ? as_text(*record.value) : "tombstone";
                }
            }
        }
    }
    void reassign(const std::string& topic, Ids replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        request.topics.push_back({topic, {{0, std::move(replicas)}}});
        ASSERT_EQ(ask_node(1, 0, request).responses.at(0).partitions.at(0).error_code, 0);
    }
    void delete_key_while_broker_3_is_away() {
        put("key", "value");
        shut_down(3);
        put("key", std::nullopt);
        compact();
    }
    void bring_back(int32_t broker) {
        boot(broker);
        world_.run_for(10s);
        ASSERT_EQ(state("t").isr_nodes.size(), 3U);
    }
    /// Broker 3 has copied "key" when it is deleted, and needs two more minutes for the rest.
    void delete_key_during_a_slow_copy() {
        start_with(
            {{"follower.replication.throttled.rate", "1000"}, {"replica.fetch.max.bytes", "1"}});
        create_table("0", {1, 2});
        put("key", "value");
        for (int i = 0; i < 130; ++i) put(std::to_string(i), std::string(1000, 'x'));
        reassign("t", {1, 2, 3});
        world_.run_for(3s);
        ASSERT_EQ(last_record(3, "key"), "value");
        put("key", std::nullopt);
    }
};

TEST_F(CatchingUp, LogsThatStartInsideABatchDoNotFitIntoOneResponse) {
    start_with({{"replica.fetch.response.max.bytes", "10000"}});
    protocol::DeleteRecordsRequest deletion;
    deletion.timeout_ms = 5000;
    for (int i = 0; i < 20; ++i) deletion.topics.push_back({fmt::format("t{}", i), {{0, 3}}});
    for (const auto& topic : deletion.topics) create(topic.name, {1, 2, 3});
    shut_down(3);
    for (const auto& topic : deletion.topics)
        ASSERT_EQ(write(1, topic.name, std::vector(6, std::string(1000, 'x'))), 0);
    ask_node(1, 2, deletion);
    boot(3);
    world_.run_for(5s);
    for (const auto& topic : deletion.topics)
        EXPECT_EQ(state(topic.name).isr_nodes.size(), 3U) << topic.name;
    EXPECT_EQ(lines_with(kCopiedAgain), 0);
}

TEST_F(CatchingUp, AFollowerReportsALogStartThatItsOwnRetentionMoved) {
    start_with({{"log.retention.check.interval.ms", "3600000"}});
    shut_down(3);
    ASSERT_TRUE(settings_.set("log.retention.check.interval.ms", "10000", Settings::Source::file));
    boot(3);
    world_.run_for(60s);
    create("t", {1, 2, 3}, {{"retention.ms", "5000"}});
    put("key", "value");
    world_.run_for(60s);
    ASSERT_EQ(lines_with("retention: t-0"), 1);
    protocol::DeleteRecordsRequest deletion;
    deletion.timeout_ms = 5000;
    deletion.topics.push_back({"t", {{0, 1}}});
    EXPECT_EQ(ask_node(1, 2, deletion).topics.at(0).partitions.at(0).error_code, 0);
}

TEST_F(CatchingUp, AKeyStaysDeletedOnAReplicaThatMissedItsTombstone) {
    start_with({});
    create_table("1000");
    delete_key_while_broker_3_is_away();
    ASSERT_EQ(last_record(1, "key"), "nothing");
    bring_back(3);
    EXPECT_EQ(last_record(3, "key"), "nothing");
    EXPECT_EQ(last_record(3, "filler"), "x");
    EXPECT_EQ(lines_with(kCopiedAgain), 1);
}

TEST_F(CatchingUp, AKeyStaysDeletedAlthoughTheLeaderHasRestartedSinceThePurge) {
    start_with({});
    create_table("1000");
    delete_key_while_broker_3_is_away();
    for (const int32_t id : {1, 2}) process(id).kill();
    for (const int32_t id : {1, 2}) boot(id);
    world_.run_for(15s);
    bring_back(3);
    EXPECT_EQ(last_record(3, "key"), "nothing");
}

TEST_F(CatchingUp, AReplicaThatReturnsBeforeThePurgeKeepsItsLog) {
    start_with({});
    create_table("86400000");
    delete_key_while_broker_3_is_away();
    bring_back(3);
    EXPECT_EQ(last_record(3, "key"), "tombstone");
    EXPECT_EQ(lines_with(kCopiedAgain), 0);
}

TEST_F(CatchingUp, TheLeaderPurgesNothingUntilASlowCopyIsComplete) {
    delete_key_during_a_slow_copy();
    compact();
    ASSERT_EQ(state("t").isr_nodes.size(), 2U);
    EXPECT_EQ(last_record(1, "key"), "tombstone");
    world_.run_for(90s);
    ASSERT_EQ(state("t").isr_nodes.size(), 3U);
    compact();
    for (const int32_t id : {1, 3}) EXPECT_EQ(last_record(id, "key"), "nothing");
    EXPECT_EQ(lines_with(kCopiedAgain), 0);
}

TEST_F(CatchingUp, ACopyThatStallsPastAPurgeStartsAgain) {
    delete_key_during_a_slow_copy();
    process(3).pause();
    world_.run_for(10min);
    compact();
    ASSERT_EQ(last_record(1, "key"), "nothing");
    process(3).resume();
    world_.run_for(5min);
    ASSERT_EQ(state("t").isr_nodes.size(), 3U);
    EXPECT_EQ(last_record(3, "key"), "nothing");
}

TEST_F(CatchingUp, AFailedDiskDoesNotDelayTheFollowersOtherDisk) {
    start_with({{"log.dirs", "/data/a,/data/b"}});
    for (const char* topic : {"one", "two"}) create(topic, {1, 2, kObserver});
    for (const char* topic : {"one", "two"}) ASSERT_EQ(write(1, topic, {"x"}), 0);
    world_.run_for(10s);
    ASSERT_TRUE(disk(kObserver).exists("/data/a/one-0"));
    ASSERT_TRUE(disk(kObserver).exists("/data/b/two-0"));
    sim::DiskFaults& faults = disk(kObserver).faults;
    faults.only_under = "/data/b";
    faults.sync_error = 1'000'000;
    faults.sync = 50ms;
    ASSERT_EQ(write(1, "two", {"x"}), 0);
    world_.run_for(5s);
    for (int i = 0; i < 5; ++i) {
        const Duration before = world_.now();
        ASSERT_EQ(write(1, "one", {"x"}), 0);
        EXPECT_LT(world_.now() - before, 1s);
    }
    EXPECT_EQ(state("one").isr_nodes.size(), 3U);
}

}  // namespace
}  // namespace ottla::test

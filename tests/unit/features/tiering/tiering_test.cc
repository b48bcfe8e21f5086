// SPDX-License-Identifier: Apache-2.0
// Tiered storage in a cluster of whole nodes, as clients see it.
#include "protocol/alter_partition_reassignments.h"
#include "protocol/delete_topics.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/list_offsets.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

constexpr auto kInvalidConfig = static_cast<int16_t>(ErrorCode::invalid_config);
constexpr auto kStorageError = static_cast<int16_t>(ErrorCode::kafka_storage_error);

/// The records of these tests are old, so each is soon in a segment that only the store has. "t" starts with three.
class TieredCluster : public ClusterWorld {
protected:
    using Values = std::vector<std::string>;

    void SetUp() override {
        for (const auto& [name, value] : std::map<std::string, std::string>{
                 {"remote.log.storage.system.enable", "true"},
                 {"rlmm.config.remote.log.metadata.topic.num.partitions", "1"},
                 {"remote.log.manager.task.interval.ms", "500"},
                 {"ottla.disk.reserve.bytes", "4000000"}})
            ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
        ClusterWorld::SetUp();
        create("t", {1, 2},
               {{"remote.storage.enable", "true"},
                {"retention.ms", "-1"},
                {"local.retention.ms", "1"}});
        for (const char* value : {"a", "b", "c"}) write_segment(value);
        ASSERT_EQ(offset(-4), 3);
    }
    void write_segment(const std::string& value) {
        ASSERT_EQ(write(1, "t", {value}), 0);
        world_.run_for(4s);
    }
    int64_t offset(int64_t timestamp, int32_t node = 1) {
        protocol::ListOffsetsRequest request;
        request.replica_id = -1;
        request.topics.push_back({"t", {{0, -1, timestamp}}});
        const auto found = ask_node(node, 11, request).topics.at(0).partitions.at(0);
        EXPECT_EQ(found.error_code, 0);
        return found.offset;
    }
    auto fetch(int64_t from, int32_t node = 1) {
        return ask_node(node, 12, fetch_request(12, "t", {}, {{0, from}}))
            .responses.at(0)
            .partitions.at(0);
    }
    /// The first error, before which the fetches have to be empty.
    int16_t fetch_error(int64_t from) {
        for (int attempts = 0; attempts < 100; ++attempts) {
            const auto result = fetch(from);
            EXPECT_EQ(values_of(result.records), Values());
            if (result.error_code != 0) return result.error_code;
        }
        return 0;
    }
    int16_t configure(const std::map<std::string, std::string>& values,
                      int8_t type = 2,
                      const std::string& name = "t") {
        protocol::IncrementalAlterConfigsRequest request;
        request.resources.push_back({type, name, {}});
        for (const auto& [key, value] : values)
            request.resources[0].configs.push_back({key, 0, value});
        const int16_t code = ask_node(kObserver, 1, request).responses.at(0).error_code;
        world_.run_for(2s);
        return code;
    }
    /// The backup's tail would share the link and the quota with the segments.
    void upload_only_segments() { ASSERT_EQ(configure({{"ottla.backup.enable", "false"}}), 0); }
    void set_outage(bool is_down) { bucket_.faults.lost = is_down ? 1'000'000 : 0; }
    int64_t objects() const {
        return std::ranges::count_if(bucket_.objects,
                                     [](const auto& one) { return one.first.starts_with("t-"); });
    }
};

TEST_F(TieredCluster, ServesOffsetsAndRecordsFromTheStore) {
    EXPECT_EQ(objects(), 9);
    EXPECT_EQ((std::vector{offset(-1), offset(-2), offset(-3), offset(-5), offset(-6), offset(1000),
                           offset(1001)}),
              (std::vector<int64_t>{3, 0, -1, 2, -1, 0, -1}));
    EXPECT_EQ(values_of(fetch(1).records), Values{"b"})
        << "a fetch without a wait of its own waits for the store";
    EXPECT_EQ(values_of(fetch(1, 2).records), Values{"b"});
    const std::string large(900'000, 'x');
    write_segment(large);
    EXPECT_EQ(values_of(fetch(3).records), Values{large});
}

TEST_F(TieredCluster, NewReplicasCopyNothingAndServeEverything) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{0, Ids{3, 4}}}});
    ASSERT_EQ(ask_node(kObserver, 0, request).error_code, 0);
    world_.run_for(3s);
    EXPECT_EQ(state("t").replica_nodes, (Ids{3, 4}));
    EXPECT_EQ(std::pair(offset(-2, 3), offset(-4, 3)), std::pair(0L, 3L));
    EXPECT_EQ(values_of(fetch(0, 3).records), Values{"a"});
    EXPECT_EQ(objects(), 9) << "a replica that is moved away deletes nothing";
}

TEST_F(TieredCluster, ANodeThatStopsBeforeItHasMetadataKeepsItsRemoteRecords) {
    for (const int32_t id : {1, 2, 3}) process(id).kill();
    for (const int32_t id : {1, 2}) {
        boot(id);
        world_.run_for(2s);
        shut_down_during_start(id);
    }
    for (const int32_t id : {1, 2, 3}) boot(id);
    world_.run_for(20s);
    const int32_t leader = state("t").leader_id;
    EXPECT_EQ(offset(-2, leader), 0);
    EXPECT_EQ(values_of(fetch(0, leader).records), Values{"a"});
    EXPECT_EQ(objects(), 9);
}

TEST_F(TieredCluster, AReplicaKeepsItsSegmentsUntilItHasReadTheirCopies) {
    const auto has_segment = [this](int32_t id) {
        return disk(id).exists("/data/t-0/00000000000000000003.log");
    };
    ASSERT_EQ(configure({{"local.retention.ms", "-2"}, {"segment.ms", "1000"}}), 0);
    write_segment("d");
    ASSERT_EQ(offset(-5), 3);
    shut_down(2);
    set_outage(true);
    boot(2);
    world_.run_for(3s);
    ASSERT_EQ(configure({{"local.retention.ms", "1"}}), 0);
    world_.run_for(60s);
    EXPECT_TRUE(has_segment(1));
    EXPECT_TRUE(has_segment(2));
    set_outage(false);
    world_.run_for(90s);
    EXPECT_FALSE(has_segment(1) || has_segment(2));
}

TEST_F(TieredCluster, AnOutageFailsOnlyRemoteReadsAndDelaysNoStop) {
    set_outage(true);
    write_segment("d");
    EXPECT_EQ(fetch_error(0), kStorageError);
    world_.run_for(60s);
    EXPECT_EQ(values_of(fetch(3).records), Values{"d"});
    EXPECT_EQ(std::pair(offset(-2), offset(-4)), std::pair(0L, 3L));
    EXPECT_GT(lines_with("tiered storage: cannot upload segments of t-0"), 0);
    const Duration before = world_.now();
    shut_down(1);
    EXPECT_LT(world_.now() - before, 2s);
    boot(1);
    world_.run_for(3s);
    EXPECT_EQ(state("t").isr_nodes.size(), 2U);
    set_outage(false);
    world_.run_for(40s);
    EXPECT_EQ(offset(-4, state("t").leader_id), 4);
}

TEST_F(TieredCluster, DisksThatFillDuringAnOutageRecover) {
    set_outage(true);
    for (int32_t id = 1; id <= kObserver; ++id) disk(id).set_capacity(80'000'000);
    int16_t code = 0;
    for (int records = 0; records < 200 && code == 0; ++records) {
        code = write(1, "t", {std::string(500'000, 'x')});
        world_.run_for(100ms);
    }
    ASSERT_NE(code, 0);
    world_.run_for(60s);
    set_outage(false);
    world_.run_for(200s);
    const int32_t leader = state("t").leader_id;
    EXPECT_EQ(write(leader, "t", {std::string(500'000, 'x')}), 0);
    EXPECT_EQ(offset(-2, leader), 0);
}

TEST_F(TieredCluster, ACorruptObjectIsNotServed) {
    const auto object = std::ranges::find_if(bucket_.objects, [](const auto& one) {
        return one.first.starts_with("t-") && one.first.ends_with(".log");
    });
    const Buffer right = object->second.bytes;
    for (const size_t at :
         {7UZ, 15UZ, right.size() - 2}) {  // The base offset, the leader epoch, the value.
        std::string wrong(right.text());
        wrong[at] ^= 1;
        object->second.bytes = Buffer::copy_of(wrong);
        EXPECT_EQ(fetch_error(0), kStorageError) << at;
    }
    EXPECT_EQ(values_of(fetch(1).records), Values{"b"});
    object->second.bytes = right;
    EXPECT_EQ(values_of(fetch(0).records), Values{"a"});
}

TEST_F(TieredCluster, RetentionAndSwitchingOffDeleteObjects) {
    EXPECT_EQ(configure({{"retention.bytes", "100"}}), 0);
    world_.run_for(20s);
    EXPECT_EQ(std::pair(offset(-2), objects()), std::pair(1L, 9L)) << "restore points name them";
    ASSERT_EQ(configure({{"ottla.backup.retention.ms", "0"}}, 4, ""), 0);
    world_.run_for(10s);
    EXPECT_EQ(objects(), 6);
    EXPECT_EQ(fetch(0).error_code, static_cast<int16_t>(ErrorCode::offset_out_of_range));

    EXPECT_EQ(configure({{"cleanup.policy", "compact"}}), kInvalidConfig);
    EXPECT_EQ(configure({{"local.retention.bytes", "101"}}), kInvalidConfig);
    EXPECT_EQ(configure({{"remote.log.copy.disable", "true"}}), kInvalidConfig);
    EXPECT_EQ(configure({{"remote.log.copy.disable", "true"},
                         {"local.retention.ms", "-2"},
                         {"retention.bytes", "-1"}}),
              0);
    write_segment("d");
    EXPECT_EQ(std::pair(offset(-5), objects()), std::pair(2L, 6L));
    EXPECT_EQ(values_of(fetch(1).records), Values{"b"});

    EXPECT_EQ(configure({{"remote.storage.enable", "false"}}), kInvalidConfig);
    EXPECT_EQ(
        configure({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}),
        0);
    world_.run_for(10s);
    EXPECT_EQ(std::pair(offset(-2), objects()), std::pair(3L, 0L));
    EXPECT_EQ(values_of(fetch(3).records), Values{"d"});
}

/// A restore leaves such segments: it lists only those that its logs need.
TEST_F(TieredCluster, SegmentsThatTheMetadataHasForgottenExpireWithTheirOffsets) {
    const auto add_copy = [this](char mark, int offset, int last_offset) {
        for (const auto& [original, object] : std::map(bucket_.objects)) {
            std::string key = original;
            const std::string name = fmt::format("/{:020}-", offset);
            if (!key.starts_with("t-") || !key.contains(name) || key.contains("zzzz")) continue;
            key.replace(key.find(name) + name.size(), 5, std::string("zzzz") + mark);
            std::string bytes(object.bytes.text());
            const std::string end = fmt::format(R"("endOffset":{})", offset);
            if (key.ends_with("manifest"))
                bytes.replace(bytes.find(end) + end.size() - 1, 1, std::to_string(last_offset));
            bucket_.objects[key] = {Buffer::copy_of(bytes), object.modified};
        }
    };
    add_copy('a', 0, 0);
    add_copy('b', 0, 1);
    add_copy('c', 2, 2);
    ASSERT_EQ(configure({{"retention.bytes", "100"}}), 0);
    world_.run_for(60s);
    EXPECT_EQ(std::pair(offset(-2), objects()), std::pair(1L, 18L)) << "a point may name them";
    ASSERT_EQ(configure({{"ottla.backup.retention.ms", "0"}}, 4, ""), 0);
    world_.run_for(60s);
    EXPECT_EQ(objects(), 12) << "only the two segments that end at offset 1 are gone";
    ASSERT_EQ(configure({{"ottla.remote.retention.paused", "true"}}, 4, ""), 0);
    ASSERT_EQ(configure({{"retention.ms", "1"}}), 0);
    world_.run_for(60s);
    EXPECT_EQ(objects(), 12);
    ASSERT_EQ(configure({{"ottla.remote.retention.paused", "false"}}, 4, ""), 0);
    world_.run_for(60s);
    EXPECT_EQ(objects(), 0);
}

TEST_F(TieredCluster, ADeletedTopicLosesItsObjectsAtItsPurgeAlthoughAllNodesCrash) {
    const protocol::DeleteTopicsRequest deletion{.topics = {{"t", {}}}};
    const Uuid topic_id = ask_node(kObserver, 6, deletion).responses.at(0).topic_id;
    world_.run_for(60s);
    bucket_.faults.refused = 1'000'000;
    const protocol::DeleteTopicsRequest purge{.ottla_purge = {topic_id}};
    ASSERT_EQ(ask_node(kObserver, 6, purge).responses.at(0).error_code, 0);
    for (int32_t id = 1; id <= kObserver; ++id) process(id).kill();
    bucket_.faults = {};
    for (int32_t id = 1; id <= kObserver; ++id) boot(id);
    EXPECT_EQ(objects(), 9);
    world_.run_for(60s);
    EXPECT_EQ(objects(), 0);
}

TEST_F(TieredCluster, AClientThatFetchesOnceAMinuteGetsWhatWasDownloadedForIt) {
    ASSERT_EQ(configure({{"remote.log.manager.fetch.max.bytes.per.second", "1000000"}}, 4, ""), 0);
    bucket_.latency = 2s;
    EXPECT_EQ(values_of(fetch(0).records), Values());
    world_.run_for(60s);
    EXPECT_EQ(values_of(fetch(0).records), Values{"a"});
}

TEST_F(TieredCluster, ASlowLinkCarriesASegmentOnce) {
    upload_only_segments();
    bucket_.bytes_per_second = 10'000;
    bucket_.transferred_bytes = 0;
    write_segment(std::string(900'000, 'x'));
    world_.run_for(110s);
    EXPECT_EQ(offset(-4), 4);
    EXPECT_LT(bucket_.transferred_bytes, 1'000'000U);
}

TEST_F(TieredCluster, AnotherBrokerWritesTheRestorePointsIfTheFirstCannot) {
    const auto newest = [this] {
        return std::prev(bucket_.objects.lower_bound(".ottla/points0"))->first;
    };
    bucket_.unreachable_until[host(1)] = world_.now() + 1h;
    world_.run_for(2s);
    const std::string before = newest();
    world_.run_for(20s);
    EXPECT_GT(newest(), before);
}

TEST_F(TieredCluster, QuotasDelayUploadsAndEmptyFetches) {
    upload_only_segments();
    const auto limit = [this](const char* rate) {
        return configure({{"remote.log.manager.copy.max.bytes.per.second", rate},
                          {"remote.log.manager.fetch.max.bytes.per.second", rate}},
                         4, "");
    };
    ASSERT_EQ(limit("1"), 0);
    write_segment("d");
    write_segment("e");
    EXPECT_EQ(offset(-5), 3);
    EXPECT_EQ(values_of(fetch(0).records), Values{"a"});
    const auto throttled = fetch(1);
    EXPECT_EQ(std::pair(throttled.error_code, values_of(throttled.records)),
              std::pair(int16_t{0}, Values()));
    ASSERT_EQ(limit("1000000"), 0);
    EXPECT_EQ(values_of(fetch(1).records), Values{"b"});
    EXPECT_EQ(offset(-5), 4);
}

}  // namespace
}  // namespace ottla::test

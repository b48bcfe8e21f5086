// SPDX-License-Identifier: Apache-2.0
// Moves between the directories of a whole broker, as a client asks for them and sees them.
// covers shard/requested_moves, features/administration/log_dirs, controller/directories
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/describe_log_dirs.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

class LogDirsTest : public test::BrokerWorld {
public:
    void SetUp() override {
        ASSERT_TRUE(settings_.set("log.dirs", "/one,/two,/three", Settings::Source::file));
        // The records are of 1970: a simulated half minute after a start all of them would be expired.
        ASSERT_TRUE(settings_.set("log.retention.ms", "-1", Settings::Source::file));
        begin();
        id_ = create_topic(*raw_, "t", 2);
    }
    void begin() {
        ASSERT_TRUE(start());
        raw_ = client();
    }
    int16_t alter(int32_t partition, const std::string& directory) {
        protocol::AlterReplicaLogDirsRequest request;
        request.dirs.push_back({directory, {{"t", {partition}}}});
        return ask(*raw_, 2, request).results.at(0).partitions.at(0).error_code;
    }
    struct Found {
        std::string directory;
        bool is_copy = false;
        int64_t bytes = 0;
        int64_t lag = 0;
    };
    std::vector<Found> where(int32_t partition) {
        std::vector<Found> found;
        const auto response = ask(*raw_, 5, protocol::DescribeLogDirsRequest{});
        for (const auto& directory : response.results) {
            for (const auto& topic : directory.topics) {
                for (const auto& one : topic.partitions) {
                    if (one.partition_index != partition) continue;
                    found.push_back(
                        {directory.log_dir, one.is_future_key, one.partition_size, one.offset_lag});
                }
            }
        }
        return found;
    }
    void write(int32_t partition, const std::string& value) {
        const auto answer =
            ask(*raw_, 12, produce_request(12, "t", id_, partition, batch_of({value})));
        EXPECT_EQ(answer.responses.at(0).partition_responses.at(0).error_code, 0);
    }
    /// One answer need not have everything.
    std::vector<std::string> read(int32_t partition) {
        std::vector<std::string> all;
        for (;;) {
            const auto from = static_cast<int64_t>(all.size());
            const auto answer = ask(*raw_, 12, fetch_request(12, "t", id_, {{partition, from}}));
            const auto& found = answer.responses.at(0).partitions.at(0);
            EXPECT_EQ(found.error_code, 0) << "of a fetch from " << from;
            const auto some = values_of(found.records);
            if (some.empty()) return all;
            all.insert(all.end(), some.begin(), some.end());
        }
    }
    /// Until the partition is in one directory only.
    std::string wait_for_move(int32_t partition) {
        for (int i = 0; i < 1000; ++i) {
            const auto found = where(partition);
            if (found.size() == 1) return found[0].directory;
            world_.run_for(std::chrono::milliseconds(5));
        }
        return "both";
    }

protected:
    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
};

TEST_F(LogDirsTest, AMoveEndsInTheOtherDirectoryWithEveryRecordAndStaysThereAfterAStart) {
    const std::string first = where(0).at(0).directory;
    const std::string second = first == "/one" ? "/two" : "/one";
    for (int i = 0; i < 20; ++i) write(0, fmt::format("value {}", i));
    const auto before = read(0);
    ASSERT_EQ(before.size(), 20U);
    EXPECT_EQ(alter(0, second), 0);
    EXPECT_EQ(wait_for_move(0), second);
    EXPECT_EQ(read(0), before);
    write(0, "afterwards");
    world_.run_for(std::chrono::milliseconds(200));
    for (const bool clean : {true, false}) {
        if (clean) stop();
        if (!clean) kill();
        begin();
        EXPECT_EQ(wait_for_move(0), second);
        EXPECT_EQ(read(0).size(), 21U);
    }
    EXPECT_EQ(alter(0, first), 0);
    EXPECT_EQ(wait_for_move(0), first);
    EXPECT_EQ(read(0).size(), 21U);
}

TEST_F(LogDirsTest, AMoveThatIsCutOffAnywhereGoesOnAfterAStart) {
    // From some 170 on the move has ended, and world_ runs from timer to timer.
    for (int events = 1; events < 400; events += events < 170 ? 2 : 13) {
        const std::string first = wait_for_move(0);
        const std::string second = first == "/one" ? "/two" : "/one";
        write(0, fmt::format("before {}", events));
        const auto before = read(0);
        EXPECT_EQ(alter(0, second), 0);
        world_.run_events(static_cast<uint64_t>(events));
        if (events % 4 < 2) kill();
        if (events % 4 >= 2) stop();
        begin();
        EXPECT_EQ(wait_for_move(0), second) << events;
        EXPECT_EQ(read(0), before) << events;
        if (HasFailure()) return;
    }
}

TEST_F(LogDirsTest, AMoveToWhereTheLogIsMeansThatItStays) {
    const std::string first = where(1).at(0).directory;
    const std::string second = first == "/one" ? "/two" : "/one";
    write(1, "value");
    EXPECT_EQ(alter(1, second), 0);
    EXPECT_EQ(alter(1, first), 0);
    const std::string now = wait_for_move(1);
    EXPECT_TRUE(now == first || now == second);
    EXPECT_EQ(alter(1, now), 0);
    EXPECT_EQ(wait_for_move(1), now);
    EXPECT_EQ(read(1), std::vector<std::string>{"value"});
}

TEST_F(LogDirsTest, AnotherRequestEndsAMoveAndTheLogGoesWhereTheLastOneSaid) {
    // Without a throttle, a move can end before the next request.
    stop();
    ASSERT_TRUE(settings_.set("replica.alter.log.dirs.io.max.bytes.per.second", "3000000",
                              Settings::Source::file));
    begin();
    const std::string first = where(0).at(0).directory;
    const std::string second = first == "/one" ? "/two" : "/one";
    const std::string third = first == "/three" ? "/two" : "/three";
    for (int i = 0; i < 60; ++i) write(0, fmt::format("{} {}", i, std::string(50'000, 'x')));
    const auto before = read(0);
    ASSERT_EQ(before.size(), 60U);
    EXPECT_EQ(alter(0, second), 0);
    auto found = where(0);
    ASSERT_EQ(found.size(), 2U) << "it is on its way";
    EXPECT_EQ(std::ranges::count_if(found, &Found::is_copy), 1);
    EXPECT_EQ(alter(0, first), 0) << "it stays";
    found = where(0);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].directory, first);
    EXPECT_EQ(alter(0, second), 0);
    ASSERT_EQ(where(0).size(), 2U);
    EXPECT_EQ(alter(0, third), 0);
    EXPECT_EQ(wait_for_move(0), third);
    EXPECT_EQ(read(0), before);
    kill();
    begin();
    EXPECT_EQ(wait_for_move(0), third);
    EXPECT_EQ(read(0), before);
}

TEST_F(LogDirsTest, RefusalsHaveKafkasCodes) {
    EXPECT_EQ(alter(0, "/four"), 57) << "LOG_DIR_NOT_FOUND";
    EXPECT_EQ(alter(7, "/one"), 3) << "UNKNOWN_TOPIC_OR_PARTITION";
    EXPECT_EQ(alter(7, "/four"), 57) << "the directory is looked at first";
}

class FailingDirectoryTest : public LogDirsTest {
public:
    int16_t try_write(const std::string& topic, int32_t partition, const std::string& value) {
        const auto response =
            ask(*raw_, 12, produce_request(12, topic, {}, partition, batch_of({value})));
        return response.responses.at(0).partition_responses.at(0).error_code;
    }
    bool is_offline(const std::string& directory) {
        const auto response = ask(*raw_, 5, protocol::DescribeLogDirsRequest{});
        return std::ranges::any_of(response.results, [&](const auto& one) {
            return one.log_dir == directory && one.error_code != 0;
        });
    }
    /// The disk of partition 1 fails at each operation of a start in turn, and is repaired again.
    void fail_at_every_point(bool is_read_only, bool is_clean) {
        ASSERT_EQ(where(1).at(0).directory, "/two");
        auto& failure = server_machine_.disk().failing_directory;
        std::vector<std::string> written;
        bool has_failed = true;
        for (uint64_t point = 0; has_failed && !HasFailure(); ++point) {
            SCOPED_TRACE(point);
            written.push_back(std::to_string(point));
            write(1, written.back());
            is_clean ? stop() : kill();
            failure = {"/two", point, is_read_only};
            ASSERT_NO_FATAL_FAILURE(begin());
            write(0, written.back());
            world_.run_for(std::chrono::milliseconds(50));
            EXPECT_EQ(read(0), written);
            has_failed = failure->after_operations == 0;
            EXPECT_TRUE(has_failed || point > 20);
            kill();
            failure.reset();
            ASSERT_NO_FATAL_FAILURE(begin());
            EXPECT_EQ(read(1), written);
        }
    }
};

TEST_F(FailingDirectoryTest, OthersAreServedWheneverItFailsInAStartAfterACrash) {
    fail_at_every_point(/*is_read_only=*/false, /*is_clean=*/false);
}

TEST_F(FailingDirectoryTest, OthersAreServedWheneverItTurnsReadOnlyInACleanStart) {
    fail_at_every_point(/*is_read_only=*/true, /*is_clean=*/true);
}

TEST_F(FailingDirectoryTest, ItsReplicasStayOfflineAndNewOnesGoElsewhere) {
    write(1, "kept");
    stop();
    server_machine_.disk().failing_directory = {.path = "/two"};
    for (const std::string topic : {"first", "second"}) {
        ASSERT_NO_FATAL_FAILURE(begin());
        EXPECT_TRUE(is_offline("/two"));
        EXPECT_NE(try_write("t", 1, "lost"), 0);
        create_topic(*raw_, topic, 3);
        for (const int32_t partition : {0, 1, 2}) EXPECT_EQ(try_write(topic, partition, "x"), 0);
        stop();
        EXPECT_TRUE(server_machine_.disk().exists("/three/.kafka_cleanshutdown"));
    }
    server_machine_.disk().failing_directory.reset();
    ASSERT_NO_FATAL_FAILURE(begin());
    EXPECT_EQ(read(1), std::vector<std::string>{"kept"});
}

TEST_F(FailingDirectoryTest, AMoveWhoseSourceIsOfflineAtTheNextStartLosesNothing) {
    std::vector<std::string> written;
    for (int events = 1; events < 400 && !HasFailure(); events += events < 170 ? 2 : 13) {
        SCOPED_TRACE(events);
        const std::string source = wait_for_move(1);
        written.push_back(std::to_string(events));
        write(1, written.back());
        EXPECT_EQ(alter(1, source == "/two" ? "/three" : "/two"), 0);
        world_.run_events(static_cast<uint64_t>(events));
        events % 4 < 2 ? kill() : stop();
        server_machine_.disk().failing_directory = {.path = source};
        for (int starts = 0; starts < 2; ++starts) {
            ASSERT_NO_FATAL_FAILURE(begin());
            if (try_write("t", 1, "meanwhile") == 0) written.emplace_back("meanwhile");
            stop();
        }
        server_machine_.disk().failing_directory.reset();
        ASSERT_NO_FATAL_FAILURE(begin());
        EXPECT_FALSE(is_offline("/two") || is_offline("/three"));
        EXPECT_EQ(read(1), written);
    }
}

TEST_F(FailingDirectoryTest, NoStartWithoutTheMetadataLogAndNoNewClusterBesideAFailedDisk) {
    stop();
    server_machine_.disk().failing_directory = {.path = "/one"};
    EXPECT_FALSE(start());
    kill();
    ASSERT_TRUE(settings_.set("log.dirs", "/empty,/one", Settings::Source::file));
    EXPECT_FALSE(start());
    EXPECT_FALSE(server_machine_.disk().exists("/empty/meta.properties"));
}

}  // namespace
}  // namespace ottla

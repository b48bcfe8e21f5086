// SPDX-License-Identifier: Apache-2.0
// A whole broker whose files come behind its metadata: disks that are slow, and a kill in between.
// covers node/partition_manager, node/partition_work, shard/partition_table
#include <fmt/format.h>

#include "protocol/delete_topics.h"
#include "protocol/describe_log_dirs.h"
#include "protocol/metadata.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;
using Values = std::vector<std::string>;

class TopicChangesTest : public test::BrokerWorld {
protected:
    static protocol::DeleteTopicsRequest deletion_of(const std::string& topic) {
        protocol::DeleteTopicsRequest request;
        request.topics.push_back({topic, {}});
        return request;
    }
    int16_t write(test::RawClient& raw, const std::string& topic, const std::string& value) {
        const auto answer = ask(raw, 12, produce_request(12, topic, {}, 0, batch_of({value})));
        return answer.responses.at(0).partition_responses.at(0).error_code;
    }
    Values read(test::RawClient& raw, const std::string& topic) {
        const auto answer = ask(raw, 12, fetch_request(12, topic, {}, {{0, 0}}));
        EXPECT_EQ(answer.responses.at(0).partitions.at(0).error_code, 0);
        return values_of(answer.responses.at(0).partitions.at(0).records);
    }
    std::string directory_of(test::RawClient& raw, const std::string& topic) {
        for (const auto& directory : ask(raw, 5, protocol::DescribeLogDirsRequest{}).results) {
            for (const auto& one : directory.topics) {
                if (one.name == topic) return directory.log_dir;
            }
        }
        return {};
    }
    bool is_there(test::RawClient& raw, const std::string& topic) {
        protocol::MetadataRequest request;
        request.topics.emplace().push_back({{}, topic});
        request.allow_auto_topic_creation = false;
        return ask(raw, 12, request).topics.at(0).error_code == 0;
    }
    bool says(std::string_view what) {
        return std::ranges::any_of(log_.lines, [what](const std::string& line) {
            return line.find(what) != std::string::npos;
        });
    }
};

TEST_F(TopicChangesTest, ADeletionThatWaitsForItsDiskHoldsUpNoOtherChange) {
    ASSERT_TRUE(settings_.set("log.dirs", "/one,/two", Settings::Source::file));
    ASSERT_TRUE(start());
    auto raw = client();
    create_topic(*raw, "a", 1);
    create_topic(*raw, "b", 1);
    const std::string slow = directory_of(*raw, "a") == "/two" ? "a" : "b";
    ASSERT_EQ(directory_of(*raw, slow), "/two");
    ASSERT_EQ(write(*raw, slow, "old"), 0);

    server_machine_.disk().faults.slow_under = "/two";
    server_machine_.disk().faults.slow_by = 20s;
    const Duration before = world_.now();
    EXPECT_EQ(ask(*raw, 6, deletion_of(slow)).responses.at(0).error_code, 0);
    create_topic(*raw, "c", 1);
    create_topic(*raw, slow, 1);
    EXPECT_LT(world_.now() - before, 1s) << "no change waits for files";
    const Duration asked = world_.now();
    EXPECT_EQ(write(*raw, slow, "early"), 6) << "its name is not free yet: a client comes again";
    EXPECT_GE(world_.now() - asked, 100ms) << "most are free by then, and nobody is sent away";
    EXPECT_LT(world_.now() - asked, 500ms);

    server_machine_.disk().faults.slow_under.clear();
    world_.run_for(60s);
    EXPECT_EQ(write(*raw, slow, "new"), 0);
    EXPECT_EQ(read(*raw, slow), Values{"new"});
    EXPECT_TRUE(log_.errors.empty()) << log_.errors.front();
    stop();
    ASSERT_TRUE(start());
    raw = client();
    EXPECT_EQ(read(*raw, slow), Values{"new"});
    stop();
}

/// The metadata is ahead of the files: both topics were deleted, and one was made anew.
TEST_F(TopicChangesTest, AStartBehindAKillFinishesTheDeletionsBeforeIt) {
    ASSERT_TRUE(settings_.set("log.dirs", "/one,/two", Settings::Source::file));
    ASSERT_TRUE(start());
    auto raw = client();
    Values slow;
    for (const std::string topic : {"a", "b", "c", "d"}) {
        create_topic(*raw, topic, 1);
        ASSERT_EQ(write(*raw, topic, "old"), 0);
        if (directory_of(*raw, topic) == "/two") slow.push_back(topic);
    }
    ASSERT_EQ(slow.size(), 2U);
    server_machine_.disk().faults.slow_under = "/two";
    server_machine_.disk().faults.slow_by = 20s;
    for (const std::string& topic : slow) {
        EXPECT_EQ(ask(*raw, 6, deletion_of(topic)).responses.at(0).error_code, 0);
    }
    create_topic(*raw, slow[0], 1);
    kill();
    server_machine_.disk().faults.slow_under.clear();
    const Status started = start();
    ASSERT_TRUE(started) << started.error().detail;
    world_.run_for(5s);
    raw = client();
    EXPECT_TRUE(read(*raw, slow[0]).empty());
    EXPECT_EQ(write(*raw, slow[0], "new"), 0);
    EXPECT_FALSE(server_machine_.disk().exists(fmt::format("/two/{}-0", slow[1])));
    EXPECT_FALSE(says("does not explain"));
    EXPECT_TRUE(log_.errors.empty()) << log_.errors.front();
    stop();
    ASSERT_TRUE(start());
    raw = client();
    EXPECT_EQ(read(*raw, slow[0]), Values{"new"});
    stop();
}

TEST_F(TopicChangesTest, AKillAtAnyEventOfADeletionLeavesNothingOfTheTopic) {
    ASSERT_TRUE(start());
    size_t deleted = 0;
    for (uint64_t events = 1; events < 400; events += 13) {
        auto raw = client();
        if (!is_there(*raw, "t")) create_topic(*raw, "t", 2);
        ASSERT_EQ(write(*raw, "t", "old"), 0);
        auto other = client();
        ASSERT_TRUE(run(raw->send(protocol::request_frame(1, "raw", 6, deletion_of("t")))));
        if (events % 2 == 0) {
            protocol::CreateTopicsRequest again;
            again.topics.push_back({"t", 2, 1, {}, {}});
            ASSERT_TRUE(run(other->send(protocol::request_frame(1, "raw", 7, again))));
        }
        for (uint64_t i = 0; i < events; ++i) world_.step();
        kill();
        const Status started = start();
        ASSERT_TRUE(started) << events << ": " << started.error().detail;
        world_.run_for(5s);
        raw = client();
        if (!is_there(*raw, "t")) {
            ++deleted;
            EXPECT_FALSE(server_machine_.disk().exists("/data/t-0")) << events;
        }
        EXPECT_FALSE(says("does not explain")) << events;
        EXPECT_TRUE(log_.errors.empty()) << events << ": " << log_.errors.front();
        if (HasFailure()) break;
    }
    EXPECT_GT(deleted, 0U);
}

}  // namespace
}  // namespace ottla

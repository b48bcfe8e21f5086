// SPDX-License-Identifier: Apache-2.0
// Topics that are undeleted while brokers are down, and that then lose a broker.
// covers metadata/undelete
#include <fmt/ranges.h>

#include "protocol/delete_topics.h"
#include "protocol/describe_log_dirs.h"
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

/// Topic "t" is on brokers 5 to 7, which are no controllers.
class UndeletedTopic : public ClusterWorld {
protected:
    using Values = std::vector<std::string>;

    void begin() {
        for (int i = 0; i < 3; ++i) come_back(add_machine());
        create("t", {5, 6, 7});
        ASSERT_EQ(write(5, "t", {"a", "b"}), 0);
    }
    void come_back(int32_t id) {
        boot(id);
        world_.run_for(15s);
    }
    void stop(int32_t id) {
        shut_down(id);
        world_.run_for(15s);
    }
    void delete_topic(const std::string& name) {
        const protocol::DeleteTopicsRequest request{.topics = {{name, {}}}};
        id_ = ask_node(kObserver, 6, request).responses.at(0).topic_id;
        world_.run_for(2s);
    }
    /// With the copies that these brokers report.
    void undelete(const std::string& name, const Ids& brokers) {
        protocol::CreateTopicsRequest request;
        auto& wanted = request.topics.emplace_back();
        wanted.name = name;
        wanted.ottla_undelete_id = id_;
        for (const int32_t broker : brokers) {
            protocol::DescribeLogDirsRequest survey{.ottla_trash = true, .ottla_hold_id = id_};
            survey.topics.emplace();
            const auto log = ask_node(broker, 4, survey).ottla_trash.at(0).logs.at(0);
            wanted.ottla_copies.push_back(
                {0, broker, log.directory, log.last_epoch, log.end_offset, log.is_complete});
        }
        ASSERT_EQ(ask_node(kObserver, 7, request).topics.at(0).error_code, 0);
        world_.run_for(2s);
    }
    Values read_from_leader(const std::string& name) {
        const int32_t leader = state(name).leader_id;
        if (leader < 0) return {"no leader"};
        const auto fetched = ask_node(leader, 12, fetch_request(12, name, {}, {{0, 0}}));
        return values_of(fetched.responses.at(0).partitions.at(0).records);
    }
    /// Only 5 is seen by the undelete. Then it stops, and 6 returns, whose trash has been emptied.
    void return_without_a_copy(bool is_folder_left = false) {
        begin();
        delete_topic("t");
        stop(6);
        stop(7);
        const std::string folder = fmt::format("/data/t-0.{:02x}-delete", fmt::join(id_.bytes, ""));
        disk(6).wipe(folder);
        ASSERT_TRUE(is_folder_left || disk(6).remove_directory(folder));
        undelete("t", {5});
        stop(5);
        come_back(6);
    }
    /// Broker 6 has "t" in its second directory, which is not where it would create a new log.
    void begin_in_second_directory() {
        ASSERT_TRUE(settings_.set("log.dirs", "/data,/second", Settings::Source::file));
        for (int i = 0; i < 3; ++i) come_back(add_machine());
        create("first", {6});
        create("t", {5, 6, 7});
        ASSERT_EQ(write(5, "t", {"a", "b"}), 0);
        delete_topic("first");
        ASSERT_TRUE(disk(6).exists("/second/t-0"));
    }
    /// The undelete sees only 5, which then fails. By then 6 has not yet set its log aside.
    void undelete_during_a_slow_deletion() {
        disk(6).faults.slow_under = "/second";
        disk(6).faults.slow_by = 6s;
        delete_topic("t");
        shut_down(7);
        undelete("u", {5});
        ASSERT_EQ(state("u").eligible_leader_replicas, (Ids{6, 7}));
        process(5).machine().power_cut();
        disk(6).faults.slow_under.clear();
        world_.run_for(30s);
    }

private:
    Uuid id_;
};

TEST_F(UndeletedTopic, CopiesThatWereNotSeenLeadWhenTheOnlySeenOneIsLost) {
    begin();
    delete_topic("t");
    stop(6);
    stop(7);
    undelete("t", {5});
    process(5).machine().power_cut();
    disk(5).wipe("/data");
    come_back(6);
    come_back(7);
    EXPECT_EQ(read_from_leader("t"), (Values{"a", "b"}));
}

TEST_F(UndeletedTopic, ABrokerWhoseTrashWasEmptiedDoesNotLead) {
    return_without_a_copy();
    EXPECT_EQ(state("t").leader_id, -1);
    come_back(7);
    EXPECT_EQ(read_from_leader("t"), (Values{"a", "b"}));
    EXPECT_EQ(state("t").isr_nodes, (Ids{7, 6}));
}

TEST_F(UndeletedTopic, NorDoesOneThatWasStoppedWhileItRemovedItsCopy) {
    return_without_a_copy(/*is_folder_left=*/true);
    EXPECT_EQ(state("t").leader_id, -1);
    come_back(7);
    EXPECT_EQ(read_from_leader("t"), (Values{"a", "b"}));
    EXPECT_EQ(state("t").isr_nodes, (Ids{7, 6}));
}

TEST_F(UndeletedTopic, ACopyOnItsWayIntoTheTrashIsRestoredInItsOwnDirectory) {
    begin_in_second_directory();
    undelete_during_a_slow_deletion();
    EXPECT_EQ(state("u").leader_id, 6);
    EXPECT_EQ(read_from_leader("u"), (Values{"a", "b"}));
}

TEST_F(UndeletedTopic, ABrokerWhoseCopyNeverReachesTheTrashDoesNotLead) {
    begin_in_second_directory();
    disk(6).plan({.of_file = false,
                  .name_kind = FileSystemOp::Kind::put,
                  .path = "/second/t-0/.ottla-catalogue",
                  .error = ErrorCode::no_space});
    undelete_during_a_slow_deletion();
    ASSERT_EQ(lines_with("the disk is full, so it was deleted"), 1);
    EXPECT_EQ(state("u").leader_id, -1);
    come_back(7);
    EXPECT_EQ(read_from_leader("u"), (Values{"a", "b"}));
    EXPECT_EQ(state("u").isr_nodes, (Ids{7, 6}));
}

#ifdef OTTLA_PLANTED_BUGS
TEST_F(UndeletedTopic, ItLosesTheRecordsIfItDoesNotWithdraw) {
    faults_.bug = "lead-without-kept-log";
    return_without_a_copy();
    come_back(7);
    EXPECT_EQ(read_from_leader("t"), Values()) << "else the test above shows nothing";
}
#endif

TEST_F(UndeletedTopic, ABrokerWithoutACopyCatchesUpWhileTheThirdIsDown) {
    return_without_a_copy();
    come_back(5);
    EXPECT_EQ(state("t").isr_nodes, (Ids{5, 6}));
    EXPECT_EQ(write(5, "t", {"c"}), 0);
}

/// The catalogue that a start writes lists the old name for as long as that process runs.
TEST_F(UndeletedTopic, ALogThatGotAnotherNameIsNotReportedMissingAfterACrash) {
    begin();
    stop(6);
    come_back(6);
    delete_topic("t");
    undelete("u", {5, 6, 7});
    ASSERT_EQ(write(5, "u", {"c"}), 0);
    stop(5);
    stop(7);
    process(6).kill();
    come_back(6);
    EXPECT_EQ(lines_with("had records but is missing"), 0);
    EXPECT_EQ(state("u").leader_id, 6);
}

}  // namespace
}  // namespace ottla::test

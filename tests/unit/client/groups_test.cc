// SPDX-License-Identifier: Apache-2.0
// Groups as their members and as administrators see them, at a broker in the simulated world.
#include "client/groups.h"

#include <gtest/gtest.h>

#include "client/group_member.h"
#include "client/moving_leaders.h"
#include "client/offsets.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla::client {
namespace {

using namespace std::chrono_literals;

TopicPartition of_t(int32_t index) { return {"t", PartitionIndex{index}}; }

class GroupsTest : public test::BrokerWorld {
protected:
    void SetUp() override {
        (void)settings_.set("offsets.topic.num.partitions", "3", Settings::Source::file);
        ASSERT_TRUE(start());
        raw_ = client();
        id_ = create_topic(*raw_, "t", 4);
        client_ =
            std::make_unique<Client>(laptop_.ports(0), std::vector<Endpoint>{{"server", 9092}});
        groups_ = std::make_unique<Groups>(*client_);
    }
    void TearDown() override {
        (void)run(closing(*client_));
        stop();
    }
    Instant soon() { return laptop_.runtime(0).now() + 10s; }
    /// Both at once: who joins waits for the others.
    void keep_up(GroupMember& one, GroupMember& other) {
        std::vector<Task<Result<bool>>> tasks;
        tasks.push_back(one.keep_up());
        tasks.push_back(other.keep_up());
        for (const auto& result : run(when_all(laptop_.runtime(0), std::move(tasks)))) {
            EXPECT_TRUE(result) << result.error().detail;
        }
    }
    void leave(GroupMember& member) { (void)run(leaving(member)); }
    static Task<Status> leaving(GroupMember& member) {
        co_await member.leave();
        co_return Status();
    }
    void pass(Duration span) { (void)run(sleeping(laptop_.runtime(0), span)); }
    static Task<Status> closing(Client& client) {
        co_await client.close();
        co_return Status();
    }
    static Task<Status> sleeping(Runtime& runtime, Duration span) {
        co_return co_await runtime.sleep_for(span);
    }

    std::unique_ptr<test::RawClient> raw_;
    Uuid id_;
    std::unique_ptr<Client> client_;
    std::unique_ptr<Groups> groups_;
};

Task<Status> refused_connection() { co_return fail(ErrorCode::connection_refused, "broker 2"); }

TEST_F(GroupsTest, ManyReadsShareOneWaitForAnUnreachableCoordinator) {
    const Instant start = laptop_.runtime(0).now();
    for (int group = 0; group < 100; ++group) {
        EXPECT_EQ(run(retry_while_moving(*client_, soon(), refused_connection)).error().detail,
                  "broker 2");
    }
    EXPECT_GE(laptop_.runtime(0).now() - start, 15s);
    EXPECT_LT(laptop_.runtime(0).now() - start, 20s);
}

TEST_F(GroupsTest, AListTakesOneRoundTripToABrokerAfterThreeForMetadata) {
    GroupMember member(*client_, "g", {"t"});
    ASSERT_TRUE(run(member.keep_up()).value());
    leave(member);
    ASSERT_TRUE(run(groups_->list(soon())));
    world_.network().set_distance("laptop", "server", 200ms);
    const Instant start = laptop_.runtime(0).now();
    ASSERT_TRUE(run(groups_->list(soon())));
    EXPECT_EQ((laptop_.runtime(0).now() - start) / 200ms, 4);
}

TEST_F(GroupsTest, AMemberReadsCommitsAndLeavesAndAdministratorsSeeIt) {
    GroupMember member(*client_, "g", {"t"});
    ASSERT_TRUE(run(member.keep_up()).value());
    EXPECT_EQ(member.partitions(), (std::vector{of_t(0), of_t(1), of_t(2), of_t(3)}));
    EXPECT_TRUE(run(member.committed())->empty());
    EXPECT_TRUE(run(member.commit({{of_t(0), Offset{0}}, {of_t(3), Offset{0}}})).value());

    const auto described = run(groups_->describe("g", soon()));
    ASSERT_TRUE(described) << described.error().detail;
    EXPECT_EQ(described->state, "Stable");
    EXPECT_EQ(described->assignor, "range");
    ASSERT_EQ(described->members.size(), 1u);
    EXPECT_EQ(described->members[0].assigned.size(), 4u);
    EXPECT_FALSE(described->is_inactive());
    EXPECT_EQ(run(groups_->remove("g", soon())).error().code, ErrorCode::non_empty_group);

    leave(member);
    EXPECT_TRUE(run(groups_->describe("g", soon()))->is_inactive());
    const auto listed = run(groups_->list(soon()));
    ASSERT_EQ(listed->size(), 1u);
    EXPECT_EQ(listed->front().id, "g");
    EXPECT_TRUE(listed->front().is_of_consumers());
    EXPECT_EQ(run(groups_->committed("g", soon()))->size(), 2u);
    const TopicPartition first{"t", PartitionIndex{0}};
    EXPECT_EQ(run(groups_->forget_offsets("g", {first}, soon()))->at(first), ErrorCode::none);
    EXPECT_EQ(run(groups_->committed("g", soon()))->size(), 1u);
    EXPECT_TRUE(run(groups_->remove("g", soon())));
    EXPECT_EQ(run(groups_->describe("g", soon())).error().code, ErrorCode::group_id_not_found);
}

TEST_F(GroupsTest, AnAdministratorSetsTheOffsetsOfAGroupThatNobodyIsIn) {
    const GroupOffsets offsets{{{"t", PartitionIndex{2}}, Offset{0}}};
    EXPECT_TRUE(run(groups_->commit("new", offsets, soon())));
    EXPECT_EQ(run(groups_->committed("new", soon())), offsets);
    EXPECT_TRUE(run(groups_->committed("nobody", soon()))->empty());
}

TEST_F(GroupsTest, TwoMembersShareATopicAndWhoIsLeftGetsAllOfIt) {
    GroupMember one(*client_, "g", {"t"});
    Client other_client(laptop_.ports(0), {{"server", 9092}});
    GroupMember other(other_client, "g", {"t"});
    keep_up(one, other);
    for (int round = 0; one.partitions().size() + other.partitions().size() != 4; ++round) {
        ASSERT_LT(round, 5);
        pass(4s);
        keep_up(one, other);
    }
    EXPECT_EQ(one.partitions().size(), 2u);
    leave(other);
    (void)run(closing(other_client));
    pass(4s);
    EXPECT_TRUE(run(one.keep_up()).value());
    EXPECT_EQ(one.partitions().size(), 4u);
    leave(one);
}

TEST_F(GroupsTest, AMemberOutlivesItsCoordinator) {
    GroupMember member(*client_, "g", {"t"});
    ASSERT_TRUE(run(member.keep_up()).value());
    ASSERT_TRUE(run(member.commit({{of_t(1), Offset{0}}})).value());
    kill();
    pass(4s);
    EXPECT_FALSE(run(member.keep_up()));
    ASSERT_TRUE(start());
    raw_ = client();
    Result<bool> back = fail(ErrorCode::none);
    for (int round = 0; !back && round < 20; ++round) {
        pass(500ms);
        back = run(member.keep_up());
    }
    ASSERT_TRUE(back) << back.error().detail;
    EXPECT_EQ(run(member.committed())->size(), 1u);
    leave(member);
}

TEST_F(GroupsTest, OffsetsOfManyPartitionsComeAtOnceAndAWrongOneIsNamed) {
    ask(*raw_, 13, produce_request(13, "t", id_, 2, batch_of({"a", "b"})));
    const TopicPartition first{"t", PartitionIndex{0}};
    const TopicPartition third{"t", PartitionIndex{2}};
    const auto ends = run(offsets_at(*client_, {first, third}, kLogEnd, soon()));
    ASSERT_TRUE(ends);
    EXPECT_EQ(ends->at(first), Offset{0});
    EXPECT_EQ(ends->at(third), Offset{2});
    const auto younger = run(offsets_at(*client_, {third}, 5000, soon()));  // They are of 1000.
    EXPECT_EQ(younger->at(third), kNoOffset);
    const auto wrong = run(offsets_at(*client_, {{"t", PartitionIndex{9}}}, kLogEnd, soon()));
    EXPECT_EQ(wrong.error().detail, "topic t has no partition 9: it has 4, numbered from 0");
}

}  // namespace
}  // namespace ottla::client

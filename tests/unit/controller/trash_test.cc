// SPDX-License-Identifier: Apache-2.0
#include "controller/trash.h"

#include <fmt/format.h>

#include "controller/balancer/holdings.h"
#include "metadata/changes.h"
#include "metadata/extensions.h"
#include "metadata/new_addresses.h"
#include "metadata/trash.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

using metadata::TrashEntry;

class TrashTest : public ControllerTest {
protected:
    void SetUp() override {
        ControllerTest::SetUp();
        for (int32_t id = 1; id <= 3; ++id) join_with_trash(id);
        NewTopic one = assigned("t", {{0, {1, 2, 3}}});
        one.configs = {{"file.delete.delay.ms", "5000"}};
        create(one);
        topic_id = controller.image().topic("t")->id;
    }
    void join_with_trash(int32_t id) {
        BrokerRegistrationRequest request = registration(id, 1);
        request.features.push_back(
            {std::string(metadata::kOttlaVersion), 0, metadata::kTrashLevel});
        const auto decision = controller.register_broker(request, OldIncarnation::is_gone, end);
        apply(decision.records);
        apply(beat(id, decision.response.broker_epoch).records);
    }
    std::vector<MetadataRecord> deletion(std::string name, int64_t now = 1000) {
        const DeleteTopicsRequest request{.topic_names = {std::move(name)}};
        auto decision = controller.delete_topics(request);
        record_deletions(controller, request, WallTime{now}, decision);
        return decision.records;
    }
    /// `ends` has the log end of each broker with a copy.
    ErrorCode undelete(const std::map<int32_t, int64_t>& ends, bool accepts_loss = false) {
        NewTopic wanted{
            .name = "u", .ottla_undelete_id = topic_id, .ottla_accept_loss = accepts_loss};
        for (const auto& [broker, log_end] : ends)
            wanted.ottla_copies.push_back(
                {0, broker, registration(broker, 1).log_dirs[0], 0, log_end, true});
        const auto decision = undelete_topic(controller, {.topics = {wanted}});
        apply(decision.records);
        return ErrorCode{decision.response.topics.at(0).error_code};
    }
    size_t entries_at(int64_t now) {
        apply(expire_trash(controller, WallTime{now}).records);
        return TrashEntry::all_ids(controller.image()).size();
    }

    Uuid topic_id;
};

TEST_F(TrashTest, AnUpgradedClusterKeepsATopicForItsFileDeleteDelay) {
    apply(deletion("t"));
    EXPECT_EQ(entries_at(5999), 1);
    EXPECT_EQ(entries_at(6000), 0);
    EXPECT_EQ(undelete({{1, 5}}), ErrorCode::unknown_topic_id);
}

TEST_F(TrashTest, TheLongestCopyLeadsAlsoFromANewAddress) {
    apply(deletion("t"));
    BrokerRegistrationRequest request = registration(2, 1);
    request.features.push_back({std::string(metadata::kOttlaVersion), 0, metadata::kTrashLevel});
    request.features.push_back({std::string(metadata::kNewAddressFeature), 0, 1});
    apply(controller.register_broker(request, OldIncarnation::may_live, end).records);
    ASSERT_TRUE(metadata::has_new_address(controller.image(), BrokerId{2}));
    ASSERT_EQ(undelete({{1, 5}, {2, 9}, {3, 5}}), ErrorCode::none);
    EXPECT_EQ(partition("u", 0).leader, BrokerId{2});
}

TEST_F(TrashTest, ANewClusterKeepsItForADay) {
    apply({default_trash_retention()});
    apply(deletion("t"));
    EXPECT_EQ(entries_at(86'400'999), 1);
    EXPECT_EQ(entries_at(86'401'000), 0);
}

TEST_F(TrashTest, NothingIsKeptWhileANodeHasAnOlderVersion) {
    join(4);
    apply(deletion("t"));
    EXPECT_EQ(entries_at(0), 0);
}

TEST_F(TrashTest, ADeletionThatWasCutOffLeavesNoEntry) {
    std::vector<MetadataRecord> records = deletion("t");
    records.pop_back();
    apply(records);
    EXPECT_FALSE(TrashEntry(controller.image(), topic_id).deleted());
    EXPECT_EQ(entries_at(0), 0);
}

TEST_F(TrashTest, TheLongestCopyLeadsAndAllOfTheOldIsrAreInSync) {
    const metadata::MetadataImage before = controller.image();
    apply(deletion("t"));
    ASSERT_EQ(undelete({{1, 4}, {2, 5}, {3, 5}}), ErrorCode::none);
    EXPECT_EQ(partition("u", 0).replicas.size(), 3);
    EXPECT_EQ(partition("u", 0).isr, (std::vector{BrokerId{2}, BrokerId{3}, BrokerId{1}}));
    EXPECT_EQ(partition("u", 0).leader, BrokerId{2});
    EXPECT_EQ(controller.image().config(metadata::ResourceType::topic, "u"),
              before.config(metadata::ResourceType::topic, "t"));
    EXPECT_EQ(undelete({{1, 4}}), ErrorCode::topic_already_exists);
    // A broker that missed both steps sees a deletion and a creation.
    EXPECT_EQ(metadata::changes_between(before, controller.image()).topics.size(), 2);
}

TEST_F(TrashTest, ACopyFromOutsideTheIsrNeedsAcceptedLoss) {
    apply({protocol::PartitionChangeRecord{
        .partition_id = 0, .topic_id = topic_id, .isr = {{1, 2}}}});
    apply(deletion("t"));
    EXPECT_EQ(undelete({{3, 9}}), ErrorCode::eligible_leaders_not_available);
    ASSERT_EQ(undelete({{3, 9}}, true), ErrorCode::none);
    EXPECT_EQ(partition("u", 0).leader, BrokerId{3});
}

TEST_F(TrashTest, ACopyFromOutsideTheIsrIsNeitherInSyncNorEligible) {
    apply({protocol::PartitionChangeRecord{
        .partition_id = 0, .topic_id = topic_id, .isr = {{1, 2}}}});
    apply(deletion("t"));
    ASSERT_EQ(undelete({{1, 5}, {3, 4}}), ErrorCode::none);
    EXPECT_EQ(partition("u", 0).isr, std::vector{BrokerId{1}});
    EXPECT_TRUE(partition("u", 0).eligible.empty()) << "broker 2 is too old to withdraw";
}

TEST_F(TrashTest, OtherBrokersTakeThePlaceOfThoseThatHaveLeft) {
    apply(deletion("t"));
    for (int32_t id = 4; id <= 6; ++id) join_with_trash(id);
    for (const int32_t id : {2, 3})
        apply(beat(id, controller.image().broker(BrokerId{id})->epoch.value(), true).records);
    apply(controller.unregister_broker({.broker_id = 2}).records);
    for (const char* id : {"3", "4"})
        apply({protocol::ConfigRecord{4, id, "cordoned.log.dirs", "*"}});
    ASSERT_EQ(undelete({{1, 5}}), ErrorCode::none);
    EXPECT_TRUE(std::ranges::is_permutation(partition("u", 0).replicas,
                                            std::vector{BrokerId{1}, BrokerId{5}, BrokerId{6}}));
    EXPECT_EQ(partition("u", 0).isr, std::vector{BrokerId{1}});
}

TEST_F(TrashTest, ABrokerThatIsDownTakesAPlaceThatNoLiveOneCan) {
    apply(deletion("t"));
    for (int32_t id = 4; id <= 6; ++id) join_with_trash(id);
    for (const int32_t id : {2, 3, 4, 5})
        apply(beat(id, controller.image().broker(BrokerId{id})->epoch.value(), true).records);
    for (const int32_t id : {2, 3}) apply(controller.unregister_broker({.broker_id = id}).records);
    ASSERT_EQ(undelete({{1, 5}}), ErrorCode::none);
    EXPECT_EQ(partition("u", 0).replicas, (std::vector{BrokerId{1}, BrokerId{6}, BrokerId{5}}));
    EXPECT_EQ(partition("u", 0).isr, std::vector{BrokerId{1}});
}

TEST_F(TrashTest, TheBalancerCountsOnlyTheCopiesThatBrokersStillHave) {
    apply(deletion("t"));
    balancer::Usage usage;
    const auto is_safe = [&] {
        return departure::judge({departure::Place{1}, departure::Place{2}},
                                balancer::kept_logs(controller.image(), usage))
            .is_safe();
    };
    EXPECT_TRUE(is_safe());
    usage.set(BrokerId{3}, {.missing_trash = {{topic_id, 0}}});
    EXPECT_FALSE(is_safe());
    for (const int32_t id : {1, 2}) usage.set(BrokerId{id}, {.missing_trash = {{topic_id, 0}}});
    EXPECT_TRUE(is_safe());
}

TEST_F(TrashTest, BeyondItsBoundTheOldestTopicsLeave) {
    apply(deletion("t", 1));
    Uuid newest;
    for (int i = 0; i < 12; ++i) {
        create(topic("wide", 9000, 2));
        newest = controller.image().topic("wide")->id;
        apply(deletion("wide", 2 + i));
    }
    EXPECT_EQ(entries_at(100), 11);
    EXPECT_FALSE(TrashEntry(controller.image(), topic_id).deleted());
    EXPECT_EQ(TrashEntry(controller.image(), newest).partitions().at(8999).complete.size(), 2);
}

}  // namespace
}  // namespace ottla::controller

// SPDX-License-Identifier: Apache-2.0
// It covers features/groups/share/share_group, features/groups/share/share_groups_state,
// covers features/groups/share/simple_assignor and features/groups/heartbeat_rules.
#include "features/groups/share/share_groups.h"

#include "features/groups/share/simple_assignor.h"
#include "tests/sim/random.h"
#include "tests/unit/features/groups/group_bench.h"

namespace ottla::coordinator {
namespace {

class ShareMembership : public GroupBench {
public:
    using Kind = ShareStateChange::Kind;

    ShareMembership() { set_topic("in", 2); }

    ShareHeartbeatResult beat(const std::string& member) {
        ShareGroups::Request request{"g", member, epochs[member]};
        if (request.member_epoch == 0) request.subscribed_topic_names = {"in"};
        auto result = call<ShareHeartbeatResult>([&](Ticket ticket, Turn step) {
            groups->share().heartbeat(ticket, {}, request, step);
        });
        epochs[member] = std::max(result.member_epoch, 0);
        return result;
    }
    Result<ShareStatePlan> begin(Kind kind = Kind::initialize_subscribed,
                                 const StartOffsets& offsets = {}) {
        return call<Result<ShareStatePlan>>([&](Ticket ticket, Turn step) {
            groups->share().begin_change(ticket, {kind, "g", offsets, {}}, step);
        });
    }
    void finish(const ShareStatePlan& plan) {
        EXPECT_TRUE(call<Result<ShareStatePlan>>([&](Ticket ticket, Turn step) {
            groups->share().finish_change(ticket, "g", plan, step);
        }));
    }
    void start(const std::string& member) {
        beat(member);
        finish(*begin());
        beat(member);
    }
    [[nodiscard]] const ShareGroup& group() const { return groups->share().all().at("g"); }

    const Uuid in = topic_id("in");
    std::map<std::string, int32_t> epochs;
};

TEST_F(ShareMembership, PartitionsAreAssignedOnlyOnceInitialized) {
    EXPECT_TRUE(beat("a").should_initialize);
    const ShareStatePlan plan = *begin();
    EXPECT_EQ(plan.to_initialize, (StartOffsets{{in, {{0, -1}, {1, -1}}}}));
    EXPECT_EQ(beat("a").member_epoch, 2);
    EXPECT_TRUE(group().members.at("a").assigned.empty());
    finish(plan);
    reload();
    EXPECT_FALSE(beat("a").should_initialize);
    EXPECT_EQ(group().members.at("a").assigned, (Assignment{{in, {0, 1}}}));
    const size_t written = log.size();
    EXPECT_FALSE(beat("a").assignment);
    EXPECT_EQ(log.size(), written);
}

TEST_F(ShareMembership, ARetriedInitializationFencesTheEarlierOne) {
    beat("a");
    ShareStatePlan first = *begin();
    first.failures[in] = {ErrorCode::coordinator_not_available, ""};
    finish(first);
    EXPECT_FALSE(beat("a").should_initialize);
    pass(1'000);
    EXPECT_TRUE(beat("a").should_initialize);
    reload();
    const ShareStatePlan second = *begin();
    EXPECT_GT(second.state_epoch, first.state_epoch);
    EXPECT_EQ(second.to_initialize, first.to_initialize);
}

TEST_F(ShareMembership, AddedPartitionsStartAtZeroAndDeletedTopicsAreForgotten) {
    start("a");
    set_topic("in", 3);
    EXPECT_TRUE(beat("a").should_initialize);
    EXPECT_EQ(begin()->to_initialize, (StartOffsets{{in, {{2, 0}}}}));
    set_topic("in", 0);
    call<bool>([&](Ticket ticket, Turn step) {
        groups->topics_deleted({"in"}, step);
        step.effects.reply(ticket, true);
    });
    EXPECT_TRUE(group().partitions == SharePartitions());
    beat("a");
    EXPECT_TRUE(group().members.at("a").assigned.empty());
}

TEST_F(ShareMembership, ALostResponseIsRepeatedAndOtherEpochsAreFenced) {
    start("a");
    epochs["a"] = 2;
    EXPECT_TRUE(beat("a").assignment);
    epochs["a"] = 1;
    EXPECT_EQ(ErrorCode{beat("a").error_code}, ErrorCode::fenced_member_epoch);
}

TEST_F(ShareMembership, TheGroupsOwnSettingsApplyAndItNeverExpires) {
    settings.share.max_size = 1;
    reload();
    configure({{"share.session.timeout.ms", "50000"},
               {"share.heartbeat.interval.ms", "7000"},
               {"share.assignment.interval.ms", "2000"}});
    start("a");
    EXPECT_TRUE(group().members.at("a").assigned.empty());
    pass(2'000);
    EXPECT_EQ(beat("a").heartbeat_interval_ms, 7'000);
    pass(49'999);
    EXPECT_EQ(ErrorCode{beat("b").error_code}, ErrorCode::group_max_size_reached);
    appends_until_failure = 0;
    pass(1);
    EXPECT_EQ(group().state(), "Stable");
    pass(5'000);
    pass(settings.offsets_retention_ms);
    EXPECT_EQ(group().state(), "Empty");
    EXPECT_EQ(commit("", -1, 0), ErrorCode::group_id_not_found);
}

TEST_F(ShareMembership, OffsetsAreAlteredOnlyInAnEmptyGroupAndWithANewStateEpoch) {
    const StartOffsets offsets{{in, {{0, 5}, {1, 6}}}};
    const ShareStatePlan first = *begin(Kind::alter_offsets, offsets);
    finish(first);
    EXPECT_GT(begin(Kind::alter_offsets, offsets)->state_epoch, first.state_epoch);
    EXPECT_FALSE(beat("a").should_initialize);
    EXPECT_EQ(begin(Kind::alter_offsets, offsets).error().code, ErrorCode::non_empty_group);
}

TEST_F(ShareMembership, AnInterruptedDeletionIsResumedAndLeavesNothing) {
    start("a");
    EXPECT_EQ(delete_group(), ErrorCode::non_empty_group);
    pass(45'000);
    EXPECT_EQ(begin(Kind::delete_all)->to_delete.at(in), 2);
    reload();
    EXPECT_EQ(delete_group(), ErrorCode::coordinator_not_available);
    beat("b");
    const ShareStatePlan resumed = *begin();
    EXPECT_EQ(resumed.to_delete.at(in), 2);
    EXPECT_EQ(resumed.to_initialize.at(in).at(0), -1);
    finish(resumed);
    pass(45'000);
    finish(*begin(Kind::delete_all));
    EXPECT_EQ(delete_group(), ErrorCode::none);
    EXPECT_TRUE(compacted().empty());
}

TEST(SimpleAssignor, LeavesNoMemberIdleAndSharesEveryPartitionEqually) {
    sim::Random random(1);
    const Uuid topic = topic_id("in");
    std::vector<ShareSubscriber> members;
    for (int round = 0; round < 500; ++round) {
        members.resize(random.between(1, 12), {{topic}, {}});
        const size_t count = random.between(1, 12);
        Assignment all;
        for (size_t i = 0; i < count; ++i) all[topic].insert(static_cast<int32_t>(i));
        const std::vector<Assignment> targets = assign_simple(members, all);
        std::vector<size_t> sharers(count);
        std::set<size_t> loads;
        for (size_t i = 0; i < members.size(); ++i) {
            ASSERT_FALSE(targets[i].empty()) << round;
            for (const int32_t index : targets[i].at(topic))
                ++sharers.at(static_cast<size_t>(index));
            loads.insert(targets[i].at(topic).size());
            members[i].previous = targets[i];
        }
        ASSERT_EQ(sharers, std::vector<size_t>(count, (members.size() + count - 1) / count));
        if (members.size() > count) continue;
        ASSERT_LE(*loads.rbegin() - *loads.begin(), 1U) << round;
        ASSERT_EQ(assign_simple(members, all), targets) << round;
    }
}

}  // namespace
}  // namespace ottla::coordinator

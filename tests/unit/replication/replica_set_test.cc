// SPDX-License-Identifier: Apache-2.0
#include "replication/replica_set.h"

#include <gtest/gtest.h>

namespace ottla::replication {
namespace {

using namespace std::chrono_literals;

constexpr BrokerId kSelf{1};
constexpr BrokerId kTwo{2};
constexpr BrokerId kThree{3};
constexpr Instant kStart{1h};

Leadership led(std::vector<BrokerId> replicas, std::vector<BrokerId> isr, int32_t epoch = 1) {
    return {kSelf, LeaderEpoch{epoch}, 0, std::move(replicas), std::move(isr)};
}

/// A leader's replica set, with offsets as plain numbers.
class ReplicaSetTest : public testing::Test {
protected:
    ReplicaSetTest() {
        for (const BrokerId id : {kSelf, kTwo, kThree}) {
            active[id] = {BrokerEpoch{100 + id.value()}, "rack-" + std::to_string(id.value())};
        }
    }
    ReplicaSet::Effects lead(const Leadership& leadership, int64_t end, int64_t known) {
        log_end = end;
        current = leadership;
        current.active = std::make_shared<const ActiveBrokers>(ActiveBrokers{active, slow});
        return set.lead(current, min_in_sync, {Offset{end}, Offset{end}, Offset{known}}, now);
    }
    /// An image that has changed only `active` or `min_in_sync`.
    ReplicaSet::Effects same_partition() { return lead(Leadership(current), log_end, 0); }
    /// An image with the next partition epoch.
    ReplicaSet::Effects commit_isr(std::vector<BrokerId> isr, std::vector<BrokerId> eligible = {}) {
        Leadership next = current;
        ++next.partition_epoch;
        next.in_sync_replicas = std::move(isr);
        next.eligible = std::move(eligible);
        return lead(next, log_end, 0);
    }
    ReplicaSet::Effects append(int64_t end) {
        log_end = end;
        return set.durable(Offset{end});
    }
    ReplicaSet::Effects fetch(BrokerId follower, int64_t from, int64_t epoch = 0) {
        const BrokerEpoch its{epoch == 0 ? 100 + follower.value() : epoch};
        return set.follower_fetched({follower, its, Offset{from}, Offset{0}}, Offset{log_end}, now);
    }
    ReplicaSet::Effects answer(IsrResponse response) {
        const IsrProposal sent = set.proposal().value();
        return set.responded(sent, response, now);
    }
    std::vector<BrokerId> proposed() const {
        std::vector<BrokerId> ids;
        if (!set.proposal()) return ids;
        for (const IsrMember& member : set.proposal()->members) ids.push_back(member.id);
        return ids;
    }

    ReplicaTerms terms;
    std::map<BrokerId, ActiveBroker> active;
    metadata::SlowDisks slow;
    int32_t min_in_sync = 1;
    Leadership current;
    ReplicaSet set{kSelf, terms};
    Instant now = kStart;
    int64_t log_end = 0;
};
using Ids = std::vector<BrokerId>;

TEST_F(ReplicaSetTest, ASingleReplicaCommitsWhatIsDurable) {
    EXPECT_EQ(lead(led({kSelf}, {kSelf}), 5, 3).high_watermark, Offset{5});
    EXPECT_FALSE(append(5).high_watermark);
    EXPECT_EQ(append(9).high_watermark, Offset{9});
}

TEST_F(ReplicaSetTest, TheSlowestInSyncReplicaSetsTheHighWatermark) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 10, 4);
    (void)fetch(kThree, 8);
    EXPECT_EQ(set.high_watermark(), Offset{4});
    EXPECT_EQ(fetch(kTwo, 7).high_watermark, Offset{7});
    EXPECT_EQ(fetch(kTwo, 10).high_watermark, Offset{8});
}

TEST_F(ReplicaSetTest, AReplicaThatCopiesItsLogAgainIsNotWaitedFor) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo}), 10, 10);
    (void)fetch(kThree, 10);
    (void)answer({.error = ErrorCode::ineligible_replica});
    (void)fetch(kThree, 2);
    (void)append(12);
    EXPECT_EQ(fetch(kTwo, 12).high_watermark, Offset{12});
}

TEST_F(ReplicaSetTest, ABrokerThatReturnsSoonIsNotWaitedForWhileItCatchesUp) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 10, 10);
    (void)fetch(kThree, 10);
    auto fenced = active.extract(kThree);
    Leadership without = led({kSelf, kTwo, kThree}, {kSelf, kTwo});
    without.partition_epoch = 1;
    (void)lead(without, 10, 10);
    (void)append(1000);
    (void)fetch(kTwo, 1000);
    now = now + 5s;
    active.insert(std::move(fenced));
    (void)same_partition();
    (void)fetch(kThree, 10);
    (void)append(1001);
    EXPECT_EQ(fetch(kTwo, 1001).high_watermark, Offset{1001});
    EXPECT_TRUE(fetch(kThree, 1001).proposes);
}

TEST_F(ReplicaSetTest, TheLeadersOwnDurableEndCounts) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 3, 0);
    EXPECT_EQ(fetch(kTwo, 8).high_watermark, Offset{3});
    EXPECT_EQ(append(6).high_watermark, Offset{6});
}

TEST_F(ReplicaSetTest, TheHighWatermarkFreezesWhileTheIsrIsBelowTheMinimum) {
    min_in_sync = 2;
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf}), 10, 4);
    EXPECT_FALSE(set.has_enough_in_sync());
    EXPECT_FALSE(append(12).high_watermark);
    EXPECT_EQ(set.high_watermark(), Offset{4});
    min_in_sync = 1;
    EXPECT_EQ(same_partition().high_watermark, Offset{12});
}

TEST_F(ReplicaSetTest, TheEffectiveMinimumIsAtMostTheNumberOfReplicas) {
    min_in_sync = 3;
    EXPECT_EQ(lead(led({kSelf}, {kSelf}), 2, 0).high_watermark, Offset{2});
    EXPECT_EQ(set.effective_min_in_sync(), 1U);
}

TEST_F(ReplicaSetTest, ANewEpochForgetsWhatFollowersReported) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 9, 0);
    (void)fetch(kTwo, 9);
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}, 2), 12, 9);
    EXPECT_EQ(set.high_watermark(), Offset{9});
    EXPECT_FALSE(append(13).high_watermark);
    EXPECT_EQ(fetch(kTwo, 11).high_watermark, Offset{11});
}

TEST_F(ReplicaSetTest, AFollowerThatGoesBackDoesNotTakeTheHighWatermarkWithIt) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 9, 0);
    (void)fetch(kTwo, 9);
    EXPECT_FALSE(fetch(kTwo, 1).high_watermark);
    EXPECT_EQ(set.high_watermark(), Offset{9});
}

TEST_F(ReplicaSetTest, AFollowerJoinsOnceItHasTheHighWatermarkAndTheStartOfTheEpoch) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kThree}), 10, 6);
    EXPECT_FALSE(fetch(kTwo, 5).proposes) << "below the high watermark";
    EXPECT_FALSE(fetch(kTwo, 9).proposes) << "this leader began at 10 (trap 86)";
    EXPECT_TRUE(fetch(kTwo, 10).proposes);
    EXPECT_EQ(proposed(), (Ids{kSelf, kThree, kTwo}));
    EXPECT_EQ(set.proposal()->members.back().epoch, BrokerEpoch{102});
    EXPECT_FALSE(fetch(kTwo, 10).proposes) << "one at a time";
}

TEST_F(ReplicaSetTest, AProposedMemberCountsForTheHighWatermarkButNotForTheMinimum) {
    min_in_sync = 2;
    (void)lead(led({kSelf, kTwo}, {kSelf}), 10, 10);
    (void)fetch(kTwo, 10);
    ASSERT_EQ(proposed(), (Ids{kSelf, kTwo}));
    (void)append(12);
    EXPECT_EQ(set.high_watermark(), Offset{10}) << "one member is committed, two are needed";
    const auto joined = commit_isr({kSelf, kTwo});
    EXPECT_FALSE(joined.high_watermark);
    EXPECT_EQ(fetch(kTwo, 12).high_watermark, Offset{12});
}

TEST_F(ReplicaSetTest, WhoIsFencedOrFetchesForAnOlderRegistrationDoesNotJoin) {
    active.erase(kTwo);
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf}), 5, 5);
    EXPECT_FALSE(fetch(kTwo, 5, 102).proposes) << "fenced";
    EXPECT_FALSE(fetch(kThree, 5, 99).proposes) << "it has registered again since (KIP-903)";
    // It has everything and fetches nothing new: the metadata brings it in.
    active[kTwo] = {BrokerEpoch{102}, {}};
    EXPECT_TRUE(same_partition().proposes);
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo}));
}

TEST_F(ReplicaSetTest, AReportOfAnOlderIncarnationIsRefused) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 5, 5);
    (void)fetch(kTwo, 5, 102);
    EXPECT_EQ(set.refuses(kTwo, BrokerEpoch{102}), ErrorCode::none);
    EXPECT_EQ(set.refuses(kTwo, BrokerEpoch{99}), ErrorCode::not_leader_or_follower);
    EXPECT_EQ(set.refuses(kThree, BrokerEpoch{103}), ErrorCode::unknown_leader_epoch);
}

TEST_F(ReplicaSetTest, WhoLagsForTooLongLeavesAndCountsUntilThatIsCommitted) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 0, 0);
    (void)fetch(kTwo, 0);
    (void)fetch(kThree, 0);
    (void)append(10);
    now = now + 20s;
    (void)fetch(kThree, 10);
    EXPECT_FALSE(set.review(Offset{log_end}, now).proposes);
    now = now + 11s;
    EXPECT_TRUE(set.review(Offset{log_end}, now).proposes);
    EXPECT_EQ(proposed(), (Ids{kSelf, kThree}));
    EXPECT_EQ(set.high_watermark(), Offset{0});
    const auto left = commit_isr({kSelf, kThree});
    EXPECT_EQ(left.high_watermark, Offset{10});
}

TEST_F(ReplicaSetTest, WhoFetchesWithoutGettingAheadStaysOutside) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 10, 4);
    now = now + 31s;
    (void)fetch(kTwo, 10);
    (void)fetch(kThree, 4);
    ASSERT_TRUE(set.review(Offset{10}, now).proposes);
    (void)fetch(kThree, 4);
    const auto effects = commit_isr({kSelf, kTwo});
    EXPECT_EQ(effects.high_watermark, Offset{10});
    EXPECT_FALSE(effects.proposes);
    EXPECT_FALSE(fetch(kThree, 4).proposes);
}

TEST_F(ReplicaSetTest, OneThatTheControllerAlwaysRefusesKeepsNoOtherOut) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf}), 10, 10);
    (void)fetch(kTwo, 10);
    (void)fetch(kThree, 10);
    (void)answer({ErrorCode::ineligible_replica});
    (void)set.review(Offset{10}, now);
    EXPECT_EQ(proposed(), (Ids{kSelf, kThree}));
    (void)answer({ErrorCode::ineligible_replica});
    (void)set.review(Offset{10}, now);
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo})) << "each has its turn";
}

TEST_F(ReplicaSetTest, WhoHasEverythingStaysHoweverLongNothingHappens) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 4, 4);
    (void)fetch(kTwo, 4);
    now = now + 1h;
    EXPECT_FALSE(set.review(Offset{log_end}, now).proposes);
    (void)append(5);
    now = now + 20s;
    EXPECT_FALSE(set.review(Offset{log_end}, now).proposes) << "it lacks a record for 20 s only";
}

TEST_F(ReplicaSetTest, AFollowerThatHasWhatTheLeaderHadAtItsLastFetchIsCaughtUp) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 0, 0);
    for (int64_t end = 10; end <= 100; end += 10) {
        (void)append(end);
        now = now + 10s;
        (void)fetch(kTwo, end - 10);  // Under load it is never at the end.
        EXPECT_FALSE(set.review(Offset{log_end}, now).proposes) << end;
    }
}

TEST_F(ReplicaSetTest, OnlyARefusalTakesAProposalBack) {
    (void)lead(led({kSelf, kTwo}, {kSelf}), 5, 5);
    (void)fetch(kTwo, 5);
    (void)append(9);
    EXPECT_EQ(set.high_watermark(), Offset{5}) << "it may be in sync already";
    for (const ErrorCode code : {ErrorCode::invalid_update_version, ErrorCode::fenced_leader_epoch,
                                 ErrorCode::new_leader_elected}) {
        EXPECT_FALSE(answer({.error = code}).proposes);
        EXPECT_EQ(proposed(), (Ids{kSelf, kTwo})) << "the metadata will tell";
    }
    EXPECT_EQ(answer({.error = ErrorCode::ineligible_replica}).high_watermark, Offset{9});
    EXPECT_EQ(proposed(), Ids{});
}

TEST_F(ReplicaSetTest, AfterAnUnknownOutcomeAMemberCountsUntilThePartitionEpochMoves) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo}), 5, 5);
    (void)fetch(kThree, 5);
    (void)append(9);
    (void)fetch(kTwo, 9);
    EXPECT_TRUE(answer({.error = ErrorCode::request_timed_out}).proposes);
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo, kThree}));
    EXPECT_TRUE(answer({.error = ErrorCode::ineligible_replica}).proposes);
    EXPECT_EQ(proposed(), (Ids{kTwo, kSelf})) << "a change for every controller";
    EXPECT_FALSE(answer({ErrorCode::none, 1}).proposes);
    EXPECT_EQ(set.high_watermark(), Offset{5}) << "the first attempt may still arrive";
    const auto effects = commit_isr({kTwo, kSelf});
    EXPECT_EQ(effects.high_watermark, Offset{9});
    EXPECT_FALSE(effects.proposes);
}

TEST_F(ReplicaSetTest, AControllerThatIgnoresAnUnchangedIsrNeedsAnotherWayToRaiseTheEpoch) {
    (void)lead(led({kSelf, kTwo}, {kSelf}), 5, 5);
    (void)fetch(kTwo, 5);
    (void)answer({.error = ErrorCode::not_controller});
    (void)answer({.error = ErrorCode::ineligible_replica});
    ASSERT_EQ(proposed(), Ids{kSelf});
    const auto effects = answer({ErrorCode::none, 0});
    EXPECT_TRUE(effects.needs_epoch_bump && effects.proposes);
    EXPECT_FALSE(append(9).high_watermark);
}

TEST_F(ReplicaSetTest, AResponseDoesNotShrinkTheIsr) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 0, 0);
    (void)append(10);
    now = now + 31s;
    ASSERT_TRUE(set.review(Offset{10}, now).proposes);
    EXPECT_FALSE(answer({ErrorCode::none, 1}).high_watermark);
    min_in_sync = 2;  // The controller knew that when it decided.
    EXPECT_FALSE(commit_isr({kSelf}, {kTwo}).high_watermark);
    EXPECT_EQ(set.high_watermark(), Offset{0});
}

TEST_F(ReplicaSetTest, NothingIsCommittedWithoutAnEligibleLeaderReplica) {
    (void)lead(led({kSelf, kTwo}, {kSelf, kTwo}), 5, 5);
    (void)commit_isr({kSelf}, {kTwo});
    EXPECT_FALSE(append(9).high_watermark) << "although min.insync.replicas is 1 here";
    EXPECT_EQ(commit_isr({kSelf}).high_watermark, Offset{9});
}

TEST_F(ReplicaSetTest, ARefusedMemberIsNotProposedAgainAtOnce) {
    (void)lead(led({kSelf, kTwo}, {kSelf}), 5, 5);
    (void)fetch(kTwo, 5);
    EXPECT_FALSE(answer({.error = ErrorCode::ineligible_replica}).proposes);
    EXPECT_FALSE(fetch(kTwo, 5).proposes);
    now = now + 1s;
    EXPECT_TRUE(fetch(kTwo, 5).proposes);
}

TEST_F(ReplicaSetTest, NewerMetadataOverridesAProposalAndItsAnswer) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf}), 5, 5);
    (void)fetch(kTwo, 5);
    const IsrProposal sent = *set.proposal();
    Leadership newer = led({kSelf, kTwo, kThree}, {kSelf, kTwo});
    newer.partition_epoch = 1;
    (void)lead(newer, 5, 5);
    EXPECT_FALSE(set.proposal());
    (void)set.responded(sent, {ErrorCode::none, 1}, now);
    EXPECT_EQ(set.observe().front().is_in_sync, true);
    EXPECT_TRUE(fetch(kThree, 5).proposes);
}

TEST_F(ReplicaSetTest, TheHighWatermarkWaitsForWhoIsAboutToJoin) {
    (void)lead(led({kSelf, kTwo}, {kSelf}), 10, 10);
    (void)fetch(kTwo, 4);
    (void)append(20);
    EXPECT_EQ(set.high_watermark(), Offset{20}) << "it is far behind";
    (void)fetch(kTwo, 12);  // It has what was there at its last fetch.
    (void)append(30);
    EXPECT_EQ(set.high_watermark(), Offset{20});
    EXPECT_TRUE(fetch(kTwo, 20).proposes);
}

TEST_F(ReplicaSetTest, TheLowWatermarkIsThatOfReplicasThatLiveOrCanBeElected) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 10, 10);
    const Offset own{8};
    EXPECT_LT(set.low_watermark(own), Offset{0}) << "nobody has reported";
    for (const BrokerId id : {kTwo, kThree}) {
        (void)set.follower_fetched({id, BrokerEpoch{-1}, Offset{10}, Offset{id == kTwo ? 8 : 3}},
                                   Offset{10}, now);
    }
    EXPECT_EQ(set.low_watermark(own), Offset{3});
    active.erase(kThree);
    (void)same_partition();
    EXPECT_EQ(set.low_watermark(own), Offset{3}) << "fenced, but it can be elected";
    Leadership smaller = led({kSelf, kTwo, kThree}, {kSelf, kTwo});
    smaller.partition_epoch = 1;
    smaller.eligible = {kThree};
    (void)lead(smaller, 10, 10);
    EXPECT_EQ(set.low_watermark(own), Offset{3}) << "it still can";
    smaller.partition_epoch = 2;
    smaller.eligible.clear();
    (void)lead(smaller, 10, 10);
    EXPECT_EQ(set.low_watermark(own), Offset{8});
}

TEST_F(ReplicaSetTest, WhoWasAwayWhileRecordsWereDeletedJoinsOnlyWithoutThem) {
    const ActiveBroker two = active.extract(kTwo).mapped();
    (void)lead(led({kSelf, kTwo}, {kSelf}), 10, 10);
    (void)fetch(kTwo, 10);
    set.deleted_before(Offset{8});
    active[kTwo] = two;
    EXPECT_FALSE(same_partition().proposes);
    (void)set.follower_fetched({kTwo, two.epoch, Offset{10}, Offset{8}}, Offset{10}, now);
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo}));
}

TEST_F(ReplicaSetTest, ASlowFollowerCountsUntilTheMetadataHasDroppedIt) {
    slow = metadata::SlowDisks({{kThree, Uuid(), true}});
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}), 10, 4);
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo}));
    (void)fetch(kThree, 6);
    EXPECT_EQ(fetch(kTwo, 10).high_watermark, Offset{6});
    EXPECT_EQ(commit_isr({kSelf, kTwo}).high_watermark, Offset{10});
    EXPECT_FALSE(fetch(kThree, 10).proposes);
    (void)append(20);
    EXPECT_EQ(fetch(kTwo, 20).high_watermark, Offset{20});
    (void)fetch(kThree, 20);
    active.erase(kTwo);
    (void)same_partition();
    EXPECT_EQ(proposed(), (Ids{kSelf, kTwo, kThree})) << "the other follower is stopping";
}

TEST_F(ReplicaSetTest, ANeededSlowFollowerIsAwaitedHoweverLongItsCommitsTake) {
    slow = metadata::SlowDisks({{kThree, Uuid(), true}});
    active.erase(kTwo);
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf}), 10, 10);
    (void)fetch(kThree, 5);
    (void)append(20);
    now = now + 3s;
    (void)fetch(kThree, 10);
    EXPECT_FALSE(append(30).high_watermark);
    now = now + 3s;
    (void)fetch(kThree, 20);
    EXPECT_EQ(proposed(), (Ids{kSelf, kThree}));
}

TEST_F(ReplicaSetTest, SlowFollowersStayForMinIsrTwoCopiesAndTwoRacks) {
    int32_t epoch = 0;
    const auto shrunk = [&] {
        (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo, kThree}, ++epoch), 10, 10);
        return proposed();
    };
    slow = metadata::SlowDisks({{kTwo, Uuid(), true}, {kThree, Uuid(), true}});
    EXPECT_EQ(shrunk(), (Ids{kSelf, kThree}));
    min_in_sync = 3;
    EXPECT_EQ(shrunk(), Ids());
    min_in_sync = 2;
    active[kThree].rack = active[kSelf].rack;
    EXPECT_EQ(shrunk(), (Ids{kSelf, kTwo}));
}

TEST_F(ReplicaSetTest, AConsumerReadsFromTheReplicaInItsRackIfThatHasTheRecords) {
    (void)lead(led({kSelf, kTwo, kThree}, {kSelf, kTwo}), 10, 0);
    (void)fetch(kTwo, 6);
    (void)fetch(kThree, 7);
    EXPECT_EQ(set.nearest("rack-2", Offset{5}), kTwo);
    EXPECT_EQ(set.nearest("rack-2", Offset{7}), kNoBroker) << "it is not there yet";
    EXPECT_EQ(set.nearest("rack-3", Offset{5}), kNoBroker) << "not in sync";
    EXPECT_EQ(set.nearest("rack-1", Offset{5}), kNoBroker) << "the leader's own";
    EXPECT_EQ(set.nearest("elsewhere", Offset{5}), kNoBroker);
}

}  // namespace
}  // namespace ottla::replication

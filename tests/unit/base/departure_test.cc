// SPDX-License-Identifier: Apache-2.0
#include "base/departure.h"

#include <gmock/gmock.h>

namespace ottla::departure {
namespace {

using testing::HasSubstr;

Topic kept(Kind kind, std::vector<Copy> copies, int32_t partitions = 1) {
    return {kind, "t", {}, partitions, 86'400'000, std::move(copies)};
}

Copy whole(int32_t broker, int32_t partition = 0) {
    return {{broker, "/a"}, partition, true, 1, 9};
}

Places brokers(std::initializer_list<int32_t> ids) {
    Places places;
    for (const int32_t id : ids) places.insert({id});
    return places;
}

TEST(Departure, ADeletedTopicIsLostOnlyWithItsLastCompleteCopy) {
    const Holdings holdings{.topics = {kept(Kind::deleted, {whole(1), whole(2), whole(3)})}};
    EXPECT_TRUE(describe(judge(brokers({4}), holdings)).empty());
    const Verdict two = judge(brokers({1, 2}), holdings);
    EXPECT_TRUE(two.is_safe());
    EXPECT_THAT(describe(two).at(0), HasSubstr("fewer copies of the deleted topic t"));
    const Verdict all = judge(brokers({1, 2, 3}), holdings);
    EXPECT_FALSE(all.is_safe());
    EXPECT_THAT(describe_loss(all), HasSubstr("expires 1970-01-02"));
    EXPECT_THAT(describe_loss(all), HasSubstr("ottla topic undelete t"));
}

TEST(Departure, EachPartitionNeedsACopyThatStays) {
    const Holdings holdings{
        .topics = {kept(Kind::deleted, {whole(1, 0), whole(2, 0), whole(1, 1)}, 2)}};
    EXPECT_EQ(judge(brokers({1}), holdings).lost.at(0).partitions, 1);
    EXPECT_TRUE(judge(brokers({2}), holdings).is_safe());
}

TEST(Departure, ACopyFromOutsideTheIsrDoesNotCountHoweverLongItIs) {
    const Holdings holdings{.topics = {kept(Kind::deleted, {whole(1), {{2}, 0, false, 1, 99}})}};
    EXPECT_FALSE(judge(brokers({1}), holdings).is_safe());
    EXPECT_TRUE(judge(brokers({2}), holdings).is_safe());
}

TEST(Departure, ACopyOnABrokerThatIsAboutToLeaveDoesNotCount) {
    const Holdings holdings{.topics = {kept(Kind::deleted, {whole(1), whole(2)})},
                            .retiring = brokers({1})};
    const Verdict verdict = judge(brokers({2}), holdings);
    EXPECT_FALSE(verdict.is_safe());
    EXPECT_THAT(describe(verdict).at(1), HasSubstr("copies on broker 1 do not count"));
    EXPECT_TRUE(judge(brokers({3}), holdings).is_safe()) << "it has none of them";
}

TEST(Departure, ACopyInACordonedDirectoryDoesNotCount) {
    Holdings holdings{.topics = {kept(Kind::deleted, {whole(1), whole(2)})}, .voters = {1, 2, 3}};
    holdings.retiring = {Place{1, "/b"}};
    EXPECT_TRUE(judge(brokers({2}), holdings).is_safe());
    holdings.retiring = {Place{1, "/a"}};
    const Verdict verdict = judge(brokers({2}), holdings);
    EXPECT_FALSE(verdict.is_safe());
    EXPECT_THAT(describe(verdict).at(1), HasSubstr("copies on /a of broker 1 do not count"));
    EXPECT_TRUE(verdict.keeps_majority) << "node 1 stays a voter";
}

TEST(Departure, OfSetAsideLogsTheLongestMustStay) {
    const auto is_safe = [](const Copy& leaving, const Copy& staying) {
        return judge(brokers({1}), {.topics = {kept(Kind::set_aside, {leaving, staying})}})
            .is_safe();
    };
    EXPECT_TRUE(is_safe({{1}, 0, false, 3, 10}, {{2}, 0, false, 3, 10}));
    EXPECT_FALSE(is_safe({{1}, 0, false, 3, 11}, {{2}, 0, false, 3, 10}));
    EXPECT_FALSE(is_safe({{1}, 0, false, 4, 5}, {{2}, 0, false, 3, 10}));
    EXPECT_FALSE(is_safe({{1}, 0, false, -1, -1}, {{2}, 0, false, 3, 10}));
}

TEST(Departure, AnUnknownBrokerIsNamedAndBlocksNothing) {
    const Holdings holdings{.topics = {kept(Kind::deleted, {whole(2, 0)}, 2)},
                            .unknown = {{{1}, "it is down"}}};
    const Verdict down = judge(brokers({1}), holdings);
    EXPECT_TRUE(down.is_safe());
    EXPECT_THAT(describe(down), testing::ElementsAre(HasSubstr("but broker 1 may"),
                                                     HasSubstr("of broker 1 are unknown")));
    EXPECT_TRUE(judge(brokers({3}), holdings).unseen.empty());
    EXPECT_FALSE(judge(brokers({2}), holdings).is_safe()) << "an unknown copy is no copy";
}

TEST(Departure, ADirectoryTakesOnlyItsOwnLogsAndPerhapsTheMetadataLog) {
    const Holdings holdings{
        .topics = {kept(Kind::deleted, {whole(1)}), kept(Kind::live, {{{1, "/b"}}})},
        .voters = {1},
        .metadata_logs = {{1, "/a"}, {2, "/b"}}};
    const Verdict first = judge({Place{1, "/a"}}, holdings);
    EXPECT_EQ(first.lost.size(), 1);
    EXPECT_EQ(first.replica_count(), 0);
    EXPECT_EQ(first.metadata_logs.size(), 1);
    EXPECT_TRUE(first.leaving_voters.empty());
    const Verdict second = judge({Place{1, "/b"}}, holdings);
    EXPECT_TRUE(second.lost.empty() && second.metadata_logs.empty());
    EXPECT_EQ(second.replica_count(), 1);
}

TEST(Departure, TheQuorumNeedsAMajorityOfVotersThatAreNotRetiring) {
    Holdings holdings{.voters = {1, 2, 3}};
    EXPECT_TRUE(judge(brokers({3, 4}), holdings).keeps_majority);
    holdings.retiring = brokers({2});
    EXPECT_FALSE(judge(brokers({3}), holdings).keeps_majority);
}

TEST(Departure, TwentyThousandTopicsTakeAFewLines) {
    Holdings holdings;
    holdings.topics.assign(20'000, kept(Kind::deleted, {whole(1)}));
    const Verdict verdict = judge(brokers({1}), holdings);
    EXPECT_EQ(verdict.lost.size(), 20'000);
    EXPECT_EQ(describe(verdict).size(), 11);
    EXPECT_THAT(describe_loss(verdict), HasSubstr("19999 more"));
}

}  // namespace
}  // namespace ottla::departure

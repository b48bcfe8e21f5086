// SPDX-License-Identifier: Apache-2.0
#include "controller/broker_news.h"

#include "metadata/changes.h"
#include "tests/unit/controller/controller_fixture.h"

namespace ottla::controller {
namespace {

class BrokerNewsTest : public ControllerTest {
protected:
    /// What the log says of these records.
    std::vector<std::string> lines(const std::vector<MetadataRecord>& records) {
        const metadata::MetadataImage before = controller.image();
        apply(records);
        const metadata::MetadataImage& after = controller.image();
        std::vector<std::string> told;
        for (const BrokerNews& one :
             broker_news(before, after, metadata::changes_between(before, after))) {
            told.push_back(one.line);
        }
        return told;
    }
    using Lines = std::vector<std::string>;
};

TEST_F(BrokerNewsTest, WhoGoesIsNamedWithWhatThatCosts) {
    join(1);
    const int64_t two = join(2);
    create(assigned("t", {{0, {2, 1}}, {1, {1, 2}}}));
    create(assigned("alone", {{0, {2}}}));
    EXPECT_EQ(lines(beat(2, two, true).records),
              Lines{"broker 2 was fenced; leadership of 1 partition(s) moved to other brokers; "
                    "1 partition(s) have no leader until an in-sync replica returns; "
                    "it left the ISR of 2 partition(s)"});
    EXPECT_EQ(lines(beat(2, two).records), Lines{"broker 2 is live"});
    EXPECT_EQ(lines({}), Lines{});
}

TEST_F(BrokerNewsTest, AStopIsNoAlarm) {
    join(1);
    const int64_t two = join(2);
    create(assigned("t", {{0, {2, 1}}}));
    EXPECT_EQ(lines(beat(2, two, false, true).records),
              Lines{"broker 2 is in controlled shutdown; leadership of 1 partition(s) moved to "
                    "other brokers; it left the ISR of 1 partition(s)"});
}

TEST_F(BrokerNewsTest, TheStopOfABrokerThatLeadsNothingIsNoAlarmEither) {
    join(1);
    const int64_t two = join(2);
    const auto decision = beat(2, two, false, true);
    EXPECT_TRUE(decision.response.should_shut_down);
    EXPECT_EQ(lines(decision.records), Lines{"broker 2 is in controlled shutdown"});
    EXPECT_TRUE(controller.image().broker(BrokerId{2})->fenced);
}

TEST_F(BrokerNewsTest, AnUncleanElectionIsAnAlarm) {
    const int64_t one = join(1);
    const int64_t two = join(2);
    NewTopic risky = assigned("t", {{0, {2, 1}}});
    risky.configs.push_back({"unclean.leader.election.enable", "true"});
    create(risky);
    apply(beat(1, one, true).records);
    apply(beat(2, two, true).records);
    EXPECT_EQ(lines(beat(1, one).records),
              (Lines{"broker 1 is live",
                     "unclean leader election for 1 partition(s), acknowledged records may be "
                     "lost: t-0 (broker 1)"}));
}

}  // namespace
}  // namespace ottla::controller

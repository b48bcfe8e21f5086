// SPDX-License-Identifier: Apache-2.0
// It covers raft/lineage and raft/history_file.
#include "raft/lineage.h"

#include <gtest/gtest.h>

#include "raft/history_file.h"

namespace ottla::raft {
namespace {

/// Each term is "epoch start timestamp is_recovery".
Lineage lineage_of(const std::string& text) {
    return Lineage::parse("0 0 1 0 " + text).value_or(Lineage());
}

TEST(Lineage, APrefixAgreesToItsEnd) {
    const Agreement found =
        lineage_of("1 0 100 0")
            .agreement({LeaderEpoch{1}, Offset{7}}, lineage_of("1 0 100 0 2 9 200 0"));
    EXPECT_EQ(found.end, Offset{7});
    EXPECT_TRUE(found.is_exact);
}

TEST(Lineage, AnEpochThatWasLedTwiceDivergesAtItsStart) {
    const Lineage own = lineage_of("1 0 100 0 2 9 200 0");
    const Lineage restored = lineage_of("1 0 100 0 2 9 300 0");
    EXPECT_EQ(own.agreement({LeaderEpoch{2}, Offset{20}}, restored).end, Offset{9});
}

TEST(Lineage, WithoutACommonTermOnlyAnUpperBoundIsKnown) {
    const Lineage own = lineage_of("1 0 100 0");
    const LogEnd log{LeaderEpoch{1}, Offset{20}};
    EXPECT_EQ(own.agreement(log, lineage_of("5 50 500 0")).end, Offset{20});
    EXPECT_FALSE(own.agreement(log, lineage_of("5 50 500 0")).is_exact);
    EXPECT_EQ(own.agreement(log, lineage_of("5 15 500 0")).end, Offset{15});
}

TEST(Lineage, ARecoveryCountsOnceItIsCommitted) {
    Lineage lineage = lineage_of("1 0 100 0 100002 9 200 1");
    lineage.commit(Offset{9});
    EXPECT_FALSE(lineage.recovery().is_recovery);
    EXPECT_EQ(lineage.latest_recovery().timestamp, 200);
    lineage.commit(Offset{10});
    EXPECT_EQ(lineage.recovery().timestamp, 200);
}

TEST(Lineage, StoredEntriesAreDroppedIfASnapshotHidesLaterOnes) {
    Lineage continued = lineage_of("4 30 400 0");
    Lineage with_gap = continued;
    continued.inherit(lineage_of("1 0 100 0"), {Offset{25}, LeaderEpoch{1}});
    with_gap.inherit(lineage_of("1 0 100 0"), {Offset{25}, LeaderEpoch{3}});
    EXPECT_EQ(continued.to_text(), "0 0 1 0 1 0 100 0 4 30 400 0");
    EXPECT_EQ(with_gap.to_text(), "0 0 1 0 4 30 400 0");
}

TEST(Lineage, EpochsAloneRevealALogThatARecoveryHasCutOff) {
    const Lineage lineage = lineage_of("1 0 100 0 100002 9 200 1");
    EXPECT_TRUE(lineage.may_continue({}));
    EXPECT_TRUE(lineage.may_continue({LeaderEpoch{1}, Offset{9}}));
    EXPECT_FALSE(lineage.may_continue({LeaderEpoch{1}, Offset{10}}));
    EXPECT_FALSE(lineage.may_continue({LeaderEpoch{2}, Offset{8}}));
}

TEST(HistoryFile, ComesBackUnlessABitIsFlipped) {
    const Voter voter{{BrokerId{4}}, {{"CONTROLLER", "node-4", 9093}}};
    const HistoryFile history{{LeaderEpoch{1}, Offset{7}}, lineage_of("1 0 100 0"), {{voter}}};
    const std::string text = to_text(history);
    EXPECT_EQ(parse_history_file(text).value(), history);
    for (size_t i = 0; i < text.size(); ++i) {
        std::string flipped = text;
        flipped[i] ^= 1;
        EXPECT_FALSE(parse_history_file(flipped)) << flipped;
    }
}

}  // namespace
}  // namespace ottla::raft

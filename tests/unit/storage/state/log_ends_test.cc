// SPDX-License-Identifier: Apache-2.0
// The order of a log's ends, and what the parts beside them promise: snapshots, epochs and their
// file, waiting effects.
#include "storage/state/log_ends.h"

#include <gtest/gtest.h>

#include "storage/state/file_effects.h"
#include "storage/state/log_epochs.h"
#include "storage/state/producer_snapshots.h"

namespace ottla::storage::test {
namespace {

using Offsets = std::vector<Offset>;

JournalEntry roll_to(int64_t end) { return {.kind = EntryKind::roll, .offset = Offset{end}}; }
JournalEntry truncation_to(int64_t end) { return end_entry(EntryKind::truncate, Offset{end}, {}); }
JournalEntry start_at(int64_t start) { return starts_entry(Offset{start}, Offset{start}); }

TEST(LogEnds, FollowTheRecordsToTheDiskAndATruncationTakesAllOfThemBack) {
    LogEnds ends(Offset{10});
    ends.apply(roll_to(40));
    EXPECT_TRUE(ends.advance_durable(Offset{30}));
    EXPECT_FALSE(ends.advance_durable(Offset{25})) << "an older group says less";
    ends.note_high_watermark(Offset{30});
    ends.advance_flushed(Offset{28});
    ends.begin_checkpoint();
    ends.advance_flushed(Offset{30});
    ends.end_checkpoint();
    EXPECT_EQ(ends.synced(), Offset{28}) << "what came while it synced is for the next one";

    ends.apply(truncation_to(20));
    for (const Offset end :
         {ends.end(), ends.durable(), ends.flushed(), ends.synced(), ends.high_watermark()}) {
        EXPECT_EQ(end, Offset{20});
    }
    EXPECT_EQ(ends.start(), Offset{10});
}

TEST(LogEnds, ATruncationDuringACheckpointIsNotSyncedByIt) {
    LogEnds ends(Offset{0}, Offset{50}, Offset{50});
    ends.begin_checkpoint();
    ends.apply(truncation_to(20));
    ends.apply(roll_to(60));
    ends.end_checkpoint();
    EXPECT_EQ(ends.synced(), Offset{20});
}

TEST(LogEnds, ABatchThatBeganBelowTheStartLeavesAnEmptyLogWhereItStarts) {
    LogEnds ends(Offset{0}, Offset{50}, Offset{50});
    ends.apply(start_at(45));
    ends.apply(truncation_to(40));
    EXPECT_EQ(ends.start(), Offset{45});
    EXPECT_EQ(ends.end(), Offset{45});
}

TEST(LogEnds, AnyOtherOrderIsAProgrammersErrorAndNotWrittenDown) {
    LogEnds ends(Offset{0}, Offset{50}, Offset{50});
    EXPECT_DEATH(ends.apply(roll_to(49)), "takes the log's end back");
    EXPECT_DEATH(ends.advance_durable(Offset{51}), "are durable");
    EXPECT_DEATH(ends.advance_flushed(Offset{51}), "flushed before");
    EXPECT_DEATH(ends.note_high_watermark(Offset{51}), "records that the log has");
    EXPECT_DEATH(ends.apply(start_at(51)), "starts before its end");
}

TEST(ProducerSnapshots, ATruncationTakesThoseThatSpeakOfWhatItCut) {
    ProducerSnapshots snapshots;
    for (const int64_t at : {10, 20, 30, 20}) snapshots.add(Offset{at});
    EXPECT_EQ(snapshots.offsets(), (Offsets{Offset{10}, Offset{20}, Offset{30}}));
    EXPECT_EQ(snapshots.truncate(Offset{15}), (Offsets{Offset{30}, Offset{20}}));
    EXPECT_EQ(snapshots.newest(), Offset{10});
}

TEST(ProducerSnapshots, ACatalogueNamesThoseThatMayBeThereAfterACrash) {
    ProducerSnapshots snapshots;
    snapshots.add(Offset{10});
    snapshots.expect_last();
    EXPECT_EQ(snapshots.possible({Offset{30}, Offset{10}}, Offset{20}),
              (Offsets{Offset{10}, Offset{20}, Offset{30}}));
}

TEST(LogEpochs, WhoeverChangesThemMakesTheirFileOutdated) {
    LogEpochs epochs;
    epochs.loading().assign(LeaderEpoch{1}, Offset{0});
    EXPECT_FALSE(epochs.is_file_outdated()) << "they come from it";
    epochs.assign(LeaderEpoch{2}, Offset{10});
    EXPECT_TRUE(epochs.is_file_outdated());
    epochs.begin_write();
    epochs.note_new_file(true);
    EXPECT_FALSE(epochs.is_file_outdated());
    EXPECT_TRUE(epochs.is_file_due()) << "the new one is not in its place yet";
    epochs.truncate_end(Offset{5});
    EXPECT_TRUE(epochs.take_new_file());
    EXPECT_TRUE(epochs.is_file_outdated()) << "changed while it was written";
}

TEST(FileEffects, WaitForTheirEntriesAndASnapshotForTheGroupThatSaysWhyThereIsOne) {
    FileEffects effects;
    JournalGroup group;
    group.sequence = 7;
    effects.add_snapshot(Offset{10}, Buffer{});
    EXPECT_FALSE(effects.is_due(1000)) << "nobody knows yet which group that is";
    effects.snapshot_follows(group);
    EXPECT_FALSE(effects.is_due(6));
    EXPECT_TRUE(effects.is_due(7));

    FileEffect roll;
    roll.kind = FileEffect::Kind::make_segment;
    roll.group = &group;
    effects.add(std::move(roll));
    EXPECT_EQ(effects.take_first().offset, Offset{10});
    EXPECT_FALSE(effects.is_due(7)) << "it has an entry, which is not durable";
    group.durable = true;
    EXPECT_TRUE(effects.is_due(7));
}

TEST(FileEffects, ASnapshotThatWasNotWrittenYetIsForgottenWithTheRecordsItKnows) {
    FileEffects effects;
    effects.add_snapshot(Offset{10}, Buffer{});
    effects.add_snapshot(Offset{20}, Buffer{});
    effects.forget_snapshots_above(Offset{10});
    EXPECT_EQ(effects.snapshots(), Offsets{Offset{10}});
    EXPECT_FALSE(effects.has_truncation());
}

}  // namespace
}  // namespace ottla::storage::test

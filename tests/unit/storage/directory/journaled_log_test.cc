// SPDX-License-Identifier: Apache-2.0
// covers storage/directory/replay_plan
#include "storage/directory/journaled_log.h"

#include <gtest/gtest.h>

#include <deque>

#include "storage/directory/replay_plan.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

/// Every batch has one record and the same size. Each entry is a group of its own.
class JournaledLogTest : public testing::Test {
public:
    JournaledLogTest() {
        add({.kind = EntryKind::declare, .log = {"t", PartitionIndex{0}}, .directory_name = "t-0"});
    }

    void add(const JournalEntry& entry) {
        ASSERT_TRUE(log.apply(entry, {1, entries.size(), entries.size()}));
        entries.push_back(entry);
    }
    [[nodiscard]] SegmentPosition position(int64_t base, int64_t offset) const {
        return {Offset{base}, static_cast<uint64_t>(offset - base) * batches.front().size()};
    }
    void append(int64_t base, int64_t offset) {
        batches.push_back(make_batch(codecs, "value", {.base_offset = Offset{offset}}));
        add({.kind = EntryKind::append,
             .segment_base = Offset{base},
             .position = static_cast<uint32_t>(position(base, offset).bytes),
             .batch = batches.back().span()});
    }
    void truncate(int64_t base, int64_t offset) {
        add(end_entry(EntryKind::truncate, Offset{offset}, position(base, offset)));
    }
    /// The ordinals of the entries whose bytes a replay writes.
    [[nodiscard]] std::vector<size_t> written() const {
        const ReplayPlan plan(log, KnownLogs(), true);
        std::vector<size_t> ordinals;
        for (size_t i = 0; i < entries.size(); ++i) {
            if (plan.write_of(entries[i], i)) ordinals.push_back(i);
        }
        return ordinals;
    }

    Codecs codecs;
    std::deque<Buffer> batches;
    std::vector<JournalEntry> entries;
    JournaledLog log;
};

TEST_F(JournaledLogTest, BytesSurviveUpToTheLowestLaterTruncation) {
    for (const int64_t offset : {0, 1, 2}) append(0, offset);  // 1 to 3
    truncate(0, 1);
    for (const int64_t offset : {1, 2, 3}) append(0, offset);  // 5 to 7
    truncate(0, 3);
    append(0, 3);
    EXPECT_EQ(written(), (std::vector<size_t>{1, 5, 6, 9}));
    EXPECT_EQ(log.rewrites().lowest_end, Offset{1});
    EXPECT_EQ(log.segments().at(Offset{0}).size(), position(0, 4).bytes);
}

TEST_F(JournaledLogTest, ASegmentThatIsMadeAgainGetsNothingOfTheOneBefore) {
    append(0, 0);
    append(1, 1);
    append(1, 2);
    append(3, 3);
    truncate(0, 1);
    append(1, 1);
    EXPECT_EQ(written(), (std::vector<size_t>{1, 6}));

    const ReplayPlan plan(log, KnownLogs(), true);
    const std::string stale = offset_file_name(Offset{3}, kLogSuffix);
    const std::vector<std::string> listing{offset_file_name(Offset{1}, kLogSuffix), stale};
    EXPECT_EQ(plan.outdated_files(listing, Offset{0}), std::vector{stale});
    EXPECT_FALSE(plan.is_foreign(Offset{3}));
    EXPECT_TRUE(ReplayPlan(log, KnownLogs(), false).is_foreign(Offset{3}));
}

TEST_F(JournaledLogTest, NothingIsWrittenToCompactedOrDeletedSegments) {
    for (const int64_t offset : {0, 1, 2, 3}) append(offset, offset);
    add({.kind = EntryKind::replaced, .offset = Offset{1}});
    EXPECT_EQ(written(), (std::vector<size_t>{2, 3, 4}));
    add(starts_entry(Offset{2}, Offset{2}));
    EXPECT_EQ(written(), (std::vector<size_t>{3, 4}));
}

TEST_F(JournaledLogTest, AnEntryThatMakesNoSenseIsCorrupt) {
    EXPECT_FALSE(JournaledLog().apply({.kind = EntryKind::roll}, {}));
    EXPECT_FALSE(log.apply({.kind = EntryKind::rename, .directory_name = "../t-0"}, {}));
    EXPECT_FALSE(log.apply({.kind = EntryKind::append, .batch = as_bytes("no batch")}, {}));
}

}  // namespace
}  // namespace ottla::storage::test

// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/log_shape.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

TEST(LogShape, KnowsOnlyWhatItsEntriesHaveTold) {
    LogShape shape;
    EXPECT_FALSE(shape.apply({.kind = EntryKind::replaced, .offset = Offset{7}}));
    EXPECT_EQ(shape.local_start(), kNoOffset);
    EXPECT_FALSE(shape.apply(starts_entry(Offset{3}, Offset{10})));
    EXPECT_EQ(shape.log_start(), Offset{3});
    EXPECT_EQ(shape.local_start(), Offset{10});
    EXPECT_EQ(shape.end(), kNoOffset);

    Codecs codecs;
    const Buffer batch = make_batch(codecs, "value", {.base_offset = Offset{20}}, WallTime{1}, 3);
    EXPECT_TRUE(shape.apply({.kind = EntryKind::append,
                             .segment_base = Offset{10},
                             .position = 500,
                             .batch = batch.span()}));
    EXPECT_EQ(shape.end(), Offset{23});
    EXPECT_EQ(shape.tail(), SegmentPosition(Offset{10}, 500 + batch.size()));
}

TEST(LogShape, NoStartGoesBackAndNoTruncationPassesIt) {
    LogShape shape(Offset{5}, Offset{10}, Offset{30}, {Offset{0}, 900});
    shape.apply(starts_entry(Offset{2}, Offset{8}));
    EXPECT_EQ(shape.log_start(), Offset{5});
    EXPECT_EQ(shape.local_start(), Offset{10});
    shape.apply(starts_entry(Offset{12}, Offset{12}));
    EXPECT_EQ(shape.log_start(), Offset{12});

    shape.apply(end_entry(EntryKind::truncate, Offset{11}, {Offset{0}, 300}));
    EXPECT_EQ(shape.end(), Offset{12});
    EXPECT_EQ(shape.tail(), SegmentPosition(Offset{0}, 300));
}

}  // namespace
}  // namespace ottla::storage::test

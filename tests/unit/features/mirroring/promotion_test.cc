// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "features/mirroring/findings/group_findings.h"
#include "features/mirroring/sync/standstill.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

const PartitionKey kInput{Uuid(), PartitionIndex{0}};

Instant moment(Duration time) { return Instant() + time; }

TEST(MirrorStandstill, TheCutoffFollowsTheLastChangeAndTheStartOfEachCommand) {
    const MetadataImage image{};
    OffsetReading reading{.ends = {{kInput, Offset{1}}}};
    Standstill standstill;
    standstill.observe(image, reading, moment(1s));
    standstill.note_request(moment(2s), 30s);
    standstill.observe(image, reading, moment(2s));
    EXPECT_EQ(standstill.cutoff(), moment(6s));
    standstill.note_request(moment(12s), 20500ms);
    EXPECT_EQ(standstill.cutoff(), moment(6s)) << "the client has repeated its command";
    standstill.note_request(moment(13s), 30s);
    EXPECT_EQ(standstill.cutoff(), moment(13s));
    standstill.note_request(moment(14s), 2s);
    EXPECT_EQ(standstill.cutoff(), moment(14s));
    standstill.note_request(moment(15s), 2s);
    EXPECT_EQ(standstill.cutoff(), moment(15s));
    reading.ends[kInput] = Offset{2};
    standstill.observe(image, reading, moment(16s));
    EXPECT_EQ(standstill.cutoff(), moment(21s));
}

/// The group has just committed 60 in a topic that stays mirrored, and whose copy has all 100 records.
bool blocks_promotion(int64_t stored, Instant changed_after) {
    MirrorView view{.purpose = Purpose::promote, .now = moment(11s)};
    view.stage = {.cutoff = moment(10s), .has_stored_offsets = true};
    view.topics.push_back({.name = "input", .state = MirrorState::mirroring});
    view.topics.back().partitions.push_back({.key = kInput,
                                             .state = "mirroring",
                                             .source_end = 100,
                                             .log_end = 100,
                                             .confirmed_at = view.now,
                                             .log_start = 0});
    GroupStatus& group = view.sync.groups["app"];
    group.at_source = std::make_shared<GroupPositions>(GroupPositions{{kInput, Offset{60}}});
    group.stored = std::make_shared<GroupPositions>(GroupPositions{{kInput, Offset{stored}}});
    group.changed_at = view.now;
    group.changed_after = changed_after;
    return first_blocker(find_group_differences(view), false) != nullptr;
}

TEST(MirrorPromotion, AnOffsetFromBeforeTheCutoffMustHaveBeenStored) {
    EXPECT_FALSE(blocks_promotion(60, moment(9s)));
    EXPECT_TRUE(blocks_promotion(10, moment(9s)));
    EXPECT_TRUE(blocks_promotion(90, moment(9s))) << "the source has reset it";
    EXPECT_FALSE(blocks_promotion(10, moment(10s))) << "its application is running";
}

}  // namespace
}  // namespace ottla::mirroring

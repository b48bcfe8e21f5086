// SPDX-License-Identifier: Apache-2.0
#include "storage/load/load_plan.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "storage/segment/catalogue.h"

namespace ottla::storage {
namespace {

using From = LoadPlan::Source;
using Remedy = Gap::Remedy;
using Listed = std::vector<ListedSegment>;

/// Segments of 100 bytes at 0, 10 and 20, which end at 30, after a clean stop.
FoundLog recorded_log(const std::function<void(CatalogueEntry&)>& change = {}) {
    CatalogueEntry entry;
    for (const int64_t base : {0, 10, 20}) {
        SegmentEntry& segment = entry.segments.emplace_back();
        segment.base = Offset{base};
        segment.bytes = 100;
        segment.max_timestamp = WallTime{1000 + base};
    }
    entry.end = Offset{30};
    if (change) change(entry);
    FoundLog found;
    found.log_start = Offset{0};
    found.recovery_point = entry.end;
    found.end = entry.end;
    found.clean = true;
    found.entry = std::make_shared<const CatalogueEntry>(std::move(entry));
    return found;
}

Listed files_at(std::initializer_list<int64_t> bases) {
    Listed files;
    for (const int64_t base : bases) files.push_back({.base = Offset{base}, .bytes = 100});
    return files;
}

/// A letter for each segment: remove, trust or scan.
std::string actions_of(const FoundLog& found, const Listed& files) {
    std::string letters;
    for (const SegmentStep& step : plan_load(found, files).segments)
        letters += std::string_view("rts").at(static_cast<size_t>(step.action));
    return letters;
}

std::vector<Gap> gaps_of(const FoundLog& found,
                         const LogConfig& config,
                         std::initializer_list<int64_t> bases,
                         bool is_accepted = false) {
    std::vector<OffsetSpan> present;
    for (const int64_t base : bases) present.push_back({Offset{base}, Offset{base + 10}});
    return plan_gaps(found, config, {Offset{0}, Offset{30}}, present, is_accepted);
}

Gap gap(int64_t first, int64_t end, Remedy remedy) {
    return {{Offset{first}, Offset{end}}, remedy, WallTime{1000 + end - 10}};
}

TEST(LoadPlan, AFolderThatMatchesItsEntryIsLoadedFromTheCatalogue) {
    EXPECT_EQ(plan_load(recorded_log(), files_at({0, 10, 20})).source, From::catalogue);
}

TEST(LoadPlan, AGapWithRecordsOfUnknownAgeHasNoTimestamp) {
    const FoundLog found = recorded_log(
        [](CatalogueEntry& entry) { entry.grown.push_back({.base = Offset{20}, .bytes = 200}); });
    EXPECT_EQ(gaps_of(found, {}, {0}).at(0).max_timestamp, kNoTimestamp);
    EXPECT_EQ(gaps_of(found, {}, {20}).at(0).max_timestamp, WallTime{1010});
}

TEST(LoadPlan, AnyOtherSetOfSegmentsDiffers) {
    for (const Listed& files : {files_at({10, 20}), files_at({0, 20}), files_at({0, 10}),
                                files_at({}), files_at({0, 10, 20, 30}), files_at({0, 5, 10, 20})})
        EXPECT_EQ(plan_load(recorded_log(), files).source, From::incomplete_files);
}

TEST(LoadPlan, OnlyASegmentOfAnotherSizeIsScanned) {
    for (const uint64_t bytes : {0U, 99U, 101U}) {
        Listed files = files_at({0, 10, 20});
        files[1].bytes = bytes;
        EXPECT_EQ(plan_load(recorded_log(), files).source, From::incomplete_files);
        EXPECT_EQ(actions_of(recorded_log(), files), "tst");
    }
}

TEST(LoadPlan, ReservedSpaceAndEmptyOrDeletedSegmentsAreNoDifference) {
    FoundLog found = recorded_log([](CatalogueEntry& entry) {
        entry.segments[1].has_tail = true;
        entry.segments[2].bytes = 0;
    });
    found.log_start = Offset{12};
    Listed files = files_at({10});
    files[0].bytes = 4096;
    EXPECT_EQ(plan_load(found, files).source, From::catalogue);
    files.insert(files.begin(), {.base = Offset{0}, .bytes = 7});
    EXPECT_EQ(plan_load(found, files).source, From::catalogue);
}

TEST(LoadPlan, WhatAReplayHasAddedIsExpectedToo) {
    const FoundLog found = recorded_log(
        [](CatalogueEntry& entry) { entry.grown = {{Offset{20}, 150}, {Offset{35}, 100}}; });
    Listed files = files_at({0, 10, 20, 35});
    EXPECT_EQ(plan_load(found, files).source, From::incomplete_files);
    files[2].bytes = 150;
    EXPECT_EQ(plan_load(found, files).source, From::catalogue);
    EXPECT_EQ(actions_of(found, files), "ttss");
}

TEST(LoadPlan, APlaceholderIsNeverHiddenByTheCatalogue) {
    Listed files = files_at({0, 10, 20});
    files[1].content = ListedSegment::Content::placeholder;
    EXPECT_EQ(plan_load(recorded_log(), files).source, From::incomplete_files);
    EXPECT_EQ(plan_load(FoundLog(), files).source, From::incomplete_files);
}

TEST(LoadPlan, ALostTransactionIndexIsRebuilt) {
    const FoundLog found =
        recorded_log([](CatalogueEntry& entry) { entry.segments[0].has_transactions = true; });
    EXPECT_EQ(actions_of(found, files_at({0, 20})), "st");
}

TEST(LoadPlan, AStartThatOnlyKafkaHasRecordedProvesNoLoss) {
    FoundLog found;
    found.log_start = Offset{0};
    EXPECT_EQ(plan_load(found, files_at({10, 20})).source, From::files);
    found.end = Offset{30};
    EXPECT_EQ(plan_load(found, files_at({10, 20})).source, From::incomplete_files);
}

TEST(LoadPlan, AfterACrashSegmentsAreScannedFromTheRecoveryPointOn) {
    FoundLog found;
    found.log_start = Offset{10};
    found.recovery_point = Offset{30};
    const Listed files = files_at({0, 10, 20, 30});
    EXPECT_EQ(actions_of(found, files), "rtss");
    EXPECT_EQ(plan_load(found, files).keep_below, Offset{30});
    found.snapshot_lost = true;
    EXPECT_EQ(actions_of(found, files), "rsss");
    found.clean = true;
    EXPECT_EQ(actions_of(found, files), "tttt");
    EXPECT_TRUE(plan_load(found, files).rebuilds_epochs);
}

TEST(LoadPlan, AReplicaGivesUpNoRecord) {
    EXPECT_EQ(gaps_of(recorded_log(), {}, {10}),
              (std::vector{gap(0, 10, Remedy::placeholder), gap(20, 30, Remedy::placeholder)}));
    EXPECT_TRUE(gaps_of(recorded_log(), {}, {0, 10, 20}).empty());
}

TEST(LoadPlan, TheSoleCopyMovesItsStartOnlyIfItsTopicDeletes) {
    FoundLog found = recorded_log();
    found.is_sole_copy = true;
    EXPECT_EQ(gaps_of(found, {}, {10}),
              (std::vector{gap(0, 10, Remedy::move_start), gap(20, 30, Remedy::filler)}));
    EXPECT_EQ(gaps_of(found, {.deletes = false}, {20}), std::vector{gap(0, 20, Remedy::filler)});
}

TEST(LoadPlan, ATieredLogHidesNothingThatTheStoreMayHave) {
    FoundLog found = recorded_log();
    found.is_sole_copy = true;
    LogConfig tiered;
    tiered.tiering.is_enabled = true;
    EXPECT_EQ(gaps_of(found, tiered, {}),
              (std::vector{gap(0, 20, Remedy::move_start), gap(20, 30, Remedy::filler)}));
    EXPECT_EQ(gaps_of(found, tiered, {0, 20}), std::vector{gap(10, 20, Remedy::placeholder)});
    EXPECT_EQ(gaps_of(found, tiered, {0, 20}, true), std::vector{gap(10, 20, Remedy::filler)});
}

}  // namespace
}  // namespace ottla::storage

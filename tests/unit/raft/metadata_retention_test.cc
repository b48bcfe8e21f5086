// SPDX-License-Identifier: Apache-2.0
#include "raft/metadata_retention.h"

#include <gtest/gtest.h>

namespace ottla::raft {
namespace {

constexpr const char* kBootstrap = "00000000000000000000-0000000000.checkpoint";
constexpr const char* kFirst = "00000000000000000100-0000000003.checkpoint";
constexpr const char* kSecond = "00000000000000000200-0000000004.checkpoint";

/// Three segments and the snapshots behind the first and the second, a thousand bytes each.
std::vector<StoredFile> files(WallTime modified = WallTime{0}) {
    std::vector<StoredFile> all;
    for (const char* name :
         {kBootstrap, kFirst, kSecond, "00000000000000000000.log", "00000000000000000000.index",
          "00000000000000000100.log", "00000000000000000100.snapshot", "00000000000000000200.log",
          "quorum-state", "leader-epoch-checkpoint", "partition.metadata"}) {
        all.push_back({name, 1000, modified});
    }
    return all;
}

TEST(MetadataRetention, WhatFitsAndIsYoungStays) {
    EXPECT_TRUE(plan_cleaning(files(), {8000, 1000}, WallTime{1000}).remove.empty());
    EXPECT_TRUE(plan_cleaning(files(), {-1, -1}, WallTime{1'000'000}).remove.empty());
}

TEST(MetadataRetention, TheOldestSnapshotGoesAndTheLogBeginsWithTheNext) {
    const auto plan = plan_cleaning(files(), {7500, -1}, WallTime{0});
    const std::vector<std::string> first{kBootstrap, "00000000000000000000.log",
                                         "00000000000000000000.index"};
    EXPECT_EQ(plan.remove, first);
    EXPECT_EQ(plan.log_start, Offset{100});
}

TEST(MetadataRetention, TheNewestSnapshotAndTheSegmentBehindItStayAlways) {
    for (const MetadataRetention& tight : {MetadataRetention{0, -1}, MetadataRetention{-1, 10}}) {
        const auto plan = plan_cleaning(files(), tight, WallTime{100});
        EXPECT_EQ(plan.remove.size(), 6U);
        EXPECT_EQ(plan.log_start, Offset{200});
        for (const char* kept : {kSecond, "00000000000000000200.log", "quorum-state"}) {
            EXPECT_EQ(std::ranges::find(plan.remove, kept), plan.remove.end()) << kept;
        }
    }
}

/// Kafka's controller leaves one at the log's end when it stops, and the log goes on in the same segment.
TEST(MetadataRetention, ProducersOfKafkaMakeNoSegmentOld) {
    const std::vector<StoredFile> all{{kFirst, 1000, WallTime{0}},
                                      {kSecond, 1000, WallTime{0}},
                                      {"00000000000000000000.log", 1000, WallTime{0}},
                                      {"00000000000000000100.log", 1000, WallTime{0}},
                                      {"00000000000000000150.snapshot", 10, WallTime{0}}};
    const auto plan = plan_cleaning(all, {0, -1}, WallTime{0});
    const std::vector<std::string> expected{kFirst, "00000000000000000000.log"};
    EXPECT_EQ(plan.remove, expected);
}

TEST(MetadataRetention, ASnapshotThatWasCutOffGoesAlways) {
    const std::vector<StoredFile> all{
        {"00000000000000000100-0000000003.checkpoint.part", 10, WallTime{0}}};
    EXPECT_EQ(plan_cleaning(all, {-1, -1}, WallTime{0}).remove.size(), 1U);
}

}  // namespace
}  // namespace ottla::raft

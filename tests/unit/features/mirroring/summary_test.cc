// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/findings/summary.h"

#include <gtest/gtest.h>

namespace ottla::mirroring {
namespace {

/// Each topic has one partition, and fewer replicas than at the source.
MirrorView view_with_topics(size_t count) {
    MirrorView view{.name = "m"};
    for (size_t i = 0; i < count; ++i) {
        TopicView topic{.name = "t" + std::to_string(i),
                        .state = MirrorState::mirroring,
                        .is_named = true,
                        .replicas = 1};
        topic.id.bytes[0] = static_cast<uint8_t>(i);
        topic.id.bytes[1] = static_cast<uint8_t>(i / 256);
        topic.partitions.push_back({{topic.id, PartitionIndex{0}}, "mirroring"});
        view.sync.source_topics[topic.id] = {1, 3};
        view.topics.push_back(std::move(topic));
    }
    return view;
}

Summary summary_of_view(const MirrorView& view) {
    return Summary::of(view, find_differences(view));
}

TEST(MirrorSummary, OneLossIsNotHiddenByTwentyThousandNotes) {
    MirrorView view = view_with_topics(20'000);
    view.topics.back().partitions.front().only_at_source = 7;
    const Summary summary = summary_of_view(view);
    const auto warnings = warnings_of({{"m", &summary}});
    ASSERT_EQ(warnings.size(), 7U);
    EXPECT_TRUE(warnings.front().text.starts_with("mirror m: t19999-0 starts 7 offset(s) later"));
    EXPECT_EQ(warnings.back().text, "the mirrors have 19995 more finding(s)");
    EXPECT_EQ(summary.losses, 1);
}

TEST(MirrorSummary, TheGravestOfAHundredMirrorsComeFirst) {
    MirrorView view = view_with_topics(5);
    const Summary notes = summary_of_view(view);
    view.topics.front().state = MirrorState::paused;
    const Summary paused = summary_of_view(view);
    std::map<std::string, const Summary*> all{{"z", &paused}};
    for (int i = 0; i < 99; ++i) all.emplace(std::to_string(i), &notes);
    const auto warnings = warnings_of(all);
    ASSERT_EQ(warnings.size(), 31U);
    EXPECT_EQ(warnings.front().text, "mirror z: topic t0 is paused");
    EXPECT_EQ(warnings.back().text, "the mirrors have 471 more finding(s)");
}

TEST(MirrorSummary, LagIsAWarningOnlyAfterAMinute) {
    MirrorView view = view_with_topics(1);
    view.sync.source_topics.clear();
    PartitionView& partition = view.topics.front().partitions.front();
    partition.lag = 10;
    partition.lag_seconds = 59;
    EXPECT_TRUE(summary_of_view(view).shown.empty());
    partition.lag_seconds = 60;
    EXPECT_EQ(summary_of_view(view).shown.size(), 1U);
}

}  // namespace
}  // namespace ottla::mirroring

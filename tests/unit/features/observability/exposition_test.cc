// SPDX-License-Identifier: Apache-2.0
#include "features/observability/exposition.h"

#include <gtest/gtest.h>

namespace ottla::admin {
namespace {

using namespace std::chrono_literals;

TEST(Exposition, AddsUpWhatShardsCountUnderOneNameAndLabels) {
    Metrics first;
    Metrics second;
    first.counter("ottla_things_total", "Things.").add(2);
    second.counter("ottla_things_total", "Things.").add(3);
    first.gauge("ottla_open", "Open.", "of=\"us\"").set(1);
    second.gauge("ottla_open", "Open.", "of=\"them\"").set(-4);
    Exposition out;
    out.add(first);
    out.add(second);
    EXPECT_EQ(out.text(),
              "# HELP ottla_open Open.\n"
              "# TYPE ottla_open gauge\n"
              "ottla_open{of=\"them\"} -4\n"
              "ottla_open{of=\"us\"} 1\n"
              "# HELP ottla_things_total Things.\n"
              "# TYPE ottla_things_total counter\n"
              "ottla_things_total 5\n");
}

TEST(Exposition, BucketsOfAHistogramGrowAndEndWithEverything) {
    Metrics shard;
    Histogram& times = shard.histogram("ottla_wait_seconds", "Waits.", "api=\"Fetch\"");
    times.observe(100us);
    times.observe(2ms);
    times.observe(1min);
    Exposition out;
    out.add(shard);
    const std::string text = out.text();
    const auto has = [&text](std::string_view line) {
        return text.find(line) != std::string::npos;
    };
    EXPECT_TRUE(has("# TYPE ottla_wait_seconds histogram\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_bucket{api=\"Fetch\",le=\"0.0001\"} 1\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_bucket{api=\"Fetch\",le=\"0.001\"} 1\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_bucket{api=\"Fetch\",le=\"0.0025\"} 2\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_bucket{api=\"Fetch\",le=\"10\"} 2\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_bucket{api=\"Fetch\",le=\"+Inf\"} 3\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_sum{api=\"Fetch\"} 60.0021\n")) << text;
    EXPECT_TRUE(has("\nottla_wait_seconds_count{api=\"Fetch\"} 3\n")) << text;
}

TEST(Exposition, WhatMayStandThereAHundredTimesAppearsOnceItCounts) {
    Metrics shard;
    shard.counter("ottla_plain_total", "P.");
    shard.counter("ottla_bytes_total", "B.", "api=\"Vote\"");
    shard.histogram("ottla_wait_seconds", "W.", "api=\"Vote\"");
    Exposition out;
    out.add(shard);
    EXPECT_EQ(
        out.text(),
        "# HELP ottla_plain_total P.\n# TYPE ottla_plain_total counter\nottla_plain_total 0\n");
}

TEST(Exposition, NamesThatOthersChoseCannotBreakALine) {
    EXPECT_EQ(label("group", "a\"b\\c\nd"), "group=\"a\\\"b\\\\c\\nd\"");
    EXPECT_EQ(label("group", "gr\xC3\xBC\xC3\x9F"), "group=\"gr\xC3\xBC\xC3\x9F\"");
    EXPECT_EQ(label("group", "x\xFFy\xC3"), "group=\"x?y?\"");
    EXPECT_EQ(label("group", ""), "group=\"\"");
}

}  // namespace
}  // namespace ottla::admin

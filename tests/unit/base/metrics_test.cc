// SPDX-License-Identifier: Apache-2.0
#include "ottla/metrics.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

using namespace std::chrono_literals;

TEST(Metrics, TheSameNameAndLabelsTwiceIsAProgrammersError) {
    Metrics metrics;
    metrics.gauge("g", "G.");
    metrics.gauge("g", "G.", "of=\"others\"");
    EXPECT_DEATH(metrics.gauge("g", "G."), "registered once");
}

TEST(Metrics, AHistogramCountsWhatTookUpToABoundInItsBucket) {
    Histogram histogram;
    histogram.observe(0ns);
    histogram.observe(100us);
    histogram.observe(100us + 1ns);
    histogram.observe(10s);
    histogram.observe(11s);
    EXPECT_EQ(histogram.count(0), 2U);
    EXPECT_EQ(histogram.count(1), 1U);
    EXPECT_EQ(histogram.count(Histogram::kBounds.size() - 1), 1U);
    EXPECT_EQ(histogram.count(Histogram::kBounds.size()), 1U);
    EXPECT_EQ(histogram.sum(), 21s + 200us + 1ns);
}

}  // namespace
}  // namespace ottla

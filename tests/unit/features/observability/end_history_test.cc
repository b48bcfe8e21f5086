// SPDX-License-Identifier: Apache-2.0
#include "features/observability/end_history.h"

#include <gtest/gtest.h>

namespace ottla::admin {
namespace {

using namespace std::chrono_literals;

Instant at(Duration since) { return Instant{} + since; }

TEST(EndHistory, TellsSinceWhenAnOffsetWaits) {
    EndHistory history;
    history.see(at(0s), Offset{100}, Offset{100});
    history.see(at(10s), Offset{200}, Offset{100});
    history.see(at(20s), Offset{200}, Offset{100});
    EXPECT_EQ(history.age(at(20s), Offset{150}), 15s);  // written between the first two looks
    EXPECT_EQ(history.age(at(20s), Offset{100}), 20s);
    EXPECT_EQ(history.age(at(20s), Offset{200}), 0s);  // still to come
}

TEST(EndHistory, WhatWasThereBeforeTheFirstLookIsAsOldAsThat) {
    EndHistory history;
    history.see(at(5s), Offset{100}, Offset{10});
    EXPECT_EQ(history.age(at(8s), Offset{10}), 3s);
}

TEST(EndHistory, OneTimestampDatesWhatWasThereBeforeTheFirstLook) {
    EndHistory history;
    history.see(at(5s), Offset{110}, Offset{10});
    EXPECT_TRUE(history.needs_timestamp(Offset{10}));
    history.add_older(at(-795s), Offset{10});
    history.see(at(12s), Offset{110}, Offset{10});
    EXPECT_FALSE(history.needs_timestamp(Offset{10}));
    EXPECT_EQ(history.age(at(12s), Offset{10}), 807s);
    EXPECT_EQ(history.age(at(12s), Offset{60}), 407s);
    history.add_older(at(12s), Offset{0});
    EXPECT_EQ(history.age(at(12s), Offset{0}), 807s) << "no younger than the records after it";
}

TEST(EndHistory, EachGroupOfAPartitionGetsItsOwnTimestamp) {
    EndHistory history;
    history.see(at(0s), Offset{1000}, Offset{0});
    history.add_older(at(-9000s), Offset{0});
    EXPECT_TRUE(history.needs_timestamp(Offset{990}));
    history.add_older(at(-807s), Offset{990});
    EXPECT_EQ(history.age(at(0s), Offset{990}), 807s) << "an even rate would give 90 s";
    history.add_older(at(-9999s), Offset{995});
    EXPECT_EQ(history.age(at(0s), Offset{995}), 807s) << "no older than the records before it";
    EXPECT_FALSE(history.needs_timestamp(Offset{1000}));
}

TEST(EndHistory, AGroupThatMovesCausesFewReads) {
    EndHistory history;
    size_t reads = 0;
    for (int64_t offset = 0; offset < 100; ++offset) {
        history.see(at(std::chrono::seconds(offset)), Offset{1000}, Offset{offset});
        if (history.needs_timestamp(Offset{offset})) ++reads;
        history.add_older(at(std::chrono::seconds(offset - 1000)), Offset{offset});
    }
    EXPECT_EQ(reads, EndHistory::kMaxTimestamps);
}

TEST(EndHistory, AnAgeIsUnknownUntilItsTimestampIsRead) {
    EndHistory history;
    history.see(at(0s), Offset{100}, Offset{10});
    history.see(at(10s), Offset{200}, Offset{10});
    EXPECT_TRUE(history.needs_timestamp(Offset{10}));
    EXPECT_FALSE(history.needs_timestamp(Offset{100}));
    history.add_older(at(-800s), Offset{10});
    EXPECT_FALSE(history.needs_timestamp(Offset{10}));
    EXPECT_FALSE(history.is_observed(Offset{10}));
}

TEST(EndHistory, AnInvalidTimestampLeavesALowerBoundAndCausesNoMoreReads) {
    EndHistory history;
    history.see(at(0s), Offset{100}, Offset{10});
    history.add_older(std::nullopt, Offset{10});
    history.see(at(30s), Offset{200}, Offset{10});
    EXPECT_FALSE(history.needs_timestamp(Offset{10}));
    EXPECT_FALSE(history.is_observed(Offset{10}));
    EXPECT_EQ(history.age(at(30s), Offset{10}), 30s);
    EXPECT_TRUE(history.is_observed(Offset{150}));
    history.see(at(60s), Offset{200}, Offset{200});
    EXPECT_TRUE(history.needs_timestamp(Offset{150})) << "after a reset of the group's offset";
}

TEST(EndHistory, EachOfManyGroupsGetsItsTimestamp) {
    constexpr int64_t kGroups = 40;
    EndHistory history;
    history.see(at(0s), Offset{100'000}, Offset{0}, kGroups);
    for (int64_t i = 0; i < kGroups; ++i)
        history.add_older(at(std::chrono::seconds((i * i) - 2000)), Offset{i});
    for (int64_t i = 0; i < kGroups; ++i)
        EXPECT_EQ(history.age(at(0s), Offset{i}), std::chrono::seconds(2000 - (i * i))) << i;
}

TEST(EndHistory, ALogThatWasCutBeginsAnew) {
    EndHistory history;
    history.see(at(0s), Offset{100}, Offset{50});
    history.see(at(10s), Offset{500}, Offset{50});
    history.see(at(20s), Offset{60}, Offset{50});
    EXPECT_EQ(history.age(at(20s), Offset{60}), 0s);
    EXPECT_EQ(history.age(at(21s), Offset{55}), 1s);
}

TEST(EndHistory, AGroupThatNeverReadsCostsFewSamplesAndStaysRoughlyRight) {
    EndHistory history;
    for (int64_t second = 0; second <= 100'000; second += 15) {
        history.see(at(std::chrono::seconds(second)), Offset{second * 10}, Offset{0});
        ASSERT_LE(history.size(), EndHistory::kMost);
    }
    const Instant now = at(99'990s);
    for (const int64_t behind : {30, 1'000, 50'000}) {
        const auto age = history.age(now, Offset{(99'990 - behind) * 10});
        const double told = std::chrono::duration<double>(age).count();
        EXPECT_NEAR(told, static_cast<double>(behind), static_cast<double>(behind) * 0.1) << behind;
    }
}

}  // namespace
}  // namespace ottla::admin

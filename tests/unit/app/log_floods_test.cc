// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/log_floods.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace ottla::app {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class LogFloodsTest : public testing::Test {
protected:
    /// A refusal a millisecond, as a full disk and one producer give them; what was written.
    std::vector<std::string> flood(Duration span) {
        std::vector<std::string> written;
        const Instant end = now_ + span;
        for (; now_ < end; now_ = now_ + milliseconds(1)) {
            ++port_;
            const std::string line =
                fmt::format("produce of 10.0.0.1:{} (\"x{}\") refused: full", port_, port_);
            if (auto text = floods_.admit(now_, LogLevel::info, line)) written.push_back(*text);
            if (now_.since_start % seconds(10) != Duration::zero()) continue;
            for (const auto& sum : floods_.due(now_)) written.push_back(sum.text);
        }
        return written;
    }

    LogFloods floods_;
    Instant now_{seconds(1)};
    int port_ = 0;
};

TEST_F(LogFloodsTest, AThousandLinesASecondAreAFewAndOneAMinute) {
    const std::vector<std::string> began = flood(seconds(5));
    ASSERT_EQ(began.size(), LogFloods::kMostInfo);
    EXPECT_NE(began.back().find("suppressed and counted"), std::string::npos);
    const std::vector<std::string> goes_on = flood(seconds(300));
    EXPECT_GE(goes_on.size(), 3U);
    EXPECT_LE(goes_on.size(), 5U);
    EXPECT_NE(goes_on[0].find("similar lines"), std::string::npos);
}

TEST_F(LogFloodsTest, TheEndIsToldAndThenLinesAreWrittenAgain) {
    flood(seconds(5));
    EXPECT_TRUE(floods_.is_any());
    now_ = now_ + seconds(20);
    EXPECT_EQ(floods_.due(now_).size(), 0U) << "the window that ends here was full";
    now_ = now_ + seconds(10);
    const auto sums = floods_.due(now_);
    ASSERT_EQ(sums.size(), 1U);
    EXPECT_NE(sums[0].text.find("4980 similar lines; suppression has ended"), std::string::npos)
        << sums[0].text;
    EXPECT_FALSE(floods_.is_any());
    EXPECT_TRUE(floods_.admit(now_, LogLevel::info, "produce of 10.0.0.1:1 (\"x\") refused: full"));
}

TEST_F(LogFloodsTest, OtherLinesAreWrittenMeanwhile) {
    flood(seconds(5));
    EXPECT_EQ(floods_.admit(now_, LogLevel::error, "log directory /data is offline: it broke"),
              "log directory /data is offline: it broke");
}

TEST_F(LogFloodsTest, NoStrangerMakesShapesWithoutEnd) {
    size_t written = 0;
    for (int i = 0; i < 20'000; ++i) {
        std::string word;
        for (const int part : {i % 26, i / 26 % 26, i / 676}) word += static_cast<char>('a' + part);
        written += floods_.admit(now_, LogLevel::info, word + " was refused").has_value() ? 1U : 0U;
    }
    EXPECT_LT(written, LogFloods::kMostShapes + LogFloods::kMostInfo + 1);
}

TEST_F(LogFloodsTest, WhatWasCountedIsToldAtTheEndOfTheProcess) {
    flood(seconds(5));
    ASSERT_EQ(floods_.end().size(), 1U);
    EXPECT_TRUE(floods_.end().empty());
}

}  // namespace
}  // namespace ottla::app

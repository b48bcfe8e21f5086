// SPDX-License-Identifier: Apache-2.0
#include "raft/fetch_size.h"

#include <gtest/gtest.h>

namespace ottla::raft {
namespace {

using namespace std::chrono_literals;

TEST(FetchSize, ShrinksToWhatTheLinkCarriesInTimeAndGrowsBack) {
    FetchSize size;
    size.received(100, 10s, 2s);
    EXPECT_EQ(size.max_bytes(), 1024 * 1024);
    size.received(1'000'000, 10s, 2s);
    EXPECT_EQ(size.max_bytes(), 50'000);
    size.received(50'000, 600ms, 2s);
    EXPECT_EQ(size.max_bytes(), 50'000);
    size.received(50'000, 1min, 2s);
    EXPECT_EQ(size.max_bytes(), 16 * 1024);
    for (int i = 0; i < 10; ++i) size.received(static_cast<size_t>(size.max_bytes()), 1ms, 2s);
    EXPECT_EQ(size.max_bytes(), 1024 * 1024);
}

}  // namespace
}  // namespace ottla::raft

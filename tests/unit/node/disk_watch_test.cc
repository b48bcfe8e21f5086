// SPDX-License-Identifier: Apache-2.0
#include "node/membership/disk_watch.h"

#include <gtest/gtest.h>

namespace ottla::node {
namespace {

using namespace std::chrono_literals;

class DiskWatchTest : public testing::Test {
protected:
    /// For each turn a digit that names the oldest write, or a dot for none; an H for each in which the disks hang.
    std::string story(std::string_view writes, bool is_replaced) {
        std::string told;
        for (const char write : writes) {
            watch_.look(write == '.' ? kNever : Instant{write * 1s}, is_replaced);
            told += watch_.hangs() ? 'H' : '-';
        }
        return told;
    }

private:
    DiskWatch watch_{2 * DiskWatch::kTurn};
};

TEST_F(DiskWatchTest, SlowWritesAndNoWritesAreNoHang) {
    EXPECT_EQ(story("112233....", false), "----------");
}

TEST_F(DiskWatchTest, AStallThatEndsBeforeOthersTookOverIsForgottenAtOnce) {
    EXPECT_EQ(story("11112", false), "--HH-");
}

TEST_F(DiskWatchTest, AReplacedNodeComesBackOnlyWhenWritesKeepReturning) {
    EXPECT_EQ(story("111122334.5", true), "--HHHHHHHH-");
}

}  // namespace
}  // namespace ottla::node

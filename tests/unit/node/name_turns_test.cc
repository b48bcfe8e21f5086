// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/name_turns.h"

#include <gtest/gtest.h>

namespace ottla::node {
namespace {

TopicPartition partition(std::string topic, int32_t index = 0) {
    return {std::move(topic), PartitionIndex{index}};
}

TEST(NameTurns, ABatchWaitsForEarlierOnesThatHaveANameOfItsOwn) {
    NameTurns turns;
    const auto deletion = turns.join({partition("t", 0), partition("t", 1)});
    const auto creation = turns.join({partition("t", 1)});
    const auto other = turns.join({partition("u")});
    EXPECT_TRUE(turns.may_begin(deletion));
    EXPECT_FALSE(turns.may_begin(creation));
    EXPECT_TRUE(turns.may_begin(other)) << "nobody has that name";
    EXPECT_FALSE(turns.is_free(partition("t", 1)));
    turns.leave(deletion);
    EXPECT_TRUE(turns.may_begin(creation));
    EXPECT_TRUE(turns.is_free(partition("t", 0)));
    EXPECT_FALSE(turns.is_free(partition("t", 1)));
    turns.leave(creation);
    turns.leave(other);
    EXPECT_TRUE(turns.is_free(partition("t", 1)));
    EXPECT_EQ(turns.batches(), 0U);
}

TEST(NameTurns, EachNameGoesRoundInTheOrderOfComing) {
    NameTurns turns;
    const auto first = turns.join({partition("a")});
    const auto second = turns.join({partition("a"), partition("b")});
    const auto third = turns.join({partition("b"), partition("a")});
    EXPECT_FALSE(turns.may_begin(second));
    EXPECT_FALSE(turns.may_begin(third));
    turns.leave(first);
    EXPECT_TRUE(turns.may_begin(second));
    EXPECT_FALSE(turns.may_begin(third)) << "both names are taken";
    turns.leave(second);
    EXPECT_TRUE(turns.may_begin(third));
}

TEST(NameTurns, ANameThatIsNamedTwiceCountsOnce) {
    NameTurns turns;
    const auto first = turns.join({partition("a"), partition("a")});
    const auto second = turns.join({partition("a"), partition("a")});
    turns.leave(first);
    EXPECT_TRUE(turns.may_begin(second));
}

}  // namespace
}  // namespace ottla::node

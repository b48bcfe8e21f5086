// SPDX-License-Identifier: Apache-2.0
#include "server/held_memory.h"

#include <gtest/gtest.h>

namespace ottla::server {
namespace {

TEST(HeldMemory, CountsEachBlockOnceAndCopiesOutOfSparseOnesWhenMemoryIsShort) {
    const Buffer dense = Buffer::copy_of(std::string(100'000, 'd'));
    const Buffer sparse = Buffer::copy_of(std::string(1'000'000, 's'));
    Chain chain(dense.slice(0, 30'000));
    chain.append(sparse.slice(0, 5000));
    chain.append(dense.slice(50'000, 30'000));
    const Buffer content = chain.flatten();
    EXPECT_EQ(limit_held_memory(chain, 2'000'000), 1'100'000U);
    EXPECT_TRUE(sparse.block()->is_shared());
    EXPECT_EQ(limit_held_memory(chain, 500'000), 105'000U);
    EXPECT_FALSE(sparse.block()->is_shared());
    EXPECT_TRUE(chain.flatten() == content);
}

}  // namespace
}  // namespace ottla::server

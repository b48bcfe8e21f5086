// SPDX-License-Identifier: Apache-2.0
// Ids are compared by words, and must still sort as their bytes do.
#include <gtest/gtest.h>

#include "ottla/types.h"

namespace ottla {

namespace {

TEST(Uuid, IsOrderedByItsUnsignedBytes) {
    std::vector<Uuid> ids(1);
    for (size_t at = 0; at < sizeof(Uuid); ++at) {
        ids.emplace_back().bytes[at] = 0x01;
        ids.emplace_back().bytes[at] = 0xFF;
    }
    for (const Uuid& left : ids) {
        for (const Uuid& right : ids) {
            EXPECT_EQ(left <=> right, left.bytes <=> right.bytes);
            EXPECT_EQ(left == right, left.bytes == right.bytes);
        }
    }
}

}  // namespace

}  // namespace ottla

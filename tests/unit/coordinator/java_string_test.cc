// SPDX-License-Identifier: Apache-2.0
#include "coordinator/java_string.h"

#include <gtest/gtest.h>

namespace ottla::coordinator {
namespace {

TEST(JavaString, HashesLikeJava) {
    EXPECT_EQ(java_hash(""), 0);
    EXPECT_EQ(java_hash("hello"), 99162322);
    EXPECT_EQ(java_hash("Gr\xC3\xBC\xC3\x9F"), 31 * (31 * (31 * 71 + 114) + 252) + 223);
    // Outside the basic plane a character is two units.
    EXPECT_EQ(java_hash("\xF0\x9F\x98\x80"), 31 * 0xD83D + 0xDE00);
    EXPECT_EQ(utf16_length("a\xF0\x9F\x98\x80"), 3U);
}

TEST(JavaString, BytesThatAreNoTextAreReplaced) {
    EXPECT_EQ(java_hash("\xFF"), 0xFFFD);
    EXPECT_EQ(utf16_length("\xE2\x82"), 1U);      // cut short
    EXPECT_EQ(utf16_length("\xED\xA0\x80"), 3U);  // a surrogate is no character
    EXPECT_EQ(utf16_length("\xC0\x80"), 2U);      // nor is an overlong form
}

TEST(JavaString, TheSmallestHashBelongsToPartitionZero) {
    // "polygenelubricants" is known for hashing to the smallest integer.
    EXPECT_EQ(java_hash("polygenelubricants"), std::numeric_limits<int32_t>::min());
    EXPECT_EQ(partition_of("polygenelubricants", 50), PartitionIndex{0});
    EXPECT_EQ(partition_of("hello", 50), PartitionIndex{22});
}

}  // namespace
}  // namespace ottla::coordinator

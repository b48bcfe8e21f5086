// SPDX-License-Identifier: Apache-2.0
#include "audit/chain.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace ottla::audit {
namespace {

using Lines = std::vector<std::string>;

Lines chain_of(int count,
               std::string_view key = {},
               int32_t node = 1,
               std::string_view name = "n") {
    Link head{.node = node};
    Lines lines;
    for (int i = 0; i < count; ++i) {
        lines.push_back(seal(head, fmt::format(R"("{}":{})", name, i), key));
        lines.back().pop_back();
    }
    return lines;
}

bool is_intact(const Lines& lines, VerifyOptions options = {}) {
    Verifier verifier(std::move(options));
    return std::ranges::all_of(
               lines, [&](const auto& line) { return verifier.check(line).has_value(); }) &&
           verifier.finish();
}

TEST(AuditChain, EveryChangedBitAndEveryCutOfALineShows) {
    const Lines lines = chain_of(3);
    ASSERT_TRUE(is_intact(lines));
    for (size_t line = 0; line < lines.size(); ++line) {
        for (size_t bit = 0; bit < lines[line].size() * 8; ++bit) {
            Lines changed = lines;
            changed[line][bit / 8] ^= static_cast<char>(1U << (bit % 8));
            EXPECT_FALSE(is_intact(changed)) << changed[line];
            changed[line].resize(bit / 8);
            EXPECT_FALSE(is_intact(changed)) << changed[line];
        }
    }
}

TEST(AuditChain, RemovedReorderedAndReplacedLinesShow) {
    const Lines lines = chain_of(3);
    EXPECT_FALSE(is_intact({lines[0], lines[2]}));
    EXPECT_FALSE(is_intact({lines[0], lines[2], lines[1]}));
    EXPECT_FALSE(is_intact({chain_of(1, {}, 1, "other")[0], lines[1], lines[2]}));
    EXPECT_FALSE(is_intact({}));
}

TEST(AuditChain, AMissingBeginningShowsUnlessItIsSaidToHaveExpired) {
    const Lines lines = chain_of(3);
    EXPECT_FALSE(is_intact({lines[1], lines[2]}));
    EXPECT_TRUE(is_intact({lines[1], lines[2]}, {.partial = true}));
    EXPECT_FALSE(is_intact({lines[0], lines[2]}, {.partial = true}));
}

TEST(AuditChain, AMissingEndShowsByAHashKeptElsewhere) {
    const Lines lines = chain_of(3);
    const VerifyOptions options{.expected = {link_of(lines[2])->hash}};
    EXPECT_TRUE(is_intact(lines, options));
    EXPECT_FALSE(is_intact({lines[0], lines[1]}, options));
}

TEST(AuditChain, AChainComputedWithoutTheKeyShows) {
    EXPECT_TRUE(is_intact(chain_of(2, "key"), {.key = "key"}));
    EXPECT_FALSE(is_intact(chain_of(2), {.key = "key"}));
}

TEST(AuditChain, NodesInterleaveAndOnlyExactCopiesMayRepeat) {
    const Lines one = chain_of(3);
    const Lines two = chain_of(2, {}, 2);
    EXPECT_TRUE(is_intact({one[0], two[0], one[1], one[0], one[1], two[1], one[2]}));
    EXPECT_FALSE(is_intact({one[0], one[1], chain_of(2, {}, 1, "other")[1]}));
}

}  // namespace
}  // namespace ottla::audit

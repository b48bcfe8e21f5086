// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

TEST(Printable, WhatAStrangerSendsBeginsNoLineAndMovesNoCursor) {
    EXPECT_EQ(printable("x\n2026-01-01 E log directory /data is offline\r\t"),
              "x\\n2026-01-01 E log directory /data is offline\\r\\t");
    EXPECT_EQ(printable("\x1b[2J\x07\x7f"), "\\x1b[2J\\x07\\x7f");
    EXPECT_EQ(printable("\xc2\x9b"
                        "31m"),
              "\\xc2\\x9b31m")
        << "one character that begins a sequence";
    EXPECT_EQ(printable(std::string_view("a\0b", 3)), "a\\x00b");
}

TEST(Printable, BytesThatAreNotUtf8AreShownAndTextStays) {
    EXPECT_EQ(printable("\xff\xc0\xaf"), "\\xff\\xc0\\xaf");
    const std::string_view text = "caf\xc3\xa9 \xe6\x97\xa5 \xf0\x9f\x98\x80";
    EXPECT_EQ(printable(text), text);
    EXPECT_EQ(printable("a\xc3"), "a\\xc3") << "torn";
}

TEST(Printable, TextIsNotTurnedAroundAndNothingIsHidden) {
    EXPECT_EQ(printable("\xe2\x80\xae"
                        "abc"),
              "\\xe2\\x80\\xaeabc")
        << "U+202E turns what follows";
    EXPECT_EQ(printable("a\xe2\x80\x8b"), "a\\xe2\\x80\\x8b") << "U+200B has no width";
}

TEST(Printable, QuotesSayWhereAValueEnds) {
    EXPECT_EQ(in_quotes("orders"), "\"orders\"");
    EXPECT_EQ(in_quotes(""), "\"\"");
    EXPECT_EQ(in_quotes("a\") refused: \\"), "\"a\\\") refused: \\\\\"");
    EXPECT_EQ(printable(in_quotes("a\n\"b")), in_quotes("a\n\"b"));
}

TEST(Printable, WhatIsTooLongIsCutBetweenCharactersWithItsLengthSaid) {
    EXPECT_EQ(in_quotes(std::string(32'000, 'x'), 3), "\"xxx\"... (32000 bytes)");
    EXPECT_EQ(in_quotes("ab\xc3\xa9", 3), "\"ab\"... (4 bytes)");
    EXPECT_EQ(printable("abcd", 4), "abcd");
    EXPECT_LT(printable(std::string(1'000'000, '\n')).size(), 2 * kMostOfLine + 100);
}

}  // namespace
}  // namespace ottla

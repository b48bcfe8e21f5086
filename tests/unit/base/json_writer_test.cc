// SPDX-License-Identifier: Apache-2.0
#include "base/json_writer.h"

#include <gtest/gtest.h>

#include <cmath>
#include <vector>

namespace ottla {
namespace {

std::string sample_document(JsonWriter out) {
    out.open('{').key("a\"").list(std::vector{1, -2}).key("b").open('[').new_line().null();
    return out.new_line().text("\n\xff").close(']').key("c").open('{').close('}').close('}').take();
}

TEST(JsonWriter, PlacesSeparatorsAndEscapesKeysAndValues) {
    EXPECT_EQ(sample_document(JsonWriter()),
              "{\"a\\\"\":[1,-2],\"b\":[null,\n \"\\n\\ufffd\"],\"c\":{}}");
    EXPECT_EQ(sample_document(JsonWriter::spaced()),
              "{\"a\\\"\": [1, -2], \"b\": [null,\n \"\\n\\ufffd\"], \"c\": {}}");
    EXPECT_EQ(JsonWriter(JsonEscapes::required).text("\n\x7f\xff\"").take(),
              "\"\\u000a\x7f\\ufffd\\\"\"");
}

TEST(JsonWriter, NumbersKeepTheirDigitsAndStayValid) {
    EXPECT_EQ(
        JsonWriter().number(UINT64_MAX).number(int8_t{-5}).number(0.25).number(HUGE_VAL).take(),
        R"(18446744073709551615,-5,0.25,"inf")");
}

}  // namespace
}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
#include "security/jaas.h"

#include <gtest/gtest.h>

namespace ottla::security {
namespace {

TEST(Jaas, AnEntryHasAClassAndOptions) {
    const auto entry = parse_jaas_entry(
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" "
        "password='a \\'b\\'' user_alice=secret user_bob = \"=;{}\" ;");
    ASSERT_TRUE(entry) << entry.error().detail;
    EXPECT_TRUE(entry->is("PlainLoginModule"));
    EXPECT_FALSE(entry->is("LoginModule"));
    EXPECT_EQ(entry->option("password"), "a 'b'");
    EXPECT_EQ(entry->option("user_alice"), "secret");
    EXPECT_EQ(entry->option("user_bob"), "=;{}");
    EXPECT_EQ(entry->option("user_carol"), "");
}

TEST(Jaas, AFileHasContextsWithModulesAndComments) {
    const auto file = parse_jaas_file(R"(
// who serves
KafkaServer {
  a.PlainLoginModule required /* two
     lines */ username="u";
  b.ScramLoginModule required;
};
inside.KafkaServer { c.X optional; };
Client {};
)");
    ASSERT_TRUE(file) << file.error().detail;
    ASSERT_EQ(file->size(), 3U);
    EXPECT_EQ(file->at("KafkaServer").size(), 2U);
    EXPECT_EQ(file->at("KafkaServer")[0].option("username"), "u");
    EXPECT_TRUE(file->at("Client").empty());
}

TEST(Jaas, EscapesAndCommentsAreJavas) {
    const auto entry = parse_jaas_entry(
        "a.X required/* c */ a=\"1\\t2\\101\\374\\d\" b=word//comment\r c=\"open\n d=/x\n\"y\";");
    ASSERT_TRUE(entry) << entry.error().detail;
    EXPECT_EQ(entry->option("a"), "1\t2Aüd");
    EXPECT_EQ(entry->option("b"), "word");
    EXPECT_EQ(entry->option("c"), "open");
    EXPECT_EQ(entry->option("d"), "y");
    EXPECT_EQ(parse_jaas_entry("a.X required keyTab=/etc/k;")->option("keyTab"), "/etc/k");
}

TEST(Jaas, ModulesOfOneClassAreMergedAndAFileCanBeWrittenAgain) {
    const auto read = parse_jaas_file(
        "\xEF\xBB\xBFS { a.X required a=\"\\\"\\n\\\\1\"; a.Y required c=y; a.X required a=z b=z; };");
    ASSERT_TRUE(read) << read.error().detail;
    const auto merged = merged_module(parse_jaas_file(jaas_file_text(*read))->at("S"), "X");
    EXPECT_EQ(merged->options, (decltype(merged->options){{"a", "\"\n\\1"}, {"b", "z"}}));
}

TEST(Jaas, MistakesAreToldWithTheirLineAndWithoutSecrets) {
    const auto broken = parse_jaas_file("KafkaServer {\n  a.X required password=\"secret\"\n};");
    ASSERT_FALSE(broken);
    EXPECT_EQ(broken.error().detail, "JAAS, line 3: ';' is missing after the last option");
    for (const char* const text :
         {"", ";", "a.X", "a.X required", "a.X required k", "a.X required k=;",
          "a.X required k=\"v;", "a.X required; b.Y required;", "/* a.X required;"}) {
        EXPECT_FALSE(parse_jaas_entry(text)) << text;
    }
    for (const char* const text : {"{", "A", "A {", "A { x", "A { x required; }", "A {} B", "};"}) {
        EXPECT_FALSE(parse_jaas_file(text)) << text;
    }
}

}  // namespace
}  // namespace ottla::security

// SPDX-License-Identifier: Apache-2.0
// Examples for base/properties, base/java_text, base/setting_values and base/protocol_map. The suite
// tests/suites/parsers compares them with Java on generated inputs.
#include "base/properties.h"

#include <gtest/gtest.h>

#include "base/protocol_map.h"
#include "base/setting_values.h"
#include "ottla/settings.h"

namespace ottla {
namespace {

TEST(Properties, SeparatorsCommentsAndContinuationLinesAreJavas) {
    EXPECT_EQ(
        parse_properties("# a\\\n! b\n\na=1 \r\n  b : 2\rc /x,\\\r\n  #y\nd\\=e=\\t\nf\n=g\\"),
        (KeyValues{{"a", "1 "}, {"b", "2"}, {"c", "/x,#y"}, {"d=e", "\t"}, {"f", ""}, {"", "g"}}));
}

TEST(Properties, EveryEncodingOfACharacterGivesUtf8) {
    for (const char* text : {"p=gr\\u00fcn", "p=gr\xFCn", "p=grün", "\xEF\xBB\xBFp=grün"}) {
        EXPECT_EQ(parse_properties(text), (KeyValues{{"p", "grün"}})) << text;
    }
    EXPECT_EQ(parse_properties("p=\\ud83d\\uDE00"), (KeyValues{{"p", "😀"}}));
    EXPECT_EQ(escape_property(" ü😀=\n"), "\\ \\u00FC\\uD83D\\uDE00\\=\\u000A");
}

TEST(Properties, TheLastOfTwoEqualKeysWins) {
    EXPECT_EQ(parse_properties("a=1\nb=2\na=3"), (KeyValues{{"a", "3"}, {"b", "2"}}));
}

TEST(Properties, AnErrorNamesItsCauseButNoValue) {
    const std::string why = parse_properties("a=\\\nb\r\npassword=se\\uret").error().detail;
    EXPECT_TRUE(why.starts_with("line 3: \\u must be followed")) << why;
    EXPECT_FALSE(why.contains("uret"));
    const std::string_view utf16("\xFF\xFEx\0=\0y\0", 8);
    EXPECT_TRUE(parse_properties(utf16).error().detail.contains("UTF-16"));
    EXPECT_TRUE(parse_properties(utf16.substr(2)).error().detail.contains("UTF-16"));
}

std::string stored(std::string_view name, std::string_view value) {
    Settings settings;
    return settings.set(name, value, Settings::Source::file) ? settings.text(TextKey(name))
                                                             : "refused";
}

TEST(SettingValues, KafkasSpellingsAreAccepted) {
    EXPECT_EQ(stored("num.partitions", "\f+007\x01"), "7");
    EXPECT_EQ(stored("log.cleaner.min.cleanable.ratio", "0.25f"), "0.25");
    EXPECT_EQ(stored("log.cleaner.min.cleanable.ratio", "0x1p-1"), "0.5");
    EXPECT_EQ(stored("log.cleanup.policy", "compact , delete,compact"), "compact,delete");
    EXPECT_EQ(stored("group.consumer.migration.policy", "Upgrade"), "Upgrade");
    EXPECT_EQ(stored("listener.name.a.ssl.client.auth", "REQUIRED"), "required");
    EXPECT_EQ(stored("controller.listener.names", "controller"), "CONTROLLER");
    const std::string range = "org.apache.kafka.coordinator.group.assignor.RangeAssignor";
    EXPECT_EQ(stored("group.consumer.assignors", range), range);
    EXPECT_EQ(canonical_word("group.consumer.assignors", range), "range");
    EXPECT_EQ(stored("group.consumer.assignors", "com.example.RangeAssignor"), "refused");
}

std::string controller_protocol(const KeyValues& values) {
    Settings settings;
    EXPECT_TRUE(settings.set("controller.listener.names", "C", Settings::Source::file));
    for (const auto& [name, value] : values) {
        EXPECT_TRUE(settings.set(name, value, Settings::Source::file));
    }
    return listener_protocol(settings, "C").value_or("refused");
}

TEST(ProtocolMap, EntriesAreTrimmedAndTheLastWins) {
    const std::string map = "listener.security.protocol.map";
    EXPECT_EQ(controller_protocol({{map, "c : ssl"}}), "SSL");
    EXPECT_EQ(controller_protocol({{map, "C:PLAINTEXT, C:SSL"}}), "SSL");
    for (const char* text : {"c:PLAINTEXT,C:SSL", "C:SSL,PLAINTEXT=SSL", "C:SSL;A:SSL", "A:SSL"}) {
        EXPECT_EQ(controller_protocol({{map, text}}), "refused") << text;
    }
}

TEST(ProtocolMap, AControllerListenerIsNotPlaintextByDefaultBesideAProtectedOne) {
    EXPECT_EQ(controller_protocol({{"listeners", "PLAINTEXT://:1,C://:2"}}), "PLAINTEXT");
    EXPECT_EQ(controller_protocol({{"listeners", "ssl://:1,C://:2"}}), "refused");
    EXPECT_EQ(controller_protocol({{"listeners", "SSL://:1"}, {"process.roles", "broker"}}),
              "refused");
    EXPECT_EQ(controller_protocol({{"listeners", "SSL://:1"}}), "PLAINTEXT") << "nobody uses it";
}

}  // namespace
}  // namespace ottla

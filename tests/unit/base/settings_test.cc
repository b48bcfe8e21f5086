// SPDX-License-Identifier: Apache-2.0
#include "base/settings/requests.h"
#include "base/settings/topic.h"
#include "ottla/settings.h"

#include <gtest/gtest.h>

namespace ottla {
namespace {

using Source = Settings::Source;

TEST(SettingTables, AreSortedWithoutDoublesAndEveryDefaultFitsItsOwnBounds) {
    const auto check = [](const auto& rows) {
        std::string_view last;
        for (const Setting& row : rows) {
            EXPECT_LT(last, row.name);
            last = row.name;
            if (row.default_value) {
                EXPECT_TRUE(check_value(row, *row.default_value)) << row.name;
            }
        }
    };
    check(broker_settings());
    check(topic_settings());
    const auto is_kafkas = [](const Setting& row) {
        return !row.name.starts_with("ottla.") && !row.name.starts_with("confluent.");
    };
    EXPECT_EQ(std::ranges::count_if(topic_settings(), is_kafkas), 37)
        << "Kafka 4.4 has 37 topic settings";
}

TEST(SettingTables, EverySynonymNamesRowsThatExist) {
    for (const Setting& row : topic_settings()) {
        for (const std::string_view synonym : broker_synonyms(row.name)) {
            EXPECT_NE(find_broker_setting(synonym), nullptr) << synonym;
        }
    }
}

TEST(Settings, AValueOutsideTypeOrBoundsIsRefusedInOneClearSentence) {
    Settings settings;
    auto wrong_type = settings.set("num.partitions", "many", Source::file);
    ASSERT_FALSE(wrong_type);
    EXPECT_EQ(wrong_type.error().detail, "num.partitions=many: must be a 32-bit integer");
    auto too_small = settings.set("log.segment.bytes", "100", Source::file);
    ASSERT_FALSE(too_small);
    EXPECT_EQ(too_small.error().detail, "log.segment.bytes=100: must be at least 1048576");
    EXPECT_EQ(check_value(*find_topic_setting("cleanup.policy"), "shred").error().detail,
              "cleanup.policy=shred: must be compact or delete");
    EXPECT_FALSE(settings.set("compression.type", "rar", Source::file));
    EXPECT_FALSE(settings.set("auto.create.topics.enable", "yes", Source::file));
    EXPECT_TRUE(settings.set("compression.gzip.level", "-1", Source::file));
    EXPECT_FALSE(settings.set("compression.gzip.level", "0", Source::file));
    // Everything would be gone at once; Kafka does not start with it either.
    EXPECT_FALSE(settings.set("log.retention.ms", "0", Source::file));
    EXPECT_TRUE(settings.set("log.retention.ms", "-1", Source::file));
}

TEST(Settings, NoFloatingPointSettingTakesNaN) {
    std::vector<Setting> rows = broker_settings();
    std::ranges::copy(topic_settings(), std::back_inserter(rows));
    std::erase_if(rows, [](const Setting& row) { return row.type != SettingType::float64; });
    ASSERT_FALSE(rows.empty());
    for (const Setting& row : rows) {
        for (const char* text : {"NaN", "-NaN", "+NaN", " nan ", "NAN(1)", "NaNd"})
            EXPECT_FALSE(check_value(row, text)) << row.name << '=' << text;
    }
    const Setting& rate = *find_broker_setting("log.cleaner.io.max.bytes.per.second");
    EXPECT_EQ(check_value(rate, "NaN").error().detail,
              "log.cleaner.io.max.bytes.per.second=NaN: must be a number");
    EXPECT_TRUE(check_value(rate, "Infinity"));
}

TEST(Settings, ValuesAreReadAsKafkaReadsThem) {
    Settings settings;
    ASSERT_TRUE(settings.set("auto.create.topics.enable", " False ", Source::file));
    EXPECT_FALSE(settings.flag(setting::kAutoCreateTopicsEnable));
    EXPECT_EQ(topic_number(settings, {{"retention.ms", " 5000 "}}, topic_setting::kRetentionMs),
              5000);
    EXPECT_TRUE(topic_flag(settings, {{"preallocate", "TRUE"}}, topic_setting::kPreallocate));
    // A default in its place would delete what a topic of Kafka's keeps.
    EXPECT_EQ(
        topic_number(settings, {{"retention.ms", "+31536000000"}}, topic_setting::kRetentionMs),
        31'536'000'000);
    EXPECT_FALSE(settings.set("log.retention.ms", "+-1", Source::file));
}

TEST(Settings, ATopicsValueThatDoesNotFitCountsAsNotGiven) {
    Settings settings;
    ASSERT_TRUE(settings.set("log.retention.ms", "7", Source::file));
    EXPECT_EQ(topic_number(settings, {{"retention.ms", "soon"}}, topic_setting::kRetentionMs), 7);
}

TEST(Settings, AddressLimitsThatCannotBeReadAreRefused) {
    Settings settings;
    for (const char* text : {"10.0.0.1", ":3", "a:", "a:-1", "a:x", "a:1x"}) {
        const Status status = settings.set("max.connections.per.ip.overrides", text, Source::file);
        ASSERT_FALSE(status) << text;
        EXPECT_NE(status.error().detail.find("max.connections.per.ip.overrides"),
                  std::string::npos);
    }
    EXPECT_TRUE(settings.set("max.connections.per.ip.overrides", "fe80::1:2", Source::file));
}

TEST(Settings, CompactionMustNotBeDueBeforeItIsAllowed) {
    Settings settings;
    EXPECT_TRUE(check_topic_overrides(settings, {{"min.compaction.lag.ms", "5"}}));
    EXPECT_TRUE(check_topic_overrides(
        settings, {{"min.compaction.lag.ms", "5"}, {"max.compaction.lag.ms", "5"}}));
    ASSERT_TRUE(settings.set("log.cleaner.max.compaction.lag.ms", "4", Source::file));
    const Status status = check_topic_overrides(settings, {{"min.compaction.lag.ms", "5"}});
    ASSERT_FALSE(status);
    EXPECT_EQ(status.error().code, ErrorCode::invalid_config);
}

TEST(Settings, AnUnknownNameIsNotFoundAndTheNearestOneIsNamed) {
    Settings settings;
    auto unknown = settings.set("log.segment.byte", "1048576", Source::file);
    ASSERT_FALSE(unknown);
    EXPECT_EQ(unknown.error().code, ErrorCode::not_found);
    EXPECT_EQ(nearest_broker_setting("log.segment.byte"), "log.segment.bytes");
    EXPECT_EQ(nearest_broker_setting("zzzz"), "");
    // As much shorter or longer than the setting as a suggestion may be, and one more.
    EXPECT_EQ(nearest_broker_setting("num.partiti"), "num.partitions");
    EXPECT_EQ(nearest_broker_setting("num.partit"), "");
    EXPECT_EQ(nearest_broker_setting("num.partitionszzzzzzz"), "num.partitions");
    EXPECT_EQ(nearest_broker_setting("num.partitionszzzzzzzz"), "");
}

TEST(Settings, TheCommandLineWinsOverTheEnvironmentAndThatOverTheFile) {
    Settings settings;
    ASSERT_TRUE(settings.set("num.partitions", "3", Source::command_line));
    ASSERT_TRUE(settings.set("num.partitions", "2", Source::environment));
    ASSERT_TRUE(settings.set("num.partitions", "1", Source::file));
    EXPECT_EQ(settings.number(setting::kNumPartitions), 3);
}

TEST(Settings, ATopicSettingFallsBackThroughSynonymsToTheDefault) {
    Settings settings;
    EXPECT_EQ(settings.topic_default("retention.ms"), "604800000");
    ASSERT_TRUE(settings.set("log.retention.hours", "2", Source::file));
    EXPECT_EQ(settings.topic_default("retention.ms"), "7200000");
    ASSERT_TRUE(settings.set("log.retention.minutes", "3", Source::file));
    EXPECT_EQ(settings.topic_default("retention.ms"), "180000");
    EXPECT_EQ(settings.topic_default_source("retention.ms"), "log.retention.minutes");
    ASSERT_TRUE(settings.set("log.retention.ms", "-1", Source::file));
    EXPECT_EQ(topic_number(settings, {}, topic_setting::kRetentionMs), -1);
    EXPECT_EQ(topic_number(settings, {{"retention.ms", "5"}}, topic_setting::kRetentionMs), 5);
}

TEST(Settings, AHugeNumberOfHoursDoesNotOverflow) {
    Settings settings;
    ASSERT_TRUE(settings.set("log.retention.hours", "2147483647", Source::file));
    EXPECT_EQ(settings.topic_default("retention.ms"), "7730941129200000");
}

TEST(Settings, TopicOverridesAreCheckedByNameAndValue) {
    EXPECT_TRUE(check_topic_setting("cleanup.policy", "compact,delete"));
    EXPECT_TRUE(check_topic_setting("cleanup.policy", "")) << "empty is legal since 4.2 (KIP-1161)";
    EXPECT_FALSE(check_topic_setting("cleanup.policy", "compact,shred"));
    EXPECT_FALSE(check_topic_setting("no.such.setting", "1"));
    EXPECT_TRUE(check_topic_setting("retention.ms", " 5000 ")) << "Kafka trims";
}

}  // namespace
}  // namespace ottla

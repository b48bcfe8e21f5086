// SPDX-License-Identifier: Apache-2.0
// The console's events, and the file that keeps its history.
#include <gtest/gtest.h>

#include <cmath>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "features/console/history/event_log.h"
#include "features/console/history/history_file.h"

namespace ottla::console::history {
namespace {

constexpr WallTime kNoon{1'700'000'000'000};

metadata::MetadataImage with_settings(metadata::MetadataImage image,
                                      metadata::ConfigResource resource,
                                      metadata::ConfigValues values) {
    image.configs = image.configs.with(
        std::move(resource), std::make_shared<const metadata::ConfigValues>(std::move(values)));
    image.end = image.end + 1;
    return image;
}

ClusterEvent deletion(int64_t from, int64_t to) {
    return {.kind = "topic",
            .text = "deleted",
            .subject = "deletion/t",
            .from = Offset{from},
            .to = Offset{to},
            .time = kNoon};
}

TEST(ClusterEvents, HaveTheValuesOfSettingsButNoSecret) {
    const metadata::ConfigResource all{metadata::ResourceType::broker, ""};
    const auto before =
        with_settings({}, all, {{"log.retention.ms", "1000"}, {"ssl.key.password", "hush-1"}});
    const auto after = with_settings(before, all,
                                     {{"log.retention.ms", "2000"},
                                      {"listener.name.a.plain.sasl.jaas.config", "hush-2"},
                                      {"num.io.threads", "hush-3"},
                                      {"plugin.token", "hush-4"}});
    const std::vector<ClusterEvent> events = events_between(before, after, {"num.io.threads"});
    ASSERT_EQ(events.size(), 1U);
    EXPECT_EQ(events[0].values,
              "listener.name.a.plain.sasl.jaas.config: (not set) → (hidden); "
              "log.retention.ms: 1000 → 2000; num.io.threads: (not set) → (hidden); "
              "plugin.token: (not set) → (hidden); ssl.key.password: (hidden) → (not set)");
    EXPECT_FALSE(events[0].text.contains("000")) << "the text needs no right to read settings";
}

TEST(EventLog, NamesTheAuthorWhetherItComesFirstOrLastAndOnlyForItsChange) {
    EventLog log;
    log.add(deletion(0, 10));
    log.set_complete_until(Offset{10});
    log.add_author({{"deletion/t"}, "late", Offset{5}, Offset{8}}, kNoon);
    log.add_author({{"deletion/t"}, "changed nothing", Offset{9}, Offset{9}}, kNoon);
    log.add_author({{"deletion/u"}, "of another topic", Offset{10}, Offset{12}}, kNoon);
    log.add_author({{"deletion/t"}, "early", Offset{12}, Offset{14}}, kNoon);
    log.add(deletion(10, 20));
    log.add(deletion(20, 30));
    std::vector<std::string> authors;
    for (const ClusterEvent& event : log.by_kind().at("topic")) authors.push_back(event.authors);
    EXPECT_EQ(authors, (std::vector<std::string>{"late", "early", ""}));
}

TEST(HistoryFile, HoldsTheLargestHistory) {
    SavedHistory saved{"cluster", BrokerId{1}, kNoon};
    saved.node["cpu"].add(kNoon, 4, Summary::mean);
    for (size_t i = 0; i < kMaxGroups; ++i) {
        std::string name = std::to_string(i);
        name.resize(kMaxGroupIdBytes, 'x');
        saved.groups[name] = {std::vector<TimeSeries>(1), 1, kNoon};
        if (i < kMaxTopics)
            saved.topics[name.substr(0, 249)] = {std::vector<TimeSeries>(2), 1, kNoon};
    }
    EventLog log;
    const std::string text(5000, 'x');
    for (size_t i = 0; i < 2 * EventLog::kMaxEvents * kEventKinds.size(); ++i) {
        log.add({.kind = std::string(kEventKinds[i % kEventKinds.size()]),
                 .text = text,
                 .subject = text,
                 .values = text,
                 .resource = text.substr(0, 255),
                 .authors = text.substr(0, EventLog::kMaxTextBytes)});
    }
    for (const auto& [kind, events] : log.by_kind())
        saved.events.insert(saved.events.end(), events.begin(), events.end());
    const Buffer file = encode_history(saved);
    EXPECT_LE(file.size(), kMaxHistoryFileBytes - (32 * sizeof(TimeSeries)));
    Result<SavedHistory> read = decode_history(file);
    ASSERT_TRUE(read.has_value()) << read.error().detail;
    EXPECT_TRUE(read->events == saved.events);
    EXPECT_EQ(read->groups.size(), kMaxGroups);
    TimeSeries& cpu = read->node.at("cpu");
    cpu.add(WallTime{kNoon.value() + (3 * kFineStepMs)}, 8, Summary::mean);
    EXPECT_EQ(cpu.at(kNoon, kFineStepMs), 4);
    EXPECT_TRUE(std::isnan(cpu.at(WallTime{kNoon.value() + kFineStepMs}, kFineStepMs)));
    EXPECT_EQ(cpu.at(kNoon, kCoarseStepMs), 6) << "the mean of a step goes on";
}

TEST(HistoryFile, IsRefusedIfAnyByteIsWrongOrMissing) {
    SavedHistory saved{"cluster", BrokerId{1}, kNoon};
    saved.events.push_back(deletion(1, 2));
    const Buffer file = encode_history(saved);
    ASSERT_TRUE(decode_history(file).has_value());
    for (size_t i = 0; i < file.size(); ++i) {
        std::string flipped(file.text());
        flipped[i] = static_cast<char>(flipped[i] ^ 4);
        EXPECT_FALSE(decode_history(Buffer::copy_of(std::string_view(flipped))).has_value()) << i;
        EXPECT_FALSE(decode_history(file.slice(0, i)).has_value()) << i;
    }
}

}  // namespace
}  // namespace ottla::console::history

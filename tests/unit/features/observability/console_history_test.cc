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
#include "features/console/history/save_schedule.h"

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

TEST(SaveSchedule, AnEventIsSavedAtOnceAndManyStayWithinTheRate) {
    constexpr size_t kBytes = 100UZ * 32 * 1024;
    const Instant start{std::chrono::hours(1)};
    const auto at = [&start](int seconds) { return start + std::chrono::seconds(seconds); };
    SaveSchedule schedule(start);
    schedule.note_save(start, kBytes);
    EXPECT_TRUE(schedule.is_due(at(5), true));
    EXPECT_FALSE(schedule.is_due(at(99), false));
    EXPECT_TRUE(schedule.is_due(at(100), false));
    int saves = 0;
    for (int second = 5; second <= 10'000; second += 5) {
        if (!schedule.is_due(at(second), true)) continue;
        schedule.note_save(at(second), kBytes);
        ++saves;
    }
    EXPECT_EQ(saves, 106);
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

TEST(ClusterEvents, TellACleanStopFromAFailure) {
    const auto with_broker = [](bool is_fenced, bool is_stopping) {
        auto node = std::make_shared<metadata::Broker>();
        node->fenced = is_fenced;
        node->in_controlled_shutdown = is_stopping;
        metadata::MetadataImage image;
        image.brokers = image.brokers.with(BrokerId{2}, std::move(node));
        return image;
    };
    const auto live = with_broker(false, false);
    EXPECT_EQ(events_between(live, with_broker(true, true), {}).at(0).text, "Broker 2 shut down");
    EXPECT_EQ(events_between(live, with_broker(true, false), {}).at(0).text,
              "Broker 2 was fenced without a controlled shutdown");
}

TEST(ClusterEvents, ASummaryNamesResourcesAndTheAuthorsOfAllOfThem) {
    metadata::MetadataImage image;
    EventLog log;
    for (int i = 100; i < 700; ++i) {
        const metadata::ConfigResource group{metadata::ResourceType::group, std::to_string(i)};
        const Offset from = image.end;
        image = with_settings(image, group, {{"share.auto.offset.reset", "earliest"}});
        const std::string author = i == 100 || i == 500 ? "bob" : "alice";
        log.add_author({{broker::settings_subject(group)}, author, from, image.end}, kNoon);
    }
    for (ClusterEvent& event : events_between({}, image, {})) log.add(std::move(event));
    const auto& events = log.by_kind().at("setting");
    ASSERT_EQ(events.size(), 11U);
    EXPECT_EQ(events.front().authors, "bob");
    const ClusterEvent& summary = events.back();
    EXPECT_EQ(summary.text, "590 more groups changed: share.auto.offset.reset");
    ASSERT_EQ(summary.names.size(), kMaxEventNames);
    EXPECT_EQ(summary.names.front(), "110");
    EXPECT_EQ(summary.names_type, security::ResourceType::group);
    EXPECT_EQ(summary.authors, "alice; bob");
}

TEST(EventLog, AFaultHasOneStartAndOneEndAcrossARestart) {
    EventLog first;
    first.set_fault("full/a", false, {.kind = "disk", .text = "never full"});
    for (int i = 0; i < 2; ++i) first.set_fault("full/a", true, {.kind = "disk", .text = "full"});
    SavedHistory saved{"cluster", BrokerId{1}, kNoon};
    saved.events.assign(first.by_kind().at("disk").begin(), first.by_kind().at("disk").end());
    saved.faults = first.faults();
    Result<SavedHistory> read = decode_history(encode_history(saved));
    ASSERT_TRUE(read.has_value());
    EventLog second;
    second.add_earlier(read->events, read->faults);
    for (const bool is_full : {true, false, false})
        second.set_fault("full/a", is_full, {.kind = "disk", .text = is_full ? "full" : "free"});
    std::vector<std::string> texts;
    for (const ClusterEvent& event : second.by_kind().at("disk")) texts.push_back(event.text);
    EXPECT_EQ(texts, (std::vector<std::string>{"full", "free"}));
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
                 .authors = text.substr(0, EventLog::kMaxTextBytes),
                 // A summary comes after ten other events, and only for settings and topics.
                 .names = std::vector<std::string>(i % 26 == 0 ? kMaxEventNames : 0, text)});
    }
    for (size_t i = 0; i < EventLog::kMaxFaults; ++i)
        saved.faults.insert((std::to_string(i) + text).substr(0, EventLog::kMaxTextBytes));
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

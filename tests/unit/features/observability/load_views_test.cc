// SPDX-License-Identifier: Apache-2.0
// The bounded tables behind the console's history, the list of clients and the lag of queues.
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <vector>

#include "client/client_list.h"
#include "features/console/history/time_series.h"
#include "features/observability/due_times.h"
#include "server/client_activity.h"
#include "server/request_counters.h"

namespace ottla {
namespace {

namespace history = console::history;
using std::chrono::milliseconds;

TEST(TimeSeries, KeepsADayWithItsPeaksAndGaps) {
    constexpr int64_t kEnd = 3 * history::kDayMs;
    history::TimeSeries peaks;
    history::TimeSeries means;
    for (int64_t time = 0; time < kEnd; time += history::kFineStepMs) {
        const float value = time % history::kCoarseStepMs == 0 ? 12 : 0;
        peaks.add(WallTime{time}, value, history::Summary::peak);
        means.add(WallTime{time}, value, history::Summary::mean);
    }
    EXPECT_EQ(peaks.at(WallTime{kEnd - history::kDayMs}, history::kCoarseStepMs), 12);
    EXPECT_FLOAT_EQ(means.at(WallTime{kEnd - history::kDayMs}, history::kCoarseStepMs), 1);
    EXPECT_TRUE(std::isnan(peaks.at(WallTime{kEnd - history::kDayMs - 1}, history::kCoarseStepMs)));
    peaks.add(WallTime{kEnd + history::kHourMs}, 5, history::Summary::peak);
    EXPECT_TRUE(std::isnan(peaks.at(WallTime{kEnd}, history::kCoarseStepMs))) << "a pause";
    peaks.add(WallTime{kEnd}, 7, history::Summary::peak);
    EXPECT_EQ(peaks.at(WallTime{kEnd}, history::kFineStepMs), 7) << "the clock was set back";
}

TEST(TopSeries, KeepsTheHighestOf20000NamesAndAdmitsANewLeader) {
    history::TopSeries top(250, history::Summary::mean, 0);
    history::TopSeries::Sample sample;
    for (int i = 0; i < 20'000; ++i) sample[std::to_string(i)] = {static_cast<float>(i)};
    top.add(WallTime{0}, sample);
    sample["1"] = {1e6};
    sample["2"] = {21'000};
    top.add(WallTime{history::kFineStepMs}, sample);
    EXPECT_EQ(top.names().size(), 250U);
    EXPECT_EQ(top.names().front(), "1");
    EXPECT_EQ(top.names().back(), "19751");
    EXPECT_EQ(top.find("2"), nullptr) << "a near tie would cost a history";
}

TEST(DueTimes, CallsNoRecordDueOrLateThatIsNot) {
    admin::DueTimes times;
    constexpr int64_t kRecords = 86'400;
    for (int64_t i = 0; i < kRecords; ++i)
        times.add(Offset{i + 1}, WallTime{(i * 7919 % kRecords * 1000) + 1});
    const WallTime now{40'000'000};
    const int64_t hidden = times.not_due(now) - (kRecords - 40'000);
    EXPECT_TRUE(0 <= hidden && hidden <= 128) << hidden;
    EXPECT_EQ(times.lateness(-hidden, now), 0);
    const int64_t late = times.lateness(5000 - hidden, now);
    EXPECT_TRUE(4'872'000 <= late && late <= 5'000'000) << late;
    times.set_start(Offset{kRecords});
    EXPECT_EQ(times.not_due(now), 0);
    times.set_start(Offset{5});
    EXPECT_EQ(times.end(), Offset{5});
}

TEST(ClientActivity, ABusyClientOutlasts100000OthersAndItsRateFades) {
    using server::ClientActivity;
    const auto activity = std::make_unique<ClientActivity>();
    Instant now;
    for (int i = 0; i < 100'000; ++i) {
        now = now + milliseconds(1);
        const std::string id = i % 100 == 0 ? "busy" : std::to_string(i);
        const uint64_t key = activity->count_request(1, {.client_id = id}, now);
        activity->count_bytes(key, ClientActivity::kProduced, Uuid(), 100, now);
    }
    const ClientActivity::Client* busy = nullptr;
    for (size_t i = 0; i < ClientActivity::kMaxClients; ++i) {
        const ClientActivity::Client* const listed = activity->client(i);
        if (listed != nullptr && listed->client_id == "busy") busy = listed;
    }
    ASSERT_NE(busy, nullptr);
    EXPECT_EQ(busy->counts.total(ClientActivity::kRequests), 1000U);
    EXPECT_NEAR(busy->counts.per_second(ClientActivity::kProduced, now), 1000, 10);
    EXPECT_EQ(busy->counts.per_second(ClientActivity::kProduced, now + milliseconds(20'000)), 0);
}

TEST(ClientActivity, ReportsALossOnlyIfALastingClientHadToMakeWay) {
    using server::ClientActivity;
    const auto activity = std::make_unique<ClientActivity>();
    Instant now;
    for (int i = 0; i < 3000; ++i) {
        for (int request = 0; request < 2; ++request) {
            now = now + milliseconds(10 + (request * 2000));
            (void)activity->count_request(1, {.client_id = std::to_string(i)}, now);
        }
    }
    EXPECT_FALSE(activity->has_evicted(now)) << "those that made way had been idle for too long";
    for (int i = 0; i < 3000; ++i) {
        const std::string id = "crowd-" + std::to_string(i);
        (void)activity->count_request(1, {.client_id = id}, now);
    }
    EXPECT_TRUE(activity->has_evicted(now));
    EXPECT_FALSE(activity->has_evicted(now + ClientActivity::kRetention));
}

/// The sum of `of` over all clients and sources.
double sum_of(const server::ClientActivity& activity, const auto& of) {
    using server::ClientActivity;
    double sum = 0;
    for (size_t i = 0; i < ClientActivity::kMaxClients + ClientActivity::kMaxSources; ++i) {
        if (const ClientActivity::Client* const listed = activity.client(i))
            sum += static_cast<double>(of(*listed));
    }
    return sum;
}

TEST(ClientActivity, CountsEachRequestOnceHoweverOftenTheIdChanges) {
    using server::ClientActivity;
    constexpr int kRequests = 30'000;
    for (const int requests_per_id : {1, 10, 150, 300, 700}) {
        const auto activity = std::make_unique<ClientActivity>();
        Instant now;
        for (int i = 0; i < kRequests; ++i) {
            now = now + milliseconds(10);
            const std::string id = std::to_string(i / requests_per_id);
            const uint64_t key = activity->count_request(1, {.client_id = id}, now);
            activity->count_bytes(key, ClientActivity::kProduced, Uuid(), 1, now);
        }
        const auto total = [](const auto& one) {
            return one.counts.total(ClientActivity::kRequests);
        };
        const auto rate = [now](const auto& one) {
            return one.counts.per_second(ClientActivity::kRequests, now);
        };
        EXPECT_EQ(sum_of(*activity, total), kRequests) << requests_per_id;
        EXPECT_NEAR(sum_of(*activity, rate), 100, 1) << requests_per_id;
        uint64_t bytes = 0;
        for (size_t i = 0; i < ClientActivity::kMaxTopicUses; ++i) {
            if (const auto* const use = activity->topic_use(i))
                bytes += use->counts.total(ClientActivity::kProduced);
        }
        EXPECT_EQ(bytes, uint64_t{kRequests}) << requests_per_id;
        EXPECT_FALSE(activity->has_evicted(now)) << requests_per_id;
    }
}

TEST(ClientActivity, ShortLivedIdsMakeWayBeforeIdleClients) {
    using server::ClientActivity;
    const auto activity = std::make_unique<ClientActivity>();
    Instant now;
    for (int i = 0; i < 200; ++i) {
        now = now + milliseconds(30);
        (void)activity->count_request(3, {.client_id = std::to_string(i % 100)}, now);
    }
    for (int i = 0; i < 30'000; ++i) {
        now = now + milliseconds(20);
        (void)activity->count_request(1, {.client_id = std::to_string(i)}, now);
    }
    EXPECT_EQ(sum_of(*activity, [](const auto& one) { return one.source == 3; }), 100);
    const auto ids = [](const auto& one) { return std::max<uint64_t>(one.short_lived_ids, 1); };
    EXPECT_EQ(sum_of(*activity, ids), 30'100);
    EXPECT_FALSE(activity->has_evicted(now));
}

TEST(ClientList, ManyShortLivedIdsAreOneRowWithATypicalSample) {
    // The lasting client was on one shard only for its bootstrap, and each job was on both.
    std::vector<client::ListedClient> rows{
        {.client_id = "a-tool", .cpu_percent = 1},
        {.client_id = "lasting", .cpu_percent = 1},
        {.client_id = "lasting", .age_ms = 5000, .cpu_percent = 1},
        {.client_id = "z-tool", .cpu_percent = 1}};
    for (int i = 0; i < 80; ++i)
        rows.push_back({.client_id = "job-" + std::to_string(i / 2), .cpu_percent = 1});
    const std::vector<client::ListedClient> merged = client::merge_clients(rows);
    ASSERT_EQ(merged.size(), 2U);
    EXPECT_EQ(merged[0].id_count, 42);
    EXPECT_EQ(merged[0].cpu_percent, 82);
    EXPECT_TRUE(merged[0].sample_id.starts_with("job-")) << merged[0].sample_id;
    EXPECT_EQ(merged[1].cpu_percent, 2);
}

TEST(ClientList, TheFewShortLivedIdsOfOneShardJoinTheManyOfAnother) {
    const std::string changing(client::kChangingIds);
    const std::vector<client::ListedClient> merged = client::merge_clients(
        {{.client_id = changing, .cpu_percent = 9, .id_count = 40, .sample_id = "job-1"},
         {.client_id = "tool", .age_ms = 5000, .idle_ms = 4900, .cpu_percent = 1},
         {.client_id = "lasting", .age_ms = 5000, .cpu_percent = 2},
         {.client_id = "elsewhere", .host = "other", .cpu_percent = 1}});
    ASSERT_EQ(merged.size(), 3U);
    EXPECT_EQ(merged[0].id_count, 41);
    EXPECT_EQ(merged[0].sample_id, "job-1");
    EXPECT_EQ(merged[0].cpu_percent, 10);
}

TEST(ClientList, RanksByWorkAlsoWithABrokerThatSendsOnlyRates) {
    const std::vector<client::ListedClient> rows{
        {.client_id = "producer", .produce_rate = 1e6, .request_rate = 20},
        {.client_id = "looper", .request_rate = 5000},
        {.client_id = "large-metadata", .request_rate = 5, .cpu_percent = 30}};
    std::vector<std::string> ranked;
    for (const auto& row : client::merge_clients(rows)) ranked.push_back(row.client_id);
    EXPECT_EQ(ranked, (std::vector<std::string>{"large-metadata", "looper", "producer"}));
}

TEST(RequestCounters, TheTotalKeepsWhatADeletedTopicHad) {
    server::RequestCounters counters;
    counters.add_traffic({Uuid(), PartitionIndex{3}}, {.bytes_in = 5});
    counters.add_traffic({Uuid(), PartitionIndex{3}}, {.bytes_in = 2});
    EXPECT_EQ(counters.topics().at(Uuid()).at(3).bytes_in, 7U);
    (void)counters.forget(counters.topics().begin());
    EXPECT_EQ(counters.total().bytes_in, 7U);
}

}  // namespace
}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// What the backup costs and how long new records wait, in simulated time against a store with S3's latency.
// Each test prints its figure for docs/BENCHMARKS.md.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "app/restore/running_brokers.h"
#include "remote/backup/roll_call.h"
#include "tests/sim/backup_site.h"

namespace ottla::sim {
namespace {

using namespace std::chrono_literals;

constexpr int64_t kCostMebibyte = 1 << 20;

class BackupCost : public testing::Test, public BackupSite {
public:
    BackupCost() : BackupSite(ScenarioOptions()) {
        store.latency = 150ms;
        store.keys_per_page = 1000;
    }
    void TearDown() override { EXPECT_EQ(failure, ""); }

    void found(int32_t count, Values settings, uint32_t shards = 1) {
        settings.emplace("ottla.backup.interval.ms", "20000");
        settings.emplace("remote.log.manager.task.interval.ms", "30000");
        found_cluster(count, settings, shards);
    }
    Task<Status> send(client::Client& client,
                      std::string topic,
                      int32_t partitions,
                      std::function<size_t(int32_t)> bytes) {
        CO_TRY(const client::Topic found, co_await client.topic(topic, false, deadline()));
        client::Producer producer(client, {});
        for (int32_t index = 0; index < partitions; ++index) {
            const size_t size = bytes(index);
            if (size == 0) continue;
            std::vector<client::RecordToSend> records{{key, std::string(size, 'x')}};
            CO_TRY(const Offset offset,
                   co_await producer.append(topic, index, std::move(records), deadline()));
            ends[{found.id, PartitionIndex{index}}] = offset + 1;
            produced_bytes += size;
        }
        co_return Status();
    }
    void produce(const std::string& topic, size_t bytes, int32_t partitions = 1) {
        produce_each(topic, partitions, [bytes](int32_t) { return bytes; });
    }
    void produce_each(const std::string& topic,
                      int32_t partitions,
                      const std::function<size_t(int32_t)>& bytes) {
        key = std::to_string(++serial);
        insist(
            topic, [&](client::Client& client) { return send(client, topic, partitions, bytes); },
            brokers);
    }
    [[nodiscard]] bool is_saved(const std::map<remote::PartitionId, Offset>& wanted) const {
        const auto newest = points(1);
        return !newest.empty() && std::ranges::all_of(wanted, [&](const auto& one) {
            const remote::PartitionBackupPtr backup = newest[0].find(one.first);
            return backup && backup->records_end() >= one.second;
        });
    }
    void wait_until(const std::function<bool()>& condition, Duration limit = 300s) {
        for (const Duration end = world.now() + limit; !condition(); wait(50ms))
            ASSERT_LT(world.now(), end);
    }
    void wait_until_saved() {
        wait_until([this] { return is_saved(ends); });
    }
    /// Produces a small record in each second, and returns the longest time until a point had one.
    Duration longest_wait(const std::string& topic, Duration span) {
        std::map<Duration, std::map<remote::PartitionId, Offset>> waiting;
        const auto saved = ends;
        Duration longest{};
        for (const Duration end = world.now() + span; world.now() < end; wait(1s)) {
            produce(topic, 100);
            waiting[world.now()] = ends;
            EXPECT_TRUE(is_saved(saved)) << "the newest point has lost records";
            longest = std::max(longest, world.now() - waiting.begin()->first);
            std::erase_if(waiting, [this](const auto& one) { return is_saved(one.second); });
        }
        fmt::print("a new record has waited {} s at most\n", longest / 1s);
        return longest;
    }
    /// A quarter of a broker with 1 GiB, a log of 60 MB and a link of 1 MB/s.
    void fill_table_behind_slow_link(Values config) {
        found(1, {{"ottla.memory.bytes", std::to_string(128 * kCostMebibyte)}});
        config.emplace("cleanup.policy", "compact");
        config.emplace("segment.bytes", std::to_string(kCostMebibyte));
        create_topic("table", config);
        for (int i = 0; i < 150; ++i) produce("table", 100'000);
        wait_until_saved();
        store.bytes_per_second = 250'000;
    }
    [[nodiscard]] remote::PartitionBackup newest_backup() const {
        return *points(1).at(0).find(ends.begin()->first);
    }
    /// Of a sixth of a broker with 1 GiB, whose connections carry a sixth of 90 MB/s. Returns six times its MB/s.
    double upload_rate(const std::string& quota) {
        store.connection_bytes_per_second = 15'000'000;
        found(1, {{"ottla.memory.bytes", std::to_string(192 * kCostMebibyte)}}, 8);
        create_topic("t", {{"ottla.backup.enable", "false"}}, 8);
        for (int i = 0; i < 300; ++i) produce("t", 100'000, 8);
        alter("", "remote.log.manager.copy.max.bytes.per.second", quota);
        alter("t", "ottla.backup.enable", "true");
        const auto has_uploaded = [this](uint64_t bytes) {
            return [this, bytes] { return store.uploaded_pack_bytes >= bytes; };
        };
        wait_until(has_uploaded(produced_bytes / 3));
        const Duration began = world.now();
        const uint64_t before = store.uploaded_pack_bytes;
        wait_until(has_uploaded(produced_bytes));
        const double rate = 6e-6 * static_cast<double>(store.uploaded_pack_bytes - before) /
                            std::chrono::duration<double>(world.now() - began).count();
        fmt::print("{:.0f} MB/s\n", rate);
        wait_until_saved();
        return rate;
    }

    std::map<remote::PartitionId, Offset> ends;
    uint64_t produced_bytes = 0;
    std::string key;
    uint64_t serial = 0;
};

TEST_F(BackupCost, NoPointWaitsWhileTheCollectorListsAThousandPages) {
    found(1, {});
    create_topic("t", {});
    produce("t", 100);
    wait_until_saved();
    store.keys_per_page = 30;
    for (uint64_t i = 1; i <= 30'000; ++i)
        store.objects[remote::pack_key({0, i, WallTime{1}, 1}, "metadata")] = {{}, WallTime{1}};
    EXPECT_LE(longest_wait("t", 300s), 23s);
    EXPECT_LT(store.objects.size(), 1000U) << "the collector has listed them";
}

TEST_F(BackupCost, UploadsFillAFastLink) { EXPECT_GE(upload_rate(""), 250); }

TEST_F(BackupCost, AHighQuotaDoesNotSlowTheUploads) { EXPECT_GE(upload_rate("1000000000"), 250); }

TEST_F(BackupCost, UploadsReachTheirQuota) {
    // The quota allows a burst of eleven seconds.
    const double rate = upload_rate("5000000");
    EXPECT_TRUE(rate > 27 && rate < 33) << rate;
}

TEST_F(BackupCost, NewRecordsGoBeforeTheReplacementOfACopy) {
    fill_table_behind_slow_link({{"min.cleanable.dirty.ratio", "0.01"}});
    const remote::Extent first = newest_backup().extents.at(0);
    produce("table", 1'000'000);
    wait_until_saved();
    alter("table", "max.compaction.lag.ms", "20000");
    EXPECT_LE(longest_wait("table", 150s), 30s);
    EXPECT_NE(newest_backup().extents.at(0), first) << "the copy was replaced";
}

TEST_F(BackupCost, ACopyStaysUntilTheTailHasItsRecords) {
    fill_table_behind_slow_link({});
    alter("table", "cleanup.policy", "delete");
    EXPECT_LE(longest_wait("table", 120s), 30s);
    EXPECT_TRUE(newest_backup().tail);
    wait_until_saved();
    copy.objects = store.objects;
    ASSERT_TRUE(start_drill({}));
    Log log;
    insist(
        "table", [&](client::Client& client) { return read(client, "table", log, false); },
        drill_brokers);
    EXPECT_EQ(log.size(), serial);
}

TEST_F(BackupCost, SlowPartitionsAreUploadedAFewTimesOncePointsExpire) {
    store.latency = 10ms;
    found(1, {{"ottla.backup.interval.ms", "1000"}, {"ottla.backup.retention.ms", "20000"}});
    for (const char* const policy : {"delete", "compact"})
        create_topic(policy, {{"cleanup.policy", policy}}, 16);
    const auto bytes = [this](int32_t index) {
        return random.below(static_cast<uint64_t>(index) + 1) == 0 ? random.between(500, 4000) : 0;
    };
    for (int round = 0; round < 500; ++round) {
        for (const char* const policy : {"delete", "compact"}) produce_each(policy, 16, bytes);
        wait(1s);
    }
    const double times =
        static_cast<double>(store.uploaded_pack_bytes) / static_cast<double>(produced_bytes);
    fmt::print("each byte is uploaded {:.1f} times\n", times);
    EXPECT_LE(times, 8);
}

TEST_F(BackupCost, AnIdleClusterIsCheapAndStillResponds) {
    found(3, {{"ottla.backup.retention.ms", "200000"}});
    create_topic("t", {{"remote.storage.enable", "true"}, {"local.retention.ms", "1"}}, 3);
    produce("t", 100, 3);
    wait(250s);
    const auto dollars = [this] {
        return (5e-6 * static_cast<double>(store.puts + store.lists)) +
               (4e-7 * static_cast<double>(store.gets));
    };
    const double before = dollars();
    wait(600s);
    const double monthly = (dollars() - before) * (30 * 24h / 600s);
    fmt::print("${:.2f} a month\n", monthly);
    EXPECT_LE(monthly, 5);

    // A restore of version 0.5 wakes no broker, and waits for twice the interval in the marks.
    const std::string folder = std::string(remote::kProcessesFolder) + "0-2/";
    const std::string mark = store.objects.lower_bound(folder)->first;
    store.objects[folder + remote::ProcessMark::call(7).name()] = {};
    const uint64_t interval_ms =
        remote::ProcessMark::parse(mark.substr(folder.size()))->interval_ms;
    wait_until([&] { return !store.objects.contains(mark); },
               std::chrono::milliseconds(interval_ms * 3 / 2));
    wait(120s);
    SimObjectStore objects(store, laptop.runtime(0), "laptop");
    remote::BackupStore backup(laptop.runtime(0), objects, 1);
    app::restore::RestoreContext context(backup, drill, false);
    const Duration began = world.now();
    EXPECT_TRUE(
        run(world, laptop.runtime(0), app::restore::find_running_broker(context, 0)).value());
    EXPECT_LT(world.now() - began, 8s);

    wait(120s);
    const Duration produced_at = world.now();
    produce_each("t", 3, [&](int32_t index) { return index == 1 ? 100 : 0; });
    wait_until_saved();
    EXPECT_LE(world.now() - produced_at, 30s);
}

}  // namespace
}  // namespace ottla::sim

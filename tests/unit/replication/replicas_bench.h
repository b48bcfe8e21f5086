// SPDX-License-Identifier: Apache-2.0
// Some replicas of one partition, each on a disk of its own, without brokers between them: the test carries what
// a follower asks and what its leader answers. After every step the replicas are compared.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/partition.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::replication::test {

/// One broker's replica; outlives its process and its power.
struct Replica {
    Replica(BrokerId self, uint64_t seed) : id(self), bench(seed) { open(); }
    ~Replica() { close(); }
    Replica(const Replica&) = delete;
    Replica& operator=(const Replica&) = delete;

    void open() {
        bench.start();
        log = bench.find("t");
        if (log == nullptr) log = &bench.create("t");
        partition =
            std::make_unique<Partition>(bench.ports().runtime, id, *log, config, surroundings);
        log->observe(partition.get());
    }
    void close() {
        if (!partition) return;
        bench.bench.process.kill();  // Coroutines end before what they refer to.
        log->observe(nullptr);
        partition.reset();
    }
    /// Comes back with what the disk kept.
    void power_cut() {
        close();
        bench.power_cut();
        open();
    }
    void sync() { bench.wait_until_durable(*log); }

    const BrokerId id;
    storage::test::StoreBench bench;
    ReplicaSurroundings surroundings;
    PartitionConfig config;
    storage::Log* log = nullptr;
    std::unique_ptr<Partition> partition;
};

class ReplicasTest : public testing::Test {
protected:
    explicit ReplicasTest(int32_t count = 3) {
        for (int32_t id = 1; id <= count; ++id) {
            replicas_[BrokerId{id}] =
                std::make_unique<Replica>(BrokerId{id}, static_cast<uint64_t>(id));
            ids_.emplace_back(id);
        }
        for (const BrokerId id : ids_) set_active(id, true);
    }
    void TearDown() override { check(); }

    Replica& at(int32_t id) { return *replicas_.at(BrokerId{id}); }
    Partition& partition(int32_t id) { return *at(id).partition; }
    void set_active(BrokerId broker, bool is_active) {
        ActiveBrokers next = leadership_.active ? *leadership_.active : ActiveBrokers{};
        next.image_end = next.image_end + 1;
        if (is_active) next.by_id[broker] = {BrokerEpoch{1}, {}};
        if (!is_active) next.by_id.erase(broker);
        leadership_.active = std::make_shared<const ActiveBrokers>(std::move(next));
        for (auto& [id, replica] : replicas_) replica->partition->apply_brokers(leadership_.active);
    }

    /// The metadata says so, and everybody hears of it.
    void lead(int32_t leader, std::vector<int32_t> isr) {
        leadership_.leader = BrokerId{leader};
        leadership_.epoch = LeaderEpoch{leadership_.epoch.value() + 1};
        set_isr(std::move(isr));
    }
    void set_isr(std::vector<int32_t> isr) {
        ++leadership_.partition_epoch;
        leadership_.replicas = ids_;
        leadership_.in_sync_replicas.clear();
        for (const int32_t id : isr) leadership_.in_sync_replicas.emplace_back(id);
        for (auto& [id, replica] : replicas_)
            replica->partition->apply(leadership_, replica->config);
    }
    void set_min_in_sync(int32_t count) {
        for (auto& [id, replica] : replicas_) {
            replica->config.min_in_sync = count;
            replica->partition->apply(replica->partition->leadership(), replica->config);
        }
    }

    Offset append(std::string_view value) {
        Replica& leader = *replicas_.at(leadership_.leader);
        AppendAsk ask;
        ask.records = storage::test::make_batch(leader.bench.codecs, value);
        auto appended =
            leader.partition->append_as_leader(ask, WallTime{1000}, leader.bench.codecs);
        EXPECT_TRUE(appended) << appended.error().error.detail;
        return appended ? appended->end : kNoOffset;
    }

    /// One fetch of a follower, whatever comes of it. Its records are on their way to the disk afterwards.
    FetchAnswer fetch(int32_t follower, size_t max_bytes = 1 << 20) {
        Replica& here = at(follower);
        Replica& leader = *replicas_.at(leadership_.leader);
        const FollowerPosition position = here.partition->position();
        FetchAsk ask;
        ask.from = position.from;
        ask.max_bytes = max_bytes;
        ask.at_least_one = true;
        ask.current_leader_epoch = position.current_epoch;
        ask.last_fetched_epoch = position.last_epoch;
        ask.replica = here.id;
        ask.replica_epoch = BrokerEpoch{1};
        ask.replica_log_start = position.log_start;
        FetchAnswer answer = leader.bench.bench.run(leader.partition->fetch(ask));
        if (answer.error != ErrorCode::none) return answer;
        if (answer.diverging) {
            const Status parted = here.bench.bench.run(
                here.partition->part_at(position.current_epoch, *answer.diverging));
            EXPECT_TRUE(parted) << parted.error().detail;
            return answer;
        }
        const Status taken =
            here.partition->append_as_follower(position.current_epoch, answer.records.flatten());
        EXPECT_TRUE(taken) << taken.error().detail;
        here.partition->learn_ends(position.current_epoch, answer.high_watermark, answer.log_start);
        return answer;
    }
    /// Until both have everything on their disks and the leader knows; the number of fetches that took.
    int catch_up(int32_t follower) {
        replicas_.at(leadership_.leader)->sync();
        for (int fetches = 1; fetches < 50; ++fetches) {
            const FetchAnswer answer = fetch(follower);
            EXPECT_EQ(answer.error, ErrorCode::none) << name_of(answer.error);
            at(follower).sync();
            if (answer.records.empty() && !answer.diverging) return fetches;
        }
        ADD_FAILURE() << "it never catches up";
        return 0;
    }
    std::vector<std::string> values(int32_t id) { return at(id).bench.values(*at(id).log); }

    /// Logs agree below the high watermark that any of them shows, as far as they reach, and that is durable on
    /// every member of the ISR.
    void check() {
        Offset highest{0};
        for (auto& [id, replica] : replicas_) {
            highest = std::max(highest, replica->partition->high_watermark());
        }
        for (const BrokerId member : leadership_.in_sync_replicas) {
            EXPECT_GE(replicas_.at(member)->log->durable_end(), highest)
                << "replica " << member.value() << " is in sync, and lacks committed records";
        }
        std::map<Offset, std::string> committed;
        for (auto& [id, replica] : replicas_) {
            Offset offset = replica->log->log_start();
            for (const std::string& value : replica->bench.values(*replica->log)) {
                if (offset >= highest) break;
                const auto [known, fresh] = committed.emplace(offset, value);
                EXPECT_EQ(known->second, value)
                    << "replica " << id.value() << " at offset " << offset.value();
                offset = offset + 1;
            }
        }
    }

    std::map<BrokerId, std::unique_ptr<Replica>> replicas_;
    std::vector<BrokerId> ids_;
    Leadership leadership_;
};

}  // namespace ottla::replication::test

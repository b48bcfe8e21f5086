// SPDX-License-Identifier: Apache-2.0
#include "features/share/queue/queue_window.h"

#include <gtest/gtest.h>

#include "features/share/queue/queue_batches.h"
#include "tests/sim/random.h"

namespace ottla::share {
namespace {

using std::chrono::milliseconds;
using Offsets = std::vector<int64_t>;

class ShareQueue : public testing::Test {
protected:
    void load() {
        queue.emplace(stored, options, counters, faults, memory, "own");
        pass(0);
    }
    void pass(int64_t ms) {
        now = now + milliseconds(ms);
        wall += ms;
        queue->advance(now, WallTime{wall});
    }
    void store() {
        const StoredState changes = queue->take_changes();
        stored.start = changes.start;
        merge_ranges(stored.ranges, changes.ranges, stored.start);
        queue->set_stored(queue->version());
    }
    Offsets fetch(size_t members = 1) {
        while (queue->has_capacity() && queue->index_end().value() < std::ssize(log))
            queue->add(queue->index_end(), log[static_cast<size_t>(queue->index_end().value())]);
        const LogBatch batch{Offset{0}, Offset{std::ssize(log)}, 1};
        FetchBudget budget{.records = 500, .bytes = 1};
        Acquisition taken{
            .holder = Holder{1}, .lock_end = now + options.lock_duration, .members = members};
        queue->acquire({&batch, 1}, budget, taken);
        Offsets offsets;
        for (const AcquiredRange& range : taken.ranges) {
            for (Offset at = range.first; at < range.end; at = at + 1)
                offsets.push_back(at.value());
        }
        return offsets;
    }
    bool ack(int64_t offset, AckType type) {
        const AckRange range{Offset{offset}, Offset{offset + 1}, type};
        return queue->acknowledge(Holder{1}, {&range, 1}, now).has_value();
    }

    std::vector<QueuedRecord> log;
    StoredState stored{.start = Offset{0}};
    DeliveryOptions options{.backoff = milliseconds(100),
                            .max_backoff = milliseconds(300),
                            .orders_by_key = true,
                            .obeys_headers = true};
    DeliveryCounters counters;
    TestFaults faults;
    std::shared_ptr<QueueMemory> memory = std::make_shared<QueueMemory>(SIZE_MAX);
    std::optional<QueueWindow> queue;
    Instant now;
    int64_t wall = 0;
};

TEST_F(ShareQueue, TheBackoffDoublesUpToItsCapAndStartsAgainAfterALoad) {
    log.resize(1);
    load();
    for (const int64_t wait : {100, 200, 300, 300}) {
        ASSERT_EQ(fetch(), Offsets{0});
        ack(0, AckType::release);
        store();
        if (wait == 200) load();
        EXPECT_EQ(fetch(), Offsets{});
        pass(wait - 1);
        EXPECT_EQ(fetch(), Offsets{});
        pass(wait / 5 + 1);
    }
    fetch();
    ack(0, AckType::release);
    EXPECT_EQ(queue->start(), Offset{1});
}

TEST_F(ShareQueue, AnExpiredLockBacksOffAndAClosedSessionDoesNot) {
    log.resize(1);
    load();
    fetch();
    queue->release_all(Holder{1});
    EXPECT_EQ(fetch(), Offsets{0});
    pass(30'000);
    EXPECT_FALSE(ack(0, AckType::accept));
    EXPECT_EQ(queue->count(QueueWindow::Place::retry), 1);
}

TEST_F(ShareQueue, AKeyIsFreeOnlyWhenTheEndOfItsRecordIsStored) {
    log = {{7}, {7, WallTime{0}, WallTime{5}}, {7}, {8}, {}, {}};
    load();
    EXPECT_EQ(fetch(), (Offsets{0, 3, 4, 5}));
    pass(5);
    store();
    ack(0, AckType::accept);
    EXPECT_EQ(fetch(), Offsets{});
    store();
    EXPECT_EQ(fetch(), Offsets{2});
    EXPECT_EQ(counters.expired, 1);
}

TEST_F(ShareQueue, ADelayedRecordBlocksItsKeyAlsoIfTheClockIsSetBack) {
    log = {{7, WallTime{50}}, {7}};
    load();
    EXPECT_EQ(fetch(), Offsets{});
    EXPECT_EQ(queue->next_deadline(), now + milliseconds(50));
    pass(50);
    wall -= 1;
    pass(0);
    EXPECT_EQ(fetch(), Offsets{});
    pass(1);
    EXPECT_EQ(fetch(), Offsets{0});
}

TEST_F(ShareQueue, AHeldRecordOutlivesItsExpiryAndADeadLetterOutlivesRetention) {
    options.has_dead_letters = true;
    log = {{0, WallTime{0}, WallTime{5}}, {0, WallTime{0}, WallTime{5}}, {0, WallTime{99}}};
    load();
    fetch();
    pass(10);
    EXPECT_TRUE(ack(0, AckType::accept));
    ack(1, AckType::release);
    EXPECT_TRUE(queue->archiving(9).at(0).has_expired);
    store();
    queue->set_log_start(Offset{3});
    EXPECT_EQ(counters.deleted, 1);
    load();
    queue->set_log_start(Offset{3});
    EXPECT_EQ(queue->archiving(9).at(0).offset, Offset{1});
}

TEST_F(ShareQueue, MembersGetEqualPartsAndMemoryIsBounded) {
    log.resize(1000);
    memory = std::make_shared<QueueMemory>(0);
    load();
    EXPECT_EQ(fetch(4).size(), 25U);
    EXPECT_EQ(fetch().size(), 75U);
    EXPECT_TRUE(queue->lacks_memory());
}

/// Reads delayed records as far as its memory allows, and returns how many it has.
int64_t fill_with_delays(QueueWindow& queue, Instant now, int64_t records) {
    queue.advance(now, WallTime{0});
    for (int attempt = 0; attempt < 2; ++attempt) {
        while (queue.has_capacity() && queue.index_end().value() < records)
            queue.add(queue.index_end(), {0, WallTime{INT64_MAX - 1}});
        if (queue.lacks_memory()) queue.request_memory(Offset{records});
    }
    return queue.count(QueueWindow::Place::delay);
}

TEST_F(ShareQueue, GroupsGetEqualPartsOfTheMemoryAndWhatOthersLeave) {
    memory = std::make_shared<QueueMemory>(4000 * QueueMemory::kRecordBytes);
    std::deque<QueueWindow> queues;
    std::vector<int64_t> records;
    const auto join = [&](const char* group, int64_t wanted) {
        queues.emplace_back(stored, options, counters, faults, memory, group);
        records.push_back(wanted);
        Offsets sizes(queues.size());
        for (int round = 0; round < 4; ++round) {
            now = now + QueueMemory::kRebalanceInterval;
            for (size_t i = 0; i < queues.size(); ++i)
                sizes[i] = fill_with_delays(queues[i], now, records[i]);
        }
        return sizes;
    };
    EXPECT_EQ(join("wide", 9000), (Offsets{4100}));
    EXPECT_EQ(join("wide", 9000), (Offsets{2100, 2100}));
    EXPECT_EQ(join("small", 1100), (Offsets{1600, 1600, 1100}));
    EXPECT_EQ(join("large", 9000), (Offsets{850, 850, 1100, 1600}));
    queues.clear();
    EXPECT_EQ(memory->used_bytes(), 0U);
}

TEST_F(ShareQueue, RecordsThatGaveUpTheirMemoryAreDeliveredOnceAndInOrder) {
    sim::Random random(1);
    memory = std::make_shared<QueueMemory>(1000 * QueueMemory::kRecordBytes);
    options.delivery_limit = 100;
    for (int i = 0; i < 5000; ++i)
        log.push_back(
            {1 + random.below(2000), WallTime{static_cast<int64_t>(random.below(30'000))}});
    load();
    std::map<uint64_t, int64_t> last_accepted;
    int64_t evicted = 0;
    for (int round = 0; round < 2000 && queue->start() < Offset{5000}; ++round) {
        pass(250);
        queue->request_memory(Offset{5000});
        for (const int64_t offset : fetch()) {
            const uint64_t key = log[static_cast<size_t>(offset)].key_hash;
            int64_t& last = last_accepted.try_emplace(key, -1).first->second;
            ASSERT_LT(last, offset);
            const bool releases = random.below(3) == 0;
            ack(offset, releases ? AckType::release : AckType::accept);
            if (!releases) last = offset;
        }
        if (random.below(4) != 0) store();
        pass(250);
        const Offset before = queue->index_end();
        QueueWindow rival({.start = Offset{0}}, options, counters, faults, memory, "rival");
        fill_with_delays(rival, now, 5000);
        evicted += before - queue->index_end();
        ASSERT_EQ(queue->start().value() + queue->complete_count(), counters.accepted);
        store();
        if (round % 17 == 0) load();
    }
    EXPECT_EQ(counters.accepted, 5000);
    EXPECT_GT(evicted, 5000);
}

TEST_F(ShareQueue, AFullQueueIsLateOnlyOnceAnUnreadRecordIsDue) {
    options.max_unfinished = 100;
    for (int64_t i = 0; i < 5000; ++i) log.push_back({0, WallTime{60'000 + i}});
    log[4000].deliver_at = WallTime{1000};
    load();
    fetch();
    ASSERT_TRUE(queue->wants_preview());
    for (Offset at = queue->preview_end(); at < Offset{5000}; at = at + 1)
        queue->preview(at, log[static_cast<size_t>(at.value())].deliver_at);
    pass(1000);
    EXPECT_EQ(queue->lateness(), milliseconds(0));
    pass(7000);
    EXPECT_EQ(queue->lateness(), milliseconds(7000));
    options.max_unfinished = 4500;
    queue->configure(options);
    EXPECT_EQ(fetch(), Offsets{4000});
    EXPECT_EQ(queue->lateness(), milliseconds(0));
}

TEST_F(ShareQueue, BehindAWaitingRecordTheStoredStateStaysSmallAndExact) {
    sim::Random random(1);
    options.delivery_limit = 100;
    options.max_unfinished = 100;
    log.resize(30'000);
    log.front().deliver_at = WallTime{INT64_MAX - 1};
    load();
    std::set<int64_t> finished;
    for (int round = 0; round < 2000; ++round) {
        for (const int64_t offset : fetch()) {
            ASSERT_FALSE(finished.contains(offset));
            const bool releases = random.below(3) == 0;
            ASSERT_TRUE(ack(offset, releases ? AckType::release : AckType::accept));
            if (!releases) finished.insert(offset);
        }
        store();
        if (random.below(10) == 0) load();
        ASSERT_LE(stored.ranges.size(), 201U);
        ASSERT_EQ(queue->complete_count(), std::ssize(finished));
        pass(150);
    }
    EXPECT_EQ(finished.size(), log.size() - 1);
}

TEST(StoredRanges, MergingIsTheSameAsCombiningEverything) {
    sim::Random random(2);
    const auto draw = [&random](uint64_t end) { return static_cast<int16_t>(random.below(end)); };
    std::vector<StateRange> stored;
    for (Offset start{0}; start < Offset{10'000}; start = start + draw(8)) {
        std::vector<StateRange> changes(random.below(5));
        for (StateRange& range : changes) {
            range.first = start + draw(100) - 5;
            range.end = range.first + draw(12);
            range.deliveries = draw(3);
        }
        std::vector<StateRange> all = stored;
        all.insert(all.end(), changes.begin(), changes.end());
        merge_ranges(stored, changes, start);
        ASSERT_EQ(stored, combine_ranges(all, start));
    }
}

TEST(QueueBatches, AFilteredBatchKeepsItsOffsetsAndTimestamps) {
    Codecs codecs;
    BatchBuilder builder(codecs, {.compression = {Codec::lz4}, .base_offset = Offset{100}});
    for (int i = 0; i < 100; ++i) builder.append(WallTime{i}, std::nullopt, as_bytes("value"));
    const Buffer whole = builder.finish().value();
    const std::vector<AcquiredRange> few{
        {Offset{5}, Offset{101}}, {Offset{150}, Offset{152}}, {Offset{200}, Offset{300}}};
    const Buffer filtered = filter_batch(whole, few, codecs, 1 << 20);
    const BatchView batch(filtered.span());
    EXPECT_TRUE(crc_matches(batch));
    EXPECT_EQ(batch.offset_end(), Offset{200});
    Offsets deltas;
    RecordIterator records(batch, batch.payload());
    for (Record record; records.next(record); deltas.push_back(record.offset_delta))
        EXPECT_EQ(record.timestamp, WallTime{record.offset_delta});
    EXPECT_EQ(deltas, (Offsets{0, 50, 51}));
}

}  // namespace
}  // namespace ottla::share

// SPDX-License-Identifier: Apache-2.0
// Scenarios of one share partition. Ranges are written first-last:deliveries.
#include "features/share/state/delivery_window.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/sim/random.h"

namespace ottla::share {
namespace {

constexpr Holder kAnn{1};
constexpr Holder kBob{2};

class ShareWindow : public testing::Test {
protected:
    ShareWindow() {
        for (int64_t first = 0; first < 400; first += 8)
            log.push_back({Offset{first}, Offset{first + 8}, 100});
        load();
    }

    void load() { window.emplace(stored, options, counters, faults); }
    void store() {
        const StoredState changes = window->take_changes();
        stored.start = changes.start;
        stored.ranges.insert(stored.ranges.end(), changes.ranges.begin(), changes.ranges.end());
        stored.ranges = combine_ranges(stored.ranges, stored.start);
    }
    std::string fetch(Holder holder,
                      int64_t records,
                      bool is_exact = false,
                      size_t bytes = SIZE_MAX) {
        FetchBudget budget{.records = records, .bytes = bytes, .is_exact = is_exact};
        taken = {.holder = holder, .lock_end = now + options.lock_duration};
        sent = window->acquire(log, budget, taken);
        std::string text;
        for (const auto& [first, end, deliveries] : taken.ranges) {
            text += fmt::format("{}{}-{}:{}", text.empty() ? "" : " ", first.value(),
                                end.value() - 1, deliveries);
        }
        return text;
    }
    ErrorCode ack(Holder holder, int64_t first, int64_t last, AckType type) {
        const AckRange range{Offset{first}, Offset{last + 1}, type};
        const Status status = window->acknowledge(holder, {&range, 1}, now);
        return status ? ErrorCode::none : status.error().code;
    }
    void pass(int seconds) {
        now = now + std::chrono::seconds(seconds);
        window->advance(now, kNoTimestamp);
    }

    std::vector<LogBatch> log;
    StoredState stored{.start = Offset{0}};
    DeliveryOptions options{.max_locks = 100};
    DeliveryCounters counters;
    TestFaults faults;
    std::optional<DeliveryWindow> window;
    Instant now;
    Acquisition taken;
    std::vector<size_t> sent;
};

TEST_F(ShareWindow, RoundsUpToBatchesUnlessTheLimitIsExact) {
    EXPECT_EQ(fetch(kAnn, 10), "0-15:1");
    EXPECT_EQ(fetch(kBob, 10, true), "16-25:1");
    EXPECT_EQ(fetch(kAnn, 1), "26-31:1");
    EXPECT_EQ(sent, std::vector<size_t>{3});
    EXPECT_EQ(fetch(kAnn, 50, false, 1), "32-39:1");
    EXPECT_EQ(fetch(kAnn, 50, false, 250), "40-55:1");
    EXPECT_EQ(window->version(), 0U) << "acquisition is not stored";
}

TEST_F(ShareWindow, AcknowledgementsSucceedOrFailTogether) {
    fetch(kAnn, 8);
    fetch(kBob, 8);
    EXPECT_EQ(ack(kAnn, 0, 8, AckType::accept), ErrorCode::invalid_record_state);
    EXPECT_EQ(ack(kBob, 8, 16, AckType::accept), ErrorCode::invalid_request);
    EXPECT_EQ(window->in_flight(), 16);
    EXPECT_EQ(ack(kAnn, 0, 7, AckType::accept), ErrorCode::none);
    EXPECT_EQ(ack(kBob, 0, 9, AckType::release), ErrorCode::none)
        << "what is below the start is ignored";
    EXPECT_EQ(fetch(kAnn, 1), "8-9:2");
}

TEST_F(ShareWindow, OneSlowRecordStopsNewRecordsButNotReleasedOnes) {
    EXPECT_EQ(fetch(kAnn, 500), "0-103:1");
    ack(kAnn, 1, 101, AckType::accept);
    ack(kAnn, 102, 103, AckType::release);
    EXPECT_EQ(window->complete_count(), 101);
    EXPECT_EQ(fetch(kBob, 500), "102-103:2");
    ack(kAnn, 0, 0, AckType::accept);
    EXPECT_EQ(fetch(kBob, 500, true), "104-201:1");
}

TEST_F(ShareWindow, ARenewalStartsAWholeNewLock) {
    fetch(kAnn, 8);
    pass(29);
    ack(kAnn, 2, 3, AckType::renew);
    pass(1);
    EXPECT_EQ(fetch(kBob, 1), "0-1:2 4-7:2");
    pass(28);
    EXPECT_EQ(window->in_flight(), 8);
    pass(1);
    EXPECT_EQ(ack(kAnn, 2, 3, AckType::renew), ErrorCode::invalid_record_state);
    EXPECT_EQ(counters.expired_locks, 8);
}

TEST_F(ShareWindow, ARecordThatCrashesItsConsumersIsIsolatedAndArchived) {
    for (const char* expected : {"0-7:1", "0-7:2", "0-7:3", "0-3:4", "0-0:5"}) {
        EXPECT_EQ(fetch(kAnn, 8), expected);
        window->release_all(kAnn);
    }
    EXPECT_EQ(window->start(), Offset{1});
    EXPECT_EQ(fetch(kAnn, 500), "1-1:5");
}

TEST_F(ShareWindow, ACancelledDeliveryDoesNotCount) {
    fetch(kAnn, 8);
    window->cancel(taken);
    EXPECT_EQ(fetch(kBob, 8), "0-7:1");
}

TEST_F(ShareWindow, ArchivingOutlastsAFailoverAndHoldsTheStartOffset) {
    options.has_dead_letters = true;
    load();
    fetch(kAnn, 8);
    ack(kAnn, 0, 1, AckType::reject);
    ack(kAnn, 4, 4, AckType::accept);
    store();
    load();
    EXPECT_EQ(fetch(kBob, 1), "2-3:1 5-7:1");
    EXPECT_EQ(window->start(), Offset{0});
    EXPECT_TRUE(window->archiving(10).at(1).was_rejected);
    window->finish_archiving(window->archiving(10));
    EXPECT_EQ(window->start(), Offset{2});
}

TEST_F(ShareWindow, WhatCompactionRemovedIsArchived) {
    fetch(kAnn, 16);
    window->release_all(kAnn);
    log = {{Offset{8}, Offset{16}, 61, false}, {Offset{1'000'000}, Offset{2'000'000}, 100}};
    EXPECT_EQ(fetch(kAnn, 1), "1000000-1019999:1") << "a huge batch is acquired in parts";
    EXPECT_EQ(window->start(), Offset{1'000'000});
}

TEST_F(ShareWindow, ALowerLimitArchivesRecordsThatHaveReachedIt) {
    stored.ranges = {{Offset{0}, Offset{3}, RecordState::available, 2}};
    options.delivery_limit = 2;
    load();
    EXPECT_EQ(fetch(kAnn, 1), "3-7:1");
}

class ShareWindowSeeds : public ShareWindow, public testing::WithParamInterface<uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Seeds, ShareWindowSeeds, testing::Range<uint64_t>(0, 10));

TEST_P(ShareWindowSeeds, AgreesWithAModelOfSingleRecords) {
    struct Model {
        Holder holder;
        int16_t count = 0;
        bool is_finished = false;
    };
    sim::Random random(GetParam());
    std::map<int64_t, Model> model;
    for (int step = 0; window->start() < log.back().end; ++step) {
        ASSERT_LT(step, 5000);
        const Holder holder{random.between(1, 3)};
        fetch(holder, static_cast<int64_t>(random.between(1, 20)), step % 2 == 0);
        for (const AcquiredRange& range : taken.ranges) {
            for (Offset at = range.first; at < range.end; at = at + 1) {
                Model& record = model[at.value()];
                ASSERT_TRUE(record.holder == Holder() && !record.is_finished);
                record.holder = holder;
                ++record.count;
                ASSERT_EQ(range.deliveries, record.count);
            }
        }
        const bool fails_over = random.below(20) == 0;
        if (fails_over || random.below(3) == 0) store();
        if (fails_over) load();
        for (auto& [offset, record] : model) {
            if (record.holder == Holder()) continue;
            if (fails_over) record = {.count = static_cast<int16_t>(record.count - 1)};
            if (fails_over || random.below(2) == 0) continue;
            const AckType type = random.below(2) == 0 ? AckType::release : AckType::accept;
            ASSERT_EQ(ack(std::exchange(record.holder, {}), offset, offset, type), ErrorCode::none);
            record.is_finished = type == AckType::accept || record.count == options.delivery_limit;
        }
    }
    for (int64_t offset = 0; offset < 400; ++offset) ASSERT_TRUE(model[offset].is_finished);
}

}  // namespace
}  // namespace ottla::share

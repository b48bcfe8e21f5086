// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/partition_copy.h"

#include <gtest/gtest.h>

#include "records/control.h"
#include "records/producer_fields.h"
#include "records/records.h"

namespace ottla::mirroring {
namespace {

using namespace std::chrono_literals;

/// The responses are those of Fetch version 4, which has no log start.
class MirrorCopy : public testing::Test {
protected:
    /// A record for each character.
    Buffer batch(int64_t base, std::string_view values, ProducerId producer = kNoProducer) {
        BatchBuilder builder(codecs, {.compression = {Codec::lz4, {}},
                                      .transactional = producer != kNoProducer,
                                      .base_offset = Offset{base},
                                      .producer_id = producer});
        for (const char& value : values)
            builder.append(WallTime{value}, std::nullopt, as_bytes({&value, 1}));
        return builder.finish().value();
    }
    static Buffer marker(int64_t offset, ProducerId producer, bool commits) {
        return build_end_transaction_batch(
            {producer, ProducerEpoch{3}, WallTime{1}, Offset{offset}}, {commits, 0});
    }
    void begin_behind(const Buffer& last) {
        log.end = log.high_watermark =
            last.empty() ? Offset{0} : BatchView(last.span()).offset_end();
        copy.begin(last, log, decoder);
    }
    /// The offsets of the batches to append.
    std::string take(const std::vector<Buffer>& batches, int64_t end) {
        fetched.high_watermark = end;
        fetched.records.emplace();
        for (const Buffer& one : batches) fetched.records->append(one);
        const auto taken = copy.take(fetched, log, now, now, decoder);
        if (!taken) return copy.is_stopped() ? "stopped" : "error";
        copy.appended();
        std::string offsets;
        for (const Buffer& one : *taken) {
            const BatchView view(one.span());
            EXPECT_TRUE(crc_matches(view));
            EXPECT_EQ(view.producer_id(), view.is_control() ? kCopiedMarkerProducer : kNoProducer);
            offsets += std::to_string(view.base_offset().value()) + "+" +
                       std::to_string(view.record_count()) + " ";
            log.end = log.high_watermark = view.offset_end();
        }
        return offsets;
    }
    PartitionStatus status() {
        PartitionStatus found;
        copy.report(log, found);
        return found;
    }

    Codecs codecs;
    Decoder decoder{codecs, 1U << 20U};
    LocalLog log;
    Fetched fetched;
    Instant now;
    PartitionCopy copy{{}, now, now};
};

TEST_F(MirrorCopy, AbortedRecordsBecomeAGapAndMarkersStay) {
    const ProducerId producer{7};
    begin_behind({});
    fetched.aborted_transactions.emplace().push_back({7, 0});
    EXPECT_EQ(take({batch(0, "ab", producer)}, 5), "");
    EXPECT_EQ(copy.fetch_offset(), Offset{2});
    EXPECT_EQ(
        take({marker(2, producer, false), batch(3, "c", producer), marker(4, producer, true)}, 5),
        "2+1 3+1 4+1 ");
}

TEST_F(MirrorCopy, OnlyATransactionWaitsForTheLastStableOffset) {
    begin_behind({});
    fetched.last_stable_offset = 1;
    EXPECT_EQ(take({batch(0, "ab")}, 2), "0+2 ");
    fetched.last_stable_offset = 2;
    EXPECT_EQ(take({batch(2, "c", ProducerId{7}), batch(3, "d")}, 4), "");
    fetched.last_stable_offset = 4;
    EXPECT_EQ(
        take({batch(2, "c", ProducerId{7}), batch(3, "d"), marker(4, ProducerId{7}, true)}, 5),
        "2+1 3+1 4+1 ");
}

TEST_F(MirrorCopy, ASourceMayCutItsBatchesAnew) {
    begin_behind(batch(1, "bcd"));
    EXPECT_EQ(take({batch(0, "ab")}, 6), "");
    EXPECT_EQ(take({batch(2, "c"), batch(3, "def")}, 6), "4+2 ");
}

TEST_F(MirrorCopy, AnotherRecordAtTheSourceStopsIt) {
    begin_behind(batch(0, "ab"));
    EXPECT_EQ(take({batch(0, "axc")}, 3), "stopped");
}

TEST_F(MirrorCopy, OnlyARepeatedBadBatchStopsIt) {
    std::string bad(batch(0, "ab").text());
    bad.back() ^= 1;
    for (const char* const outcome : {"error", "error", "stopped"}) {
        begin_behind({});
        EXPECT_EQ(take({Buffer::copy_of(std::string_view(bad))}, 2), outcome);
    }
}

TEST_F(MirrorCopy, AnEmptySourceFarAheadGivesEqualEndsAndNoLoss) {
    const Offset start{5'000'000'000};
    copy.learn_range(start, start, log, now);
    begin_behind({});
    EXPECT_EQ(take({}, start.value()), "4999999999+0 ");
    EXPECT_EQ(copy.wanted_start(log, false), start);
    EXPECT_EQ(status().missed, 0);
}

TEST_F(MirrorCopy, AShorterSourceMustShowTheSameRecordsAgain) {
    log.end = Offset{2};
    copy.learn_range(Offset{0}, Offset{1}, log, now);
    EXPECT_FALSE(status().is_stopped);
    copy.learn_range(Offset{0}, Offset{1}, log, now + 10s);
    EXPECT_TRUE(status().is_stopped);
    copy.learn_range(Offset{2}, Offset{3}, log, now + 20s);
    begin_behind(batch(0, "ab"));
    EXPECT_EQ(take({batch(2, "c")}, 3), "stopped");
}

TEST_F(MirrorCopy, CompactedOffsetsStopOnlyACopyThatWasBehindForTooLong) {
    log.compacts = true;
    log.delete_retention = 1h;
    begin_behind(batch(0, "a"));
    EXPECT_EQ(take({batch(2, "c")}, 9), "2+1 ");
    now = now + 2h;
    EXPECT_EQ(take({batch(3, "d")}, 9), "3+1 ");
    EXPECT_EQ(take({batch(5, "f")}, 9), "stopped");
}

TEST_F(MirrorCopy, AnEndThatStandsStillDoesNotProveThatNoTombstoneHasJustExpired) {
    log.compacts = true;
    log.delete_retention = 10s;
    begin_behind(batch(0, "a"));
    take({batch(0, "a")}, 1);
    now = now + 30s;
    take({}, 1);
    EXPECT_EQ(status().lag_seconds(now), 0);
    EXPECT_EQ(take({batch(5, "f")}, 6), "stopped");
}

TEST_F(MirrorCopy, APartitionThatWasIdleForLongIsNotTakenToBeBehind) {
    log.compacts = true;
    log.delete_retention = 1h;
    begin_behind(batch(0, "a"));
    take({batch(0, "a")}, 1);
    now = now + 100h;
    take({}, 1);
    EXPECT_EQ(status().lag_seconds(now), 0);
    now = now + 30min;
    EXPECT_EQ(take({batch(5, "f")}, 6), "5+1 ");
}

TEST_F(MirrorCopy, TheLagIsTheAgeOfTheNewestEndThatWasReached) {
    begin_behind({});
    for (int64_t second = 0; second < 1000; ++second) {
        now = Instant{second * 1s};
        take({batch(second, "a")}, (2 * second) + 1);
        ASSERT_GE(status().lag_seconds(now), second / 2);
        ASSERT_LE(status().lag_seconds(now), 1 + (second * 6 / 10));
    }
}

TEST(MirrorDefinition, CommasSeparatePatternsExceptInBrackets) {
    const auto mirror = Definition::parse("m", {{"topics.include", "a, b{1,2},_.*"}}, "").value();
    for (const char* const name : {"a", "bb", "_schemas"})
        EXPECT_TRUE(mirror.topics.matches(name)) << name;
    for (const char* const name : {"ab", "bbb", "__internal"})
        EXPECT_FALSE(mirror.topics.matches(name)) << name;
}

}  // namespace
}  // namespace ottla::mirroring

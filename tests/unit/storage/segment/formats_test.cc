// SPDX-License-Identifier: Apache-2.0
// The pure formats: indexes and names.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/uuid.h"
#include "storage/segment/file_names.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/time_index.h"

namespace ottla::storage {
namespace {

std::string hex(std::span<const std::byte> bytes) {
    std::string text;
    for (const std::byte b : bytes) text += fmt::format("{:02x}", static_cast<unsigned>(b));
    return text;
}

TEST(OffsetIndex, LookupReturnsLastEntryAtOrBelowTarget) {
    OffsetIndex index(Offset{100}, 1024);
    index.append(Offset{110}, 50);
    index.append(Offset{120}, 90);
    EXPECT_EQ(index.lookup(Offset{105}), (OffsetIndex::Entry{Offset{100}, 0}));
    EXPECT_EQ(index.lookup(Offset{110}), (OffsetIndex::Entry{Offset{110}, 50}));
    EXPECT_EQ(index.lookup(Offset{119}), (OffsetIndex::Entry{Offset{110}, 50}));
    EXPECT_EQ(index.lookup(Offset{500}), (OffsetIndex::Entry{Offset{120}, 90}));
}

TEST(OffsetIndex, BytesAreRelativeOffsetAndPositionBigEndian) {
    OffsetIndex index(Offset{100}, 1024);
    index.append(Offset{110}, 0x1234);
    EXPECT_EQ(hex(index.bytes().span()), "0000000a00001234");
}

TEST(OffsetIndex, LoadStopsAtThePreallocatedTail) {
    OffsetIndex index(Offset{0}, 1024);
    index.append(Offset{10}, 100);
    std::vector<std::byte> bytes(64);
    std::memcpy(bytes.data(), index.bytes().data(), 8);
    OffsetIndex loaded(Offset{0}, 1024);
    ASSERT_TRUE(loaded.load(bytes, 1000));
    EXPECT_EQ(loaded.size(), 1U);
    EXPECT_EQ(loaded.last(), (OffsetIndex::Entry{Offset{10}, 100}));
}

TEST(OffsetIndex, LoadRefusesEntriesThatDoNotRiseOrPointBehindTheLog) {
    OffsetIndex index(Offset{0}, 1024);
    index.append(Offset{10}, 100);
    OffsetIndex loaded(Offset{0}, 1024);
    EXPECT_EQ(loaded.load(index.bytes().span(), 100).error().code, ErrorCode::corrupt);
    std::vector<std::byte> twice(16);
    std::memcpy(twice.data(), index.bytes().data(), 8);
    std::memcpy(twice.data() + 8, index.bytes().data(), 8);
    EXPECT_EQ(loaded.load(twice, 1000).error().code, ErrorCode::corrupt);
    EXPECT_EQ(loaded.load(std::span(twice).first(9), 1000).error().code, ErrorCode::corrupt);
}

TEST(OffsetIndex, TruncateDropsEntriesAtAndAboveTheOffset) {
    OffsetIndex index(Offset{0}, 1024);
    index.append(Offset{10}, 100);
    index.append(Offset{20}, 200);
    index.truncate_to(Offset{20});
    EXPECT_EQ(index.size(), 1U);
}

TEST(TimeIndex, KeepsOnlyRisingTimestampsAndFindsTheLastAtOrBefore) {
    TimeIndex index(Offset{0}, 1200);
    index.maybe_append(WallTime{50}, Offset{5});
    index.maybe_append(WallTime{50}, Offset{6});
    index.maybe_append(WallTime{40}, Offset{7});
    index.maybe_append(WallTime{70}, Offset{9});
    EXPECT_EQ(index.size(), 2U);
    EXPECT_EQ(index.lookup(WallTime{49}), (TimeIndex::Entry{kNoTimestamp, Offset{0}}));
    EXPECT_EQ(index.lookup(WallTime{69}), (TimeIndex::Entry{WallTime{50}, Offset{5}}));
    EXPECT_EQ(hex(index.bytes().span()), "000000000000003200000005000000000000004600000009");
}

TEST(TimeIndex, AFirstEntryOfZerosIsRealUnlessMoreZerosFollow) {
    const std::vector<std::byte> one(12);
    const std::vector<std::byte> many(48);
    TimeIndex index(Offset{0}, 1200);
    ASSERT_TRUE(index.load(one));
    EXPECT_EQ(index.size(), 1U);
    ASSERT_TRUE(index.load(many));
    EXPECT_EQ(index.size(), 0U);
}

TEST(FileNames, SegmentNamesHaveTwentyDigits) {
    EXPECT_EQ(offset_file_name(Offset{42}, kLogSuffix), "00000000000000000042.log");
    EXPECT_EQ(parse_offset_file("00000000000000000042.log", kLogSuffix), Offset{42});
    EXPECT_FALSE(parse_offset_file("0000000000000000042.log", kLogSuffix));
    EXPECT_FALSE(parse_offset_file("0000000000000000004x.log", kLogSuffix));
    EXPECT_FALSE(parse_offset_file("-0000000000000000000.log", kLogSuffix)) << "another name of 0";
    EXPECT_FALSE(parse_offset_file("00000000000000000042.index", kLogSuffix));
}

TEST(FileNames, TopicsMayHoldDashesAndDots) {
    const auto name = parse_log_directory("a-b.c-12");
    ASSERT_TRUE(name);
    EXPECT_EQ(name->log, (TopicPartition{"a-b.c", PartitionIndex{12}}));
    EXPECT_EQ(name->kind, LogDirectoryKind::log);
    const auto gone = parse_log_directory("t-0.0123456789abcdef0123456789abcdef-delete");
    ASSERT_TRUE(gone);
    EXPECT_EQ(gone->kind, LogDirectoryKind::deleted);
    EXPECT_EQ(gone->log.topic, "t");
    EXPECT_FALSE(parse_log_directory(".ottla"));
    EXPECT_FALSE(parse_log_directory("-1"));
}

TEST(FileNames, DeletedDirectoriesStayWithinTheLimitOfAFileName) {
    const TopicPartition longest{std::string(249, 't'), PartitionIndex{100000}};
    const std::string name = deleted_directory_name(longest, 7);
    EXPECT_LE(name.size(), 255U);
    ASSERT_TRUE(parse_log_directory(name));
    EXPECT_EQ(parse_log_directory(name)->kind, LogDirectoryKind::deleted);
}

TEST(FileNames, ACopysFolderIsNamedAsKafkaNamesItOrNotAtAll) {
    const TopicPartition log{"a.b-c", PartitionIndex{12}};
    const auto name = future_directory_name(log, 0xabc, 5);
    ASSERT_TRUE(name);
    EXPECT_EQ(*name, "a.b-c-12.0000000000000abc0000000000000005-future");
    const auto parsed = parse_log_directory(*name);
    ASSERT_TRUE(parsed);
    EXPECT_EQ(parsed->kind, LogDirectoryKind::future);
    EXPECT_EQ(parsed->log, log);
    EXPECT_FALSE(future_directory_name({std::string(230, 't'), PartitionIndex{0}}, 1, 1));
}
}  // namespace
}  // namespace ottla::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_format.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace ottla::storage {
namespace {

std::vector<std::byte> sealed_group(const std::string& payload, const GroupHeader& header) {
    std::vector<std::byte> group(kGroupHeaderBytes + payload.size());
    std::memcpy(group.data() + kGroupHeaderBytes, payload.data(), payload.size());
    seal_group(group, header);
    return group;
}

TEST(JournalGroup, HeaderComesBackAndEveryBitIsCovered) {
    GroupHeader header;
    header.journal_id = 77;
    header.file_sequence = 3;
    header.sequence = 12;
    header.previous_crc = 9;
    header.oldest_needed = 10;
    header.files = 4;
    const auto group = sealed_group("payload", header);
    const auto found = read_group_header(group);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->sequence, 12U);
    EXPECT_EQ(found->oldest_needed, 10U);
    EXPECT_EQ(found->files, 4U);
    EXPECT_EQ(found->blocks_bytes(), kJournalBlockBytes);
    EXPECT_TRUE(group_is_intact(group, *found));
    for (size_t bit = 0; bit < group.size() * 8; ++bit) {
        auto damaged = group;
        damaged[bit / 8] ^= std::byte{static_cast<uint8_t>(1U << (bit % 8))};
        const auto seen = read_group_header(damaged);
        EXPECT_FALSE(seen && group_is_intact(damaged, *seen)) << bit;
    }
}

TEST(JournalEntry, EveryKindComesBack) {
    JournalEntry declare;
    declare.kind = EntryKind::declare;
    declare.instance = 5;
    declare.topic_id.bytes[2] = 4;
    declare.log = {"topic", PartitionIndex{6}};
    declare.directory_name = "topic-6";
    JournalEntry truncate;
    truncate.kind = EntryKind::truncate;
    truncate.instance = 5;
    truncate.offset = Offset{30};
    truncate.segment_base = Offset{20};
    truncate.position = 400;
    JournalEntry erase;
    erase.kind = EntryKind::erase;
    erase.instance = 5;
    JournalEntry rename;
    rename.kind = EntryKind::rename;
    rename.instance = 5;
    rename.directory_name = "topic-7";
    const std::string bytes =
        encode_entry(declare) + encode_entry(truncate) + encode_entry(erase) + encode_entry(rename);
    EntryCursor cursor(as_bytes(bytes));
    const auto first = cursor.next();
    ASSERT_TRUE(first && *first);
    EXPECT_EQ((*first)->log, declare.log);
    EXPECT_EQ((*first)->topic_id, declare.topic_id);
    EXPECT_EQ((*first)->directory_name, "topic-6");
    const auto second = cursor.next();
    ASSERT_TRUE(second && *second);
    EXPECT_EQ((*second)->offset, Offset{30});
    EXPECT_EQ((*second)->segment_base, Offset{20});
    EXPECT_EQ((*second)->position, 400U);
    const auto third = cursor.next();
    ASSERT_TRUE(third && *third);
    EXPECT_EQ((*third)->kind, EntryKind::erase);
    const auto fourth = cursor.next();
    ASSERT_TRUE(fourth && *fourth);
    EXPECT_EQ((*fourth)->kind, EntryKind::rename);
    EXPECT_EQ((*fourth)->directory_name, "topic-7");
    const auto end = cursor.next();
    ASSERT_TRUE(end);
    EXPECT_FALSE(*end);
}

TEST(JournalEntry, BytesCutAnywhereAreAnErrorAndNothingElse) {
    JournalEntry declare;
    declare.kind = EntryKind::declare;
    declare.log = {"topic", PartitionIndex{6}};
    declare.directory_name = "topic-6";
    const std::string bytes = encode_entry(declare);
    for (size_t size = 1; size < bytes.size(); ++size) {
        EntryCursor cursor(as_bytes(std::string_view(bytes).substr(0, size)));
        EXPECT_FALSE(cursor.next()) << size;
    }
    std::string unknown = bytes;
    unknown[0] = 99;
    EntryCursor cursor(as_bytes(unknown));
    EXPECT_FALSE(cursor.next());
}

}  // namespace
}  // namespace ottla::storage

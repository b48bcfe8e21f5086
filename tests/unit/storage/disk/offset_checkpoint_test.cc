// SPDX-License-Identifier: Apache-2.0
#include "storage/disk/offset_checkpoint.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::storage {
namespace {

TEST(OffsetCheckpoint, TextIsKafkasAndComesBack) {
    OffsetCheckpoint entries;
    entries[{"b", PartitionIndex{1}}] = Offset{7};
    entries[{"a", PartitionIndex{0}}] = Offset{12};
    EXPECT_EQ(to_text(entries), "0\n2\na 0 12\nb 1 7\n");
    EXPECT_EQ(parse_offset_checkpoint(to_text(entries)), entries);
}

TEST(OffsetCheckpoint, EmptyFileHasNoEntries) {
    // Apache Kafka, stopped before it had a topic: replication-offset-checkpoint has no byte.
    EXPECT_EQ(parse_offset_checkpoint(""), OffsetCheckpoint{});
    EXPECT_FALSE(parse_offset_checkpoint("\n"));
}

TEST(OffsetCheckpoint, DamageNamesTheLine) {
    EXPECT_EQ(parse_offset_checkpoint("1\n0\n").error().code, ErrorCode::malformed);
    EXPECT_EQ(parse_offset_checkpoint("0\n2\na 0 12\n").error().code, ErrorCode::malformed);
    EXPECT_NE(parse_offset_checkpoint("0\n1\na x 12\n").error().detail.find("line 3"),
              std::string::npos);
}

TEST(PartitionMetadata, TextIsKafkas) {
    Uuid id;
    id.bytes[0] = 0xff;
    const std::string text = partition_metadata_text(id);
    EXPECT_EQ(text, "version: 0\ntopic_id: " + to_string(id));
    EXPECT_EQ(parse_partition_metadata(text), id);
    EXPECT_FALSE(parse_partition_metadata("version: 0\n"));
}

}  // namespace
}  // namespace ottla::storage

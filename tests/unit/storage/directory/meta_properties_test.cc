// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/meta_properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::storage {
namespace {

TEST(MetaPropertiesFile, ComesBackAndTakesJavasEscapes) {
    MetaProperties meta;
    meta.cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";
    meta.node_id = BrokerId{3};
    meta.directory_id.bytes[3] = 1;
    EXPECT_EQ(parse_meta_properties(to_text(meta)), meta);
    const auto escaped = parse_meta_properties(
        "#\n#Sat Nov 21\ncluster.id=a\\=\\=\nversion=1\nnode.id=4\ndirectory.id=" +
        to_string(meta.directory_id) + "\n");
    ASSERT_TRUE(escaped);
    EXPECT_EQ(escaped->cluster_id, "a==");
    // A backslash at the end of a line would make the next one part of it, for Kafka.
    meta.cluster_id = " a:=#!\\";
    EXPECT_EQ(parse_meta_properties(to_text(meta)), meta);
    EXPECT_THAT(to_text(meta), testing::HasSubstr("cluster.id=\\ a\\:\\=\\#\\!\\\\\n"));
    EXPECT_EQ(parse_meta_properties("version=0\nbroker.id=1\n").error().code, ErrorCode::corrupt);
}

}  // namespace
}  // namespace ottla::storage

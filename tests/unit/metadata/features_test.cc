// SPDX-License-Identifier: Apache-2.0
#include "metadata/features.h"

#include <gtest/gtest.h>

namespace ottla::metadata {
namespace {

TEST(Features, AreSortedAndNewClustersGetNothingThatIsNotServed) {
    std::string_view last;
    for (const Feature& feature : features()) {
        EXPECT_LT(last, feature.name);
        last = feature.name;
        EXPECT_LE(feature.serves, feature.reads.max) << feature.name;
        EXPECT_LE(feature.new_clusters, feature.serves) << feature.name;
        const bool has_records = feature.new_clusters == 0 ||
                                 feature.needs_metadata_version <= kNewClusterMetadataVersion;
        EXPECT_TRUE(has_records) << feature.name;
    }
    EXPECT_EQ(levels_of_new_clusters().front().name, kMetadataVersion);
    EXPECT_EQ(find_feature("no.such.version"), nullptr);
}

TEST(Features, SomeLevelsOfMetadataVersionBroughtRecords) {
    EXPECT_TRUE(brought_records(22, 23));
    EXPECT_FALSE(brought_records(23, 29));
    EXPECT_TRUE(brought_records(29, 30));
    EXPECT_FALSE(brought_records(30, 29)) << "that is no way back";
}

}  // namespace
}  // namespace ottla::metadata

// SPDX-License-Identifier: Apache-2.0
#include "remote/format/segment_objects.h"

#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::remote {
namespace {

class SegmentObjectsTest : public testing::Test {
public:
    SegmentObjectsTest() {
        segment.id = *parse_uuid("BBBBBBBBBBBBBBBBBBBBBA");
        segment.start = Offset{10};
        segment.end = Offset{20};
        segment.size = 2500;
        segment.epochs = {{LeaderEpoch{3}, Offset{10}}};
        files = {Buffer::copy_of("oo"), Buffer(), Buffer::copy_of("ppp"), Buffer::copy_of("e"),
                 Buffer()};
    }

    std::string manifest_with(
        std::initializer_list<std::pair<std::string, std::string>> changes) const {
        std::string text(encode_objects(partition, segment, files, 1000).manifest.text());
        for (const auto& [from, to] : changes) text.replace(text.find(from), from.size(), to);
        return text;
    }

    RemotePartition partition{"a-b", *parse_uuid("CCCCCCCCCCCCCCCCCCCCCA"), PartitionIndex{7}};
    RemoteSegment segment;
    IndexFiles files;
};

TEST_F(SegmentObjectsTest, KeysFollowTheCustomFieldsButNameNoOtherSegment) {
    const std::string key =
        "a-b-CCCCCCCCCCCCCCCCCCCCCA/7/00000000000000000010-BBBBBBBBBBBBBBBBBBBBBA.log";
    EXPECT_EQ(keys_of(partition, segment).log, key);
    segment.custom_metadata = "\1\1\5\5old/";
    EXPECT_EQ(keys_of(partition, segment).log, key) << "nothing is deleted under another prefix";
    EXPECT_EQ(recorded_keys_of(partition, segment)->log, "/old/" + key);
    segment.custom_metadata = "\1\2\31\31x/BBBBBBBBBBBBBBBBBBBBBA";
    EXPECT_EQ(keys_of(partition, segment).manifest, "x/BBBBBBBBBBBBBBBBBBBBBA.rsm-manifest");
    for (const char* const ignored :
         {"\1\2\6\6other", "\1\2\31\31/xBBBBBBBBBBBBBBBBBBBBBA", "of another plugin"}) {
        segment.custom_metadata = ignored;
        EXPECT_EQ(keys_of(partition, segment).log, key);
    }
}

TEST_F(SegmentObjectsTest, TheManifestLocatesEachIndex) {
    EXPECT_EQ(encode_objects(partition, segment, files, 1000).indexes.text(), "oopppe");
    const std::string text = manifest_with({});
    for (const char* const part : {R"("finalTransformedChunkSize":500})", R"("transaction":null)",
                                   R"("endOffset":19)", R"({"3":10})"})
        EXPECT_TRUE(text.contains(part)) << part;
    const Manifest manifest = parse_manifest(text).value();
    EXPECT_EQ(manifest.log_size, 2500U);
    EXPECT_EQ(manifest.producer_snapshot.position, 2U);
    EXPECT_EQ(manifest.producer_snapshot.size, 3U);
    segment.size = 2000;
    EXPECT_TRUE(manifest_with({}).contains(R"("finalTransformedChunkSize":1000})"));
}

TEST_F(SegmentObjectsTest, CompressedChunksAreLocated) {
    const std::pair<std::string, std::string> chunks{
        R"("fixed")", R"("variable","transformedChunks":"KLUv/SARiQAAAAAAAwAAArwCASwAAAAAACk=")"};
    EXPECT_EQ(
        parse_manifest(manifest_with({chunks, {"false", "true"}})).value().compressed_chunk_ends,
        (std::vector<uint32_t>{1000, 1700, 1741}));
    EXPECT_FALSE(parse_manifest(manifest_with({chunks, {"false", "true"}, {"2500", "3500"}})));
}

TEST_F(SegmentObjectsTest, DamagedAndEncryptedManifestsAreRefused) {
    const auto code = [this](const char* from, const char* to) {
        return parse_manifest(manifest_with({{from, to}})).error().code;
    };
    EXPECT_EQ(code(R"("size":3)", R"("size":2)"), ErrorCode::corrupt);
    EXPECT_EQ(code("transaction", "transactioo"), ErrorCode::corrupt);
    EXPECT_EQ(code("1000", "0"), ErrorCode::corrupt);
    EXPECT_EQ(code("false", R"(false,"encryption":{})"), ErrorCode::unsupported_version);
}

}  // namespace
}  // namespace ottla::remote

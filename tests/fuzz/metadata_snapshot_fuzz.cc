// SPDX-License-Identifier: Apache-2.0
// A snapshot of the metadata log, hurt or made up, with the checksums of its batches made right. What can be read
// is replayed into an image, as a start does; an image that stands is told again by its own records.
#include "base/endian.h"
#include "metadata/delta.h"
#include "metadata/trash.h"
#include "raft/snapshot.h"
#include "records/batch.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/fuzz/stored.h"

namespace ottla {
namespace {

std::vector<std::byte> with_right_checksums(std::span<const std::byte> input) {
    std::vector<std::byte> bytes(input.begin(), input.end());
    BatchCursor cursor(input, BatchCursor::Crc::skip);
    while (cursor.next() == BatchStep::batch) {
        const std::span batch = std::span(bytes).subspan(cursor.position(), cursor.batch().size());
        store_be(batch.data() + batch_layout::kCrc,
                 crc32c(0, batch.subspan(batch_layout::kAttributes)));
    }
    return bytes;
}

metadata::ImagePtr finish(const metadata::MetadataDelta& delta) {
    (void)delta.changes();
    return delta.finish(Offset{1}, LeaderEpoch{1}, WallTime{1});
}

void read_trash_entry(std::string_view text) {
    metadata::MetadataImage image;
    const metadata::ConfigValues values{{"replicas.0", std::string(text)},
                                        {"topic", std::string(text)}};
    image.configs = image.configs.with(
        {metadata::ResourceType::topic, metadata::TrashEntry::resource_name({})},
        std::make_shared<const metadata::ConfigValues>(values));
    const metadata::TrashEntry entry(image, {});
    CHECK(entry.partitions().size() <= metadata::kMaxTrashPartitions, "an entry is bounded");
    CHECK(entry.expires_at(Settings()) >= WallTime{0}, "its expiry does not overflow");
}

}  // namespace

void fuzz_metadata_snapshot(std::span<const std::byte> input) {
    read_trash_entry(as_text(input));
    (void)raft::parse_snapshot(Buffer::copy_of(input));
    const auto snapshot = raft::parse_snapshot(Buffer::copy_of(with_right_checksums(input)));
    if (!snapshot) return;
    const metadata::MetadataImage nothing;
    metadata::MetadataDelta delta(nothing);
    for (const protocol::MetadataRecord& record : snapshot->records) {
        if (!delta.replay(record)) return;
    }
    const auto image = finish(delta);
    metadata::MetadataDelta again(nothing);
    const auto records = metadata::records_of(*image);
    for (const protocol::MetadataRecord& record : records) {
        CHECK(again.replay(record).has_value(), "what describes an image can be replayed");
    }
    CHECK(metadata::records_of(*finish(again)) == records, "and gives the same image");
}

}  // namespace ottla

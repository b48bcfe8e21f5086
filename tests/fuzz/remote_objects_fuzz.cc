// SPDX-License-Identifier: Apache-2.0
// What is read from a remote store, from its credential sources and from `__remote_log_metadata`.
#include <algorithm>

#include "base/crc32c.h"
#include "base/endian.h"
#include "base/growing_buffer.h"
#include "base/uuid.h"
#include "ottla/check.h"
#include "remote/backup/heads.h"
#include "remote/backup/orphans.h"
#include "remote/backup/packs.h"
#include "remote/backup/roll_call.h"
#include "remote/format/metadata_events.h"
#include "remote/format/segment_objects.h"
#include "remote/store/credential_formats.h"
#include "remote/store/s3_responses.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

void fuzz_remote_objects(std::span<const std::byte> input) {
    const Buffer bytes = Buffer::copy_of(input);
    if (const auto manifest = remote::parse_manifest(bytes.text())) {
        const auto& ends = manifest->compressed_chunk_ends;
        CHECK(manifest->chunk_size > 0 && std::ranges::is_sorted(ends), "chunks are usable");
        CHECK(ends.empty() || ends.size() * manifest->chunk_size >= manifest->log_size,
              "every byte has a chunk");
    }
    if (const auto event = remote::decode_event(bytes)) {
        CHECK(remote::decode_event(remote::encode_event(*event)) == *event, "an event round-trips");
        CHECK(remote::keys_of(event->partition, event->segment)
                  .log.contains(to_string(event->segment.id)),
              "an event names only its own objects");
    }
    // With a valid checksum, so that the fields are reached.
    GrowingBuffer framed;
    framed.append(input);
    store_be(framed.extend(sizeof(uint32_t)), crc32c(0, input));
    const Buffer head = framed.take();
    (void)remote::decode_partition_head("head", head);
    if (const auto point = remote::decode_point(head))
        CHECK(remote::decode_point(remote::encode_point(*point)).has_value(),
              "a point round-trips");
    (void)remote::decode_report(head);
    (void)remote::decode_part_list(head, 1);
    GrowingBuffer pack;
    pack.append(head.span());
    store_be(pack.extend(sizeof(uint32_t)), static_cast<uint32_t>(head.size()));
    (void)remote::decode_pack_index(pack.take());
    (void)remote::decode_pack_index(bytes);
    (void)remote::decode_aborted_producers(bytes);
    (void)remote::segment_of_manifest({}, bytes.text());
    (void)remote::previous_segment_of(bytes.text());
    (void)remote::ProcessMark::parse(bytes.text());
    (void)remote::backup_name(bytes.text());
    (void)remote::decode_cluster_head(head);
    std::vector<remote::RemoteSegment> segments;
    (void)remote::decode_segment_list(bytes, segments);
    (void)remote::OrphanFinder().judge(bytes.text());
    (void)remote::classify_s3_error({400, {}, bytes}, "us-east-1");
    (void)remote::parse_object_list(bytes.text(), "p/");
    (void)remote::check_delete_result(bytes.text());
    (void)remote::parse_credentials_profile(bytes.text(), "default");
    (void)remote::parse_credentials_json(bytes.text());
    (void)remote::parse_credentials_xml(bytes.text());
}

}  // namespace ottla

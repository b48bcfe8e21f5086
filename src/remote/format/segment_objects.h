// SPDX-License-Identifier: Apache-2.0
// The three objects of a remote segment, in the layout of Aiven's plugin: `.log`, `.indexes` and `.rsm-manifest`,
// written in that order.
// pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "remote/format/remote_segment.h"

namespace ottla::remote {

struct SegmentKeys {
    std::string log;
    std::string indexes;
    std::string manifest;
};

/// Below the configured prefix, whatever the segment's metadata says: the store may be a copy.
SegmentKeys keys_of(const RemotePartition& partition, const RemoteSegment& segment);
/// Below the prefix that the plugin has recorded, if any. Only for reading what `keys_of` does not find.
std::optional<SegmentKeys> recorded_keys_of(const RemotePartition& partition,
                                            const RemoteSegment& segment);

struct SegmentName {
    RemotePartition partition;
    Offset start;
    Uuid id;
};

/// The inverse of `keys_of`.
std::optional<SegmentName> parse_segment_key(std::string_view key);

/// The content of Kafka's files. The producer snapshot and the epochs are those at the segment's end.
struct IndexFiles {
    Buffer offsets;
    Buffer times;
    Buffer producer_snapshot;
    Buffer leader_epochs;
    Buffer transactions;
};

/// A part of `.indexes`; its size may be 0.
struct IndexPart {
    uint32_t position = 0;
    uint32_t size = 0;
};

struct Manifest {
    uint32_t log_size = 0;  ///< before compression
    uint32_t chunk_size = 0;
    /// Empty if `.log` is the plain segment. Else where each chunk, a zstd frame, ends in `.log`.
    std::vector<uint32_t> compressed_chunk_ends;
    IndexPart offsets;
    IndexPart times;
    IndexPart producer_snapshot;
    IndexPart leader_epochs;
    IndexPart transactions;
};

inline constexpr size_t kMaxManifestBytes = 1U << 20U;

/// Errors: corrupt, or unsupported_version for what is not served, such as encryption.
Result<Manifest> parse_manifest(std::string_view json);

/// The metadata of a segment that no list has, without its leader epochs. Errors as above.
Result<RemoteSegment> segment_of_manifest(const SegmentName& name, std::string_view json);

/// Where transactions are open at a segment's end, `.indexes` has this behind its parts: the
/// producers of those that were aborted later.
Buffer encode_aborted_producers(const std::vector<ProducerId>& producers);
std::optional<std::vector<ProducerId>> decode_aborted_producers(const Buffer& bytes);

/// For a manifest of `encode_objects`: names the segment that has the offset before its start. Disks that went
/// back repeat offsets and leader epochs, so nothing else says which history a segment continues.
Buffer with_previous_segment(const Buffer& manifest, const Uuid& previous);
std::optional<Uuid> previous_segment_of(std::string_view json);

struct SegmentObjects {
    Buffer indexes;
    Buffer manifest;
};

/// For a plain `.log`.
SegmentObjects encode_objects(const RemotePartition& partition,
                              const RemoteSegment& segment,
                              const IndexFiles& files,
                              uint32_t chunk_size);

}  // namespace ottla::remote

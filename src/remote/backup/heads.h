// SPDX-License-Identifier: Apache-2.0
// The backup's metadata and lists of segments, and the partition heads of version 0.3. docs/FORMATS.md lists
// the fields. Heads, points and reports have this frame:
//
//   int16 format version | fields | uint32 CRC-32C of all before
//
// Errors: corrupt, unsupported_version.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "remote/backup/restore_point.h"
#include "remote/format/remote_segment.h"

namespace ottla::remote {

struct ClusterHead {
    std::string cluster_id;
    WallTime written = kNoTimestamp;
    std::vector<Uuid> topics;
    Buffer records;
    /// More records, encrypted with ottla.backup.key. Empty without that key.
    Buffer secrets;
    uint32_t secret_count = 0;  ///< also if they were left out
};

inline constexpr int16_t kHeadFormat = 1;

Buffer framed_head(const Chain& fields, int16_t format = kHeadFormat);
Result<Buffer> head_fields(const Buffer& bytes, int16_t max_format = kHeadFormat);

Buffer encode_head(const ClusterHead& head);
Result<PartitionBackup> decode_partition_head(const std::string& key, const Buffer& bytes);
Result<ClusterHead> decode_cluster_head(const Buffer& bytes);

/// The first 8 bytes of SHA-256.
uint64_t content_hash(const Buffer& bytes);

Buffer encode_segment_list(const std::vector<RemoteSegment>& segments);
Status decode_segment_list(const Buffer& bytes, std::vector<RemoteSegment>& into);

}  // namespace ottla::remote

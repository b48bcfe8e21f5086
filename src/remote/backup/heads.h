// SPDX-License-Identifier: Apache-2.0
// The content of the backup's heads and parts (layout.h). docs/FORMATS.md lists the fields. A head is
//
//   int16 format version = 1 | fields | uint32 CRC-32C of all before
//
// Errors: corrupt, unsupported_version.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "remote/backup/layout.h"
#include "remote/format/remote_segment.h"

namespace ottla::remote {

struct BackupPart {
    BackupVersion version;
    uint32_t size = 0;
};

struct PartitionHead {
    /// What the parts and the tail hold, in that order: a list of remote segments, or record batches.
    enum class Kind : uint8_t { segments, batches };

    Kind kind = Kind::segments;
    WallTime written = kNoTimestamp;
    Offset log_start;
    Offset end;
    /// For batches: that of the offset before `end`.
    LeaderEpoch last_epoch = kNoLeaderEpoch;
    /// For segments: the producers whose transaction is open at `end` and was aborted later. All others committed.
    std::vector<ProducerId> aborted;
    std::vector<BackupPart> parts;
    Buffer tail;

    [[nodiscard]] uint64_t content_bytes() const;
};

struct ClusterHead {
    std::string cluster_id;
    WallTime written = kNoTimestamp;
    std::vector<Uuid> topics;
    Buffer records;
    /// More records, encrypted with ottla.backup.key. Empty without that key.
    Buffer secrets;
    uint32_t secret_count = 0;  ///< also if they were left out
};

Buffer encode_head(const PartitionHead& head);
Buffer encode_head(const ClusterHead& head);
Result<PartitionHead> decode_partition_head(const Buffer& bytes);
Result<ClusterHead> decode_cluster_head(const Buffer& bytes);

/// The first 8 bytes of SHA-256.
uint64_t content_hash(const Buffer& bytes);

/// The parts of a list of segments, and last its tail. A part ends with a segment that is chosen by its random id, so parts
/// keep their content when segments come and go at the ends of the list.
std::vector<Buffer> encode_segment_list(const std::vector<RemoteSegment>& segments);
Status decode_segment_list(const Buffer& bytes, std::vector<RemoteSegment>& into);

}  // namespace ottla::remote

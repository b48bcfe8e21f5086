// SPDX-License-Identifier: Apache-2.0
// The records of `__remote_log_metadata`, in Kafka's format.
// pure
#pragma once

#include <cstdint>
#include <string_view>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "remote/format/remote_segment.h"

namespace ottla::remote {

inline constexpr std::string_view kMetadataTopic = "__remote_log_metadata";

struct MetadataEvent {
    enum class Kind : uint8_t { add_segment, update_segment, delete_partition };

    Kind kind = Kind::add_segment;
    RemotePartition partition;
    /// An update has only `id`, `state`, `broker`, `event_time` and `custom_metadata`. The deletion of a partition has only
    /// `broker`, `event_time`, and as `state` either delete_started or delete_finished.
    RemoteSegment segment;
    bool operator==(const MetadataEvent&) const = default;
};

/// A record's value; its key is null.
Buffer encode_event(const MetadataEvent& event);
/// Errors: malformed, also for impossible values, or unsupported_version.
Result<MetadataEvent> decode_event(const Buffer& value);

/// The partition of the metadata topic, out of `count`, that has the events of a partition.
PartitionIndex metadata_partition_of(const Uuid& topic_id, PartitionIndex index, uint32_t count);

}  // namespace ottla::remote

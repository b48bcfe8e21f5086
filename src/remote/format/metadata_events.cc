// SPDX-License-Identifier: Apache-2.0
#include "remote/format/metadata_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <span>
#include <utility>

#include "base/endian.h"
#include "client/key_partition.h"
#include "protocol/codec.h"
#include "protocol/remote_log_records.h"

namespace ottla::remote {

namespace {

using AddRecord = protocol::RemoteLogSegmentMetadataRecord;
using UpdateRecord = protocol::RemoteLogSegmentMetadataUpdateRecord;
using DeleteRecord = protocol::RemotePartitionDeleteMetadataRecord;
using EventKind = MetadataEvent::Kind;

constexpr uint32_t kEventFrameVersion = 1;
constexpr int8_t kPartitionDeleteStarted = 1;
constexpr int8_t kPartitionDeleteFinished = 2;

template <class Entry>
void write_partition(const RemotePartition& partition, Entry& entry) {
    entry.name = partition.topic;
    entry.id = partition.topic_id;
    entry.partition = partition.index.value();
}

template <class Record>
Record segment_record(const MetadataEvent& event) {
    Record record;
    write_partition(event.partition, record.remote_log_segment_id.topic_id_partition);
    if (!event.segment.topic.empty())
        record.remote_log_segment_id.topic_id_partition.name = event.segment.topic;
    record.remote_log_segment_id.id = event.segment.id;
    record.remote_log_segment_state = static_cast<int8_t>(event.segment.state);
    if (!event.segment.custom_metadata.empty())
        record.custom_metadata = Buffer::copy_of(event.segment.custom_metadata);
    return record;
}

template <class Record>
Buffer framed_event(const MetadataEvent& event, Record record) {
    record.broker_id = event.segment.broker.value();
    record.event_timestamp_ms = event.segment.event_time.value();
    protocol::Writer out{protocol::encoded_size(0, record) + 3};
    out.unsigned_varint(kEventFrameVersion);
    out.unsigned_varint(static_cast<uint32_t>(event.kind));
    out.unsigned_varint(0);
    protocol::encode(out, 0, record);
    return out.finish().flatten();
}

template <class Record, class Entry>
MetadataEvent event_of(EventKind kind, const Record& record, const Entry& partition) {
    MetadataEvent event;
    event.kind = kind;
    event.partition = {partition.name, partition.id, PartitionIndex{partition.partition}};
    event.segment.broker = BrokerId{record.broker_id};
    event.segment.event_time = WallTime{record.event_timestamp_ms};
    return event;
}

template <class Record>
Result<MetadataEvent> segment_event(EventKind kind, const Record& record) {
    const int8_t state = record.remote_log_segment_state;
    if (state < 0 || state > static_cast<int8_t>(SegmentState::delete_finished))
        return fail(ErrorCode::malformed, fmt::format("unknown remote segment state {}", state));
    MetadataEvent event = event_of(kind, record, record.remote_log_segment_id.topic_id_partition);
    event.segment.id = record.remote_log_segment_id.id;
    event.segment.state = static_cast<SegmentState>(state);
    if (record.custom_metadata) event.segment.custom_metadata = record.custom_metadata->text();
    return event;
}

Result<MetadataEvent> add_event(const AddRecord& record) {
    if (record.start_offset < 0 || record.end_offset < record.start_offset ||
        record.end_offset == std::numeric_limits<int64_t>::max() ||
        record.segment_size_in_bytes < 0 || record.segment_leader_epochs.empty())
        return fail(ErrorCode::malformed,
                    "a remote segment has invalid offsets, an invalid size or no leader epoch");
    TRY(MetadataEvent event, segment_event(EventKind::add_segment, record));
    RemoteSegment& segment = event.segment;
    segment.start = Offset{record.start_offset};
    segment.end = Offset{record.end_offset + 1};
    segment.max_timestamp = WallTime{record.max_timestamp_ms};
    segment.size = static_cast<uint32_t>(record.segment_size_in_bytes);
    segment.is_txn_index_empty = record.txn_index_empty;
    for (const auto& entry : record.segment_leader_epochs)
        segment.epochs.push_back({LeaderEpoch{entry.leader_epoch}, Offset{entry.offset}});
    std::ranges::sort(segment.epochs);
    if (!std::ranges::is_sorted(segment.epochs, {}, &storage::EpochStart::start))
        return fail(ErrorCode::malformed, "the leader epochs of a remote segment are out of order");
    return event;
}

/// Java's Long.hashCode.
uint32_t hash_of_long(const std::byte* bytes) {
    return load_be<uint32_t>(bytes) ^ load_be<uint32_t>(bytes + 4);
}

}  // namespace

Buffer encode_event(const MetadataEvent& event) {
    const RemoteSegment& segment = event.segment;
    if (event.kind == EventKind::update_segment)
        return framed_event(event, segment_record<UpdateRecord>(event));
    if (event.kind == EventKind::delete_partition) {
        DeleteRecord record;
        write_partition(event.partition, record.topic_id_partition);
        record.remote_partition_delete_state = segment.state == SegmentState::delete_finished
                                                   ? kPartitionDeleteFinished
                                                   : kPartitionDeleteStarted;
        return framed_event(event, std::move(record));
    }
    auto record = segment_record<AddRecord>(event);
    record.start_offset = segment.start.value();
    record.end_offset = segment.end.value() - 1;
    record.max_timestamp_ms = segment.max_timestamp.value();
    record.segment_size_in_bytes = static_cast<int32_t>(segment.size);
    record.txn_index_empty = segment.is_txn_index_empty;
    for (const storage::EpochStart& epoch : segment.epochs) {
        auto& entry = record.segment_leader_epochs.emplace_back();
        entry.leader_epoch = epoch.epoch.value();
        entry.offset = epoch.start.value();
    }
    return framed_event(event, std::move(record));
}

Result<MetadataEvent> decode_event(const Buffer& value) {
    protocol::Reader in{value};
    const uint32_t frame = in.unsigned_varint();
    const uint32_t type = in.unsigned_varint();
    const uint32_t version = in.unsigned_varint();
    TRY_STATUS(in.status());
    if (frame != kEventFrameVersion)
        return fail(ErrorCode::malformed, "not a record of remote log metadata");
    if (version != 0 || type > static_cast<uint32_t>(EventKind::delete_partition))
        return fail(ErrorCode::unsupported_version,
                    fmt::format("unknown remote log metadata record of type {}, version {}", type,
                                version));
    const auto kind = static_cast<EventKind>(type);
    if (kind == EventKind::add_segment) {
        AddRecord record;
        TRY_STATUS(protocol::decode(in, 0, record));
        return add_event(record);
    }
    if (kind == EventKind::update_segment) {
        UpdateRecord record;
        TRY_STATUS(protocol::decode(in, 0, record));
        return segment_event(kind, record);
    }
    DeleteRecord record;
    TRY_STATUS(protocol::decode(in, 0, record));
    MetadataEvent event = event_of(kind, record, record.topic_id_partition);
    event.segment.state = record.remote_partition_delete_state == kPartitionDeleteFinished
                              ? SegmentState::delete_finished
                              : SegmentState::delete_started;
    return event;
}

PartitionIndex metadata_partition_of(const Uuid& topic_id, PartitionIndex index, uint32_t count) {
    // Java's Objects.hash(low long, high long, partition).
    const std::byte* id = std::as_bytes(std::span(topic_id.bytes)).data();
    uint32_t hash = 1;
    for (const uint32_t part :
         {hash_of_long(id + 8), hash_of_long(id), static_cast<uint32_t>(index.value())})
        hash = (31 * hash) + part;
    std::array<std::byte, 4> key{};
    store_be(key.data(), hash);
    return PartitionIndex{client::partition_of_key(as_text(key), static_cast<int32_t>(count))};
}

}  // namespace ottla::remote

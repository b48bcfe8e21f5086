// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/heads.h"

#include <utility>

#include "base/crc32c.h"
#include "base/endian.h"
#include "protocol/wire.h"
#include "remote/format/metadata_events.h"
#include "security/crypto.h"

namespace ottla::remote {

namespace {

constexpr protocol::Lengths kHeadLengths = protocol::Lengths::classic;

}  // namespace

Buffer framed_head(const Chain& fields, int16_t format) {
    protocol::Writer out;
    out.int16(format);
    Chain all = out.finish();
    all.append(fields);
    uint32_t crc = 0;
    for (const Buffer& piece : all.pieces()) crc = crc32c(crc, piece.span());
    out.uint32(crc);
    all.append(out.finish());
    return all.flatten();
}

Result<Buffer> head_fields(const Buffer& bytes, int16_t max_format) {
    constexpr size_t kFrameBytes = sizeof(int16_t) + sizeof(uint32_t);
    const size_t end = bytes.size() - sizeof(uint32_t);
    if (bytes.size() < kFrameBytes ||
        load_be<uint32_t>(bytes.data() + end) != crc32c(0, bytes.span().first(end)))
        return fail(ErrorCode::corrupt, "checksum mismatch");
    const auto format = load_be<int16_t>(bytes.data());
    if (format < kHeadFormat || format > max_format)
        return fail(ErrorCode::unsupported_version, "a newer version of Ottla wrote it");
    return bytes.slice(sizeof(int16_t), bytes.size() - kFrameBytes);
}

Result<PartitionBackup> decode_partition_head(const std::string& key, const Buffer& bytes) {
    TRY(Buffer fields, head_fields(bytes));
    protocol::Reader in{std::move(fields)};
    in.lift_array_limits();
    PartitionBackup head;
    const BackupVersion version = version_of(key).value_or(BackupVersion());
    head.generation = version.generation;
    head.leader_epoch = LeaderEpoch{static_cast<int32_t>(version.leader_epoch)};
    head.kind = in.boolean() ? PartitionBackup::Kind::batches : PartitionBackup::Kind::segments;
    head.written = WallTime{in.int64()};
    head.log_start = Offset{in.int64()};
    head.end = Offset{in.int64()};
    head.last_epoch = LeaderEpoch{in.int32()};
    for (size_t left = in.array_size(kHeadLengths); left > 0 && in.ok(); --left)
        head.aborted.emplace_back(in.int64());
    for (size_t left = in.array_size(kHeadLengths); left > 0 && in.ok(); --left) {
        const BackupVersion part{in.uint32(), in.uint32(), static_cast<uint64_t>(in.int64())};
        head.extents.push_back({part_key(key.substr(0, key.rfind('/') + 1), part), 0, in.uint32(),
                                part.serial, head.end});
    }
    if (const Buffer tail = in.bytes(kHeadLengths); !tail.empty())
        head.extents.push_back(
            {key, static_cast<uint32_t>(bytes.size() - sizeof(uint32_t) - tail.size()),
             static_cast<uint32_t>(tail.size()), content_hash(tail), head.end});
    if (!in.finished() || head.log_start < Offset{0} || head.end < head.log_start)
        return fail(ErrorCode::corrupt, "invalid fields");
    return head;
}

Buffer encode_head(const ClusterHead& head) {
    protocol::Writer out;
    out.string(head.cluster_id, kHeadLengths);
    out.int64(head.written.value());
    out.array_size(head.topics.size(), kHeadLengths);
    for (const Uuid& topic : head.topics) out.uuid(topic);
    out.bytes(head.records, kHeadLengths);
    out.bytes(head.secrets, kHeadLengths);
    out.uint32(head.secret_count);
    return framed_head(out.finish());
}

Result<ClusterHead> decode_cluster_head(const Buffer& bytes) {
    TRY(Buffer fields, head_fields(bytes));
    protocol::Reader in{std::move(fields)};
    ClusterHead head;
    head.cluster_id = in.string(kHeadLengths);
    head.written = WallTime{in.int64()};
    for (size_t left = in.array_size(kHeadLengths); left > 0 && in.ok(); --left)
        head.topics.push_back(in.uuid());
    head.records = in.bytes(kHeadLengths);
    head.secrets = in.bytes(kHeadLengths);
    head.secret_count = in.uint32();
    if (!in.finished()) return fail(ErrorCode::corrupt, "invalid fields");
    return head;
}

uint64_t content_hash(const Buffer& bytes) {
    return load_be<uint64_t>(
        as_bytes(security::digest(security::Hash::sha256, bytes.text())).data());
}

Buffer encode_segment_list(const std::vector<RemoteSegment>& segments) {
    protocol::Writer out;
    MetadataEvent event;
    for (const RemoteSegment& segment : segments) {
        event.segment = segment;
        out.bytes(encode_event(event), kHeadLengths);
    }
    return out.finish().flatten();
}

Status decode_segment_list(const Buffer& bytes, std::vector<RemoteSegment>& into) {
    for (protocol::Reader in{bytes}; in.remaining() > 0;) {
        auto event = decode_event(in.bytes(kHeadLengths));
        if (!event || event->kind != MetadataEvent::Kind::add_segment)
            return fail(ErrorCode::corrupt, "invalid list of segments");
        event->segment.topic = std::move(event->partition.topic);
        into.push_back(std::move(event->segment));
    }
    return {};
}

}  // namespace ottla::remote

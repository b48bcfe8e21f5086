// SPDX-License-Identifier: Apache-2.0
#include "remote/format/segment_objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/base64.h"
#include "base/crc32c.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "base/uuid.h"
#include "protocol/wire.h"
#include "records/codec.h"

namespace ottla::remote {

namespace {

constexpr uint32_t kCustomPrefixTag = 1;
constexpr uint32_t kCustomKeyTag = 2;
/// A compressed chunk is read and decompressed whole.
constexpr uint32_t kMaxCompressedChunkBytes = 128U << 20U;

struct IndexField {
    std::string_view name;
    Buffer IndexFiles::* file;
    IndexPart Manifest::* part;
};
constexpr IndexField kIndexFields[] = {
    {"offset", &IndexFiles::offsets, &Manifest::offsets},
    {"timestamp", &IndexFiles::times, &Manifest::times},
    {"producerSnapshot", &IndexFiles::producer_snapshot, &Manifest::producer_snapshot},
    {"leaderEpoch", &IndexFiles::leader_epochs, &Manifest::leader_epochs},
    {"transaction", &IndexFiles::transactions, &Manifest::transactions},
};

struct KeyStem {
    std::string recorded_prefix;
    std::string key;
};

SegmentKeys with_suffixes(const std::string& stem) {
    return {stem + ".log", stem + ".indexes", stem + ".rsm-manifest"};
}

/// The plugin can record the prefix and the key that it used, as tagged fields.
KeyStem stem_of(const RemotePartition& partition, const RemoteSegment& segment) {
    const std::string computed =
        fmt::format("{}-{}/{}/{:020}-{}", segment.topic.empty() ? partition.topic : segment.topic,
                    to_string(partition.topic_id), partition.index.value(), segment.start.value(),
                    to_string(segment.id));
    if (segment.custom_metadata.empty()) return {"", computed};
    protocol::Reader in{as_bytes(segment.custom_metadata)};
    std::string prefix;
    std::string key = computed;
    for (size_t tags = in.tag_count(); tags > 0 && in.ok(); --tags) {
        const uint32_t tag = in.unsigned_varint();
        const uint32_t size = in.unsigned_varint();
        if (tag == kCustomPrefixTag) {
            prefix = fmt::format("/{}", in.string(protocol::Lengths::compact));
        } else if (tag == kCustomKeyTag) {
            key = in.string(protocol::Lengths::compact);
        } else {
            in.skip(size);
        }
    }
    // A record must not be able to name, and later delete, an unrelated object.
    const bool is_valid = in.finished() && key.ends_with(to_string(segment.id)) &&
                          !key.starts_with('/') && !key.contains("../");
    return is_valid ? KeyStem{prefix, key} : KeyStem{"", computed};
}

std::unexpected<Error> invalid_manifest(std::string_view field) {
    return fail(ErrorCode::corrupt, fmt::format("the segment's manifest has no valid {}", field));
}

Result<uint32_t> manifest_size(const Json* object, std::string_view key) {
    const auto value = object == nullptr ? std::nullopt : object->integer(key);
    if (!value || *value < 0 || *value > INT32_MAX) return invalid_manifest(key);
    return static_cast<uint32_t>(*value);
}

/// Base64 of zstd of the following. With one chunk, it has only the count and the last size.
///
///   int32 count | int32 base | int8 width | (count - 1) x (size - base), `width` bytes each | int32 last size
Result<std::vector<uint32_t>> parse_chunk_ends(const std::string& text, uint32_t count) {
    GrowingBuffer plain;
    const std::string packed = from_any_base64(text).value_or("");
    const Status unpacked =
        Codecs().decompress(Codec::zstd, as_bytes(packed), kMaxManifestBytes, plain);
    protocol::Reader in{plain.span()};
    if (!unpacked || count == 0 || in.uint32() != count)
        return invalid_manifest("transformedChunks");
    const uint64_t base = count > 1 ? in.uint32() : 0;
    const int width = count > 1 ? static_cast<uint8_t>(in.int8()) : 1;
    if (width < 1 || width > 4) return invalid_manifest("transformedChunks");
    std::vector<uint32_t> ends;
    for (uint64_t end = 0; ends.size() < count && in.ok();) {
        const bool is_last = ends.size() + 1 == count;
        uint64_t size = 0;
        for (int i = 0; i < (is_last ? 4 : width); ++i)
            size = (size << 8U) | static_cast<uint8_t>(in.int8());
        if (!is_last) size += base;
        end += size;
        if (size == 0 || size > 2 * kMaxCompressedChunkBytes || end > INT32_MAX)
            in.fail("invalid size");
        ends.push_back(static_cast<uint32_t>(end));
    }
    if (!in.finished()) return invalid_manifest("transformedChunks");
    return ends;
}

Status parse_chunk_index(const Json* index, bool is_compressed, Manifest& manifest) {
    TRY(manifest.log_size, manifest_size(index, "originalFileSize"));
    TRY(manifest.chunk_size, manifest_size(index, "originalChunkSize"));
    if (manifest.chunk_size == 0 || index->text("type") != (is_compressed ? "variable" : "fixed"))
        return invalid_manifest("chunkIndex");
    if (!is_compressed) return {};
    if (std::min(manifest.chunk_size, manifest.log_size) > kMaxCompressedChunkBytes)
        return fail(ErrorCode::unsupported_version,
                    "the segment is compressed in chunks of more than 128 MiB");
    const uint32_t count = (manifest.log_size + manifest.chunk_size - 1) / manifest.chunk_size;
    TRY(manifest.compressed_chunk_ends,
        parse_chunk_ends(index->text("transformedChunks").value_or(""), count));
    return {};
}

void write_segment_metadata(JsonWriter& out,
                            const RemotePartition& partition,
                            const RemoteSegment& segment) {
    out.key("remoteLogSegmentMetadata").open('{').key("remoteLogSegmentId").open('{');
    out.key("topicIdPartition").open('{').key("topicId").text(to_string(partition.topic_id));
    out.key("topicPartition").open('{').key("topic").text(partition.topic);
    out.key("partition").number(partition.index.value()).close('}').close('}');
    out.key("id").text(to_string(segment.id)).close('}');
    out.key("startOffset").number(segment.start.value());
    out.key("endOffset").number(segment.end.value() - 1);
    out.key("maxTimestampMs").number(segment.max_timestamp.value());
    out.key("brokerId").number(segment.broker.value());
    out.key("eventTimestampMs").number(segment.event_time.value());
    out.key("segmentLeaderEpochs").open('{');
    for (const storage::EpochStart& epoch : segment.epochs)
        out.key(std::to_string(epoch.epoch.value())).number(epoch.start.value());
    out.close('}').key("txnIdxEmpty").flag(segment.is_txn_index_empty).close('}');
}

}  // namespace

SegmentKeys keys_of(const RemotePartition& partition, const RemoteSegment& segment) {
    return with_suffixes(stem_of(partition, segment).key);
}

std::optional<SegmentKeys> recorded_keys_of(const RemotePartition& partition,
                                            const RemoteSegment& segment) {
    const KeyStem stem = stem_of(partition, segment);
    if (stem.recorded_prefix.empty()) return std::nullopt;
    return with_suffixes(stem.recorded_prefix + stem.key);
}

std::optional<SegmentName> parse_segment_key(std::string_view key) {
    constexpr size_t kUuidLength = 22;
    constexpr size_t kOffsetDigits = 20;
    const size_t first = key.find('/');
    const size_t last = key.rfind('/');
    if (first == last || first <= kUuidLength || key.size() - last < kOffsetDigits + kUuidLength)
        return std::nullopt;
    const RemotePartition partition{
        std::string(key.substr(0, first - kUuidLength - 1)),
        parse_uuid(key.substr(first - kUuidLength, kUuidLength)).value_or(Uuid()),
        PartitionIndex{whole_number<int32_t>(key.substr(first + 1, last - first - 1)).value_or(0)}};
    RemoteSegment segment;
    segment.start = Offset{whole_number<int64_t>(key.substr(last + 1, kOffsetDigits)).value_or(0)};
    segment.id = parse_uuid(key.substr(last + kOffsetDigits + 2, kUuidLength)).value_or(Uuid());
    const SegmentKeys keys = keys_of(partition, segment);
    if (key != keys.log && key != keys.indexes && key != keys.manifest) return std::nullopt;
    if (partition.index.value() < 0 || segment.start < Offset{0}) return std::nullopt;
    return SegmentName{partition, segment.start, segment.id};
}

Result<Manifest> parse_manifest(std::string_view json) {
    if (json.size() > kMaxManifestBytes) return invalid_manifest("size");
    const auto root = Json::parse(json);
    if (!root) return invalid_manifest("JSON");
    if (!root->text("version")) return invalid_manifest("version");
    if (root->text("version") != "1")
        return fail(ErrorCode::unsupported_version,
                    "the segment's manifest has an unknown version");
    if (const Json* encryption = root->find("encryption");
        encryption != nullptr && encryption->kind() != Json::Kind::null)
        return fail(ErrorCode::unsupported_version,
                    "the segment was written with rsm.config.encryption.enabled=true, which is not "
                    "supported");
    const Json* const compression = root->find("compression");
    if (compression == nullptr) return invalid_manifest("compression");
    Manifest manifest;
    TRY_STATUS(parse_chunk_index(root->find("chunkIndex"), compression->is_true(), manifest));
    const Json* const indexes = root->find("segmentIndexes");
    if (indexes == nullptr) return invalid_manifest("segmentIndexes");
    uint64_t total = 0;
    for (const IndexField& field : kIndexFields) {
        const Json* const entry = indexes->find(field.name);
        if (field.part == &Manifest::transactions && entry != nullptr &&
            entry->kind() == Json::Kind::null)
            continue;
        IndexPart& part = manifest.*field.part;
        TRY(part.position, manifest_size(entry, "position"));
        TRY(part.size, manifest_size(entry, "size"));
        // A manifest has no checksum, but its parts lie end to end.
        if (part.position != total) return invalid_manifest("segmentIndexes");
        total += part.size;
    }
    return manifest;
}

Result<RemoteSegment> segment_of_manifest(const SegmentName& name, std::string_view json) {
    TRY(const Manifest manifest, parse_manifest(json));
    const auto root = Json::parse(json);
    const Json* const fields = root->find("remoteLogSegmentMetadata");
    const int64_t last = fields == nullptr ? -1 : fields->integer("endOffset").value_or(-1);
    if (last < name.start.value() || last == INT64_MAX) return invalid_manifest("endOffset");
    RemoteSegment segment;
    segment.id = name.id;
    segment.topic = name.partition.topic;
    segment.start = name.start;
    segment.end = Offset{last + 1};
    segment.max_timestamp = WallTime{fields->integer("maxTimestampMs").value_or(-1)};
    segment.event_time = WallTime{fields->integer("eventTimestampMs").value_or(-1)};
    segment.size = manifest.log_size;
    segment.state = SegmentState::copy_finished;
    segment.is_txn_index_empty = manifest.transactions.size == 0;
    return segment;
}

Buffer with_previous_segment(const Buffer& manifest, const Uuid& previous) {
    // The plugin skips this last object, but refuses unknown fields outside it.
    CHECK(manifest.text().ends_with("}}"), "a manifest ends with remoteLogSegmentMetadata");
    return Buffer::copy_of(fmt::format(R"({},"ottlaPreviousId":"{}"}}}})",
                                       manifest.text().substr(0, manifest.size() - 2),
                                       to_string(previous)));
}

std::optional<Uuid> previous_segment_of(std::string_view json) {
    const auto root = Json::parse(json);
    const Json* const fields = root ? root->find("remoteLogSegmentMetadata") : nullptr;
    return parse_uuid(fields == nullptr ? "" : fields->text("ottlaPreviousId").value_or(""));
}

Buffer encode_aborted_producers(const std::vector<ProducerId>& producers) {
    protocol::Writer out;
    out.array_size(producers.size(), protocol::Lengths::classic);
    for (const ProducerId producer : producers) out.int64(producer.value());
    Chain all = out.finish();
    out.uint32(crc32c(0, all.flatten().span()));
    all.append(out.finish());
    return all.flatten();
}

std::optional<std::vector<ProducerId>> decode_aborted_producers(const Buffer& bytes) {
    protocol::Reader in{bytes};
    std::vector<ProducerId> producers;
    for (size_t left = in.array_size(protocol::Lengths::classic); left > 0 && in.ok(); --left)
        producers.emplace_back(in.int64());
    if (encode_aborted_producers(producers) != bytes) return std::nullopt;
    return producers;
}

SegmentObjects encode_objects(const RemotePartition& partition,
                              const RemoteSegment& segment,
                              const IndexFiles& files,
                              uint32_t chunk_size) {
    const uint32_t last_chunk = segment.size == 0 ? 0 : ((segment.size - 1) % chunk_size) + 1;
    JsonWriter out;
    out.open('{').key("version").text("1").key("chunkIndex").open('{').key("type").text("fixed");
    out.key("originalChunkSize").number(chunk_size).key("originalFileSize").number(segment.size);
    out.key("transformedChunkSize").number(chunk_size);
    out.key("finalTransformedChunkSize").number(last_chunk).close('}');
    out.key("segmentIndexes").open('{');
    Chain indexes;
    for (const IndexField& field : kIndexFields) {
        const Buffer& file = files.*field.file;
        out.key(field.name);
        if (field.part == &Manifest::transactions && file.empty()) {
            out.null();
        } else {
            out.open('{').key("position").number(indexes.size());
            out.key("size").number(file.size()).close('}');
        }
        indexes.append(file);
    }
    out.close('}').key("compression").flag(false);
    write_segment_metadata(out, partition, segment);
    return {indexes.flatten(), Buffer::copy_of(out.close('}').written())};
}

}  // namespace ottla::remote

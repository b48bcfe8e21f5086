// SPDX-License-Identifier: Apache-2.0
#include "client/record_decoder.h"

#include <fmt/format.h>

#include <utility>

namespace ottla::client {

namespace {

constexpr size_t kMaxIntegerMisses = 10;
constexpr size_t kMaxLoadedSchemas = 500;
constexpr size_t kMaxLoadedBytes = size_t{32} << 20;

bool may_be_integer(const RecordPart& part) {
    return !part.framed.header && part.framed.bytes.size() == sizeof(int64_t);
}

}  // namespace

std::optional<RecordDecoder::Key> RecordDecoder::key_of(const RecordPart& part) {
    const std::optional<schemas::SchemaTag> tag = part.framed.tag();
    // Serializers put a guid only into a header.
    if (!tag || (tag->guid.empty() ? tag->id <= 0 : !part.framed.header)) return std::nullopt;
    return Key(part.topic, part.is_key, tag->id, tag->guid);
}

bool RecordDecoder::needs_load(const RecordPart& part) const {
    if (!available_ ||
        (may_be_integer(part) && integer_misses_[part.is_key ? 1 : 0] >= kMaxIntegerMisses))
        return false;
    const std::optional<Key> key = key_of(part);
    return key && !schemas_.contains(*key);
}

Task<Status> RecordDecoder::load(RecordPart part) {
    const schemas::SchemaTag tag = *part.framed.tag();
    auto lookup = tag.guid.empty()
                      ? registry_.get_by_id(
                            tag.id, fmt::format("{}-{}", part.topic, part.is_key ? "key" : "value"))
                      : registry_.get_by_guid(schemas::guid_text(tag.guid));
    Result<SchemaEntry> entry = co_await std::move(lookup);
    Loaded& loaded = schemas_[*key_of(part)];
    if (entry) {
        loaded.schema = co_await registry_.parse(*entry);
        loaded.entry = *std::move(entry);
    } else {
        loaded.schema = std::unexpected(entry.error());
        if (may_be_integer(part)) ++integer_misses_[part.is_key ? 1 : 0];
    }
    if (!loaded.schema && loaded.schema.error().code == ErrorCode::network_exception)
        available_ = std::unexpected(loaded.schema.error());
    co_return available_;
}

std::optional<DecodedPart> RecordDecoder::decode(const RecordPart& part) const {
    const std::optional<Key> key = key_of(part);
    if (!key) return std::nullopt;
    const auto found = schemas_.find(*key);
    if (found == schemas_.end() && available_) return std::nullopt;
    DecodedPart decoded;
    if (found == schemas_.end() || !found->second.schema) {
        decoded.json = std::unexpected(found == schemas_.end() ? available_.error()
                                                               : found->second.schema.error());
    } else {
        decoded = {schemas::decode_framed(**found->second.schema, part.framed, unions_),
                   &found->second.entry};
    }
    if (!decoded.json && may_be_integer(part)) return std::nullopt;
    return decoded;
}

bool RecordDecoder::is_full() const {
    return schemas_.size() >= kMaxLoadedSchemas || registry_.parsed_bytes() >= kMaxLoadedBytes;
}

void RecordDecoder::clear() {
    schemas_.clear();
    registry_.forget();
}

}  // namespace ottla::client

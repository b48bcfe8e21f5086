// SPDX-License-Identifier: Apache-2.0
#include "client/record_decoder.h"
#include "base/uri.h"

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

std::string subject_of(const RecordPart& part) {
    return fmt::format("{}-{}", part.topic, part.is_key ? "key" : "value");
}

/// By one of the three name strategies, in any context. A record name alone says nothing about the topic, which is too
/// little for keys, where integers are common.
bool is_subject_for(const RecordPart& part,
                    std::string_view subject,
                    const schemas::Schema& schema) {
    if (subject.starts_with(":.")) subject.remove_prefix(subject.find(':', 1) + 1);
    if (subject == subject_of(part)) return true;
    if (subject.starts_with(fmt::format("{}-", part.topic))) {
        subject.remove_prefix(part.topic.size() + 1);
    } else if (part.is_key) {
        return false;
    }
    return subject == schema.record_name({}) || schema.find_message(subject);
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
    if (!key) return false;
    const auto found = schemas_.find(*key);
    return found == schemas_.end() || (!found->second.belongs_to_topic && !may_be_integer(part));
}

Task<Result<bool>> RecordDecoder::is_registered_for(RecordPart part, const Loaded& loaded) {
    const SchemaEntry& entry = loaded.entry;
    if (is_subject_for(part, entry.subject, **loaded.schema)) co_return true;
    CO_TRY(const Json subjects,
           co_await registry_.call(
               "GET", fmt::format("/schemas/ids/{}/subjects?deleted=true&subject={}", entry.id,
                                  uri_encoded(entry.subject))));
    for (const Json& subject : subjects.items()) {
        if (is_subject_for(part, subject.value(), **loaded.schema)) co_return true;
    }
    // The topic's subject may be an alias.
    CO_TRY(const SchemaEntry own,
           co_await registry_.get(subject_of(part), std::to_string(entry.version), true));
    co_return own.id == entry.id;
}

Task<Status> RecordDecoder::load(RecordPart part) {
    if (const auto known = schemas_.find(*key_of(part)); known != schemas_.end()) {
        if (!may_be_integer(part)) known->second.belongs_to_topic = true;
        co_return available_;
    }
    const schemas::SchemaTag tag = *part.framed.tag();
    auto lookup = tag.guid.empty() ? registry_.get_by_id(tag.id, subject_of(part))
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
    loaded.belongs_to_topic = !may_be_integer(part);
    if (loaded.schema && !loaded.belongs_to_topic) {
        const Result<bool> is_registered = co_await is_registered_for(part, loaded);
        loaded.belongs_to_topic = is_registered.value_or(false);
        if (!is_registered && is_registered.error().code == ErrorCode::network_exception)
            available_ = std::unexpected(is_registered.error());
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
    if (may_be_integer(part) && (!decoded.json || !found->second.belongs_to_topic))
        return std::nullopt;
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

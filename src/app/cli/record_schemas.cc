// SPDX-License-Identifier: Apache-2.0
#include "app/cli/record_schemas.h"

#include <fmt/format.h>

#include <utility>

#include "app/cli/registry_connection.h"
#include "base/java_text.h"

namespace ottla::app {

namespace {

client::RecordPart part_of(std::string_view topic,
                           const client::ConsumedRecord& record,
                           bool is_key) {
    client::RecordPart part{topic, is_key};
    const std::optional<std::string>& bytes = is_key ? record.key : record.value;
    if (!bytes) return part;
    part.framed.bytes = *bytes;
    for (const client::Header& header : record.headers) {
        if (header.key == part.header_name()) part.framed.header = header.value;
    }
    return part;
}

}  // namespace

Status RecordEncoding::Side::take_options(Arguments& arguments, std::string_view flag) {
    TRY(subject, arguments.option(fmt::format("--{}-subject", name)));
    TRY(version, arguments.number(fmt::format("--{}-version", name), 1, INT32_MAX));
    TRY(id, arguments.number(fmt::format("--{}-schema-id", name), 1, INT32_MAX));
    TRY(message, arguments.option(fmt::format("--{}-message", name)));
    if (id && version)
        return usage_error(fmt::format("give only one of --{0}-version and --{0}-schema-id", name));
    is_enabled = arguments.flag(flag) || subject || version || id || message;
    return {};
}

Task<Status> RecordEncoding::Side::load(client::SchemaClient& registry, std::string topic) {
    if (!is_enabled) co_return Status();
    const std::string from = subject.value_or(fmt::format("{}-{}", topic, name));
    auto lookup = id ? registry.get_by_id(static_cast<int32_t>(*id), from)
                     : registry.get(from, version ? std::to_string(*version) : "latest");
    CO_TRY(const client::SchemaEntry entry, co_await std::move(lookup));
    CO_TRY(schema, co_await registry.parse(entry));
    id = entry.id;
    const auto found = message ? schema->find_message(*message) : schemas::MessagePath();
    if (!found)
        co_return fail(ErrorCode::invalid_request,
                       fmt::format("schema {} has no Protobuf message {}", *id, *message));
    path = *found;
    co_return Status();
}

Status RecordEncoding::take_options(Arguments& arguments) {
    TRY(urls_, arguments.option(kRegistryOption));
    TRY_STATUS(key_.take_options(arguments, "--encode-key"));
    TRY_STATUS(value_.take_options(arguments, "--encode"));
    if (arguments.flag("--avro-json")) unions_ = schemas::Unions::wrapped;
    if ((urls_ || unions_ == schemas::Unions::wrapped) && !key_.is_enabled && !value_.is_enabled)
        return usage_error("--schema-registry and --avro-json require --encode or --encode-key");
    return {};
}

Task<Status> RecordEncoding::load(Session session, std::string topic) {
    if (!key_.is_enabled && !value_.is_enabled) co_return Status();
    CO_TRY(const auto registry, co_await connect_registry(session, urls_));
    CO_TRY_STATUS(co_await key_.load(*registry, topic));
    co_return co_await value_.load(*registry, topic);
}

Status RecordEncoding::encode(InputRecord& record) const {
    for (const Side* side : {&key_, &value_}) {
        std::optional<std::string>& bytes = side == &key_ ? record.key : record.value;
        if (!side->is_enabled || !bytes) continue;
        auto encoded = schemas::encode_framed(*side->schema, static_cast<int32_t>(*side->id),
                                              without_byte_order_mark(*bytes), side->path, unions_);
        if (!encoded)
            return fail(ErrorCode::invalid_record,
                        fmt::format("the {} does not fit schema {}: {}", side->name, *side->id,
                                    encoded.error().detail));
        bytes = *std::move(encoded);
        // A header from a dump would make readers take the id for a part of the payload.
        const std::string_view stale =
            side == &key_ ? schemas::kKeySchemaHeader : schemas::kValueSchemaHeader;
        std::erase_if(record.headers,
                      [&](const client::Header& header) { return header.key == stale; });
    }
    return {};
}

Status RecordDecoding::take_options(Arguments& arguments) {
    TRY(urls_, arguments.option(kRegistryOption));
    is_enabled_ = arguments.flag("--decode");
    if (arguments.flag("--avro-json")) unions_ = schemas::Unions::wrapped;
    if (!is_enabled_ && (urls_ || unions_ == schemas::Unions::wrapped))
        return usage_error("--schema-registry and --avro-json require --decode");
    return {};
}

Task<Status> RecordDecoding::open(Session session) {
    if (!is_enabled_) co_return Status();
    CO_TRY(registry_, co_await connect_registry(session, urls_));
    decoder_.emplace(*registry_, unions_);
    co_return Status();
}

Task<Status> RecordDecoding::load(std::string topic,
                                  std::span<const client::ConsumedRecord> records) {
    if (!decoder_) co_return Status();
    if (decoder_->is_full()) decoder_->clear();
    for (size_t i = 0; i < 2 * records.size(); ++i) {
        const client::RecordPart part = part_of(topic, records[i / 2], i % 2 == 0);
        if (decoder_->needs_load(part)) CO_TRY_STATUS(co_await decoder_->load(part));
    }
    co_return Status();
}

std::optional<std::string> RecordDecoding::decode(const std::string& topic,
                                                  const client::ConsumedRecord& record,
                                                  bool is_key) {
    auto decoded = decoder_ ? decoder_->decode(part_of(topic, record, is_key)) : std::nullopt;
    if (!decoded) return std::nullopt;
    if (decoded->json) return *std::move(decoded->json);
    ++failures_;
    notices_.add(fmt::format("offset {} of {}-{}", record.offset.value(), topic, record.partition),
                 fmt::format("cannot decode the {}: {}", is_key ? "key" : "value",
                             decoded->json.error().detail));
    return std::nullopt;
}

Status RecordDecoding::close() {
    decoder_.reset();
    registry_.reset();
    notices_.flush();
    if (failures_ == 0) return {};
    return fail(
        ErrorCode::invalid_record,
        fmt::format("{} key(s) or value(s) could not be decoded, and were printed as they are",
                    failures_));
}

}  // namespace ottla::app

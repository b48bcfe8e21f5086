// SPDX-License-Identifier: Apache-2.0
#include "features/registry/state/content.h"

#include <fmt/format.h>

#include <cstring>
#include <utility>

#include "base/numbers.h"
#include "base/printable.h"
#include "schemas/wire.h"
#include "security/crypto.h"
#include "security/md5.h"

namespace ottla::registry {

namespace {

/// Null if it is absent.
ApiResult<const Json*> member_of_kind(const Json& object, std::string_view name, Json::Kind kind) {
    const Json* const member = web::member_of(object, name);
    if (member == nullptr || member->kind() == kind) return member;
    return api_error(400, fmt::format("'{}' must be {}", name,
                                      kind == Json::Kind::list ? "an array" : "an object"));
}

ApiResult<std::string> scalar_text(const Json& value) {
    if (value.kind() == Json::Kind::list || value.kind() == Json::Kind::object)
        return api_error(400, "The values in 'metadata' must be strings");
    return value.kind() == Json::Kind::text ? value.value() : web::json_text(value);
}

ApiResult<std::set<std::string>> read_names(const Json& list) {
    if (list.kind() != Json::Kind::list)
        return api_error(400, "Tags and 'sensitive' must be arrays");
    std::set<std::string> names;
    for (const Json& item : list.items()) {
        TRY(std::string name, scalar_text(item));
        names.insert(std::move(name));
    }
    return names;
}

ApiResult<SchemaReference> read_reference(const Json& json) {
    TRY(const auto name, web::text_in(json, "name"));
    TRY(const auto subject, web::text_in(json, "subject"));
    TRY(const auto version, web::integer_in(json, "version"));
    if (!name || !subject || !version)
        return api_error(kInvalidSchema,
                         "Invalid reference: it needs a name, a subject and a version");
    return SchemaReference{*subject, *version, *name};
}

void append_hashed(std::string& bytes, const SchemaMetadata& metadata) {
    for (const auto& [path, names] : metadata.tags) {
        bytes += path;
        for (const std::string& name : names) bytes += name;
    }
    for (const auto& [name, value] : metadata.properties) bytes.append(name).append(value);
    for (const std::string& name : metadata.sensitive) bytes += name;
}

}  // namespace

ApiResult<SchemaMetadata> SchemaMetadata::read(const Json& json) {
    SchemaMetadata metadata;
    TRY(const Json* object, member_of_kind(json, "tags", Json::Kind::object));
    for (size_t i = 0; object != nullptr && i < object->keys().size(); ++i) {
        TRY(metadata.tags[object->keys()[i]], read_names(object->items()[i]));
    }
    TRY(object, member_of_kind(json, "properties", Json::Kind::object));
    for (size_t i = 0; object != nullptr && i < object->keys().size(); ++i) {
        TRY(metadata.properties[object->keys()[i]], scalar_text(object->items()[i]));
    }
    if (const Json* const list = web::member_of(json, "sensitive")) {
        TRY(metadata.sensitive, read_names(*list));
    }
    return metadata;
}

SchemaMetadata SchemaMetadata::of(std::string_view json) {
    if (json.empty()) return {};
    return read(web::parse_body(json).value_or(Json())).value_or(SchemaMetadata());
}

void SchemaMetadata::merge(const SchemaMetadata& other) {
    for (const auto& [path, names] : other.tags) tags[path] = names;
    for (const auto& [name, value] : other.properties) properties[name] = value;
    sensitive.insert(other.sensitive.begin(), other.sensitive.end());
}

std::string SchemaMetadata::to_json() const {
    JsonWriter out;
    out.open('{');
    if (!tags.empty()) {
        out.key("tags").open('{');
        for (const auto& [path, names] : tags) out.key(path).list(names);
        out.close('}');
    }
    if (!properties.empty()) {
        out.key("properties").open('{');
        for (const auto& [name, value] : properties) out.key(name).text(value);
        out.close('}');
    }
    if (!sensitive.empty()) out.key("sensitive").list(sensitive);
    return out.close('}').take();
}

ApiResult<Content> Content::read(const Json& object) {
    Content content;
    TRY(const auto type, web::text_in(object, "schemaType"));
    const auto format = schemas::parse_format(type.value_or("AVRO"));
    if (!format) return api_error(kInvalidSchema, "Invalid schema type " + printable(*type));
    content.format = *format;
    TRY(auto text, web::text_in(object, "schema"));
    content.text = std::move(text).value_or("");
    TRY(const Json* member, member_of_kind(object, "references", Json::Kind::list));
    for (size_t i = 0; member != nullptr && i < member->items().size(); ++i) {
        TRY(content.references.emplace_back(), read_reference(member->items()[i]));
    }
    TRY(member, member_of_kind(object, "metadata", Json::Kind::object));
    if (member != nullptr) {
        TRY(const SchemaMetadata given, SchemaMetadata::read(*member));
        content.metadata = given.to_json();
    }
    TRY(member, member_of_kind(object, "ruleSet", Json::Kind::object));
    if (member != nullptr) content.rule_set = web::json_text(*member);
    return content;
}

void Content::write(JsonWriter& out, std::string_view shown) const {
    out.key("schemaType").text(schemas::format_name(format));
    if (!references.empty()) {
        out.key("references").open('[');
        for (const SchemaReference& reference : references) {
            out.open('{').key("name").text(reference.name).key("subject").text(reference.subject);
            out.key("version").number(reference.version).close('}');
        }
        out.close(']');
    }
    if (!metadata.empty()) out.key("metadata").raw(metadata);
    if (!rule_set.empty()) out.key("ruleSet").raw(rule_set);
    out.key("schema").text(shown);
}

Guid Content::guid() const {
    std::string rest;
    for (const SchemaReference& reference : references) {
        rest.append(reference.name).append(reference.subject);
        for (int shift = 24; shift >= 0; shift -= 8)
            rest += static_cast<char>(reference.version >> shift);
    }
    if (!metadata.empty()) append_hashed(rest.append("\1"), SchemaMetadata::of(metadata));
    if (!rule_set.empty()) rest.append("\1").append(rule_set);
    security::Md5 md5;
    md5.update(text);
    md5.update(rest);
    std::string digest = md5.finish();
    if (digest.empty()) digest = security::digest(security::Hash::sha256, text + rest);
    Guid result{};
    std::memcpy(result.data(), digest.data(), result.size());
    return result;
}

std::optional<std::string> Content::property(const std::string& name) const {
    const SchemaMetadata parsed = SchemaMetadata::of(metadata);
    const auto found = parsed.properties.find(name);
    return found == parsed.properties.end() ? std::nullopt : std::optional(found->second);
}

size_t Content::memory_size() const {
    size_t bytes = sizeof(Content) + text.size() + metadata.size() + rule_set.size();
    for (const SchemaReference& reference : references)
        bytes += sizeof(reference) + reference.name.size() + reference.subject.size();
    return bytes;
}

std::string format_guid(const Guid& guid) {
    return schemas::guid_text({reinterpret_cast<const char*>(guid.data()), guid.size()});
}

std::optional<Guid> parse_guid(std::string text) {
    std::erase(text, '-');
    Guid guid{};
    if (text.size() != 2 * guid.size()) return std::nullopt;
    for (size_t i = 0; i < guid.size(); ++i) {
        const auto byte = whole_number<unsigned char>(std::string_view(text).substr(2 * i, 2), 16);
        if (!byte) return std::nullopt;
        guid[i] = *byte;
    }
    return guid;
}

}  // namespace ottla::registry

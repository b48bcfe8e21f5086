// SPDX-License-Identifier: Apache-2.0
#include "client/schema_client.h"

#include <fmt/format.h>

#include <optional>
#include <span>

#include "base/json_document.h"
#include "base/json_writer.h"
#include "base/printable.h"
#include "base/uri.h"
#include "ottla/workers.h"
#include "schemas/difference.h"

namespace ottla::client {

namespace {

constexpr size_t kMaxInlineResponseBytes = 16UZ * 1024;

std::string request_body(const SchemaEntry& entry) {
    JsonWriter out;
    out.open('{')
        .key("schemaType")
        .text(schemas::format_name(entry.format))
        .key("schema")
        .text(entry.text);
    return out.key("references").raw(entry.references_json()).close('}').take();
}

std::span<const Json> items_of(const Json& object, std::string_view key) {
    const Json* const list = object.find(key);
    return list == nullptr ? std::span<const Json>() : list->items();
}

ErrorCode error_of_status(int status) {
    if (status == 404) return ErrorCode::not_found;
    if (status == 401 || status == 403) return ErrorCode::policy_violation;
    return status / 100 == 4 && status != 408 && status != 429 ? ErrorCode::invalid_request
                                                               : ErrorCode::network_exception;
}

/// A reference without a context is in that of the schema that has it.
std::string in_context_of(const std::string& referrer, const std::string& subject) {
    if (!referrer.starts_with(":.") || subject.starts_with(":.")) return subject;
    return referrer.substr(0, referrer.find(':', 1) + 1) + subject;
}

}  // namespace

std::string subject_path(std::string_view subject) { return "/subjects/" + uri_encoded(subject); }

void add_reference_changes(const SchemaEntry& before,
                           const SchemaEntry& after,
                           std::vector<std::string>& lines) {
    if (before.references_json() == after.references_json()) return;
    for (const SchemaEntry* entry : {&before, &after}) {
        for (const auto& [name, subject, version] : entry->references) {
            lines.push_back(
                printable(fmt::format("{}reference {}={}@{}", entry == &before ? '-' : '+', name,
                                      subject, version < 0 ? "latest" : std::to_string(version))));
        }
    }
}

std::string SchemaEntry::references_json() const {
    JsonWriter out;
    out.open('[');
    for (const SchemaReference& reference : references) {
        out.open('{').key("name").text(reference.name).key("subject").text(reference.subject);
        out.key("version").number(reference.version).close('}');
    }
    return out.close(']').take();
}

Task<Result<Json>> SchemaClient::call(std::string method, std::string target, std::string body) {
    CO_TRY(const Response response,
           co_await send(std::move(method), std::move(target), std::move(body)));
    auto work = [&] { return parse_json_document(response.body); };
    Result<Json> json =
        co_await run_on_worker(runtime_, work, response.body.size() > kMaxInlineResponseBytes);
    if (json && response.status == 200) co_return json;
    // A missing subject or schema has a code of five digits. A plain 404 is an unknown route.
    const bool is_of_registry =
        json && (response.status != 404 || json->integer("error_code") > 40400);
    if (const auto message = is_of_registry ? json->text("message") : std::nullopt) {
        co_return fail(error_of_status(response.status),
                       "schema registry: " + printable(*message, 2000));
    }
    co_return fail(ErrorCode::network_exception,
                   fmt::format("the response is not that of a schema registry: HTTP status {}, {}",
                               response.status, in_quotes(response.body)));
}

Task<Result<SchemaEntry>> SchemaClient::call_for_entry(std::string target, std::string body) {
    const char* const method = body.empty() ? "GET" : "POST";
    CO_TRY(const Json json, co_await call(method, std::move(target), std::move(body)));
    const auto format = schemas::parse_format(json.text("schemaType").value_or("AVRO"));
    if (!format || json.find("schema") == nullptr)
        co_return fail(ErrorCode::invalid_request,
                       "the registry's response has no schema of a known type");
    SchemaEntry entry{json.text("subject").value_or(""), json.integer("version").value_or(0),
                      json.integer("id").value_or(-1), *format, json.find("schema")->value()};
    for (const Json& item : items_of(json, "references")) {
        entry.references.push_back({item.text("name").value_or(""),
                                    item.text("subject").value_or(""),
                                    item.integer("version").value_or(-1)});
    }
    co_return entry;
}

Task<Result<SchemaEntry>> SchemaClient::get(std::string subject,
                                            std::string version,
                                            bool includes_deleted) {
    co_return co_await call_for_entry(fmt::format("{}/versions/{}?deleted={}",
                                                  subject_path(subject), uri_encoded(version),
                                                  includes_deleted));
}

Task<Result<SchemaEntry>> SchemaClient::get_by_id(int32_t id, std::string subject) {
    auto entry = co_await call_for_entry(
        fmt::format("/schemas/ids/{}?subject={}", id, uri_encoded(subject)));
    // Without the subject, the id is one of the default context.
    if (!entry && entry.error().code == ErrorCode::not_found && !subject.starts_with(":."))
        entry = co_await call_for_entry(fmt::format("/schemas/ids/{}", id));
    if (entry) entry->id = id;
    co_return entry;
}

Task<Result<SchemaEntry>> SchemaClient::get_by_guid(std::string guid) {
    co_return co_await call_for_entry("/schemas/guids/" + guid);
}

Task<Result<SchemaEntry>> SchemaClient::look_up(SchemaEntry entry, bool normalizes) {
    co_return co_await call_for_entry(
        fmt::format("{}?normalize={}", subject_path(entry.subject), normalizes),
        request_body(entry));
}

Task<Result<SchemaEntry>> SchemaClient::register_schema(SchemaEntry entry, bool normalizes) {
    CO_TRY(const Json json, co_await call("POST",
                                          fmt::format("{}/versions?normalize={}",
                                                      subject_path(entry.subject), normalizes),
                                          request_body(entry)));
    // Older registries respond with the id alone.
    if (!json.integer("version")) co_return co_await look_up(std::move(entry), normalizes);
    entry.id = json.integer("id").value_or(-1);
    entry.version = *json.integer("version");
    co_return entry;
}

Task<Result<CompatibilityVerdict>> SchemaClient::check(SchemaEntry entry, bool normalizes) {
    CO_TRY(const Json json,
           co_await call("POST",
                         fmt::format("/compatibility{}/versions?verbose=true&normalize={}",
                                     subject_path(entry.subject), normalizes),
                         request_body(entry)));
    const Json* const flag = json.find("is_compatible");
    CompatibilityVerdict verdict{flag != nullptr && flag->is_true()};
    for (const Json& message : items_of(json, "messages")) {
        if (auto reason = schemas::reason_in_message(message.value()))
            verdict.reasons.push_back(*std::move(reason));
    }
    co_return verdict;
}

Task<Result<std::string>> SchemaClient::compatibility_level(std::string subject) {
    auto config =
        co_await call("GET", fmt::format("/config/{}?defaultToGlobal=true", uri_encoded(subject)));
    if (!config && config.error().code == ErrorCode::not_found)
        config = co_await call("GET", "/config");
    if (!config) co_return std::unexpected(config.error());
    co_return config->text("compatibilityLevel").value_or("");
}

Task<Result<schemas::SchemaPtr>> SchemaClient::parse(SchemaEntry entry, size_t depth) {
    if (depth > schemas::kMaxReferenceDepth ||
        entry.references.size() > schemas::kMaxReferencedSchemas) {
        co_return fail(ErrorCode::invalid_request,
                       "the references of the schema are circular, too deep or too many");
    }
    std::vector<schemas::Reference> references;
    for (const SchemaReference& reference : entry.references) {
        const std::pair key(in_context_of(entry.subject, reference.subject), reference.version);
        if (!referenced_.contains(key)) {
            const std::string version = key.second < 0 ? "latest" : std::to_string(key.second);
            CO_TRY(SchemaEntry target, co_await get(key.first, version, key.second >= 0));
            CO_TRY(referenced_[key], co_await parse(std::move(target), depth + 1));
        }
        references.push_back({reference.name, referenced_[key]});
    }
    const auto validation =
        entry.id == 0 ? schemas::Validation::new_schema : schemas::Validation::stored_schema;
    auto work = [&] {
        return schemas::parse_schema(entry.format, entry.text, references, validation);
    };
    const auto schema = co_await run_on_worker(runtime_, work);
    if (!schema)
        co_return fail(
            ErrorCode::invalid_request,
            fmt::format("invalid {} schema: {}", format_name(entry.format), schema.error().detail));
    parsed_bytes_ += (*schema)->memory_size();
    co_return schema;
}

void SchemaClient::forget() {
    referenced_.clear();
    parsed_bytes_ = 0;
}

}  // namespace ottla::client

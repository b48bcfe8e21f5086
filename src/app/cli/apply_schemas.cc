// SPDX-License-Identifier: Apache-2.0
#include "app/cli/apply_schemas.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <filesystem>

#include <cstdint>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "app/cli/schema_file.h"
#include "base/json_writer.h"
#include "base/uri.h"

namespace ottla::app {

namespace {

std::unexpected<Error> subject_error(const DesiredSchema& schema, std::string_view why) {
    return fail(ErrorCode::invalid_config,
                fmt::format("line {}: subject {}: {}", schema.line, schema.subject, why));
}

Result<client::SchemaEntry> load_entry(const DesiredSchema& schema,
                                       const std::filesystem::path& folder) {
    client::SchemaEntry entry{.subject = schema.subject};
    TRY(entry.text, schema.text ? *schema.text : read_schema_file(folder / *schema.file));
    TRY(entry.format, schema_format(schema.type, schema.file.value_or(""), entry.text));
    for (const auto& [name, subject, version] : schema.references)
        entry.references.push_back({name, subject, version.value_or(-1)});
    return entry;
}

/// For a schema that the registry cannot check yet, because its level or a reference is part of the plan.
Task<Result<client::CompatibilityVerdict>> check_here(client::SchemaClient& registry,
                                                      client::SchemaEntry entry,
                                                      std::string level,
                                                      std::span<const Json> versions) {
    CO_TRY(const schemas::SchemaPtr schema, co_await registry.parse(entry));
    if (!level.ends_with("_TRANSITIVE") && !versions.empty()) versions = versions.last(1);
    std::vector<schemas::Direction> directions;
    if (level.starts_with("BACKWARD") || level.starts_with("FULL"))
        directions.push_back(schemas::Direction::backward);
    if (level.starts_with("FORWARD") || level.starts_with("FULL"))
        directions.push_back(schemas::Direction::forward);
    client::CompatibilityVerdict verdict{true};
    for (size_t i = versions.size(); i > 0 && verdict.is_compatible && !directions.empty(); --i) {
        CO_TRY(client::SchemaEntry old_entry,
               co_await registry.get(entry.subject, versions[i - 1].value()));
        CO_TRY(const schemas::SchemaPtr old_schema, co_await registry.parse(std::move(old_entry)));
        for (const schemas::Direction direction : directions) {
            CO_TRY(const auto reasons, check_compatibility(*schema, *old_schema, direction));
            for (const schemas::Incompatibility& reason : reasons)
                verdict.reasons.push_back(reason.description);
        }
        verdict.is_compatible = verdict.reasons.empty();
    }
    co_return verdict;
}

}  // namespace

Status SchemaPlan::load(const std::vector<DesiredSchema>& schemas, const std::string& apply_file) {
    std::set<std::string> referenced;
    for (const DesiredSchema& schema : schemas) {
        auto entry = load_entry(schema, std::filesystem::path(apply_file).parent_path());
        if (!entry) return subject_error(schema, entry.error().detail);
        for (const DesiredSchema::Reference& reference : schema.references) {
            if (!reference.version) referenced.insert(reference.subject);
        }
        if (!positions_.emplace(schema.subject, items_.size()).second)
            return subject_error(schema, "it is given twice");
        if (referenced.contains(schema.subject))
            return subject_error(schema, "it must come before the schemas that reference it");
        items_.push_back({schema, *std::move(entry)});
    }
    return {};
}

bool SchemaPlan::pin_references(client::SchemaEntry& entry) const {
    bool are_registered = true;
    for (client::SchemaReference& reference : entry.references) {
        if (reference.version > 0 || !positions_.contains(reference.subject)) continue;
        const int64_t version = items_[positions_.at(reference.subject)].entry.version;
        if (version > 0) reference.version = version;
        are_registered = are_registered && version > 0;
    }
    return are_registered;
}

Task<Result<std::vector<SchemaPlan::Change>>> SchemaPlan::plan(client::SchemaClient& registry) {
    std::vector<Change> changes;
    for (Item& item : items_) {
        const Status planned = co_await plan_item(registry, item, changes);
        if (!planned)
            co_return subject_error(item.desired, planned.error().detail + "; nothing was changed");
    }
    co_return changes;
}

Task<Status> SchemaPlan::plan_item(client::SchemaClient& registry,
                                   Item& item,
                                   std::vector<Change>& changes) {
    client::SchemaEntry& entry = item.entry;
    CO_TRY(const std::string current, co_await registry.compatibility_level(entry.subject));
    const std::string level = item.desired.compatibility.value_or(current);
    item.sets_level = level != current;
    if (item.sets_level)
        changes.push_back(
            {"alter", entry.subject, fmt::format("compatibility: {} -> {}", current, level)});
    const bool has_references = pin_references(entry);
    if (has_references) {
        const auto found = co_await registry.look_up(entry, item.desired.normalizes);
        if (!found && found.error().code != ErrorCode::not_found)
            co_return std::unexpected(found.error());
        if (found) entry.version = found->version;
        if (found) co_return Status();
    }
    CO_TRY(schemas::SchemaPtr schema, co_await registry.parse(entry));
    registry.assume_latest(entry.subject, std::move(schema));
    const auto versions =
        co_await registry.call("GET", client::subject_path(entry.subject) + "/versions");
    if (!versions && versions.error().code != ErrorCode::not_found)
        co_return std::unexpected(versions.error());
    changes.push_back({versions ? "alter" : "create", entry.subject,
                       fmt::format("register a {} {} version", versions ? "new" : "first",
                                   format_name(entry.format))});
    if (!versions) co_return Status();
    auto checking = has_references && !item.sets_level
                        ? registry.check(entry, item.desired.normalizes)
                        : check_here(registry, entry, level, versions->items());
    CO_TRY(const auto verdict, co_await std::move(checking));
    if (verdict.is_compatible) co_return Status();
    co_return fail(ErrorCode::invalid_request,
                   fmt::format("the schema is not {} compatible. {}", level,
                               fmt::join(verdict.reasons, ". ")));
}

Task<Status> SchemaPlan::apply(client::SchemaClient& registry) {
    for (Item& item : items_) {
        if (item.sets_level) {
            JsonWriter json;
            json.open('{').key("compatibility").text(*item.desired.compatibility).close('}');
            const std::string body = json.take();
            const auto set =
                co_await registry.call("PUT", "/config/" + uri_encoded(item.entry.subject), body);
            if (!set) co_return subject_error(item.desired, set.error().detail);
        }
        if (item.entry.version > 0) continue;
        pin_references(item.entry);
        const auto registered =
            co_await registry.register_schema(item.entry, item.desired.normalizes);
        if (!registered) co_return subject_error(item.desired, registered.error().detail);
        item.entry.version = registered->version;
    }
    co_return Status();
}

}  // namespace ottla::app

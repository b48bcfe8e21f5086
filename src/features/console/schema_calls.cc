// SPDX-License-Identifier: Apache-2.0
// The calls that show the schema registry, and the one that registers a version.
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/json_writer.h"
#include "features/console/calls.h"
#include "features/console/registry_client.h"
#include "ottla/workers.h"
#include "schemas/difference.h"
#include "schemas/json_text.h"
#include "schemas/warnings.h"

namespace ottla::console {

namespace {

struct ParsedVersion {
    client::SchemaEntry entry;
    schemas::SchemaPtr schema;
};

/// The version of `subject` that the parameter `key` names; by default the latest.
Task<Result<ParsedVersion>> load_version(RegistryClient& registry,
                                         const Json& params,
                                         std::string_view key) {
    ParsedVersion version;
    CO_TRY(version.entry, co_await registry.get(params.text("subject").value_or(""),
                                                params.text(key).value_or("latest")));
    CO_TRY(version.schema, co_await registry.parse(version.entry));
    co_return version;
}

/// The text `draft`, with the type and the references of the version `old`.
Task<Result<client::SchemaEntry>> load_draft(RegistryClient& registry, const Json& params) {
    CO_TRY(const std::string subject, name_in(params, "subject"));
    CO_TRY(client::SchemaEntry entry,
           co_await registry.get(subject, params.text("old").value_or("latest")));
    entry.id = entry.version = 0;
    entry.text = params.text("draft").value_or("");
    co_return entry;
}

}  // namespace

JsonTask call_subjects(Calls& calls, Caller& caller, const Json& /*params*/) {
    RegistryClient registry(calls.registry(), caller);
    if (!registry.is_enabled()) co_return "null";
    CO_TRY(Json subjects, co_await registry.call("GET", "/subjects"));
    auto work = [&] { return schemas::print_json(std::exchange(subjects, {})); };
    co_return co_await run_on_worker(caller.runtime(), work);
}

JsonTask call_subject(Calls& calls, Caller& caller, const Json& params) {
    RegistryClient registry(calls.registry(), caller);
    const std::string subject = params.text("subject").value_or("");
    CO_TRY(const auto entry,
           co_await registry.get(subject, params.text("version").value_or("latest")));
    CO_TRY(const Json versions,
           co_await registry.call("GET", client::subject_path(subject) + "/versions"));
    // The user may lack the permission for the level, or for a reference.
    const auto level = co_await registry.compatibility_level(subject);
    const auto schema = co_await registry.parse(entry);
    auto work = [&] {
        JsonWriter out;
        out.open('{').key("version").number(entry.version).key("id").number(entry.id);
        out.key("type")
            .text(format_name(entry.format))
            .key("compatibility")
            .text(level.value_or(""));
        out.key("references")
            .raw(entry.references_json())
            .key("versions")
            .raw(schemas::print_json(versions));
        return out.key("text")
            .text(schema ? readable_text(**schema) : entry.text)
            .close('}')
            .take();
    };
    co_return co_await run_on_worker(caller.runtime(), work);
}

JsonTask call_register_schema(Calls& calls, Caller& caller, const Json& params) {
    RegistryClient registry(calls.registry(), caller);
    CO_TRY(const client::SchemaEntry entry, co_await load_draft(registry, params));
    CO_TRY_STATUS(co_await registry.register_schema(entry, false));
    CO_TRY(const client::SchemaEntry stored, co_await registry.look_up(entry, false));
    co_return JsonWriter().open('{').key("version").number(stored.version).close('}').take();
}

JsonTask call_check_register_schema(Calls& calls, Caller& caller, const Json& params) {
    RegistryClient registry(calls.registry(), caller);
    CO_TRY(const client::SchemaEntry entry, co_await load_draft(registry, params));
    const auto stored = co_await registry.look_up(entry, false);
    if (!stored && stored.error().code != ErrorCode::not_found)
        co_return std::unexpected(stored.error());
    if (!stored) CO_TRY_STATUS(co_await registry.check_registration(entry));
    co_return JsonWriter()
        .open('{')
        .key("version")
        .number(stored ? stored->version : 0)
        .close('}')
        .take();
}

JsonTask call_schema_difference(Calls& calls, Caller& caller, const Json& params) {
    RegistryClient registry(calls.registry(), caller);
    CO_TRY(const ParsedVersion before, co_await load_version(registry, params, "old"));
    ParsedVersion after = before;
    JsonWriter out;
    out.open('{');
    if (std::optional<std::string> draft = params.text("draft")) {
        after.entry.id = 0;
        after.entry.text = *std::move(draft);
        CO_TRY(after.schema, co_await registry.parse(after.entry));
        CO_TRY(const auto verdict, co_await registry.check(after.entry, false));
        out.key("isAccepted").flag(verdict.is_compatible).key("reasons").list(verdict.reasons);
    } else {
        CO_TRY(after, co_await load_version(registry, params, "new"));
    }
    auto work = [&]() -> Result<std::string> {
        TRY(schemas::Difference difference, describe_difference(*before.schema, *after.schema));
        add_reference_changes(before.entry, after.entry, difference.lines);
        difference.write(out);
        out.key("warnings").list(schemas::find_warnings(*after.schema));
        return out.close('}').take();
    };
    co_return co_await run_on_worker(caller.runtime(), work);
}

}  // namespace ottla::console

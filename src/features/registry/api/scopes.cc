// SPDX-License-Identifier: Apache-2.0
// The routes for configs, modes and contexts.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/java_text.h"
#include "features/registry/api/call.h"

namespace ottla::registry {

namespace {

struct ConfigMember {
    std::string_view name;
    Json::Kind kind;
};

constexpr ConfigMember kConfigMembers[] = {
    {"alias", Json::Kind::text},
    {"normalize", Json::Kind::boolean},
    {"validateFields", Json::Kind::boolean},
    {"validateNewSchemas", Json::Kind::boolean},
    {"validateRules", Json::Kind::boolean},
    {"compatibility", Json::Kind::text},
    {"compatibilityLevel", Json::Kind::text},
    {"compatibilityPolicy", Json::Kind::text},
    {"compatibilityGroup", Json::Kind::text},
    {"defaultMetadata", Json::Kind::object},
    {"overrideMetadata", Json::Kind::object},
    {"defaultRuleSet", Json::Kind::object},
    {"overrideRuleSet", Json::Kind::object},
};
constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
constexpr std::string_view kPolicies[] = {"STRICT", "LENIENT"};
constexpr std::string_view kModes[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};

/// In upper case.
Body one_of(std::span<const std::string_view> names,
            std::string_view given,
            int code,
            std::string_view what) {
    std::string name = ascii_upper(given);
    if (std::ranges::find(names, name) != names.end()) return name;
    return api_error(code,
                     fmt::format("Invalid {}. Valid values are {}", what, fmt::join(names, ", ")));
}

/// The JSON of a member that is present.
Body read_config_member(const Json& body, const ConfigMember& member) {
    if (member.kind == Json::Kind::object) {
        const Json& value = *body.find(member.name);
        if (value.kind() != member.kind)
            return api_error(400, fmt::format("'{}' must be an object", member.name));
        if (!member.name.ends_with("Metadata")) return web::json_text(value);
        TRY(const SchemaMetadata metadata, SchemaMetadata::read(value));
        return metadata.to_json();
    }
    TRY(const auto text, web::text_in(body, member.name));
    if (member.kind == Json::Kind::text) return json_string(*text);
    if (std::string word = ascii_lower(*text); word == "true" || word == "false") return word;
    return api_error(400, fmt::format("'{}' must be true or false", member.name));
}

std::string options_json(const Options& options) {
    JsonWriter out;
    options.write(out.open('{'));
    return out.close('}').take();
}

std::string mode_json(std::string_view mode) {
    return JsonWriter().open('{').key("mode").text(mode).close('}').take();
}

/// The default context always has a config and a mode.
bool has_own(const Call& call, OptionKind kind) {
    return call.subject.empty() || call.state.options(kind, call.subject) != nullptr;
}

/// Imported ids must not collide with those of deleted schemas.
ApiResult<void> prepare_import(Call& call) {
    for (const VersionPtr& version : call.state.versions_in(call.subject)) {
        if (!version->is_deleted)
            return api_error(
                kNotPermitted,
                "Cannot import since found existing subjects; force=true overrides this");
        call.change.erase(*version);
    }
    return {};
}

}  // namespace

Body get_config(Call& call) {
    if (has_own(call, OptionKind::config) || call.flag("defaultToGlobal"))
        return options_json(call.config());
    return api_error(
        kConfigNotFound,
        fmt::format("Subject '{}' does not have subject-level compatibility configured",
                    call.subject));
}

Body put_config(Call& call) {
    TRY(const Json body, web::parse_body(call.request.body));
    Options given;
    const Options* const old = call.state.options(OptionKind::config, call.subject);
    Options kept = old == nullptr ? Options() : *old;
    bool names_member = false;
    for (const ConfigMember& member : kConfigMembers) {
        if (body.find(member.name) == nullptr) continue;
        names_member = true;
        kept.members.erase(
            std::string(member.name == "compatibility" ? "compatibilityLevel" : member.name));
        if (web::member_of(body, member.name) == nullptr) continue;
        TRY(given.members[std::string(member.name)], read_config_member(body, member));
    }
    if (!names_member && !body.keys().empty())
        return api_error(422, "The body has no member of a config, such as 'compatibility'");
    Options merged = given;
    merged.members.erase("compatibility");
    // The first name is the one that GET responds with.
    for (const char* const name : {"compatibilityLevel", "compatibility"}) {
        if (!given.members.contains(name)) continue;
        TRY(const std::string level,
            one_of(kLevels, given.text(name), kInvalidCompatibility, "compatibility level"));
        merged.members["compatibilityLevel"] = json_string(level);
    }
    if (merged.members.contains("compatibilityPolicy")) {
        TRY(const std::string policy, one_of(kPolicies, given.text("compatibilityPolicy"),
                                             kInvalidCompatibility, "compatibility policy"));
        merged.members["compatibilityPolicy"] = json_string(policy);
    }
    TRY_STATUS(check_subject_name(call.subject));
    if (const std::string alias = given.text("alias"); !alias.empty()) {
        TRY_STATUS(check_subject_name(qualified(call.context(), alias)));
        // It also redirects a registration that was authorized just before.
        TRY_STATUS(call.permissions.require(Operation::write, alias));
    }
    TRY_STATUS(call.require_writable());
    merged.members.merge(kept.members);
    // An empty config would still hide that of the context.
    if (merged.members.empty()) {
        call.change.erase_options(OptionKind::config, call.subject);
    } else {
        call.change.put_options(OptionKind::config, call.subject, merged);
    }
    return options_json(given);
}

/// KafkaJS sets the level after it has registered a schema. A producer may name the level in effect, which stores nothing.
Body put_subject_config(Call& call) {
    if (!call.permissions.may(Operation::alter_configs, call.subject) &&
        call.permissions.may(Operation::write, call.subject)) {
        const Json body = web::parse_body(call.request.body).value_or(Json());
        if (body.keys().size() == 1 && ascii_upper(body.text("compatibility").value_or("")) ==
                                           call.config().text("compatibilityLevel"))
            return web::json_text(body);
    }
    TRY_STATUS(call.permissions.require(Operation::alter_configs, call.subject));
    return put_config(call);
}

Body delete_config(Call& call) {
    if (!has_own(call, OptionKind::config)) return std::unexpected(subject_not_found(call.subject));
    TRY_STATUS(call.require_writable());
    call.change.erase_options(OptionKind::config, call.subject);
    return options_json(call.config());
}

Body get_mode(Call& call) {
    if (has_own(call, OptionKind::mode) || call.flag("defaultToGlobal"))
        return mode_json(call.mode());
    return api_error(
        kModeNotFound,
        fmt::format("Subject '{}' does not have subject-level mode configured", call.subject));
}

Body put_mode(Call& call) {
    TRY_STATUS(call.permissions.require(Operation::alter_configs, ""));
    TRY_STATUS(check_subject_name(call.subject));
    TRY(const Json body, web::parse_body(call.request.body));
    TRY(const auto given, web::text_in(body, "mode"));
    TRY(const std::string mode, one_of(kModes, given.value_or(""), kInvalidMode, "mode"));
    if (mode == "IMPORT" && call.mode() != mode && !call.flag("force"))
        TRY_STATUS(prepare_import(call));
    Options options;
    options.members["mode"] = json_string(mode);
    call.change.put_options(OptionKind::mode, call.subject, options);
    return mode_json(*given);
}

Body delete_mode(Call& call) {
    TRY_STATUS(call.permissions.require(Operation::alter_configs, ""));
    const bool is_recursive = call.flag("recursive");
    if (is_recursive && unqualified(call.subject).empty()) {
        for (const std::string& subject :
             call.state.subjects_with(OptionKind::mode, call.context()))
            call.change.erase_options(OptionKind::mode, subject);
    }
    if (!has_own(call, OptionKind::mode)) {
        if (is_recursive) return "{}";
        return std::unexpected(subject_not_found(call.subject));
    }
    call.change.erase_options(OptionKind::mode, call.subject);
    return mode_json(call.mode());
}

Body list_contexts(Call& call) {
    const std::string prefix = call.parameter("contextPrefix").value_or("");
    std::vector<std::string_view> names = call.state.contexts();
    std::erase_if(names, [&](std::string_view name) { return !name.starts_with(prefix); });
    return call.page.list(names);
}

Body delete_context(Call& call) {
    if (!call.state.versions_in(call.subject).empty())
        return api_error(kContextNotEmpty,
                         fmt::format("The context '{}' is not empty.", call.context()));
    if (!call.subject.empty() && call.state.has_context(call.context()))
        call.change.erase_context(call.context());
    return "";
}

}  // namespace ottla::registry

// SPDX-License-Identifier: Apache-2.0
#include "app/cli/apply_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/cli/acl_words.h"
#include "app/cli/quota_words.h"
#include "app/common/spelling.h"
#include "app/common/yaml_tree.h"
#include "base/java_text.h"
#include "base/numbers.h"
#include "ottla/settings.h"

namespace ottla::app {
namespace {

using NodeKind = YamlNode::Kind;
using YamlFields = std::map<std::string, const YamlNode*>;

constexpr size_t kMaxAcls = 1'000'000;

std::unexpected<Error> invalid_at(const YamlNode& node, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("line {}: {}", node.line, why));
}

/// A key without a value is often the rest of the value before it, or has swallowed its own.
std::string_view flow_hint(const YamlNode& item) {
    if (item.kind != NodeKind::null || !item.text.empty()) return "";
    if (item.key.contains(':') || item.key.contains('='))
        return "; write KEY: VALUE, with a space after the colon";
    return "; inside { } a comma ends a value, so write numbers without commas, and lists in [ ]";
}

/// An empty value, as a template leaves it for an unset variable, must not remove anything.
Status check_not_empty(const YamlNode& item) {
    if (item.kind != NodeKind::null || !item.text.empty()) return {};
    return invalid_at(item, item.key + " has no value; write null to remove it");
}

/// Null for the keys that are missing. A dash in a key counts as an underscore.
Result<YamlFields> fields_of(const YamlNode& node, const std::vector<std::string>& known) {
    const std::string names = fmt::format("{}", fmt::join(known, ", "));
    if (node.kind != NodeKind::map && node.kind != NodeKind::null)
        return invalid_at(node, "expected a map with the keys " + names);
    YamlFields fields;
    for (const YamlNode& item : node.items) {
        std::string key = item.key;
        std::ranges::replace(key, '-', '_');
        if (std::ranges::find(known, key) == known.end()) {
            return invalid_at(item, fmt::format("unknown key {}{}; the keys are {}{}", item.key,
                                                suggestion(key, known), names, flow_hint(item)));
        }
        if (std::exchange(fields[key], &item) != nullptr)
            return invalid_at(item, key + " is given twice");
    }
    return fields;
}

Result<std::string> scalar_of(const YamlNode& node) {
    if (node.kind == NodeKind::scalar) return node.text;
    return invalid_at(
        node, fmt::format("{} must be a single value", node.key.empty() ? "an item" : node.key));
}

/// A list, or a single value.
Result<std::vector<std::string>> scalars_of(const YamlNode& node) {
    std::vector<std::string> values;
    if (node.kind != NodeKind::list) {
        TRY(values.emplace_back(), scalar_of(node));
    }
    for (const YamlNode& item : node.items) {
        TRY(values.emplace_back(), scalar_of(item));
    }
    return values;
}

Result<std::optional<int32_t>> count_of(const YamlNode* node, int32_t max) {
    if (node == nullptr) return std::nullopt;
    const auto count = whole_number<int32_t>(node->text);
    if (count && *count >= 1 && *count <= max) return count;
    return invalid_at(*node, fmt::format("{} must be a number from 1 to {}", node->key, max));
}

Result<std::optional<std::string>> config_value(const YamlNode& config) {
    const Setting* const setting = find_topic_setting(config.key);
    if (setting == nullptr) {
        std::vector<std::string> names;
        for (const Setting& known : topic_settings()) names.emplace_back(known.name);
        return invalid_at(config, fmt::format("unknown topic setting {}{}{}", config.key,
                                              suggestion(config.key, names), flow_hint(config)));
    }
    TRY_STATUS(check_not_empty(config));
    if (config.kind == NodeKind::null) return std::nullopt;
    TRY(const auto items, scalars_of(config));
    std::string value = fmt::format("{}", fmt::join(items, ","));
    if (const Status valid = check_value(*setting, value); !valid)
        return invalid_at(config, valid.error().detail);
    return value;
}

Status read_topic(const YamlNode& node, DesiredState& state) {
    TRY(YamlFields fields,
        fields_of(node, {"name", "partitions", "replication_factor", "configs"}));
    std::string name = node.key;
    if (fields["name"] != nullptr) {
        TRY(name, scalar_of(*fields["name"]));
    }
    if (!node.key.empty() && name != node.key)
        return invalid_at(node, fmt::format("topic {} has a second name, {}", node.key, name));
    if (name.empty()) return invalid_at(node, "a topic requires a name");
    const auto [entry, is_new] = state.topics.try_emplace(name);
    if (!is_new) return invalid_at(node, fmt::format("topic {} is given twice", name));
    DesiredTopic& topic = entry->second;
    topic.line = node.line;
    TRY(topic.partitions, count_of(fields["partitions"], 1'000'000));
    TRY(topic.replication_factor, count_of(fields["replication_factor"], INT16_MAX));
    const YamlNode* const configs = fields["configs"];
    if (configs == nullptr || configs->kind == NodeKind::null) return {};
    if (configs->kind != NodeKind::map) return invalid_at(*configs, "configs must be a map");
    for (const YamlNode& config : configs->items) {
        TRY(topic.configs[config.key], config_value(config));
    }
    return {};
}

Result<std::optional<std::string>> optional_scalar_of(const YamlNode* node) {
    if (node == nullptr) return std::nullopt;
    return scalar_of(*node);
}

Result<DesiredSchema::Reference> read_reference(const YamlNode& node) {
    TRY(YamlFields fields, fields_of(node, {"name", "subject", "version"}));
    TRY(const auto name, optional_scalar_of(fields["name"]));
    TRY(const auto subject, optional_scalar_of(fields["subject"]));
    TRY(const auto version, count_of(fields["version"], INT32_MAX));
    if (!name || !subject) return invalid_at(node, "a reference requires name and subject");
    return DesiredSchema::Reference{*name, *subject, version};
}

Status read_schema(const YamlNode& node, DesiredState& state) {
    constexpr std::string_view kLevels[] = {
        "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
        "FULL", "FULL_TRANSITIVE"};
    TRY(YamlFields fields, fields_of(node, {"subject", "file", "schema", "type", "compatibility",
                                            "normalize", "references"}));
    TRY(const auto subject, optional_scalar_of(fields["subject"]));
    DesiredSchema& schema =
        state.schemas.emplace_back(DesiredSchema{node.line, subject.value_or("")});
    TRY(schema.file, optional_scalar_of(fields["file"]));
    if (fields["schema"] != nullptr && fields["schema"]->kind != NodeKind::scalar)
        return invalid_at(*fields["schema"], "schema must be a text: put it in quotes, or after |");
    TRY(schema.text, optional_scalar_of(fields["schema"]));
    TRY(schema.type, optional_scalar_of(fields["type"]));
    if (schema.subject.empty() || schema.file.has_value() == schema.text.has_value())
        return invalid_at(node, "a schema requires subject, and either file or schema");
    if (const YamlNode* const level = fields["compatibility"]) {
        schema.compatibility = ascii_upper(level->text);
        if (std::ranges::count(kLevels, *schema.compatibility) == 0)
            return invalid_at(
                *level, fmt::format("compatibility must be one of {}", fmt::join(kLevels, ", ")));
    }
    if (const YamlNode* const flag = fields["normalize"]) {
        schema.normalizes = ascii_lower(flag->text) == "true";
        if (!schema.normalizes && ascii_lower(flag->text) != "false")
            return invalid_at(*flag, "normalize must be true or false");
    }
    const YamlNode* const references = fields["references"];
    if (references == nullptr) return {};
    if (references->kind != NodeKind::list)
        return invalid_at(*references, "references must be a list");
    for (const YamlNode& item : references->items) {
        TRY(schema.references.emplace_back(), read_reference(item));
    }
    return {};
}

Status add_acls(const security::Acl& shared,
                const std::vector<std::string>& words,
                const std::string& resource,
                DesiredState& state) {
    TRY(const auto operations, parse_operations(fmt::format("{}", fmt::join(words, ","))));
    TRY(const auto acls, make_acls(shared, operations, resource));
    state.acls.insert(acls.begin(), acls.end());
    if (state.acls.size() > kMaxAcls)
        return fail(ErrorCode::invalid_config, "more than a million ACLs");
    return {};
}

Status read_acl(const YamlNode& node, DesiredState& state) {
    TRY(YamlFields fields,
        fields_of(node, {"principal", "effect", "operations", "resources", "host"}));
    for (const char* required : {"principal", "operations", "resources"}) {
        if (fields[required] == nullptr)
            return invalid_at(node, fmt::format("an ACL requires {}", required));
    }
    security::Acl acl;
    TRY(const std::string principal, scalar_of(*fields["principal"]));
    acl.principal = principal_named(principal);
    acl.host = security::kEverything;
    if (fields["host"] != nullptr) {
        TRY(acl.host, scalar_of(*fields["host"]));
        if (!state.first_range && security::is_range(acl.host))
            state.first_range.emplace(fields["host"]->line, acl.host);
    }
    const std::string effect = fields["effect"] == nullptr ? "allow" : fields["effect"]->text;
    if (effect != "allow" && effect != "deny")
        return invalid_at(*fields["effect"], "effect must be allow or deny");
    acl.effect = effect == "allow" ? security::Effect::allow : security::Effect::deny;
    TRY(const auto operations, scalars_of(*fields["operations"]));
    TRY(const auto resources, scalars_of(*fields["resources"]));
    if (resources.empty()) return invalid_at(*fields["resources"], "resources is empty");
    for (const std::string& resource : resources) {
        const Status added = add_acls(acl, operations, resource, state);
        if (!added) return invalid_at(node, added.error().detail);
    }
    return {};
}

Result<std::optional<double>> quota_value(const YamlNode& node) {
    TRY_STATUS(check_not_empty(node));
    if (node.kind == NodeKind::null) return std::nullopt;
    const auto value = parse_quota_value(node.text);
    if (!value) {
        return invalid_at(
            node, node.key + " must be a positive number without separators, or null to remove it");
    }
    return value;
}

Status read_quota(const YamlNode& node, DesiredState& state) {
    TRY(const YamlFields fields,
        fields_of(node,
                  {"user", "client_id", "ip", "producer_byte_rate", "consumer_byte_rate",
                   "request_percentage", "controller_mutation_rate", "connection_creation_rate"}));
    DesiredState::Entity entity;
    std::map<std::string, std::optional<double>> values;
    for (const auto& [key, field] : fields) {
        if (key != "user" && key != "client_id" && key != "ip") {
            TRY(values[key], quota_value(*field));
            continue;
        }
        TRY(const std::string name, scalar_of(*field));
        entity[key == "client_id" ? "client-id" : key] =
            name == "(default)" ? std::nullopt : std::optional(name);
    }
    if (entity.empty() || (entity.contains("ip") && entity.size() > 1)) {
        return invalid_at(node, "a quota requires user, client_id or both, or else ip");
    }
    if (!state.quotas.emplace(std::move(entity), std::move(values)).second) {
        return invalid_at(node, "this entity is given twice");
    }
    return {};
}

}  // namespace

Result<DesiredState> parse_apply_file(const std::string& text) {
    TRY(const YamlNode root, parse_yaml_tree(text));
    if (root.kind == NodeKind::null) return fail(ErrorCode::invalid_config, "the file is empty");
    TRY(const YamlFields sections, fields_of(root, {"topics", "acls", "quotas", "schemas"}));
    DesiredState state;
    for (const auto& [name, section] : sections) {
        const bool is_topic_map = name == "topics" && section->kind == NodeKind::map;
        if (section->kind != NodeKind::list && section->kind != NodeKind::null && !is_topic_map) {
            return invalid_at(*section, name + " must be a list");
        }
        const auto read = name == "topics"    ? read_topic
                          : name == "schemas" ? read_schema
                          : name == "acls"    ? read_acl
                                              : read_quota;
        for (const YamlNode& item : section->items) TRY_STATUS(read(item, state));
    }
    return state;
}

}  // namespace ottla::app

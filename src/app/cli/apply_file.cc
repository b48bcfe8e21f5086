// SPDX-License-Identifier: Apache-2.0
#include "app/cli/apply_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "app/cli/acl_words.h"
#include "app/common/spelling.h"
#include "app/common/yaml_tree.h"
#include "base/numbers.h"

namespace ottla::app {
namespace {

using NodeKind = YamlNode::Kind;
using Fields = std::map<std::string, const YamlNode*>;

constexpr size_t kMaxAcls = 1'000'000;

std::unexpected<Error> invalid_at(const YamlNode& node, std::string_view why) {
    return fail(ErrorCode::invalid_config, fmt::format("line {}: {}", node.line, why));
}

/// Null for the keys that are missing. A dash in a key counts as an underscore.
Result<Fields> fields_of(const YamlNode& node, const std::vector<std::string>& known) {
    const std::string names = fmt::format("{}", fmt::join(known, ", "));
    if (node.kind != NodeKind::map && node.kind != NodeKind::null)
        return invalid_at(node, "expected a map with the keys " + names);
    Fields fields;
    for (const YamlNode& item : node.items) {
        std::string key = item.key;
        std::ranges::replace(key, '-', '_');
        if (std::ranges::find(known, key) == known.end()) {
            return invalid_at(item, fmt::format("unknown key {}{}; the keys are {}", item.key,
                                                suggestion(key, known), names));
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

Status read_topic(const YamlNode& node, DesiredState& state) {
    TRY(Fields fields, fields_of(node, {"name", "partitions", "replication_factor", "configs"}));
    std::string name = node.key;
    if (fields["name"] != nullptr) {
        TRY(name, scalar_of(*fields["name"]));
    }
    if (name.empty()) return invalid_at(node, "a topic requires a name");
    const auto [entry, is_new] = state.topics.try_emplace(name);
    if (!is_new) return invalid_at(node, fmt::format("topic {} is given twice", name));
    DesiredTopic& topic = entry->second;
    TRY(topic.partitions, count_of(fields["partitions"], 1'000'000));
    TRY(topic.replication_factor, count_of(fields["replication_factor"], INT16_MAX));
    const YamlNode* const configs = fields["configs"];
    if (configs == nullptr || configs->kind == NodeKind::null) return {};
    if (configs->kind != NodeKind::map) return invalid_at(*configs, "configs must be a map");
    for (const YamlNode& config : configs->items) {
        std::optional<std::string>& value = topic.configs[config.key];
        if (config.kind == NodeKind::null) continue;
        TRY(const auto items, scalars_of(config));
        value = fmt::format("{}", fmt::join(items, ","));
    }
    return {};
}

Status add_acls(security::Acl shared,
                const std::vector<std::string>& operations,
                const std::string& resource,
                DesiredState& state) {
    TRY(const security::Acl pattern, parse_resource(resource));
    shared.resource = pattern.resource;
    shared.name = pattern.name;
    shared.pattern = pattern.pattern;
    TRY_STATUS(check_can_match(shared));
    for (const std::string& text : operations) {
        TRY(const auto parsed, parse_operations(text));
        for (const security::Operation operation : parsed) {
            shared.operation = operation;
            TRY_STATUS(security::check_new(shared));
            state.acls.insert(shared);
        }
    }
    if (state.acls.size() > kMaxAcls)
        return fail(ErrorCode::invalid_config, "more than a million ACLs");
    return {};
}

Status read_acl(const YamlNode& node, DesiredState& state) {
    TRY(Fields fields, fields_of(node, {"principal", "effect", "operations", "resources", "host"}));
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
    }
    const std::string effect = fields["effect"] == nullptr ? "allow" : fields["effect"]->text;
    if (effect != "allow" && effect != "deny")
        return invalid_at(*fields["effect"], "effect must be allow or deny");
    acl.effect = effect == "allow" ? security::Effect::allow : security::Effect::deny;
    TRY(const auto operations, scalars_of(*fields["operations"]));
    TRY(const auto resources, scalars_of(*fields["resources"]));
    for (const std::string& resource : resources) {
        const Status added = add_acls(acl, operations, resource, state);
        if (!added) return invalid_at(node, added.error().detail);
    }
    return {};
}

Result<std::optional<double>> quota_value(const YamlNode& node) {
    if (node.kind == NodeKind::null) return std::nullopt;
    double value = 0;
    const char* const end = node.text.data() + node.text.size();
    const auto [stop, error] = std::from_chars(node.text.data(), end, value);
    if (error != std::errc{} || stop != end || !std::isfinite(value) || value <= 0) {
        return invalid_at(node, node.key + " must be a positive number, or null to remove it");
    }
    return value;
}

Status read_quota(const YamlNode& node, DesiredState& state) {
    TRY(const Fields fields,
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
    TRY(const Fields sections, fields_of(root, {"topics", "acls", "quotas"}));
    DesiredState state;
    for (const auto& [name, section] : sections) {
        const bool is_topic_map = name == "topics" && section->kind == NodeKind::map;
        if (section->kind != NodeKind::list && section->kind != NodeKind::null && !is_topic_map) {
            return invalid_at(*section, name + " must be a list");
        }
        const auto read = name == "topics" ? read_topic : name == "acls" ? read_acl : read_quota;
        for (const YamlNode& item : section->items) TRY_STATUS(read(item, state));
    }
    return state;
}

}  // namespace ottla::app

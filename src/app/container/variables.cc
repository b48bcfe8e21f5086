// SPDX-License-Identifier: Apache-2.0
#include "app/container/variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "base/java_text.h"

namespace ottla::app::container {
namespace {

constexpr std::string_view kBitnamiInstructions[] = {"KAFKA_CERTIFICATE_PASSWORD",
                                                     "KAFKA_CLIENT_LISTENER_NAME",
                                                     "KAFKA_CLIENT_PASSWORDS",
                                                     "KAFKA_CLIENT_SASL_MECHANISM",
                                                     "KAFKA_CLIENT_USERS",
                                                     "KAFKA_CONTROLLER_PASSWORD",
                                                     "KAFKA_CONTROLLER_USER",
                                                     "KAFKA_ENABLE_KRAFT",
                                                     "KAFKA_INITIAL_CONTROLLERS",
                                                     "KAFKA_INTER_BROKER_PASSWORD",
                                                     "KAFKA_INTER_BROKER_USER",
                                                     "KAFKA_TLS_TRUSTSTORE_FILE",
                                                     "KAFKA_TLS_TYPE"};

bool is_among(std::span<const std::string_view> names, std::string_view name) {
    return std::ranges::find(names, name) != names.end();
}

bool is_instruction(std::string_view name) {
    return is_among(kBitnamiInstructions, name) || name.starts_with("KAFKA_CREATE_TOPICS") ||
           name.starts_with("KAFKA_REST_") ||
           (name.starts_with("KAFKA_") && name.ends_with("_COMMAND"));
}

/// Kubernetes sets KAFKA_PORT=tcp://10.0.0.1:9092 and more for a service called kafka.
bool is_service_link(std::string_view name, std::string_view value) {
    const bool is_address = name.ends_with("_PORT") || name.ends_with("_TCP");
    return (is_address && value.starts_with("tcp://")) || name.contains("_TCP_") ||
           name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT");
}

bool may_come_from_file(std::string_view name) {
    static constexpr std::string_view kOthers[] = {"KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID",
                                                   "KAFKA_OTTLA_FIRST_USERS"};
    // KAFKA_CFG_OTTLA_AUDIT_FILE is a setting of its own.
    return is_among(kBitnamiInstructions, name) || is_among(kOthers, name) ||
           (name.starts_with("KAFKA_CFG_") && !name.contains("_OTTLA_"));
}

Status read_file_variables(Environment& environment, const Host& host, Environment& files) {
    constexpr std::string_view kSuffix = "_FILE";
    for (const auto& [name, path] : Environment(environment)) {
        if (!name.ends_with(kSuffix)) continue;
        const std::string target = name.substr(0, name.size() - kSuffix.size());
        if (!may_come_from_file(target)) continue;
        environment.erase(name);
        if (path.empty()) continue;
        auto content = host.read(path);
        if (!content) {
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}", name, content.error().detail));
        }
        content->erase(content->find_last_not_of("\r\n") + 1);
        environment[target] = *std::move(content);
        files[target] = path;
    }
    return {};
}

void remove_quotes(std::string_view name, std::string& value) {
    static constexpr std::string_view kLiteral[] = {"PASSWORD", "SECRET", "_KEY", "FIRST_USERS",
                                                    "CLUSTER_ID"};
    const std::string_view trimmed = java_trim(value);
    const bool is_quoted = trimmed.size() >= 2 && trimmed.front() == trimmed.back() &&
                           (trimmed.front() == '"' || trimmed.front() == '\'');
    const auto is_literal = [name](std::string_view part) {
        return name.ends_with(part) || (part == "PASSWORD" && name.contains(part));
    };
    if (!is_quoted || !name.starts_with("KAFKA_") || std::ranges::any_of(kLiteral, is_literal)) {
        return;
    }
    value = std::string(trimmed.substr(1, trimmed.size() - 2));
}

}  // namespace

std::string Variables::instruction(const std::string& name) const {
    const auto found = instructions.find(name);
    return found == instructions.end() ? std::string() : found->second;
}

Result<Variables> read_variables(Environment environment, const Host& host) {
    for (auto& [name, value] : environment) remove_quotes(name, value);
    Variables variables;
    TRY_STATUS(read_file_variables(environment, host, variables.files));
    for (auto& [name, value] : environment) {
        variables.is_bitnami = variables.is_bitnami || name.starts_with("KAFKA_CFG_") ||
                               name == "ALLOW_PLAINTEXT_LISTENER" ||
                               name == "KAFKA_KRAFT_CLUSTER_ID" ||
                               is_among(kBitnamiInstructions, name);
        if (name.starts_with("KAFKA_") && is_service_link(name, value)) continue;
        (is_instruction(name) ? variables.instructions : variables.settings)[name] =
            std::move(value);
    }
    return variables;
}

}  // namespace ottla::app::container
